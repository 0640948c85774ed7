"""Parses Ansible extra vars, and separates a command's own options from those of its runs."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping
from typing import Any, ClassVar, Self

import msgspec

from wktriage.core.errors import UsageError
from wktriage.request import verification
from wktriage.request.request import KNOWN, check_names
from wktriage.request.workload import KEYS

LOAD = (
    "scenario",
    "mode",
    "duration",
    "node_env",
    "connect_rate",
    "start_at_once",
    "incident",
    "code",
    "bundle_id",
    "counters",
    "steps_up_to",
    "steps_confirm",
    "wkbench_scenario",
    *verification.OPTIONS,
    *KEYS,
)
"""Extra vars that define the run itself. The others describe the stack."""

RECORDED = frozenset(LOAD) - {"node_env"}
"""Variables that are copied from a repeated run. See ``node_settings`` for ``node_env``."""

_TYPES = {"int": "a whole number", "float": "a number", "bool": "true or false"}


def described(text: str) -> msgspec.Meta:
    """Return a type annotation that sets the ``--help`` text of an option."""
    return msgspec.Meta(description=text)


class RunOptions(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """Base class for the options of a command that starts runs.

    A subclass declares the command's options as fields. ``run`` contains the extra vars that are
    passed on to the runs.
    """

    FIXED: ClassVar[frozenset[str]] = frozenset()
    """Variables of a run that the command sets itself."""

    run: dict[str, Any] = {}

    @classmethod
    def names(cls) -> list[str]:
        """Return the names of the command's options, starting with those of the subclass."""
        return [
            name
            for kind in cls.__mro__
            for name in vars(kind).get("__annotations__", ())
            if name in cls.__struct_fields__ and name != "run"
        ]

    @classmethod
    def run_names(cls) -> list[str]:
        """Return the names of the extra vars that the user can pass to this command's runs."""
        return [name for name in KNOWN if name not in cls.FIXED]

    @classmethod
    def read(cls, extra_vars: Mapping[str, Any]) -> Self:
        """Parse Ansible extra vars into an options object.

        Raises UsageError if a name is unknown or a value is invalid.
        """
        # Ansible passes its own subclasses of str and int: convert them to plain values.
        plain = json.loads(json.dumps({k: v for k, v in extra_vars.items() if v not in (None, "")}))
        own = cls.names()
        check_names(plain, [*own, *KNOWN])
        chosen = {name: _text(plain[name]) for name in own if name in plain}
        run = {name: value for name, value in plain.items() if name in KNOWN}
        try:
            options = msgspec.convert({**chosen, "run": run}, cls, strict=False)
        except msgspec.ValidationError as exc:
            what, _, name = str(exc).rstrip("`").partition(" - at `$.")
            for kind, words in _TYPES.items():
                what = re.sub(rf"Expected `{kind}[^`]*`(, got .*)?", f"must be {words}", what)
            raise UsageError(f"{name}={chosen.get(name)}: {what[:1].lower()}{what[1:]}") from None
        options.refuse(cls.FIXED)
        return options

    def refuse(self, fixed: Collection[str]) -> None:
        """Raise UsageError if the user set any of the extra vars that are listed in ``fixed``."""
        if name := next((name for name in self.run if name in fixed), None):
            raise UsageError(
                f"The option {name} cannot be set here, so leave it out. This command chooses the "
                "value itself or takes it from the original run."
            )

    @property
    def stack(self) -> dict[str, Any]:
        """The extra vars that are the same for all runs, such as paths and the build command."""
        return {name: value for name, value in self.run.items() if name not in LOAD}

    @property
    def duration(self) -> int | None:
        """The ``--duration`` option in seconds, or None if the option is not set.

        Raises UsageError unless the value is a whole number of at least 5.
        """
        given = self.run.get("duration")
        if given is not None and not (str(given).isdecimal() and int(given) >= 5):
            raise UsageError(
                f"duration={given} is invalid. It must be a whole number of seconds, at least 5."
            )
        return None if given is None else int(given)


def _text(value: Any) -> str:
    return ",".join(map(str, value)) if isinstance(value, list) else str(value)

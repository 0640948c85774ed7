"""The options of experiments and searches, given as extra vars."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from wktriage.bundle.redaction import HIDDEN, Redactor
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.experiment.registration import FOREIGN_LOAD
from wktriage.request import code as codes
from wktriage.request.request import FOREIGN_PREFIXES, KNOWN
from wktriage.request.workload import KEYS

LOAD = (
    "scenario",
    "mode",
    "duration",
    "node_env",
    "connect_rate",
    "incident",
    "code",
    "bundle_id",
    *KEYS,
)
"""Extra vars that define the run itself. With a control, its values are used."""

_COMMON = ("case", "cases_dir")
_RULE = (*_COMMON, "min_effect", "repeats", "foreign_load")
NAMES = {
    "experiment": (
        *_RULE,
        "control",
        "proposal",
        "variable",
        "value",
        "expect",
        "falsified_if",
        "stop_if",
        "statement",
        "question",
        "cause",
        "seed",
        "extend",
        "attribution_only",
        "code_only",
    ),
    "investigate": (
        *_COMMON,
        "bundle",
        "budget",
        "may_change",
        "repeats",
        "foreign_load",
        "seed",
    ),
    "bisect": (*_RULE, "good", "bad", "expect"),
    "regress": (*_COMMON, "base", "head", "repeats"),
    "history": (*_COMMON, "refs", "every"),
    "verify": (*_RULE, "fix_ref", "base", "expect", "because"),
    "reproduce": ("bundle", "cases_dir"),
}
"""Extra vars of each command, in addition to those of a run."""

SETTINGS, WORKLOAD, CONFIGURATION = "settings", "workload", "configuration"
MAY_CHANGE = (SETTINGS, WORKLOAD, CONFIGURATION)
"""What an investigation may change, in this order. ``settings`` resets settings to defaults."""

DEFAULT_BUDGET = "45m"


class Options(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The options; docs/experiments.md explains them. ``run`` has the extra vars of a run."""

    run: dict[str, Any] = {}
    cases_dir: str = ""
    case: str | None = None
    control: str | None = None
    bundle: str | None = None
    proposal: Annotated[int, Meta(ge=1, le=1)] | None = None
    variable: str | None = None
    value: str = ""
    expect: str | None = None
    falsified_if: str | None = None
    stop_if: str | None = None
    min_effect: str | None = None
    statement: str | None = None
    question: str | None = None
    cause: str | None = None
    repeats: Annotated[int, Meta(ge=1, le=100)] | None = None
    seed: Annotated[int, Meta(ge=0, lt=2**62)] | None = None
    foreign_load: Annotated[float, Meta(gt=0, lt=1)] = FOREIGN_LOAD
    extend: str | None = None
    attribution_only: bool = False
    code_only: bool = False
    duration: Annotated[int, Meta(ge=5)] | None = None
    budget: str = DEFAULT_BUDGET
    may_change: str = f"{SETTINGS},{WORKLOAD}"
    good: str | None = None
    bad: str | None = None
    fix_ref: str | None = None
    base: str | None = None
    head: str | None = None
    refs: str | None = None
    every: Annotated[int, Meta(ge=1)] = 1
    because: str | None = None

    def as_dict(self) -> dict[str, Any]:
        """Return the options to store in a case, without its id, the budget and secrets."""
        run = dict(self.run)
        if codes.COMMAND in run:
            run[codes.COMMAND] = f"{HIDDEN}-{codes.digest(str(run[codes.COMMAND]))}"
        if "node_env" in run:
            run["node_env"] = Redactor().settings(run["node_env"])
        kept = msgspec.structs.replace(
            self, run=run, budget=DEFAULT_BUDGET, case=None, cases_dir=""
        )
        document: dict[str, Any] = msgspec.to_builtins(kept)
        return document

    def after(self, earlier: Mapping[str, Any]) -> Options:
        """Return the ``earlier`` options, from :meth:`as_dict`, updated with these.

        Raises UsageError if one that was left out as a secret is not given again.
        """
        now: dict[str, Any] = msgspec.to_builtins(self)
        run = {**earlier.get("run", {}), **self.run}
        if hidden := [name for name, value in run.items() if HIDDEN in str(value)]:
            raise UsageError(
                f"give {' and '.join(hidden)} again with -e: a case stores nothing that may "
                "contain a secret"
            )
        return msgspec.convert({**earlier, **now, "run": run}, Options)

    @property
    def stack(self) -> dict[str, Any]:
        """The extra vars for the stack, which all runs share."""
        return {name: value for name, value in self.run.items() if name not in LOAD}

    @property
    def load(self) -> dict[str, Any]:
        """The extra vars that define the run itself."""
        return {name: value for name, value in self.run.items() if name in LOAD}

    @property
    def seconds(self) -> float:
        """The budget in seconds. Raises UsageError if it is not a valid duration."""
        seconds = parse_duration(self.budget)
        if seconds is None or not 60 <= seconds <= 86_400:
            raise UsageError(f"budget={self.budget}: must be a time such as 45m, from 1m to 24h")
        return seconds

    @property
    def changes(self) -> tuple[str, ...]:
        """What an investigation may change. Raises UsageError for anything else."""
        names = [name.strip() for name in self.may_change.split(",") if name.strip()]
        for name in names:
            if name not in MAY_CHANGE:
                hint = did_you_mean(name, MAY_CHANGE)
                raise UsageError(f"may_change={name}: must be of {', '.join(MAY_CHANGE)}{hint}")
        return tuple(name for name in MAY_CHANGE if name in names)


def read(program: str, extra_vars: Mapping[str, Any], root: Path) -> Options:
    """Return the options of a program in NAMES; ``root`` is the directory for default paths.

    Raises UsageError for an unknown name or an invalid value.
    """
    # Ansible passes its own subclasses of str and int: convert them to plain values.
    plain = json.loads(json.dumps({k: v for k, v in extra_vars.items() if v not in (None, "")}))
    own = NAMES[program]
    for name in plain:
        if name not in own and name not in KNOWN and not name.startswith(FOREIGN_PREFIXES):
            raise UsageError(f"unknown extra var {name!r}{did_you_mean(name, [*own, *KNOWN])}")
    run = {name: value for name, value in plain.items() if name in KNOWN}
    chosen = {name: _text(plain[name]) for name in own if name in plain}
    if "duration" in run and (
        program == "experiment" or (program, "bundle" in chosen) == ("investigate", True)
    ):
        chosen["duration"] = str(run.pop("duration"))
    if program in ("bisect", "regress", "history") and "code" in run:
        raise UsageError(f"{program} chooses the code itself: leave code out")
    if program in ("experiment", "verify", "reproduce") or "bundle" in chosen:
        for name in run:
            if name in LOAD and (program, name) != ("reproduce", "node_env"):
                raise UsageError(f"{name} is taken from the original run: leave it out")
    cases = Path.cwd() / Path(chosen.get("cases_dir", root / "cases")).expanduser()
    try:
        options = msgspec.convert({**chosen, "cases_dir": str(cases)}, Options, strict=False)
    except msgspec.ValidationError as exc:
        what, _, name = str(exc).rstrip("`").partition(" - at `$.")
        raise UsageError(f"{name}={chosen.get(name)}: {what[:1].lower()}{what[1:]}") from None
    return msgspec.structs.replace(options, run=run)


def _text(value: Any) -> str:
    return ",".join(map(str, value)) if isinstance(value, list) else str(value)

"""The options of experiments and searches, given as extra vars."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from wktriage.bundle.redaction import HIDDEN, Redactor
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.experiment.case import Subject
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
_RULE = (*_COMMON, "min_effect", "repeats", "foreign_load", "schedule")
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
        "function",
        "schedule",
        "budget",
        "may_change",
        "repeats",
        "foreign_load",
        "seed",
    ),
    "bisect": (*_RULE, "good", "bad", "expect"),
    "regress": (*_COMMON, "base", "head", "repeats", "schedule"),
    "history": (*_COMMON, "refs", "every", "repeats", "schedule"),
    "verify": (*_RULE, "fix_ref", "base", "expect", "because"),
    "reproduce": ("bundle", "cases_dir"),
}
"""Extra vars of each command, in addition to those of a run."""

_REPEATING = {"experiment": ("duration",), "verify": (), "reproduce": ()}
"""The programs that take their load from an earlier run, and what of it the user may change."""

SETTINGS, WORKLOAD, CONFIGURATION = "settings", "workload", "configuration"
MAY_CHANGE = (SETTINGS, WORKLOAD, CONFIGURATION)
"""What an investigation may change, in this order. ``settings`` resets settings to defaults."""

Schedule = Literal["auto", "together", "in-turn"]

DEFAULT_BUDGET = "45m"


def _help(text: str) -> Meta:
    """Annotate a field of Options with its text in ``--help``."""
    return Meta(description=text)


class Options(msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True):
    """The options; docs/experiments.md explains them. ``run`` has the extra vars of a run."""

    run: dict[str, Any] = {}
    cases_dir: Annotated[str, _help("The directory of cases. Default: cases/.")] = ""
    case: Annotated[str | None, _help("The case to continue.")] = None
    control: Annotated[str | None, _help("The run to start from.")] = None
    bundle: Annotated[str | None, _help("The run that shows the problem.")] = None
    proposal: Annotated[
        Annotated[int, Meta(ge=1, le=1)] | None,
        _help("1 tests what the control's report proposes."),
    ] = None
    variable: Annotated[str | None, _help("The knob or WK_ setting to change.")] = None
    value: Annotated[str, _help("Its new value; an empty one removes the setting.")] = ""
    expect: Annotated[str | None, _help("What a good run shows: 'send_errors == 0'.")] = None
    falsified_if: Annotated[str | None, _help("What would refute the hypothesis.")] = None
    stop_if: Annotated[str | None, _help("What ends the experiment early.")] = None
    min_effect: Annotated[str | None, _help("The smallest effect that matters, such as 10%.")] = (
        None
    )
    statement: Annotated[str | None, _help("The hypothesis in your words.")] = None
    question: Annotated[str | None, _help("The question of the case in your words.")] = None
    cause: Annotated[str | None, _help("The name of the cause that is tested.")] = None
    repeats: Annotated[Annotated[int, Meta(ge=1, le=100)] | None, _help("Runs on each side.")] = (
        None
    )
    seed: Annotated[
        Annotated[int, Meta(ge=0, lt=2**62)] | None, _help("Seed for the order of runs.")
    ] = None
    foreign_load: Annotated[
        float, Meta(gt=0, lt=1), _help("Share of the CPU that other programs may use during a run.")
    ] = FOREIGN_LOAD
    extend: Annotated[str | None, _help("An inconclusive case to add runs to.")] = None
    attribution_only: Annotated[bool, _help("Allow a change that weakens durability.")] = False
    code_only: Annotated[bool, _help("Change code without trying configuration first.")] = False
    duration: Annotated[int, Meta(ge=5)] | None = None
    budget: Annotated[str, _help("How long it may take.")] = DEFAULT_BUDGET
    may_change: Annotated[str, _help("Any of settings, workload, configuration.")] = (
        f"{SETTINGS},{WORKLOAD}"
    )
    good: Annotated[str | None, _help("A revision without the problem.")] = None
    bad: Annotated[str | None, _help("A revision with the problem.")] = None
    fix_ref: Annotated[
        str | None, _help("The revision with the fix. Default: the working tree.")
    ] = None
    base: Annotated[str | None, _help("The revision to compare with.")] = None
    head: Annotated[str | None, _help("The revision to check. Default: the working tree.")] = None
    refs: Annotated[str | None, _help("A range A..B, or revisions with commas.")] = None
    every: Annotated[int, Meta(ge=1), _help("Take every Nth commit.")] = 1
    because: Annotated[str | None, _help("A text that the test's failure must contain.")] = None
    function: Annotated[str | None, _help("A function of a healthy run to make cheaper.")] = None
    schedule: Annotated[Schedule, _help("Whether both sides run at the same time.")] = "auto"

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

    def subject(self, program: str, base: str = "", head: str = "") -> Subject:
        """Return what identifies a comparison of these commits, without secrets."""
        run = {name: value for name, value in self.as_dict()["run"].items() if name in LOAD}
        build = codes.digest(str(self.run[codes.COMMAND]))
        return Subject(
            program, (base, head), build, self.schedule, self.expect, self.min_effect, run
        )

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


def run_variables(program: str) -> list[str]:
    """Return the variables of a run that the user may set for a program."""
    if program in _REPEATING:
        allowed = ("node_env", *_REPEATING[program])
        return [name for name in KNOWN if name not in LOAD or name in allowed]
    return [name for name in KNOWN if name != "code" or program == "investigate"]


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
    if program in _REPEATING or "bundle" in chosen:
        for name in run:
            if name in LOAD and name not in ("node_env", *_REPEATING.get(program, ())):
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

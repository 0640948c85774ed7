"""Loads the knobs (variables that an experiment may change) and the hypotheses that use them."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Annotated, Literal

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from wktriage.core.categories import ComponentName
from wktriage.core.declarations import Declared, Purpose, shown
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import require_known
from wktriage.core.yaml_files import load_typed
from wktriage.request import scenarios, workload

DIRECTORY = Path(__file__).parent

Setting = str | int | bool
Name = Annotated[str, Meta(pattern="^[a-z0-9_]+$")]


class Knob(Declared, frozen=True):
    """A variable that an experiment may change.

    ``kind`` is "workload" for a simulator setting, "config" for a node setting, or "code" for the
    git revision. ``env`` is the environment variable that the knob sets. ``min`` and ``max`` limit
    its values in experiments, and are in seconds for durations. Workload knobs take their type and
    environment variable from ``workload.TABLE``.
    """

    name: Name
    default: Setting
    affects: str
    components: tuple[ComponentName, ...]
    env: Annotated[str, Meta(pattern="^(WK_[A-Z0-9_]+)?$")] = ""
    type: Literal["integer", "rate", "duration", "boolean", "text", "ref"] = "ref"
    minimum: float | None = msgspec.field(name="min", default=None)
    maximum: float | None = msgspec.field(name="max", default=None)
    allowed: tuple[Setting, ...] = ()
    note: str = ""
    kind: str = ""


class KnobFile(Declared, frozen=True):
    """The contents of knobs/workload.yml, node.yml or code.yml: what experiments may change."""

    schema_version: Literal[1]
    kind: Literal["workload", "config", "code"]
    knobs: Annotated[tuple[Knob, ...], Meta(min_length=1)]


class StateChange(Declared, frozen=True, tag_field="kind", tag="state"):
    """An experiment that changes the environment of a run, or its scenario, mode or duration.

    ``person`` describes a manual step for the user. ``check`` is a predicate over signals that
    verifies this step in the next run. If ``in_code`` is true, the hypothesis concerns a source
    line, which ``investigate`` can test first. ``spread`` multiplies the number of channels while
    the total load stays the same.
    """

    variable: str
    to: str
    from_: str = msgspec.field(name="from")
    scenario: str | None = None
    mode: Literal["clean", "accumulated"] | None = None
    duration: Annotated[int, Meta(ge=5)] | None = None
    person: str | None = None
    check: str | None = None
    in_code: bool = False
    spread: Annotated[int, Meta(ge=2)] | None = None

    def __post_init__(self) -> None:
        if (self.person is None) != (self.check is None):
            raise ValueError("Needs both person and check, or neither")
        if (self.person, self.scenario, self.mode, self.duration) == (None,) * 4:
            raise ValueError("Changes nothing: needs person, scenario, mode or duration")


class LightLoad(Declared, frozen=True, tag_field="kind", tag="light_load"):
    """An experiment that checks whether a function is still expensive at a light load.

    ``action`` is the instruction that the user reads.
    """

    action: str


class TwoBuilds(Declared, frozen=True, tag_field="kind", tag="regress"):
    """An experiment that compares two builds; ``action`` is the instruction that the user reads."""

    action: str


class Recur(Declared, frozen=True, tag_field="kind", tag="recur"):
    """No experiment: the run is repeated unchanged, to see whether the problem comes back."""


class SettledStart(Declared, frozen=True, tag_field="kind", tag="settled_start"):
    """An experiment that lets the cluster settle first. ``action`` is shown to the user."""

    action: str


class NoChange(Declared, frozen=True, tag_field="kind", tag="none"):
    """No experiment is needed; ``variable``, ``from`` and ``to`` are only shown."""

    variable: str
    to: str
    from_: str = msgspec.field(name="from")


class Unset(Declared, frozen=True, tag_field="kind", tag="unset"):
    """An experiment that removes one node setting, so that its default applies."""


class OwnWorkload(Declared, frozen=True, tag_field="kind", tag="own"):
    """An experiment that resets one workload value to the scenario's default."""


class WorkloadChange(Declared, frozen=True, tag_field="kind", tag="workload"):
    """An experiment that changes one workload knob: ``to`` a value, or by a ``factor``.

    ``least`` is the lower limit for the result of ``factor``.
    """

    knob: str
    to: Setting | None = None
    factor: Annotated[float, Meta(gt=0)] | None = None
    least: float | None = None

    def __post_init__(self) -> None:
        if (self.to is None) == (self.factor is None):
            raise ValueError("Needs either to or factor")


class ConfigChange(Declared, frozen=True, tag_field="kind", tag="config"):
    """An experiment that changes one node setting."""

    knob: str
    to: Setting


class HypothesisEntry(Declared, frozen=True):
    """A hypothesis and the experiment that can refute it.

    The texts use the same template syntax as the cause files. ``attached`` is used instead for an
    attached cluster, whose load wktriage cannot change.
    """

    statement: Purpose
    falsification_test: Purpose
    expected_result: str
    stop_condition: Purpose
    experiment: (
        StateChange
        | LightLoad
        | TwoBuilds
        | Recur
        | SettledStart
        | NoChange
        | Unset
        | OwnWorkload
        | WorkloadChange
        | ConfigChange
    )
    expect: str | None = None
    attached: str | None = None


class Hypotheses(Declared, frozen=True):
    """The contents of knobs/hypotheses.yml: each hypothesis by its name."""

    schema_version: Literal[1]
    hypotheses: dict[str, HypothesisEntry]


@cache
def load(directory: Path = DIRECTORY) -> dict[str, Knob]:
    """Load the knob definitions, and return a mapping from names to knobs.

    A knob is a setting that an experiment can change. Raises UsageError if a definition file is
    invalid.
    """
    knobs: dict[str, Knob] = {}
    for path in (directory / f"{name}.yml" for name in ("workload", "node", "code")):
        file = load_typed(path, KnobFile)
        for position, entry in enumerate(file.knobs):
            where = f"{shown(path)}: at /knobs/{position}/name"
            knob = replace(entry, kind=file.kind)
            if file.kind == "workload":
                require_known(entry.name, workload.KEYS, f"{where}: unknown workload key")
                key = workload.TABLE[entry.name]
                least = key.minimum if entry.minimum is None else entry.minimum
                knob = replace(
                    knob, env=str(key.variable), type=key.kind, minimum=least, allowed=key.choices
                )
            if knob.name in knobs:
                raise UsageError(f"{where}: duplicate knob {knob.name!r}")
            knobs[knob.name] = knob
    return knobs


@cache
def hypotheses(directory: Path = DIRECTORY) -> Mapping[str, HypothesisEntry]:
    """Load hypotheses.yml, and return a mapping from ids to hypotheses.

    Raises UsageError if a hypothesis is invalid or refers to an unknown knob or scenario.
    """
    path = directory / "hypotheses.yml"
    by_name = load_typed(path, Hypotheses).hypotheses
    known = load(directory)
    for name, entry in by_name.items():
        where = f"{shown(path)}: at /hypotheses/{name}/experiment"
        plan = entry.experiment
        if isinstance(plan, StateChange) and plan.scenario is not None:
            problem = f"{where}/scenario: unknown scenario"
            require_known(plan.scenario, scenarios.names(), problem)
        elif isinstance(plan, WorkloadChange | ConfigChange):
            kind = "workload" if isinstance(plan, WorkloadChange) else "config"
            names = [knob.name for knob in known.values() if knob.kind == kind]
            require_known(plan.knob, names, f"{where}/knob: unknown {kind} knob")
    return by_name

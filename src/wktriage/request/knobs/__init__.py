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
    """A setting that an experiment can change, such as the message rate.

    Attributes:
        kind: "workload" for a load generator setting, "config" for a node setting, or "code" for
            the git revision.
        env: The environment variable that holds the setting. For a workload knob, the variable and
            its type are copied from ``workload.TABLE``.
        minimum: The lowest value to try (``min`` in YAML). Durations are in seconds.
        maximum: The highest value to try (``max`` in YAML).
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
    """A YAML file, such as knobs/node.yml, that lists settings that experiments can change."""

    schema_version: Literal[1]
    kind: Literal["workload", "config", "code"]
    knobs: Annotated[tuple[Knob, ...], Meta(min_length=1)]


class StateChange(Declared, frozen=True, tag_field="kind", tag="state"):
    """An experiment that changes the environment, scenario, mode or duration of a run.

    Attributes:
        person: Instructions for a change that the user must make by hand.
        check: A condition that is tested in the next run to verify that the user made the change.
        in_code: Whether a line of source code is suspected. If so, the ``investigate`` command can
            test that line first.
        spread: The factor by which to multiply the number of channels. The total load is unchanged.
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
    """An experiment that compares two builds of the server.

    ``action`` is the instruction that the user reads.
    """

    action: str


class Recur(Declared, frozen=True, tag_field="kind", tag="recur"):
    """A plan to repeat a run without changes, to see whether the problem occurs again."""


class SettledStart(Declared, frozen=True, tag_field="kind", tag="settled_start"):
    """An experiment that waits for a new cluster to become stable before applying load.

    ``action`` is the instruction that the user reads.
    """

    action: str


class NoChange(Declared, frozen=True, tag_field="kind", tag="none"):
    """A placeholder for a hypothesis that needs no experiment. Its fields are only displayed."""

    variable: str
    to: str
    from_: str = msgspec.field(name="from")


class Unset(Declared, frozen=True, tag_field="kind", tag="unset"):
    """An experiment that removes one node setting, so that its default applies."""


class OwnWorkload(Declared, frozen=True, tag_field="kind", tag="own"):
    """An experiment that resets one workload value to the scenario's default."""


class WorkloadChange(Declared, frozen=True, tag_field="kind", tag="workload"):
    """An experiment that changes one workload setting, such as the message rate.

    Attributes:
        knob: The name of the setting.
        to: The new value. Specify either this field or ``factor``.
        factor: The number by which to multiply the current value.
        least: A lower limit for the multiplied value.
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
    """A suspected cause of a problem, and the experiment that can refute it.

    The text fields are templates, with the same syntax as the messages in ``causes/*.yml``.

    wktriage cannot change the load on a cluster that it only observes. The ``attached`` field names
    another hypothesis to use for such a cluster.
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
    """The contents of knobs/hypotheses.yml, which maps names to hypothesis definitions."""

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

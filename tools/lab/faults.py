"""Reads fault files: what to inject, how to check it, and how to label the run."""

from __future__ import annotations

import inspect
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal, get_args

import msgspec
from msgspec import Meta

from tools.lab.actions import LoadKind, Step
from tools.lab.containers import Containers
from wkload.steps import OFFER_MET_SHARE
from wktriage.core.categories import CategoryName, ComponentName
from wktriage.core.declarations import Declared, PredicateTree, Purpose, convert, shown
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.core.topology import Verb
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis import predicates, signals
from wktriage.request import scenarios
from wktriage.request.request import check_names

Amount = Annotated[int, Meta(ge=0)] | Annotated[float, Meta(ge=0)]
FAULTS = Path(__file__).parents[1] / "faults"


class Label(Declared, frozen=True):
    """A label for the run if ``when`` holds for its measurements.

    ``components`` are those that a verdict may name, if they differ from the fault's.
    """

    label: CategoryName
    when: PredicateTree
    also_ok: tuple[CategoryName, ...] = ()
    names_target: bool = False
    components: tuple[ComponentName, ...] = ()


class FaultFile(Declared, frozen=True):
    """The contents of tools/faults/<name>.yml.

    The fault starts ``after_s`` seconds into the phase ``at``: ``window`` (once counters increase),
    ``start`` (once the containers run), ``created`` (before they start), or ``run`` (nothing is
    injected, since the run's own parameters are the fault). It lasts ``for_s`` seconds; None means
    until the CPU profile is done. ``volume_mb`` creates a separate volume for the data. ``run`` has
    extra vars. The value ``$name`` is replaced by that entry of ``parameters``. ``element``
    describes what is at fault; ``components`` are those that a verdict may name for it.
    """

    schema_version: Literal[1]
    purpose: Purpose
    mechanism: Annotated[str, Meta(pattern="^[a-z][a-z-]*$")]
    targets: Literal["none", "sim", "all", "nodes:1", "nodes:2"]
    at: Literal["window", "start", "created", "run"]
    labels: Annotated[tuple[Label, ...], Meta(min_length=1)]
    element: str | None = None
    components: tuple[ComponentName, ...] = ()
    after_s: Amount = 5.0
    for_s: Amount | None = None
    volume_mb: Annotated[int, Meta(ge=2500)] | None = None
    run: dict[str, Any] = msgspec.field(default_factory=dict)
    parameters: dict[str, str | int | float] = msgspec.field(default_factory=dict)
    inject: tuple[dict[str, Any], ...] = ()
    heal: tuple[dict[str, Any], ...] = ()
    check: dict[str, Any] | None = None


class Fault(FaultFile, frozen=True):
    """A fault with its name and its parameters filled in; see :class:`FaultFile`."""

    name: str = ""


def names() -> list[str]:
    """Return the names of all faults."""
    return sorted(p.stem for p in FAULTS.glob("*.yml"))


def load(name: str, overrides: Mapping[str, Any] | None = None) -> Fault:
    """Read one fault, with some of its parameters replaced.

    Raises UsageError for an unknown fault or parameter, and for an invalid file or an unknown name
    in it, with file, position and a suggestion.
    """
    path = FAULTS / f"{name}.yml"
    if not path.is_file():
        raise UsageError(f"unknown fault {name!r}: choose one of {', '.join(names())}")
    where = shown(path)
    raw = read_mapping(path)
    declared = raw.get("parameters", {})
    parameters = dict(declared) if isinstance(declared, dict) else {}
    for key, value in (overrides or {}).items():
        if key not in parameters:
            known = ", ".join(sorted(parameters)) or "none"
            raise UsageError(f"fault {name} has no parameter {key!r}: it has {known}")
        parameters[key] = _like(parameters[key], value, f"fault {name}: parameter {key}")
    filled = {
        key: value if key == "parameters" else _fill(value, parameters, f"{where}: at /{key}")
        for key, value in raw.items()
    }
    if parameters:
        filled["parameters"] = parameters
    file = convert(filled, FaultFile, where)
    _check(file, where)
    return Fault(**msgspec.structs.asdict(file), name=name)


def foreign_load(kind: LoadKind) -> Fault:
    """Return the fault that loads the host in this way, with one process per core."""
    cores = os.cpu_count() or 1
    if kind == "disk":
        return load("slow-disk", {"hogs": cores})
    return load("foreign-load", {"hogs": cores, "kind": kind})


def _like(default: object, value: Any, where: str) -> Any:
    """Convert a parameter's value, which may be a string, to the type of its default."""
    if not isinstance(default, int | float):
        return str(value)
    try:
        return type(default)(value)
    except (TypeError, ValueError):
        raise UsageError(f"{where}={value!r}: must be a number such as {default}") from None


def _fill(value: Any, parameters: Mapping[str, Any], where: str) -> Any:
    """Replace values that are exactly ``$name`` with that parameter, at any depth."""
    if value == scenarios.OFFER_MET:
        return OFFER_MET_SHARE
    if isinstance(value, str) and value.startswith("$"):
        name = value[1:]
        if name not in parameters:
            hint = did_you_mean(name, parameters)
            raise UsageError(f"{where}: no parameter {name!r}{hint}")
        return parameters[name]
    if isinstance(value, dict):
        return {k: _fill(v, parameters, f"{where}/{k}") for k, v in value.items()}
    if isinstance(value, list):
        return [_fill(v, parameters, f"{where}/{i}") for i, v in enumerate(value)]
    return value


def _check(file: FaultFile, where: str) -> None:
    """Check the names of signals, scenarios and extra vars, which types can't check."""
    for step in (*file.inject, *file.heal, *filter(None, [file.check])):
        _check_step(step, where)
    for position, label in enumerate(file.labels):
        predicates.parse(label.when, f"{where}: at /labels/{position}/when", signals.catalogue())
    try:
        check_names(file.run)
    except UsageError as exc:
        raise UsageError(f"{where}: at /run: {exc}") from exc
    scenario, known = file.run.get("scenario"), scenarios.names()
    if scenario is not None and scenario not in known:
        hint = did_you_mean(scenario, known)
        raise UsageError(f"{where}: at /run/scenario: unknown scenario {scenario!r}{hint}")


def _check_step(step: Step, where: str) -> None:
    """Raise UsageError for an unknown step or wrong arguments."""
    do = str(step.get("do"))
    method = getattr(Containers, do, None)
    if method is None or do.startswith("_"):
        raise UsageError(f"{where}: unknown step {do!r}{did_you_mean(do, dir(Containers))}")
    parameters = inspect.signature(method)
    first = [name for name in parameters.parameters if name in ("self", "target", "targets")]
    try:
        parameters.bind(*first, **{name: value for name, value in step.items() if name != "do"})
    except TypeError as exc:
        raise UsageError(f"{where}: step {do}: {exc}") from exc
    verbs = get_args(Verb)
    for verb in (step[key] for key in ("verb", "on", "off") if key in step):
        if verb not in verbs:
            raise UsageError(f"{where}: unknown verb {verb!r}{did_you_mean(verb, verbs)}")

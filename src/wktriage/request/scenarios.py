"""Loads scenarios from ``scenarios/``."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from wkload.steps import OFFER_MET_SHARE
from wktriage.core.declarations import Declared, PredicateTree, Purpose, shown
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.core.suggestions import require_known
from wktriage.core.yaml_files import load_typed
from wktriage.request import workload as workloads
from wktriage.request.load import Shape
from wktriage.request.workload import Workload

DIRECTORY = PROJECT / "scenarios"
CUSTOM = "custom"
OFFER_MET = "$offer_met"
"""A placeholder in criteria for the minimum fraction of the offered load that must be achieved."""

Name = Annotated[str, Meta(pattern=r"^[a-z0-9][a-z0-9-]{0,40}$")]


class Scenario(Declared, frozen=True):
    """A named workload and its success criteria, as defined in ``scenarios/<name>.yml``.

    Attributes:
        isolates: Simpler scenarios to try if this scenario fails, to find the responsible traffic.
        duration: The default length of the measurement, in seconds.
        success: The conditions that the measurements of a healthy run must meet.
        mode: Whether the cluster starts empty ("clean") or keeps earlier data ("accumulated"). The
            user can override the mode.
        wkbench: Settings for the ``wkbench run`` load generator. Without this key, ``dev-sim``
            generates the load.
        verifying_client: Whether to run a client that checks every message that it sends.
        membership_changes: Whether that client also adds and removes group members.
    """

    name: Name
    purpose: Purpose
    isolates: tuple[Name, ...]
    duration: Annotated[int, Meta(ge=5)]
    workload: Workload
    success: PredicateTree
    mode: Literal["clean", "accumulated"] = "clean"
    wkbench: Shape | msgspec.UnsetType = msgspec.UNSET
    verifying_client: bool | msgspec.UnsetType = msgspec.UNSET
    membership_changes: bool | msgspec.UnsetType = msgspec.UNSET


def names(directory: Path = DIRECTORY) -> list[str]:
    """Return the names of all scenarios."""
    return sorted(p.stem for p in directory.glob("*.yml"))


def load(name: str, directory: Path = DIRECTORY) -> Scenario:
    """Load the named scenario from its YAML file.

    Raises UsageError if the name is unknown or the file is invalid. The signal names in the success
    criteria are not validated.
    """
    path = directory / f"{name}.yml"
    known = names(directory)
    require_known(name, known, "unknown scenario")
    scenario = load_typed(path, Scenario)
    if scenario.name != name:
        raise UsageError(f"{shown(path)}: at /name: must be {name!r}, like the file's name")
    for position, other in enumerate(scenario.isolates):
        require_known(other, known, f"{shown(path)}: at /isolates/{position}: unknown scenario")
    # Fault runs, reports and overridden limits all handle the criteria one by one.
    criteria = scenario.success.get("all")
    if not isinstance(criteria, list) or not all(
        isinstance(each, dict) and each.keys() == {"signal", "op", "value"} for each in criteria
    ):
        raise UsageError(
            f"{shown(path)}: at /success: only plain limits are supported. "
            "List them under 'all', each with a signal, an op and a value."
        )
    success = json.loads(
        json.dumps(scenario.success).replace(f'"{OFFER_MET}"', str(OFFER_MET_SHARE))
    )
    return msgspec.structs.replace(scenario, success=success)


def adjustable(name: str) -> str:
    """Return the name of the scenario to use when a scenario's workload must be changed.

    Scenarios that use ``wkbench run`` accept workload changes, so their name is returned unchanged.
    For all other scenarios, the result is "custom".
    """
    return name if name in names() and load(name).wkbench else CUSTOM


def limited(scenario: Scenario, limits: Mapping[str, float]) -> Scenario:
    """Return the scenario with the limits of its success criteria overridden.

    ``limits`` maps signal names to new limits, such as ``{"send_errors": 5}``. Raises UsageError if
    the scenario has no criterion for one of the signals.
    """
    if not limits:
        return scenario
    criteria = {str(leaf.get("signal")): leaf for leaf in scenario.success.get("all", ())}
    if unknown := sorted(limits.keys() - criteria.keys()):
        raise UsageError(
            f"Scenario {scenario.name} has no criterion named {', '.join(unknown)}. Choose from "
            f"{', '.join(sorted(criteria))}."
        )
    for name, value in limits.items():
        # A criterion "== 0" becomes "<= limit".
        op = criteria[name]["op"].replace("==", "<=")
        criteria[name] = {"signal": name, "op": op, "value": value}
    return msgspec.structs.replace(scenario, success={"all": [*criteria.values()]})


def as_run(name: str, limits: Mapping[str, float], workload: Mapping[str, Any]) -> Scenario:
    """Return a scenario with the user's limits applied.

    The receive latency criterion is removed if the workload does not verify received messages.
    """
    scenario = limited(load(name), limits)
    if not scenario.wkbench or workload["verify_recv"] != "none":
        return scenario
    checked = [each for each in scenario.success["all"] if each["signal"] != "client_receive_p99"]
    return msgspec.structs.replace(scenario, success={"all": checked})


def effective_workload(name: str, overrides: Mapping[str, Any]) -> dict[str, Any]:
    """Return the workload settings of the named scenario, with the user's overrides applied.

    Only the ``custom`` scenario and scenarios that use ``wkbench run`` accept overrides. For
    ``custom``, the overrides must set ``users`` and at least one channel count.

    Raises UsageError if the scenario does not accept overrides, or if a value is invalid.
    """
    scenario = load(name)
    if overrides and name != CUSTOM and not scenario.wkbench:
        names = ", ".join(sorted(overrides))
        raise UsageError(
            f"Scenario {name} has its own workload. To set {names}, use --scenario custom."
        )
    if name == CUSTOM and "users" not in overrides:
        raise UsageError("scenario custom needs users, and person_channels or group_channels")
    workload = {**msgspec.structs.asdict(scenario.workload), **overrides}
    workloads.check(workload)
    return workload

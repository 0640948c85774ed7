"""Reads the workload and settings of a finished run, so that an experiment can reuse them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import CodeVersion
from wktriage.bundle.files import EXCERPT_CAP
from wktriage.core.declarations import convert
from wktriage.core.errors import UsageError
from wktriage.core.model import SignalSet
from wktriage.diagnosis import predicates, signals
from wktriage.diagnosis.signals import start
from wktriage.diagnosis.text import clean
from wktriage.request import scenarios
from wktriage.request import workload as workloads
from wktriage.request.request import NODE_ENV

ATTACHED = "attached"
"""The mode of a run with the attach driver, on a cluster with its own load."""

SCENARIO_CAP = 20_000
"""The maximum length of a scenario in a bundle, in characters. Shipped ones have up to 900."""

SHORTEST_WINDOW_S = 20
"""Shortest window to propose, in seconds: two updates of the simulator's counters."""

_REFUSED_SETTING = re.compile(r"unknown config env:? \"?(WK_[A-Z0-9_]{1,80})")


@dataclass(frozen=True)
class RunInputs:
    """The scenario, workload and settings with which a run was started.

    Attributes:
        duration: The length of the measurement in seconds.
        connect_rate: The number of users that connect per second. None selects the default rate.
    """

    scenario: str
    workload: Mapping[str, Any]
    mode: str
    duration: int
    node_env: Mapping[str, str] = field(default_factory=dict)
    connect_rate: int | None = None
    refused: tuple[str, ...] = ()
    """Settings because of which a node refused to start."""
    profiled: str = "after"
    """When profiles were taken (after, during, onset, none), which costs CPU time."""
    bundle: str = ""
    """The run's bundle, which an experiment can use as its control."""
    replayed: bool = False
    start_at_once: bool = False
    verifying_client: bool = False
    has_fingerprint: bool = False
    """Whether the bundle records its inputs, so that a command can repeat it with ``--like``."""
    builds: tuple[CodeVersion, CodeVersion] = (CodeVersion(), CodeVersion())
    """The code versions of the reference run and of this run."""
    carried: scenarios.Scenario | None = None
    """The scenario in the bundle; None uses the installation's scenario with that name."""

    @property
    def repeatable(self) -> bool:
        """Whether ``investigate`` can repeat this run."""
        return bool(self.bundle) and self.mode != ATTACHED and not self.replayed

    @property
    def definition(self) -> scenarios.Scenario | None:
        """The scenario that was run; None if it is unknown."""
        if self.carried is None and self.scenario in scenarios.names():
            return scenarios.load(self.scenario)
        return self.carried

    @property
    def isolates(self) -> tuple[str, ...]:
        """The names of the scenarios that test each part of this run's traffic separately."""
        return tuple(self.definition.isolates) if self.definition else ()

    @property
    def mixed(self) -> bool:
        """Whether the load had both person and group channels."""
        return self.count("person_channels") > 0 < self.count("group_channels")

    def count(self, key: str) -> int:
        """Return an integer workload value, or 0 if it is missing or not an integer."""
        value = self.workload.get(key, 0)
        return value if type(value) is int else 0


def read_inputs(bundle: Bundle, signal_set: SignalSet, *, attached: bool = False) -> RunInputs:
    """Read the scenario, workload and settings of a run from its bundle.

    Pass ``attached=True`` if wktriage did not start the cluster.
    """
    scenario = scenario_of(bundle)
    accumulated = signal_set.value("mode_accumulated")
    seconds = signal_set.value("window_seconds")
    duration = round(seconds) if isinstance(seconds, (int, float)) else scenario.duration
    inputs = (bundle.redacted_json("fingerprint.json") or {}).get("inputs")
    inputs = inputs if isinstance(inputs, dict) else {}
    env, rate, load = map(inputs.get, ("node_env", "connect_rate", "workload"))
    env = env if isinstance(env, dict) else {}
    attached |= inputs.get("mode") == ATTACHED
    mode = "accumulated" if accumulated is True else "clean"
    return RunInputs(
        scenario=clean(bundle.scenario, 80),
        workload={
            clean(k, 40): v if isinstance(v, (int, float, bool)) or v is None else clean(v, 80)
            for k, v in sorted(bundle.workload.items())
        },
        mode=ATTACHED if attached else mode,
        duration=max(duration, SHORTEST_WINDOW_S),
        node_env={k: str(v) for k, v in env.items() if NODE_ENV.match(k)},
        refused=_refused_settings(signal_set),
        bundle="" if attached else bundle.bundle_id,
        connect_rate=rate if type(rate) is int and rate > 0 else None,
        profiled=fingerprint.profiled(inputs.get("profiled")) or "after",
        start_at_once=inputs.get("start_at_once") is True,
        verifying_client=bool(inputs.get("verification")),
        replayed=bundle.replay_of is not None,
        has_fingerprint=isinstance(load, dict) and bool(workloads.valid(load)),
        carried=scenario if scenario.name == bundle.scenario else None,
    )


def scenario_of(bundle: Bundle) -> scenarios.Scenario:
    """Return the scenario definition that is stored in a bundle.

    If the bundle has no valid definition, the installed scenario with the same name is used. If the
    name is unknown, the ``custom`` scenario is used. Both fallbacks add a note to
    ``bundle.inferred``.
    """
    return bundle.once("scenario", lambda: _scenario(bundle))


def _scenario(bundle: Bundle) -> scenarios.Scenario:
    where = "fingerprint.json: at /scenario"
    carried = (bundle.read_json("fingerprint.json") or {}).get("scenario")
    if carried is not None:
        try:
            if len(str(carried)) > SCENARIO_CAP:
                raise UsageError(f"{where}: is too long for a scenario")
            scenario = convert(carried, scenarios.Scenario, where)
            predicates.parse(scenario.success, f"{where}/success", signals.catalogue())
            if scenario.name == bundle.scenario:
                return scenario
            bundle.problems.append(f"{where}: is not the scenario that was run")
        except UsageError as exc:
            bundle.problems.append(str(exc)[:EXCERPT_CAP])
    # For an unknown scenario, use the general criteria of the custom one.
    name = bundle.scenario if bundle.scenario in scenarios.names() else scenarios.CUSTOM
    bundle.inferred.append(f"success criteria: those of scenario {name} of this installation")
    return scenarios.load(name)


def _refused_settings(signal_set: SignalSet) -> tuple[str, ...]:
    """Return the settings that nodes name in the log when they refuse to start."""
    lines = [
        citation.excerpt
        for signal in signal_set.per_node("node_start_failed").values()
        if signal.value is True
        for citation in signal.citations
    ]
    named = [m.group(1) for line in lines if (m := _REFUSED_SETTING.search(line)) is not None]
    for about in signal_set.per_node("node_last_words_about").values():
        setting, _, where = str(about.value).partition(" in ")
        named += [setting] if where == start.NODE_ENV else []
    return tuple(dict.fromkeys(named))

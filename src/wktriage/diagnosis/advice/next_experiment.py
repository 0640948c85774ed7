"""Proposes an experiment that tests the suspected cause of a problem.

Each experiment changes exactly one variable. Workload changes are tried first, then configuration
changes, and finally code changes. If a mix of person and group traffic overloads the cluster, the
first step is to run each type of traffic separately.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any, Literal, NamedTuple

from wktriage.core import commands
from wktriage.core.durations import parse_rate
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals, typed_predicates
from wktriage.diagnosis.advice.inputs import ATTACHED, RunInputs
from wktriage.diagnosis.advice.settings import Setting
from wktriage.request import knobs, node_settings, scenario_file, scenarios
from wktriage.request import workload as workloads
from wktriage.request.request import DEFAULT_CONNECT_RATE
from wktriage.request.workload import INTEGERS

UNEXPLAINED = "unexplained"
SHIPPED = "shipped_setting"
"""The hypothesis that the cause is a setting that differs from the shipped configuration."""
OWN = "own_workload"
"""The hypothesis that the cause is a workload value that differs from the scenario."""

SYMPTOMS = (
    "send_error_ratio <= 0.001",
    "recv_error_ratio <= 0.001",
    "achieved_rate_ratio >= 0.95",
    "send_server_latency_p99 <= 1",
    "worst_achieved_rate_ratio >= 0.8",
    "deliveries_lost_ratio == 0",
    "deliveries_repeated_ratio == 0",
)
"""Fallback expectations, worst symptom first. They are used if a hypothesis has no expectation, or
if the run already meets it."""

RECUR = "the same run again"
BASELINES = frozenset({"smoke-default", "accumulated-data"})
"""Scenarios with mixed traffic that are never split: no other scenario may run before them."""

CLEAN_DATA_ROOT = ".data-clean"


class Variation(NamedTuple):
    """The variable that an experiment changes, with its old and new values.

    ``command`` is the shell command that starts a run with the new value.
    """

    kind: str
    variable: str
    before: Any
    after: Any
    command: str | None


@dataclass(frozen=True)
class ProposedStep:
    """A suspected cause and the experiment that is proposed to test it.

    Attributes:
        hypothesis: The name of the suspected cause in ``knobs/hypotheses.yml``.
        by: Who makes the change. The value "harness" stands for wktriage itself.
        check: The condition that the next run must meet to show that a manual change was made.
        experiment: The command that runs the whole experiment.
        knob: The setting that the experiment changes.
        expect: The condition that should be true after the change.
        isolated_run: The command that runs person traffic and group traffic separately. The value
            is None if separate runs are not needed.
    """

    hypothesis: str
    run: RunInputs
    setting: Setting
    change: Variation
    by: Literal["harness", "person", "nobody"] = "harness"
    check: str | None = None
    experiment: str | None = None
    knob: str | None = None
    expect: str | None = None
    isolated_run: str | None = None


def propose(
    name: str,
    run: RunInputs,
    suspect: Setting | None = None,
    seen: SignalSet | None = None,
    *,
    function: str = "",
    isolate: bool = False,
) -> ProposedStep:
    """Choose the experiment that the user should run next.

    Args:
        name: The name of the hypothesis to test, from ``knobs/hypotheses.yml``.
        run: The workload and settings of the diagnosed run.
        suspect: A non-default setting that may have caused the problem. If a setting is given, the
            experiment restores its default, and ``name`` and ``isolate`` are ignored.
        seen: The values measured in the diagnosed run.
        function: The name of the suspected Go function, if any.
        isolate: Whether to propose separate runs for person traffic and group traffic first.
    """
    if suspect is not None:
        name = setting_hypothesis(suspect)
    elif run.refused:
        name = "refused_setting"
    if run.mode == ATTACHED:
        name = knobs.hypotheses()[name].attached or name
    step = step_of(name, run, suspect, seen, function)
    if not isolate or suspect is not None:
        return step
    parts = [_command(run, scenario=scenario) for scenario in run.isolates] or [
        _command(run, change={kind: 0}) for kind in ("group_channels", "person_channels")
    ]
    # Joining with && stops at the first failed run, as the stop condition requires.
    return ProposedStep(name, run, step.setting, step.change, isolated_run=" && ".join(parts))


def step_of(
    name: str, run: RunInputs, suspect: Setting | None, seen: SignalSet | None, function: str
) -> ProposedStep:
    """Build the experiment that tests one specific hypothesis.

    Args:
        name: The name of the hypothesis in ``knobs/hypotheses.yml``.
        run: The workload and settings of the diagnosed run.
        suspect: A non-default setting that may have caused the problem.
        seen: The values measured in the diagnosed run. The experiment's goal is a condition that
            these values do not meet yet.
        function: The name of the suspected Go function, or an empty string.
    """
    entry = knobs.hypotheses()[name]
    plan = entry.experiment
    setting = suspect or Setting(next(iter(run.refused), ""), "config", "", None)
    step = ProposedStep(name, run, setting, _change(entry, run, setting, function))
    if isinstance(plan, knobs.NoChange):
        return replace(step, by="nobody")
    if isinstance(plan, knobs.StateChange):
        if plan.person is not None and _spread(plan, run) is None:
            step = replace(step, by="person", check=_check(str(plan.check), seen))
        return replace(
            step, experiment=investigation(run) if plan.in_code and run.repeatable else None
        )
    if isinstance(plan, knobs.LightLoad | knobs.TwoBuilds):
        return replace(step, experiment=step.change.command)
    if isinstance(plan, knobs.Recur) or (expect := unmet(entry.expect, seen)) is None:
        return step
    if run.bundle and run.mode != ATTACHED:
        step = replace(
            step, experiment=commands.line("wktriage", "experiment", control=run.bundle, proposal=1)
        )
    return replace(step, expect=expect, knob=getattr(plan, "knob", step.change.variable))


def must_isolate(run: RunInputs) -> bool:
    """Return whether a run mixes person and group traffic that should be tested separately.

    Baseline scenarios are never split, because they must pass before any other scenario is run.
    """
    return run.mixed and run.scenario not in BASELINES


def investigation(run: RunInputs, function: str | None = None) -> str:
    """Return the ``wktriage investigate`` command line for a suspected Go function.

    If ``function`` is None, the command chooses the function from the run's verdict.
    """
    return commands.line("wktriage", "investigate", bundle=run.bundle, function=function)


def regression(run: RunInputs) -> str:
    """Return the ``wktriage regress`` command line that compares two builds.

    The command compares the build used in ``run`` with the build used in the earlier reference run.
    """
    (base, head), known = run.builds, run.scenario in scenarios.names()
    name = run.scenario if known else scenarios.CUSTOM
    own_load = name == scenarios.adjustable(name)
    load: dict[str, Any] = {"scenario": None if name == "smoke-default" else name}
    if run.has_fingerprint and (own_load or run.node_env):
        load = {"like": run.bundle}
    elif own_load:
        load |= workloads.valid(run.workload)
    return commands.line(
        "wktriage",
        "regress",
        base=base.commit[:12] if base.commit else "REVISION",
        # Without --head, the command uses the working tree.
        head=head.commit[:12] if head.commit and not head.edited else None,
        **load,
    )


def _check(check: str, seen: SignalSet | None) -> str:
    """Return the condition that shows in the next run whether a manual step was done."""
    if seen is not None and _holds(check, seen) is Tri.YES:
        return unmet(None, seen) or "run_failed == false"
    return check


def _holds(text: str, seen: SignalSet) -> Tri:
    predicate = typed_predicates.parse(text, "expected observation", signals.catalogue())
    return predicate.evaluate(seen).tri


def unmet(expect: str | None, seen: SignalSet | None) -> str | None:
    """Choose a goal for an experiment by finding a condition that the run currently fails.

    The condition in ``expect`` is tried first, followed by the general conditions in ``SYMPTOMS``.
    Each condition is evaluated against the measurements in ``seen``.

    Returns:
        The first condition that is known to be false, or None if there is no such condition. If
            ``seen`` is None, ``expect`` is returned unchanged.
    """
    if seen is None:
        return expect
    wanted = [text for text in (expect, *SYMPTOMS) if text is not None]
    return next((text for text in wanted if _holds(text, seen) is Tri.NO), None)


def setting_hypothesis(suspect: Setting) -> str:
    """Return the name of the hypothesis that blames the problem on the given setting."""
    return SHIPPED if suspect.kind == "config" else OWN


def _change(
    entry: knobs.HypothesisEntry, run: RunInputs, setting: Setting, function: str
) -> Variation:
    plan, name, workload = entry.experiment, setting.name, workloads.valid(run.workload)
    before: Any
    match plan:
        case knobs.NoChange():
            return Variation("none", plan.variable, plan.from_, plan.to, None)
        case knobs.Recur():
            return Variation("recur", RECUR, "as it was", "as it was", _command(run))
        case knobs.SettledStart():
            command = _command(run, change={"start_at_once": "false"})
            return Variation("workload", "start_at_once", "true", "false", command)
        case knobs.LightLoad():
            command = investigation(run, function)
            return Variation(
                "workload",
                "rate",
                workload.get("rate"),
                "at most half of the current value",
                command,
            )
        case knobs.TwoBuilds():
            return Variation(
                "state", "code", "the value in the reference run", "this run's", regression(run)
            )
        case knobs.Unset():
            before = commands.name(run.node_env.get(name), "set")
            return Variation("config", name, before, "not set", _command(run, unset=name))
        case knobs.OwnWorkload():
            own = int(setting.shipped or 0) if name in INTEGERS else setting.shipped
            command = _command(run, change={name: own})
            return Variation("workload", name, workload.get(name), own, command)
        case knobs.StateChange():
            wider = _spread(plan, run)
            command = _command(
                run, scenario=plan.scenario, mode=plan.mode, duration=plan.duration, change=wider
            )
            return Variation("state", plan.variable, plan.from_, plan.to, command)
        case knobs.ConfigChange():
            knob = knobs.load()[plan.knob]
            # 0 means that the node chooses the value.
            before = run.node_env.get(knob.env, knob.default) or "not set"
            before = commands.name(before, "set") if isinstance(before, str) else before
            command = _command(run, node_env={knob.env: str(plan.to)})
            return Variation("config", knob.env, before, plan.to, command)
        case knobs.WorkloadChange():
            knob = knobs.load()[plan.knob]
            before = workload.get(knob.name, knob.default)
            after = _changed(before, plan, knob)
            command = _command(run, change={knob.name: after})
            return Variation("workload", knob.name, before, after, command)


def _spread(plan: knobs.StateChange, run: RunInputs) -> dict[str, Any] | None:
    """Return workload values that spread the same load over more channels.

    None if the plan does not ask for that, or the load is not one that this tool controls.
    """
    workload = workloads.valid(run.workload)
    ours = run.mode != ATTACHED and run.scenario != scenario_file.SCENARIO
    known = len(workload) == len(workloads.KEYS) and workloads.offered(workload) > 0
    if plan.spread and ours and known:
        return workloads.spread(workload, plan.spread)
    return None


def _changed(before: Any, plan: knobs.WorkloadChange, knob: knobs.Knob) -> Any:
    """Return the new value of a workload knob, within its range."""
    if plan.factor is None:
        return plan.to
    start = next((n for n in map(_amount, (before, knob.default)) if n is not None), 0.0)
    value = start * plan.factor
    value = max(value, value if plan.least is None else plan.least)
    value = min(max(value, knob.minimum or 0.0), knob.maximum or value)
    return f"{value:g}/s" if knob.type == "rate" else round(value)


def _command(
    run: RunInputs,
    *,
    scenario: str | None = None,
    mode: str | None = None,
    duration: int | None = None,
    change: Mapping[str, Any] | None = None,
    node_env: Mapping[str, str] | None = None,
    unset: str | None = None,
) -> str:
    """Return the command that repeats a run with the given changes, and its known settings."""
    if run.mode == ATTACHED:
        client = ["--verifying-client"] if run.verifying_client else []
        return commands.line(
            "wktriage", "triage", *client, duration=duration or run.duration, attach="CLUSTER"
        )
    # A clean run deletes the data in its data root, and the old data is evidence.
    data_root = CLEAN_DATA_ROOT if mode == "clean" != run.mode else None
    if scenario is None and run.has_fingerprint:
        settings = {**({unset: node_settings.UNSET} if unset else {}), **(node_env or {})}
        return commands.line(
            "wktriage",
            "triage",
            like=run.bundle,
            **(change or {}),
            mode=mode,
            duration=duration,
            data_root=data_root,
            node_env=settings or None,
        )
    name = scenario or run.scenario
    workload: dict[str, Any] = {}
    adjustable = scenarios.adjustable(name)
    if change or (scenario is None and run.definition is None) or name == adjustable:
        # Only an adjustable scenario accepts another workload, and it needs all values.
        name, workload = adjustable, workloads.valid({**run.workload, **(change or {})})
    kept = {k: v for k, v in run.node_env.items() if k != unset and node_settings.is_known(k, v)}
    usual = scenarios.load(name if name in scenarios.names() else scenarios.CUSTOM)
    return commands.line(
        "wktriage",
        "triage",
        scenario=name,
        wkbench_scenario="FILE" if name == scenario_file.SCENARIO else None,
        **workload,
        mode=mode or (None if run.mode == usual.mode else run.mode),
        duration=duration or (None if run.duration == usual.duration else run.duration),
        data_root=data_root,
        connect_rate=None if run.connect_rate == DEFAULT_CONNECT_RATE else run.connect_rate,
        profile_seconds=0 if run.profiled == "none" else None,
        profile=run.profiled if run.profiled == "during" else None,
        node_env={**kept, **(node_env or {})} or None,
    )


def _amount(value: Any) -> float | None:
    """Convert a knob's value to a number: a count, or a rate per second."""
    is_number = isinstance(value, int | float) and not isinstance(value, bool)
    return float(value) if is_number else parse_rate(value)

"""Proposes the next experiment: one hypothesis, and the experiment that can refute it.

Isolated scenarios come before mixed ones, and workload before configuration before code. An
experiment changes exactly one variable.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import msgspec

from wktriage.core import commands
from wktriage.core.durations import parse_rate
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals, typed_predicates
from wktriage.diagnosis.advice.inputs import ATTACHED, RunInputs
from wktriage.diagnosis.advice.settings import Setting
from wktriage.diagnosis.document import Experiment, Hypothesis
from wktriage.diagnosis.text import SentenceFormatter
from wktriage.request import knobs, node_settings, scenario_file, scenarios
from wktriage.request import workload as workloads
from wktriage.request.workload import INTEGERS

UNEXPLAINED = "unexplained"
SHIPPED = "shipped_setting"
"""The hypothesis that a setting is the cause which differs from the shipped configuration."""
OWN = "own_workload"
"""The hypothesis that a workload value is the cause which differs from the scenario's."""

SYMPTOMS = (
    "send_error_ratio <= 0.001",
    "recv_error_ratio <= 0.001",
    "achieved_rate_ratio >= 0.95",
    "send_server_latency_p99 <= 1",
    "worst_achieved_rate_ratio >= 0.8",
)
"""General expectations, worst symptom first, for hypotheses without an expectation, or with one
that the run meets already."""

RECUR = "the same run again"
BASELINES = frozenset({"smoke-default", "accumulated-data"})
"""Scenarios with mixed traffic that are never split: no other scenario may run before them."""

CLEAN_DATA_ROOT = ".data-clean"
CHECKOUT = "PATH"
"""Placeholder for the WuKongIM checkout in commands."""


def propose(
    name: str,
    run: RunInputs,
    formatter: SentenceFormatter,
    suspect: Setting | None = None,
    seen: SignalSet | None = None,
    *,
    isolate: bool = False,
) -> tuple[Hypothesis, Experiment]:
    """Return ``hypothesis`` and ``next_experiment`` of a verdict.

    ``name`` is the hypothesis for the cause. ``suspect`` is a setting that may be the cause: it is
    reset before anything else is tried. ``seen`` are the run's signals; the run itself must not
    meet the expectation. ``isolate`` proposes the isolated scenarios first.
    """
    if suspect is not None:
        name = of_setting(suspect)
    elif run.refused:
        name = "refused_setting"
    if run.mode == ATTACHED:
        name = knobs.hypotheses()[name].attached or name
    hypothesis, experiment = hypothetical(name, run, formatter, suspect, seen)
    if isolate and suspect is None:
        experiment = msgspec.convert(_isolate(run) | _NO_TERMS, Experiment)
    return hypothesis, experiment


def hypothetical(
    name: str,
    run: RunInputs,
    formatter: SentenceFormatter,
    suspect: Setting | None = None,
    seen: SignalSet | None = None,
) -> tuple[Hypothesis, Experiment]:
    """Return a hypothesis and its own experiment, in the same format as :func:`propose`."""
    entry = knobs.hypotheses()[name]
    words = {
        "setting": suspect.name if suspect is not None else run.refused[0] if run.refused else "",
        "value": suspect.value if suspect is not None else "",
        "shipped": (suspect.shipped if suspect is not None else None) or "not known",
    }
    formatter = replace(formatter, words={**formatter.words, **words})
    experiment = _experiment(entry, run, formatter)
    experiment |= _terms(entry, experiment, run, formatter, seen)
    hypothesis: Hypothesis = {
        "id": name,
        "statement": _format(formatter, entry.statement),
        "falsification_test": _format(formatter, entry.falsification_test),
        "variable": experiment["variable"],
    }
    return hypothesis, msgspec.convert(experiment, Experiment)


def _format(formatter: SentenceFormatter, template: str) -> str:
    sentence = formatter.format(template, whole=True)
    return sentence.text if sentence is not None else ""


def must_isolate(run: RunInputs) -> bool:
    """Return whether the isolated scenarios must run before any other experiment."""
    return run.mixed and run.scenario not in BASELINES


_NO_TERMS = {
    "by": "harness",
    **dict.fromkeys(("knob", "expect", "falsified_if", "action", "check", "experiment")),
}


def _terms(
    entry: knobs.Hypothesis,
    experiment: Mapping[str, Any],
    run: RunInputs,
    formatter: SentenceFormatter,
    seen: SignalSet | None,
) -> dict[str, Any]:
    """Return who does the experiment, its expectation, and how manual steps are checked.

    An experiment that needs no manual step also has a knob, and a command that runs all of it.
    """
    plan = entry.experiment
    terms: dict[str, Any] = dict(_NO_TERMS)
    if isinstance(plan, knobs.NoChange):
        terms["by"] = "nobody"
    elif isinstance(plan, knobs.StateChange):
        if plan.person is not None:
            action, check = _format(formatter, plan.person), _check(str(plan.check), seen)
            terms |= {"by": "person", "action": action, "check": check}
        if plan.in_code and run.repeatable:
            terms["experiment"] = investigation(run)
    elif isinstance(plan, knobs.LightLoad):
        terms |= {"action": _format(formatter, plan.action), "experiment": experiment["command"]}
    elif not isinstance(plan, knobs.Recur) and (expect := unmet(entry.expect, seen)) is not None:
        terms |= {"expect": expect, "falsified_if": f"not ({expect})"}
        terms["knob"] = getattr(plan, "knob", experiment["variable"])
        if run.bundle and run.mode != ATTACHED:
            terms["experiment"] = _on_stack(run, "experiment", control=run.bundle, proposal=1)
    return terms


def investigation(run: RunInputs, function: str | None = None) -> str:
    """Return the command that tests a run's cause in the code, or else ``function``."""
    return _on_stack(run, "investigate", bundle=run.bundle, function=function)


def _check(check: str, seen: SignalSet | None) -> str:
    """Return the condition that shows in the next run whether a manual step was done."""
    if seen is not None and _holds(check, seen) is Tri.YES:
        return unmet(None, seen) or "run_failed == false"
    return check


def _holds(text: str, seen: SignalSet) -> Tri:
    predicate = typed_predicates.parse(text, "expected observation", signals.catalogue())
    return predicate.evaluate(seen).tri


def _on_stack(run: RunInputs, command: str, /, **variables: object) -> str:
    """Return a command that ends with what the user must complete: the path of the code."""
    if run.from_checkout:
        return commands.line("wktriage", command, **variables, wukongim_checkout=CHECKOUT)
    binaries = {"wukongim_binary": CHECKOUT, "wkbench_binary": CHECKOUT}
    return commands.line("wktriage", command, **variables, **binaries) + " -i INVENTORY"


def unmet(expect: str | None, seen: SignalSet | None) -> str | None:
    """Return the first expectation that the run does not meet, or None.

    ``expect`` is that of the hypothesis. Expectations with unknown signals are skipped.
    """
    if seen is None:
        return expect
    wanted = [text for text in (expect, *SYMPTOMS) if text is not None]
    return next((text for text in wanted if _holds(text, seen) is Tri.NO), None)


def of_setting(suspect: Setting) -> str:
    """Return the hypothesis that a setting is the cause."""
    return SHIPPED if suspect.kind == "config" else OWN


def _experiment(
    entry: knobs.Hypothesis, run: RunInputs, formatter: SentenceFormatter
) -> dict[str, Any]:
    """Return kind, variable, old and new value of an experiment, with its command."""
    plan, setting = entry.experiment, formatter.words["setting"]
    turned: tuple[str, str, Any, Any, str | None]
    before: Any
    workload = workloads.valid(run.workload)
    match plan:
        case knobs.NoChange():
            turned = "none", plan.variable, plan.from_, plan.to, None
        case knobs.Recur():
            turned = "recur", RECUR, "as it was", "as it was", _command(run)
        case knobs.LightLoad():
            command = investigation(run, formatter.words.get("function"))
            turned = "workload", "rate", workload.get("rate"), "at most half of it", command
        case knobs.Unset():
            before = commands.name(run.node_env.get(setting), "set")
            turned = "config", setting, before, "not set", _command(run, unset=setting)
        case knobs.OwnWorkload():
            shipped = formatter.words["shipped"]
            own = int(shipped) if setting in INTEGERS else shipped
            command = _command(run, change={setting: own})
            turned = "workload", setting, workload.get(setting), own, command
        case knobs.StateChange():
            command = _command(run, scenario=plan.scenario, mode=plan.mode, duration=plan.duration)
            turned = "state", _format(formatter, plan.variable), plan.from_, plan.to, command
        case knobs.ConfigChange():
            knob = knobs.load()[plan.knob]
            # 0 means that the node chooses the value.
            before = run.node_env.get(knob.env, knob.default) or "not set"
            before = commands.name(before, "set") if isinstance(before, str) else before
            command = _command(run, node_env={knob.env: str(plan.to)})
            turned = "config", knob.env, before, plan.to, command
        case knobs.WorkloadChange():
            knob = knobs.load()[plan.knob]
            before = workload.get(knob.name, knob.default)
            after = _changed(before, plan, knob)
            turned = "workload", knob.name, before, after, _command(run, change={knob.name: after})
    return {
        **dict(zip(("kind", "variable", "from", "to", "command"), turned, strict=True)),
        "expected_result": _format(formatter, entry.expected_result),
        "stop_condition": _format(formatter, entry.stop_condition),
    }


def _changed(before: Any, plan: knobs.WorkloadChange, knob: knobs.Knob) -> Any:
    """Return the new value of a workload knob, within its range."""
    if plan.factor is None:
        return plan.to
    start = next((n for n in map(_amount, (before, knob.default)) if n is not None), 0.0)
    value = start * plan.factor
    value = max(value, value if plan.least is None else plan.least)
    value = min(max(value, knob.minimum or 0.0), knob.maximum or value)
    return f"{value:g}/s" if knob.type == "rate" else round(value)


def _isolate(run: RunInputs) -> dict[str, Any]:
    """Return an experiment that runs the parts of a mix one after the other."""
    isolates = run.definition.isolates if run.definition else ()
    person, group = run.count("person_channels"), run.count("group_channels")
    if isolates:
        to = " first, then ".join(isolates)
        command = _command(run, scenario=isolates[0])
    else:
        to = f"{person} person channels only first, then {group} group channels only"
        command = _command(run, change={"group_channels": 0})
    return {
        "kind": "isolate",
        "variable": "traffic mix",
        "from": f"{person} person and {group} group channels together",
        "to": to,
        "expected_result": (
            "If one isolated scenario fails like the mix, the cause is in its path. If both are "
            "healthy, the sum of their load is too much, or they disturb each other."
        ),
        "stop_condition": "Stop at the first isolated scenario that fails. Classify that run.",
        "command": command,
    }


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
    duration = duration or run.duration
    if run.mode == ATTACHED:
        return commands.line("wktriage", "triage", duration=duration) + " --attach CLUSTER"
    name = scenario or run.scenario
    workload: dict[str, Any] = {}
    adjustable = scenarios.adjustable(name)
    if change or (scenario is None and run.definition is None) or name == adjustable:
        # Only such a scenario can have another workload, and it needs all values.
        name, workload = adjustable, workloads.valid({**run.workload, **(change or {})})
    kept = {k: v for k, v in run.node_env.items() if k != unset and node_settings.is_known(k, v)}
    return _on_stack(
        run,
        "triage",
        scenario=name,
        wkbench_scenario=CHECKOUT if name == scenario_file.SCENARIO else None,
        **workload,
        mode=mode or run.mode,
        duration=duration,
        # A clean run deletes the data in its data root, and the old data is evidence.
        data_root=CLEAN_DATA_ROOT if mode == "clean" != run.mode else None,
        connect_rate=run.connect_rate,
        profile_seconds=0 if run.profiled == "none" else None,
        profile=run.profiled if run.profiled in ("onset", "during") else None,
        node_env={**kept, **(node_env or {})} or None,
    )


def _amount(value: Any) -> float | None:
    """Convert a knob's value to a number: a count, or a rate per second."""
    is_number = isinstance(value, int | float) and not isinstance(value, bool)
    return float(value) if is_number else parse_rate(value)

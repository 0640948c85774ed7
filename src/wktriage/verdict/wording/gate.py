"""Describes a run of WuKongIM's CI load test (the gate), using the templates in gate.yml."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from wktriage.bundle import traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import build_of
from wktriage.bundle.readers import gate
from wktriage.bundle.readers.gate import LATENCY_CRITERIA, GateRun
from wktriage.core import commands
from wktriage.core.model import SignalSet
from wktriage.diagnosis import scrapes, signals
from wktriage.diagnosis.decision.drilldown import Diagnosis
from wktriage.diagnosis.decision.symptom import delivery_criteria
from wktriage.diagnosis.document import Criterion, GateAnswer, NextExperiment, Party, Verdict
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.gate import at_fault, changed_times
from wktriage.verdict.wording import scrapes as scrape_wording
from wktriage.verdict.wording.templates import say

API_URLS = ",".join(f"http://127.0.0.1:{port}" for port in (15001, 15002, 15003))
"""The nodes of a gate that runs with its default --base-port."""
_OF_OUR_LOAD = ("sim_", "workload_", "in_flight_", "baseline_")
"""Signals of a simulator and a baseline. The gate has neither, so they are not reported."""


def with_answer(
    verdict: Verdict, diagnosis: Diagnosis, bundle: Bundle, reference: Bundle | None
) -> Verdict:
    """Return a copy of a verdict with added details about WuKongIM's CI load test (the gate).

    The copy includes the gate's thresholds and a next step that suits the gate. It also says
    whether the servers, the load generator or the machine is at fault.

    If the bundle does not come from the gate, the verdict is returned unchanged.
    """
    if (run := gate.read(bundle)) is None:
        return verdict
    seen = signals.compute(bundle)
    party = at_fault(diagnosis, seen, signals.compute(reference) if reference else None)
    criteria = [_with_limit(row, run) for row in verdict["scenario"]["success_criteria"]]
    missed = _missed(criteria, run, seen)
    facts = {
        "run": run,
        "value": seen.value,
        "party": party,
        "missed": missed,
        "cause": diagnosis.cause.element if diagnosis.cause else "",
        "crashes": _worker_crashes(bundle, run),
        "proven": bool(diagnosis.kind),
    }
    answer = GateAnswer(
        outcome=run.result.outcome if run.result else None,
        at_fault=party,
        criteria=say("gate_criteria", **facts),
        fault=say(
            "gate_fault", full_host=diagnosis.component == "host", compared=bool(reference), **facts
        ),
        disagreement=say("gate_disagreement", **facts),
        changed=_changed(bundle, reference) if reference else "",
    )
    queues = scrape_wording.queues(scrapes.of_run(bundle)) if party != "nobody" else []
    return {
        **verdict,
        "gate": answer,
        "unknown": [
            row for row in verdict["unknown"] if not str(row["signal"]).startswith(_OF_OUR_LOAD)
        ],
        "scenario": {**verdict["scenario"], "success_criteria": criteria},
        "reasons": [*verdict["reasons"], *queues],
        "next_experiment": _next_step(verdict["next_experiment"], diagnosis, party, run, missed),
    }


def _lost_workers(run: GateRun) -> list[str]:
    return [name for name in run.dead if name.startswith("worker")]


def _worker_crashes(bundle: Bundle, run: GateRun) -> list[tuple[str, traces.Crash, str]]:
    """Return each lost worker that crashed, with its last crash and the call site, if known."""
    return [
        (worker, crash, named(crash.frames[0]) if crash.frames else "")
        for worker in _lost_workers(run)
        for crash in traces.crashes(bundle, worker)[-1:]
    ]


def _with_limit(row: Criterion, run: GateRun) -> Criterion:
    """Put the gate's limit into the title of a criterion on latency."""
    if row["signal"] not in LATENCY_CRITERIA:
        return row
    operation, percentile = LATENCY_CRITERIA[row["signal"]]
    limit = run.limit(operation, percentile)
    return {**row, "title": say("gate_limit", title=row["title"], limit=limit)}


def _missed(criteria: Sequence[Criterion], run: GateRun, seen: SignalSet) -> dict[str, str]:
    """Return a phrase that describes each missed criterion.

    The keys are operation names for latency criteria, and signal names for other criteria. The
    delivery criteria that wktriage adds are reported only if all of the gate's criteria are met.
    """
    ours = {criterion["signal"] for criterion in delivery_criteria(seen)["all"]}
    clauses: dict[str, str] = {}
    for row in (row for row in criteria if row["met"] is False):
        name, value = row["signal"], seen.value(row["signal"])
        if name in LATENCY_CRITERIA:
            operation, percentile = LATENCY_CRITERIA[name]
            limit, allowed = run.limit(operation, percentile), gate.ALLOWED_SHARES[percentile]
            text = say("gate_slow", operation=operation, share=value, limit=limit, allowed=allowed)
            clauses.setdefault(operation, text)
        elif name == "gate_latency_breaches" and not clauses.keys().isdisjoint(gate.OPERATIONS):
            continue
        elif not (clauses and name in ours):
            clauses[name] = say("gate_missed", row=row, value=value, run=run)
    return clauses


def _changed(bundle: Bundle, reference: Bundle) -> str:
    """Describe how a run differs from its reference: setup, stages and host."""
    now, before = signals.compute(bundle), signals.compute(reference)
    runs = [run for run in map(gate.read, (reference, bundle)) if run]
    digests = {build_of(each).digest for each in (reference, bundle)}
    return say(
        "gate_changed",
        reference=runs[0],
        limits=[run.limit("hot") for run in runs],
        same_binary=len(digests) == 1 and None not in digests,
        times=[(signals.title(c.signal), c.before, c.now) for c in changed_times(now, before)],
        before=before.value,
        now=now.value,
    )


def _next_step(
    proposed: NextExperiment,
    diagnosis: Diagnosis,
    party: Party,
    run: GateRun,
    missed: Collection[str],
) -> NextExperiment:
    """Adapt the next step to the gate, because only the gate's script can repeat its load."""
    if party == "nobody":
        return {**proposed, "action": say("gate_green_step"), "command": None, "experiment": None}
    by_hand = diagnosis.kind and proposed["by"] == "person"
    lacks_files = party == "unknown" and bool(run.file_problems)
    # Attaching shows where time goes, which says nothing about a lost or damaged message.
    misdelivered = "recv_errors" in missed or any(n.startswith("deliveries_") for n in missed)
    action = say(
        "gate_step",
        lacks_files=lacks_files,
        run=run,
        workers=_lost_workers(run) if party == "load_generator" else [],
        misdelivered=misdelivered,
        disk=party == "machine" and diagnosis.component == "storage_commit",
        usual=proposed["action"] if by_hand else "",
    )
    attach = commands.line("wktriage", "triage", duration=30, attach=API_URLS)
    command = None if by_hand or lacks_files or misdelivered else attach
    return {**proposed, "action": action, "command": command, "experiment": None}

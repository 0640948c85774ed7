"""The hard stops of WuKongIM's triage procedure.

One row for each way to run into one, with a case that is stopped and a similar one that is not.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any, get_args

import pytest
from tests.support import baselinefakes, signalfakes
from tests.support.experimentlab import INPUTS, VERDICT, Lab, bundle, changed, refusals
from tests.support.experimentlab import lab as lab

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import incompatibilities
from wktriage.case import eligibility as case_eligibility
from wktriage.case.registration import TamperedError
from wktriage.core.model import Citation, Signal
from wktriage.diagnosis.advice import eligibility, hard_stops
from wktriage.diagnosis.document import StopName
from wktriage.diagnosis.signals.window import NO_TWIN
from wktriage.run import differences
from wktriage.verdict.wording import advice

RUN = {"category": "send_path", "scenario": "custom", "client_limited": False, "isolate": False}
Stopped = Callable[..., bool]
"""Plays a case in the lab, and returns whether it was stopped."""


def verdict_states(name: str) -> Stopped:
    def stopped(_lab: Lab, **case: Any) -> bool:
        run = {key: case.pop(key, usual) for key, usual in RUN.items()}
        stops = [stop.name for stop in hard_stops.applicable(signalfakes.run(**case), **run)]
        assert stops in ([], [name])
        return bool(stops)

    return stopped


def experiment_refused(name: str) -> Stopped:
    def stopped(lab: Lab, **case: Any) -> bool:
        reasons = list(refusals(lab, **case))
        assert reasons in ([], [name])
        return bool(reasons)

    return stopped


def gate_closed(lab: Lab, **case: Any) -> bool:
    gate = baselinefakes.gate(lab.root, **case)
    return gate.refused or gate.run_next


ASKED = {"control": "control", "proposal": 1, "seed": 0}
"""The experiment that the verdict proposes; its runs are control, treatment, and so on."""


def step_after(lab: Lab, last: dict[str, Any], run: Bundle) -> dict[str, Any]:
    """Take the next step of the experiment, as if its last run had made this bundle."""
    return lab.step("experiment", {**last, "run": {"bundle_id": run.bundle_id}}, **ASKED)


def experiment_ends(lab: Lab, control: Sequence[str] = (), run: Sequence[str] = ()) -> bool:
    lab.control(hard_stops=[{"id": name, "text": name} for name in control])
    first = lab.control("first", hard_stops=[{"id": name, "text": name} for name in run])
    return not step_after(lab, lab.step("experiment", {}, **ASKED), first)["run"]


def run_rejected(lab: Lab, *, treatment: bool = False, inputs: Any = INPUTS, **facts: Any) -> bool:
    lab.control()
    last = lab.step("experiment", {}, **ASKED)
    if treatment:
        last = step_after(lab, last, lab.control("first"))
    try:
        step_after(lab, last, bundle(lab.root / "runs", "run", inputs, **facts))
    except TamperedError:
        return True
    return False


def not_compared(lab: Lab, data: Sequence[int | None], mode: str | None = "clean") -> bool:
    lab.monkeypatch.setattr(differences, "analyze", lab.analyze)
    lab.seen |= {"0": {"sent_rate": 10}, "1": {"sent_rate": 20}}
    inputs = {**INPUTS, "mode": mode}
    runs = (
        bundle(lab.root, str(n), inputs, data_bytes_at_start=size) for n, size in enumerate(data)
    )
    compared = differences.compare(*runs)
    assert bool(compared.refused) != bool(compared.changes)
    return bool(compared.refused)


def client_blamed(_lab: Lab, **values: Any) -> bool:
    short = {"achieved_rate_ratio": 0.5, "worst_achieved_rate_ratio": 0.5}
    return signalfakes.diagnose(signalfakes.run(**short, **values)).category == "client_bottleneck"


def no_server_part_named(_lab: Lab, category: str) -> bool:
    return advice.eligibility(category, "gateway", 0.9, [])["first_unmet"] == "named_failure_mode"


def code_change_refused(lab: Lab, **verdict: Any) -> bool:
    lab.verdict = {**VERDICT, "category": "send_path", "component": "gateway"}
    lab.control(**verdict)
    lab.step("experiment", {}, **ASKED)
    return not case_eligibility.eligible(lab.case(), {})[0].met


def fix_rejected(_lab: Lab, line: str, file: str = "pkg/a.go") -> bool:
    problem = case_eligibility.semantics_problem(f"--- a/{file}\n+++ b/{file}\n{line}\n")
    assert problem is None or (problem.startswith(file) and "+" not in problem)
    return problem is not None


def mixed_refused(lab: Lab, category: str = "healthy", **second: Any) -> bool:
    """Ask for an experiment on mixed traffic after both isolated scenarios; the second varies."""
    inputs = {**INPUTS, "scenario": "group-fanout", **second.pop("inputs", {})}
    bundle(lab.root / "runs", "person", {**INPUTS, "scenario": "person-hotpath"})
    bundle(lab.root / "runs", "group", inputs, **second)
    lab.seen["group"] = {"category": category}
    mixed = {"control": {"scenario": "mixed-highrate"}, "next_experiment": {"kind": "isolate"}}
    return experiment_refused("isolate")(lab, **mixed)


OK, FAILED = "healthy", "send_path"
TREATED = changed(INPUTS, "workload.concurrency", 128)
CLIENT_STOP = {"id": "client_is_the_limit", "text": "The simulator."}
baseline_stop = verdict_states("baseline_failed")
errors_stop = verdict_states("classify_before_optimisation")
client_stop = verdict_states("client_is_the_limit")
no_baseline = experiment_refused("baseline")
other_mode = experiment_refused("mode")
not_one = experiment_refused("inputs")
treatment_rejected = partial(run_rejected, treatment=True)

# The rule, the way to run into it, how to play that, the case that stops, the case that does not.
TABLE: dict[str, dict[str, tuple[Stopped, dict[str, Any], dict[str, Any]]]] = {
    "if smoke-default fails, stop high-rate testing": {
        "none has run": (gate_closed, {}, {"earlier": [OK]}),
        "it fails now": (gate_closed, {"now": [FAILED]}, {"now": [OK]}),
        "the newest failed": (gate_closed, {"earlier": [OK, FAILED]}, {"earlier": [FAILED, OK]}),
        "it fails again": (
            gate_closed,
            {"earlier": [OK, FAILED], "now": [FAILED]},
            {"earlier": [OK, FAILED], "now": [OK]},
        ),
        "the newest has no result": (
            gate_closed,
            {"earlier": [OK, "insufficient_evidence"]},
            {"earlier": [OK, OK]},
        ),
        "the recorded one failed": (gate_closed, {"recorded": FAILED}, {"recorded": OK}),
        "its own verdict": (
            baseline_stop,
            {"scenario": "smoke-default"},
            {"scenario": "smoke-default", "category": OK},
        ),
        "the verdict of the refused run": (baseline_stop, {"category": "baseline_health"}, {}),
        "an experiment after it": (no_baseline, {"baseline": {"healthy": False}}, {}),
        "an experiment without it": (
            no_baseline,
            {"baseline": {}},
            {"baseline": {}, "control": {"scenario": "smoke-default"}},
        ),
    },
    "classify errors before optimisation": {
        "send errors": (errors_stop, {"send_errors": 1}, {"send_errors": 0}),
        "receive errors": (errors_stop, {"recv_errors": 1}, {"recv_errors": 0}),
        "a last error": (errors_stop, {"last_error_seen": True}, {"last_error_seen": False}),
        "in a healthy run": (errors_stop, {"category": OK, "send_errors": 1}, {"category": OK}),
        "an unclassified control": (
            experiment_refused("unclassified"),
            {"category": "insufficient_evidence"},
            {"category": FAILED},
        ),
        "new errors in an experiment": (
            experiment_ends,
            {"run": ["classify_before_optimisation"]},
            {"run": ["classify_before_optimisation"], "control": ["classify_before_optimisation"]},
        ),
    },
    "do not compare clean and accumulated runs": {
        "the verdict": (verdict_states("evidence_class"), {"mode_accumulated": True}, {}),
        "compare": (not_compared, {"data": (0, 7)}, {"data": (9, 7)}),
        "unknown on both sides": (
            not_compared,
            {"data": (None, None), "mode": "unknown"},
            {"data": (None, None)},
        ),
        "a control that was clean in name only": (other_mode, {"data": 7}, {"data": 0}),
        "a treatment on old data": (
            other_mode,
            {"treatment": {"mode": "accumulated"}},
            {"control": {"mode": "accumulated"}, "data": 7},
        ),
        "a run that found old data": (run_rejected, {"data_bytes_at_start": 7}, {}),
    },
    "do not blame the server when the simulator is the limit": {
        "at its CPU limit": (client_blamed, {"sim_cpu_of_limit": 0.9}, {"sim_cpu_of_limit": 0.8}),
        "throttled": (client_blamed, {"sim_throttled_ratio": 0.6}, {"sim_throttled_ratio": 0.4}),
        "out of concurrency": (client_blamed, {"in_flight_limit_binds": True}, {}),
        "the verdict": (client_stop, {"category": "client_bottleneck"}, {}),
        "beside another cause": (
            client_stop,
            {"client_limited": True},
            {"client_limited": True, "category": OK},
        ),
        "fix eligibility": (
            no_server_part_named,
            {"category": "client_bottleneck"},
            {"category": FAILED},
        ),
        "a code change": (code_change_refused, {"category": "client_bottleneck"}, {}),
        "a code change beside another cause": (
            code_change_refused,
            {"hard_stops": [CLIENT_STOP]},
            {"hard_stops": [{**CLIENT_STOP, "id": "evidence_class"}]},
        ),
    },
    "change one variable per experiment": {
        "two of the workload": (not_one, {"treatment": {"workload.users": 5}}, {}),
        "workload and a setting": (
            not_one,
            {"treatment": {"node_env.GOGC": "50"}},
            {"control": {"node_env.GOGC": "50"}},
        ),
        "workload and a file of settings": (
            not_one,
            {"treatment": {"node_config_sha256": "x"}},
            {},
        ),
        "workload and a commit": (
            not_one,
            {"treatment": {"git_revision": "b" * 40}},
            {"variable": ("code", "b" * 40)},
        ),
        "workload and an edited file": (not_one, {"treatment": {"git_diff_sha256": "x"}}, {}),
        "workload and an image": (not_one, {"treatment": {"image": "x"}}, {}),
        "workload and hosts": (not_one, {"treatment": {"hosts": ["x"]}}, {}),
        "workload and scenario": (
            not_one,
            {"control": {"scenario": "group-fanout"}, "treatment": {"scenario": "person-hotpath"}},
            {"control": {"scenario": "group-fanout"}},
        ),
        "a setting and scenario": (
            not_one,
            {"variable": ("GOGC", "50"), "treatment": {"scenario": "person-hotpath"}},
            {"variable": ("GOGC", "50")},
        ),
        "workload and profiling": (
            experiment_refused("profiled"),
            {"treatment": {"profiled": "none"}},
            {"control": {"profiled": "none"}},
        ),
        "workload and the heap profiler's rate": (
            experiment_refused("memprofilerate"),
            {"treatment": {"memprofilerate": 4096}},
            {"control": {"memprofilerate": 4096}},
        ),
        "workload and scrapes in the window": (
            experiment_refused("quiet_window"),
            {"treatment": {"quiet_window": True}},
            {"control": {"quiet_window": True}},
        ),
        "none": (not_one, {"treatment": {"workload.concurrency": 2}}, {}),
        "another than the registered one": (
            not_one,
            {"treatment": {"workload.concurrency": 2, "workload.users": 5}},
            {},
        ),
        "one that is unknown": (not_one, {"control": {"git_revision": None}}, {}),
        "a control run that differs": (run_rejected, {"inputs": TREATED}, {}),
        "a run of other binaries": (run_rejected, {"binaries": "other"}, {"binaries": None}),
        "a treatment run without it": (treatment_rejected, {}, {"inputs": TREATED}),
        "a treatment run with two": (
            treatment_rejected,
            {"inputs": {**TREATED, "connect_rate": 5}},
            {"inputs": TREATED},
        ),
    },
    "add no local-only branch": {
        "by counting nodes": (
            fix_rejected,
            {"line": "+if len(nodes) == 1 {"},
            {"line": "+if len(batch) == 1 {"},
        ),
        "by a switch": (
            fix_rejected,
            {"line": "+if c.Standalone {"},
            {"line": "-if c.Standalone {"},
        ),
        "outside comments": (
            fix_rejected,
            {"line": "+if singleNode { // x"},
            {"line": "+if x { // singleNode"},
        ),
        "outside tests": (
            fix_rejected,
            {"line": "+if localOnly {"},
            {"line": "+if localOnly {", "file": "a_test.go"},
        ),
        "in code": (fix_rejected, {"line": "+isLocal"}, {"line": "+isLocal", "file": "README.md"}),
    },
    "run isolated scenarios before mixed traffic": {
        "the verdict": (verdict_states("isolate_before_mixed"), {"isolate": True}, {}),
        "none has run": (
            partial(experiment_refused("isolate"), control={"scenario": "mixed-highrate"}),
            {"next_experiment": {"kind": "isolate"}},
            {"next_experiment": {"kind": "state"}},
        ),
        "one is missing": (mixed_refused, {"inputs": {"scenario": "custom"}}, {}),
        "interrupted": (mixed_refused, {"manifest": {"interrupted": "by the user"}}, {}),
        "incomplete": (mixed_refused, {"manifest": {"complete": False}}, {}),
        "broken on purpose": (mixed_refused, {"manifest": {"purpose": "lab"}}, {}),
        "never started": (mixed_refused, {"category": "baseline_health"}, {"category": FAILED}),
        "unclassified": (mixed_refused, {"category": "insufficient_evidence"}, {}),
        "on old data": (mixed_refused, {"data_bytes_at_start": 7}, {}),
        "on other hosts": (mixed_refused, {"inputs": {"hosts": ["x"]}}, {}),
        "on other code": (mixed_refused, {"inputs": {"git_revision": "x"}}, {}),
        "with other settings": (mixed_refused, {"inputs": {"node_config_sha256": "x"}}, {}),
    },
}


@pytest.mark.parametrize(
    ("stopped", "case", "expected"),
    [
        pytest.param(stopped, case, expected, id=f"{rule}: {way}: {result}")
        for rule, ways in TABLE.items()
        for way, (stopped, stops, passes) in ways.items()
        for case, expected, result in ((stops, True, "stops"), (passes, False, "passes"))
    ],
)
def test_hard_stop(lab: Lab, stopped: Stopped, case: dict[str, Any], expected: bool) -> None:
    assert stopped(lab, **case) is expected


def test_a_stop_cites_the_counter_that_rose() -> None:
    signals = signalfakes.signal_set({})
    for name, value, lines in (("send_errors", 0, (1, 2)), ("recv_errors", 5, (3, 4, 5))):
        citations = tuple(Citation("status.jsonl", "", line) for line in lines)
        signals.add(Signal(name, "count", value, citations=citations))
    (stop,) = hard_stops.applicable(signals, **RUN)
    assert [citation["line"] for citation in advice.hard_stop(stop)["citations"]] == [3, 4]


@pytest.mark.parametrize(
    ("category", "twin", "asked"), [(FAILED, None, True), (FAILED, False, False), (OK, None, False)]
)
def test_a_failure_on_old_data_asks_for_a_clean_run(
    category: str, twin: bool | None, asked: bool
) -> None:
    signals = signalfakes.run(mode_accumulated=True, clean_twin_passed=twin)
    (stop,) = hard_stops.applicable(signals, **{**RUN, "category": category})
    assert (stop.name, stop.needs_clean_run) == ("evidence_class", asked)
    assert (NO_TWIN in advice.hard_stop(stop)["text"]) is asked


def test_a_build_with_coverage_counters_is_only_compared_with_its_like() -> None:
    plain, counting = ({"inputs": INPUTS, "derived": {"counters": on}} for on in (False, True))
    assert incompatibilities(plain, counting)["counters"]
    assert incompatibilities(counting, counting) == {}


def test_a_run_with_the_verifying_client_is_only_compared_with_another_such_run() -> None:
    verified = {"inputs": {**INPUTS, "verification": {"verifying_client": True}}}
    assert incompatibilities({"inputs": INPUTS}, verified)["verification"]
    assert incompatibilities(verified, verified) == {}


@pytest.mark.parametrize("level", ["code", "stage"])
def test_code_may_be_changed_on_a_full_host_only_if_a_line_is_the_cause(
    lab: Lab, level: str
) -> None:
    step = {"level": level, "name": "", "text": "So.", "seconds": None, "citations": []}
    lab.verdict = {**VERDICT, "category": "local_capacity", "component": "host", "walk": [step]}
    lab.control()
    lab.step("experiment", {}, **ASKED)
    assert case_eligibility.eligible(lab.case(), {})[0].met is (level == "code")


def test_text_before_the_first_file_of_a_diff_is_no_code() -> None:
    assert case_eligibility.semantics_problem("+1 for standalone\n") is None


@pytest.mark.parametrize(
    ("category", "component", "confidence", "in_code", "named"),
    [
        (FAILED, "gateway", 0.5, False, True),
        (FAILED, "gateway", 0.49, False, False),
        (FAILED, "none", 0.9, False, False),
        ("local_capacity", "host", 0.9, False, False),
        ("local_capacity", "none", 0.9, True, True),
        (FAILED, "gateway", 0.49, True, False),
    ],
)
def test_only_a_possible_part_of_the_server_is_named(
    category: str, component: str, confidence: float, in_code: bool, named: bool
) -> None:
    assert eligibility.names_failing_part(category, component, confidence, in_code=in_code) is named


def test_only_the_simulator_and_mixed_traffic_come_before_a_test_of_code() -> None:
    stops = [advice.hard_stop(hard_stops.Stop(name, [])) for name in get_args(StopName)]
    first = [stop["id"] for stop in stops if hard_stops.before_code([stop])]
    assert first == ["client_is_the_limit", "isolate_before_mixed"]

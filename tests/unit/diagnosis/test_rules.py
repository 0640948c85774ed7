"""Each rule has a case that it decides, and that gets another answer without it."""

from __future__ import annotations

from dataclasses import replace

import pytest
from tests.support.signalfakes import element, observations, run

from wktriage.diagnosis.decision import rules
from wktriage.diagnosis.decision.drilldown import Observations
from wktriage.diagnosis.findings.finding import Finding, Proof
from wktriage.profiles.stacks import Frame

SLOW = {"send_server_latency_mean": 1.0, "send_server_latency_p99": 2.4}
IN_POOL = {
    "append_mean": 0.9,
    "append_pool_wait_mean": 0.8,
    "append_pool_wait_share": 0.9,
    "worker_saturation": 1.0,
}
BAD_LINK = {"wk-node2": {"peer_connects": 90}}
WEAK = Finding("lock", Frame("p.f", "p/f.go", 1, True), 0.9, (), (), Proof.WEAK)
FIRM = replace(WEAK, proof=Proof.FIRM)

CASES = {
    "recorded_cause": observations(
        run({"wk-node2": {"node_paused": True}}, **SLOW), locations=[FIRM]
    ),
    "code_behind_link": observations(
        run(BAD_LINK, **SLOW), locations=[replace(FIRM, nodes=("wk-node2",))]
    ),
    "link_or_start": observations(run(BAD_LINK, **SLOW), locations=[FIRM]),
    "firm_code": observations(run(**SLOW, host_cpu_busy=0.99), locations=[FIRM]),
    "healthy": observations(run()),
    "no_symptom": observations(run(send_errors=None)),
    "bottleneck_of_stage": observations(run(**SLOW, **IN_POOL)),
    "other_bottleneck": observations(run(**SLOW, host_cpu_busy=0.99), locations=[WEAK]),
    "weak_code": observations(run(**SLOW), locations=[WEAK]),
    "unexplained": observations(run(**SLOW)),
}


def answer(case: Observations) -> object:
    try:
        diagnosis = rules.decide(case)
    except (LookupError, StopIteration):
        return None
    return diagnosis.category, element(diagnosis), diagnosis.code


@pytest.mark.parametrize("rule", rules.RULES, ids=lambda rule: rule.__name__)
def test_a_rule_decides_its_case(rule: rules.Rule, monkeypatch: pytest.MonkeyPatch) -> None:
    case = CASES[rule.__name__]
    assert rules.decide(case).rule == rule.__name__
    with_it = answer(case)
    monkeypatch.setattr(rules, "RULES", [other for other in rules.RULES if other is not rule])
    assert answer(case) != with_it


def test_a_busy_pool_gives_way_to_the_code_that_keeps_it_busy() -> None:
    assert rules.decide(observations(run(**SLOW, **IN_POOL), locations=[WEAK])).code is WEAK


def test_every_rule_has_a_reason() -> None:
    assert all(rules.reasons().values())


@pytest.mark.parametrize(("step", "cause"), [("bound", "cluster_link"), ("written", None)])
def test_a_link_only_loses_deliveries_that_cross_it(step: str, cause: str | None) -> None:
    signals = run(BAD_LINK, deliveries_lost_ratio=0.03, step_of_loss=step, host_cpu_busy=0.99)
    diagnosis = rules.decide(observations(signals, locations=[FIRM]))
    assert (diagnosis.category, diagnosis.code) == ("delivery_path", None)
    assert (diagnosis.cause and diagnosis.cause.element) == cause

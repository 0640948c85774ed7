"""Two sides at the same time: their load, their places, their statistics and their comment."""

from __future__ import annotations

import gzip
import json
import random
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from tests.integration.experimentlab import Lab, StandIn
from tests.integration.experimentlab import lab as lab
from tests.support.incidents import copied, recorded
from tests.support.repositories import commit, git

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core import git as checkouts
from wktriage.core.errors import UsageError
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.diagnosis.verdict import judge
from wktriage.experiment import changes, comparison, duet, light_load, statistics
from wktriage.experiment.case import Answer, Case, Subject
from wktriage.experiment.evaluation import SCATTER
from wktriage.request import workload
from wktriage.run import baseline
from wktriage.stack.builds import BuildError


def regress(
    lab: Lab, head: Any = lambda run: {}, *, capacity: float = 200, busy: float = 0, **asked: Any
) -> str:
    """Compare two commits on a machine whose speed changes by half from pair to pair.

    ``head`` returns factors for the head's signals; ``capacity`` is in messages per second;
    ``busy`` is the least usage of the host.
    """
    checkout = lab.root / "checkout"
    if not checkout.exists():
        for tag in ("base", "head"):
            commit(checkout, tag, a_go=tag)
    changed = checkouts.resolve(checkout, "refs/tags/head")

    def shows(run: Mapping[str, Any]) -> dict[str, Any]:
        speed = 1 + (len(lab.ran) - 1) // 2 % 2 / 2
        values: dict[str, Any] = dict.fromkeys(changes.DECIDING, speed)
        for name, factor in head(run).items() if run["code"] == changed else ():
            values[name] = factor * speed if isinstance(factor, int | float) else factor
        used = min(0.5, workload.offered(run) / capacity)
        return {"host_cpu_busy": max(busy, 2 * used), "containers_cpu_of_host": used, **values}

    lab.shows = shows
    stack = {"wukongim_checkout": str(checkout), "stack_build_command": "make"}
    return str(lab.play("regress", base="base", **stack, **asked).get("outcome"))


@pytest.mark.parametrize(
    ("factors", "outcome"),
    [
        ({}, "same"),
        ({"cost_cpu": 1.05}, "worse"),
        ({"cost_allocations": 1.03}, "worse"),
        ({changes.LATENCY: 1.2}, "worse"),
        ({"cost_allocations": 0.6}, "better"),
        ({"cost_allocations": 0.6, "cost_cpu": 1.3}, "worse"),
        ({"cost_allocations": 0.6, changes.LATENCY: None}, "unclear"),
        ({"cost_cpu": 0.5, "category": "delivery_path"}, "worse"),
        ({"cost_cpu": 0.5, "category": "client_bottleneck"}, "not_measured"),
        ({"category": "insufficient_evidence"}, "not_measured"),
        ({"cost_cpu": None}, "unclear"),
        ({"cost_cpu": 0.5, "run_failed": True}, "worse"),
    ],
)
def test_a_change_shows_within_pairs(lab: Lab, factors: dict[str, Any], outcome: str) -> None:
    assert regress(lab, lambda run: factors) == outcome
    assert json.loads(lab.case().evidence(changes.JSON).read_text())["outcome"] == outcome
    assert (len(lab.ran) == 2 * comparison.MOST_PAIRS) is (outcome == "unclear")


def test_the_sides_have_their_own_stacks_and_swap_them(lab: Lab) -> None:
    regress(lab)
    first, second, third, fourth = lab.ran
    assert first["code"] == fourth["code"] != second["code"] == third["code"]
    for name in ("stack_project", "data_root", "port_offset"):
        assert first.get(name) == third.get(name) != second[name] == fourth[name]


def test_only_sides_that_run_together_are_profiled_in_their_windows(lab: Lab) -> None:
    regress(lab, duration=30)
    together = lab.ran[-1]
    regress(lab, schedule="in-turn")
    assert (together["profile"], lab.ran[-1].get("profile")) == ("during", None)
    assert together["profile_seconds"] > together["duration"] == 30


def test_pairs_on_a_full_host_only_widen_the_interval_of_the_latency() -> None:
    healthy = Bundle.open(recorded("healthy"))
    run = changes.measured(healthy, judge(healthy), "")

    def margins(*usages: float) -> dict[str, float]:
        side = [replace(run, values=run.values | {"host_cpu_busy": usage}) for usage in usages]
        rows = changes.deciding(changes.rows((side, side), together=True))
        return {row.signal: row.comparison.high or 0.0 for row in rows}

    quiet, mixed, full = margins(0.5, 0.5), margins(0.5, 1), margins(1, 1)
    assert quiet.pop(changes.LATENCY) < mixed.pop(changes.LATENCY) < full.pop(changes.LATENCY)
    assert quiet == mixed == full


def test_three_percent_more_allocations_show_on_a_full_host(lab: Lab) -> None:
    # Five real pairs, which were "unclear" while costs counted as twice as noisy on a full host.
    factors = (1.023, 1.037, 1.018, 1.041, 1.033)

    def head(run: Mapping[str, Any]) -> dict[str, float]:
        return {"cost_allocations": factors[(len(lab.ran) - 1) // 2]}

    assert regress(lab, head, busy=0.95) == "worse"


def test_one_failed_run_is_never_the_same(lab: Lab) -> None:
    assert regress(lab, lambda run: {"run_failed": len(lab.ran) == 2}) == "unclear"


@pytest.mark.parametrize(
    ("capacity", "rate", "pairs"), [(200, 50, 2), (100, 27.5, 3), (10_000, 125, 2)]
)
def test_a_probe_fits_the_load_to_the_machine(
    lab: Lab, capacity: float, rate: float, pairs: int
) -> None:
    assert regress(lab, capacity=capacity) == "same"
    (compared,) = lab.case().document.comparisons
    assert (compared.pairs, bool(compared.probes)) == (pairs, rate != 50)
    assert workload.offered(lab.bench.check(lab.ran[-1]).workload) == pytest.approx(rate, abs=0.5)


def test_a_probe_on_a_full_host_counts_for_costs_but_not_for_latency(lab: Lab) -> None:
    assert regress(lab, lambda run: {"cost_cpu": 1.05}, capacity=100) == "worse"
    assert len(lab.ran) == 4

    def wait(run: Mapping[str, Any]) -> dict[str, float]:
        return {changes.LATENCY: 1 if workload.offered(run) == duet.FIRST_RATE else 1.2}

    assert regress(lab, wait, capacity=100, case="wait") == "worse"


def test_a_comparison_that_continues_after_its_probe_lowers_the_load_once(lab: Lab) -> None:
    regress(lab, capacity=100, repeats=1)
    regress(lab, capacity=100, repeats=5)
    assert workload.offered(lab.ran[-1]) == pytest.approx(27.5, abs=0.5)


def test_stacks_that_other_programs_starve_get_no_more_load(lab: Lab) -> None:
    regress(lab, lambda run: {"host_cpu_busy": 1.0}, capacity=10_000)
    assert len({run["users"] for run in lab.ran}) == 1


@pytest.mark.parametrize(
    ("used", "busy", "lighter"), [(0.78, 0.95, True), (0.82, 0.88, False), (0.72, 1.0, False)]
)
def test_only_stacks_that_fill_the_host_get_less_load(
    used: float, busy: float, lighter: bool
) -> None:
    assert (duet.fitted(0.2, used, busy) < 0.2) is lighter


def test_in_turn_the_whole_load_runs_on_one_stack(lab: Lab) -> None:
    assert regress(lab, lambda run: {"cost_cpu": 3}, capacity=1, schedule="in-turn") == "worse"
    assert {(run["scenario"], run.get("port_offset")) for run in lab.ran} == {
        ("smoke-default", None)
    }
    with pytest.raises(UsageError, match="schedule"):
        regress(lab, schedule="together", mode="accumulated")


def test_an_unclear_comparison_continues_with_more_pairs(lab: Lab) -> None:
    assert regress(lab, repeats=1) == "unclear"
    assert (regress(lab, repeats=9), len(lab.ran)) == ("same", 4)


def test_there_is_a_comment_after_an_interruption_and_after_a_failed_build(lab: Lab) -> None:
    regress(lab, most=1, case="interrupted")
    lab.monkeypatch.setattr(StandIn, "unbuildable", [run["code"] for run in lab.ran])
    with pytest.raises(BuildError):
        regress(lab, case="unbuilt")
    assert len(list(lab.root.glob(f"cases/*/evidence/{changes.COMMENT}"))) == 2


def test_uncommitted_changes_become_a_commit_and_stay_uncommitted(tmp_path: Path) -> None:
    root = tmp_path / "checkout"
    head = commit(root, "one", a_go="old")
    (root / "notes.txt").write_text("not code")
    assert checkouts.resolve(root, checkouts.WORKING_TREE) == head
    for name in ("a.go", "new.go"):
        (root / name).write_text("new")
    status = git(root, "status", "--short")
    snapshot = checkouts.resolve(root, checkouts.WORKING_TREE)
    assert git(root, "diff", "--name-only", head, snapshot).split() == ["a.go", "new.go"]
    assert checkouts.resolve(root, checkouts.WORKING_TREE) == snapshot
    assert (git(root, "status", "--short"), checkouts.resolve(root, "HEAD")) == (status, head)


@pytest.mark.parametrize(
    ("pairs", "ends"),
    [
        ([(1, 2), (5, 10)] * 2, (1.0, 0.8133, 1.2059)),
        ([(1, 2), (2, 1)], (0.0, -0.7430, 2.8905)),
        ([(1, 0)], (-0.99, -0.9918, -0.9878)),
    ],
)
def test_pairs_that_agree_still_have_the_least_scatter(pairs: Any, ends: Any) -> None:
    assert statistics.paired_interval(pairs, 0.05, 0.1) == pytest.approx(ends, abs=2e-4)


@pytest.mark.parametrize("planted", [None, "cost_cpu", "cost_allocations", changes.LATENCY])
def test_error_rates_hold_over_all_signals_and_looks(planted: str | None) -> None:
    draw = random.Random(0)

    def compared() -> str:
        heads: dict[str, list[float]] = {name: [] for name in changes.DECIDING}
        for pairs in range(1, comparison.MOST_PAIRS + 1):
            for name, values in heads.items():
                factor = 1 + changes.DECIDING[name] * (name == planted)
                values.append(factor * draw.lognormvariate(0, SCATTER[name]))
            each = [changes.changed(n, [1] * pairs, v, SCATTER[n])[1] for n, v in heads.items()]
            if (outcome := changes.outcome_of(each)) != "unclear":
                break
        return outcome

    answers = Counter(compared() for _ in range(200))
    assert answers["worse"] >= 160 if planted else answers["worse"] + answers["better"] <= 10


@pytest.mark.parametrize(
    ("purpose", "load", "needed"),
    [
        ("comparison", {}, False),
        ("comparison", {"rate": "0.5/s"}, True),
        ("comparison", {"group_members": 11}, True),
        ("comparison", {"users": 1001}, True),
        ("target", {}, True),
        ("experiment", {}, True),
        ("target", {"scenario": "smoke-default"}, False),
    ],
)
def test_only_a_comparison_below_the_baseline_runs_without_one(
    lab: Lab, purpose: str, load: dict[str, Any], needed: bool
) -> None:
    request = lab.bench.check({"scenario": "custom", "duration": 20, **load})
    assert baseline.needed(request, purpose) is needed


SETTING = {"control": "control", "variable": "GOGC", "value": "400"}


@pytest.mark.parametrize(
    ("used", "component", "treated", "outcome", "runs"),
    [
        (0.1, "gateway", 0.97, "supported", 4),
        (0.1, "gateway", 0.5, "refuted", 4),
        (0.3, "gateway", 0.97, "supported", 8),
        (0.1, "storage_commit", 0.97, "supported", 8),
    ],
)
def test_an_experiment_runs_side_by_side_if_there_is_room_and_stops_early(
    lab: Lab, used: float, component: str, treated: float, outcome: str, runs: int
) -> None:
    lab.verdict |= {"component": component, "next_experiment": {}}
    lab.control(containers_cpu_of_host=used)
    lab.shows = lambda run: {"achieved_rate_ratio": treated if run.get("node_env") else 0.5}
    ended = lab.play("experiment", **SETTING, expect="achieved_rate_ratio >= 0.95")
    assert (ended["outcome"], len(lab.ran)) == (outcome, runs)
    assert any("port_offset" in run for run in lab.ran) is (runs == 4)
    assert lab.case().evidence(changes.COMMENT).is_file()


def test_a_disturbed_run_takes_its_partner_with_it(lab: Lab) -> None:
    lab.verdict["next_experiment"] = {}
    lab.control(recv_errors=3)
    lab.shows = lambda run: {
        "recv_errors": 0 if run.get("node_env") else 3,
        "clock_step": 9 if len(lab.ran) == 4 else 0,
    }
    ended = lab.play("experiment", **SETTING, expect="recv_errors == 0", schedule="together")
    assert (ended["outcome"], len(lab.ran)) == ("supported", 10)
    sides = lab.case().experiments[0].sides()[:-1]
    assert [side == "treatment" for side in sides] == ["node_env" in run for run in lab.ran]


@pytest.mark.parametrize(
    ("incident", "signal", "line"),
    [("mutex", changes.LATENCY, "submitSendBatchLane"), ("regexp", "cost_cpu", "mapper.go:48")],
)
def test_the_function_behind_a_real_change_is_named(
    tmp_path: Path, incident: str, signal: str, line: str
) -> None:
    healthy, broken = (Bundle.open(recorded(name)) for name in ("healthy", incident))
    verdict = judge(broken)
    base, head = (
        changes.measured(healthy, judge(healthy), ""),
        changes.measured(broken, verdict, ""),
    )
    assert (base.failure, head.failure) == (None, verdict["headline"])
    case, sides = Case.create(tmp_path, "Worse?", Subject()), ([base] * 2, [head] * 2)
    rows = [row for row in changes.rows(sides, together=True) if row.signal == signal]
    (row,) = changes.publish(case, Answer("worse", ""), "", sides, rows, tmp_path)
    assert line in row.functions[0]
    assert line in case.evidence(changes.COMMENT).read_text()
    assert healthy.bundle_id in case.evidence(changes.PAGE).read_text()
    place = verdict["code_locations"][0]
    shares = [light_load.share_of(place, run) for run in (healthy, broken)]
    assert shares[0] < light_load.REMAINS * place["share"] < shares[1]


@pytest.mark.parametrize(("change", "count"), [(0.001, 1), (100, changes.FUNCTIONS)])
def test_no_more_functions_are_named_than_it_takes_to_explain_a_change(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, change: float, count: int
) -> None:
    monkeypatch.setattr(changes, "MINOR", 0.0)  # the planted function dwarfs all others
    bundles = (Bundle.open(recorded(name)) for name in ("healthy", "regexp"))
    base, head = ([changes.measured(bundle, judge(bundle), "")] * 2 for bundle in bundles)
    (row,) = (r for r in changes.rows((base, head), together=True) if r.signal == "cost_cpu")
    row = replace(row, comparison=replace(row.comparison, shift=change))
    case = Case.create(tmp_path, "Worse?", Subject())
    (row,) = changes.publish(case, Answer("worse", ""), "", (base, head), [row], tmp_path)
    assert len(row.functions) == count


def test_a_run_without_cpu_profiles_does_not_clear_a_function(tmp_path: Path) -> None:
    place = judge(Bundle.open(recorded("regexp")))["code_locations"][0]
    root = copied("regexp", tmp_path / "run")
    for profile in root.glob("pprof/*-cpu.pb.gz"):
        profile.unlink()
    manifest.reseal(root)
    assert light_load.share_of(place, Bundle.open(root)) is None


def test_idle_work_is_the_growth_between_two_scrapes_of_every_node(tmp_path: Path) -> None:
    root, family = copied("healthy", tmp_path / "run"), "go_memstats_mallocs_total"
    for node in ("node1", "node2", "node3"):
        assert Metrics.of(Bundle.open(root)).idle_rate(family) is None
        (root / "metrics/idle" / node).mkdir(parents=True)
        for time, when in ((1_800_000_000_000, "-before"), (1_800_000_004_000, "")):
            scrape = gzip.compress((root / f"metrics/{node}{when}.prom").read_bytes())
            (root / f"metrics/idle/{node}/{time}.prom.gz").write_bytes(scrape)
        manifest.reseal(root)
    metrics = Metrics.of(Bundle.open(root))
    grown = sum(metrics.increase(node, family)[0] for node in metrics.bundle.nodes)
    assert metrics.idle_rate(family) == pytest.approx(grown / 4)

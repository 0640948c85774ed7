"""Two sides at the same time: their load, their places, their statistics and their comment."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from tests.support.experimentlab import Lab, StandIn
from tests.support.experimentlab import lab as lab
from tests.support.processfakes import here
from tests.support.repositories import commit, git
from tests.support.snapshots import assert_answer_snapshot

from wktriage.case.document import DELIVERY, LATENCY, LIMITS, TAIL, WaitChange
from wktriage.case.registration import TamperedError
from wktriage.case.store import Case
from wktriage.core import git as checkouts
from wktriage.core.errors import UsageError
from wktriage.plugin_support import search_steps
from wktriage.report.cases import comment
from wktriage.report.cases.case_text import next_steps
from wktriage.request import workload
from wktriage.request.request import StackHost
from wktriage.run.bench import Bench
from wktriage.searches.regress import Regress
from wktriage.stack.builds import BuildError
from wktriage.trials import changes, duet
from wktriage.trials.decisions import costs, noise, waits
from wktriage.trials.decisions.sequential import Variance
from wktriage.trials.designs import commits


def regress(
    lab: Lab,
    head: Any = lambda run: {},
    *,
    capacity: float = 200,
    busy: float = 0,
    known: bool = True,
    both: Mapping[str, Any] | None = None,
    **asked: Any,
) -> str:
    """Compare two commits on a machine whose speed changes by half from pair to pair.

    ``head`` returns factors for the head's signals; ``capacity`` is in messages per second;
    ``busy`` is the least usage of the host. With ``known``, the machine knows its noise of 0.5 %.
    ``both`` replaces signals on both sides.
    """
    checkout = lab.root / "checkout"
    if not checkout.exists():
        for tag in ("base", "head"):
            commit(checkout, tag, a_go=tag)
    changed = checkouts.resolve(checkout, "refs/tags/head")

    def shows(run: Mapping[str, Any]) -> dict[str, Any]:
        speed = 1 + (len(lab.ran) - 1) // 2 % 2 / 2
        values: dict[str, Any] = {**dict.fromkeys(LIMITS, speed), **(both or {})}
        for name, factor in head(run).items() if run["code"] == changed else ():
            values[name] = factor * speed if isinstance(factor, int | float) else factor
        used = min(0.5, workload.offered(run) / capacity)
        return {"host_cpu_busy": max(busy, 2 * used), "containers_cpu_of_host": used, **values}

    lab.shows = shows
    if known:
        learned = dict.fromkeys(LIMITS, Variance(0.005**2, noise.TRUSTED_DEGREES))
        lab.monkeypatch.setattr(noise.Memory, "recall", lambda _: learned)
    stack = {"wukongim_checkout": str(checkout), "stack_build_command": "make"}
    return str(lab.play("regress", base="base", **stack, **asked).get("outcome"))


@pytest.mark.parametrize("prefix", ["", "v"])
def test_two_releases_are_compared_without_checkout_or_build_command(lab: Lab, prefix: str) -> None:
    base, head = "3.0.0-beta.24", "3.0.0-beta.25"
    usual = {**dict.fromkeys(LIMITS, 1.0), "host_cpu_busy": 0.5, "containers_cpu_of_host": 0.25}
    lab.shows = lambda run: {**usual, "cost_allocations": 2.0 if run["code"] == head else 1.0}
    answer = lab.play("regress", base=prefix + base, head=prefix + head)
    assert answer["outcome"] == "worse"
    assert {run["code"] for run in lab.ran} == {base, head}
    assert "bisect" not in str(answer["outcome_lines"]), "it needs commits"


@pytest.mark.parametrize(
    ("factors", "outcome"),
    [
        ({}, "same"),
        ({"cost_cpu": 1.05}, "worse"),
        ({"cost_allocations": 1.03}, "worse"),
        ({LATENCY: 1.2}, "worse"),
        ({TAIL: 2.6}, "worse"),
        ({DELIVERY: 1.5, "cost_cpu": 0.8}, "worse"),
        ({"cost_allocations": 0.6}, "better"),
        ({"cost_allocations": 0.6, "cost_cpu": 1.3}, "worse"),
        ({"cost_allocations": 0.6, LATENCY: None}, "unclear"),
        ({"cost_cpu": 0.5, "category": "delivery_path"}, "worse"),
        ({"cost_cpu": 0.5, "category": "client_bottleneck"}, "not_measured"),
        ({"category": "insufficient_evidence"}, "not_measured"),
        ({"cost_cpu": None}, "unclear"),
        ({"cost_cpu": 0.5, "run_failed": True}, "worse"),
    ],
)
def test_a_change_shows_within_pairs(lab: Lab, factors: dict[str, Any], outcome: str) -> None:
    assert regress(lab, lambda run: factors) == outcome
    assert json.loads(lab.case().evidence(comment.JSON).read_text())["outcome"] == outcome
    assert (len(lab.ran) == 2 * commits.MOST_PAIRS) is (outcome == "unclear")


@pytest.mark.parametrize(
    ("both", "cpu", "outcome"),
    [
        ({TAIL: None}, 1, "not_measured"),
        ({DELIVERY: None}, 0.5, "not_measured"),
        ({DELIVERY: None}, 2, "worse"),
        ({DELIVERY: None, "deliveries_per_message": 0}, 1, "same"),
    ],
)
def test_head_does_not_pass_without_a_latency_that_should_have_been_measured(
    lab: Lab, both: dict[str, Any], cpu: float, outcome: str
) -> None:
    assert regress(lab, lambda run: {"cost_cpu": cpu}, both=both) == outcome
    assert json.loads(lab.case().evidence(comment.JSON).read_text())["outcome"] == outcome


@pytest.mark.parametrize("tags", [("base", "head"), ("base", "between", "head")])
def test_bisect_is_only_offered_for_several_commits(lab: Lab, tags: tuple[str, ...]) -> None:
    for tag in tags:
        commit(lab.root / "checkout", tag, a_go=tag)
    assert regress(lab, lambda run: {"cost_cpu": 1.05}) == "worse"
    answer = lab.case().document.answer
    assert answer is not None
    assert any("wktriage bisect" in step for step in next_steps(answer)) is ("between" in tags)


@pytest.mark.parametrize("schedule", ["together", "in-turn"])
def test_a_wait_that_two_pairs_show_decides_on_a_new_machine(lab: Lab, schedule: str) -> None:
    nap = WaitChange(LATENCY, "main.nap", "main.go:7", 0.005)
    lab.monkeypatch.setattr(waits, "within_pair", lambda *_: (nap,))
    assert regress(lab, lambda run: {LATENCY: 1.4}, known=False, schedule=schedule) == "worse"
    assert len(lab.ran) == 4
    assert nap.position in lab.case().evidence(comment.COMMENT).read_text()


def test_the_lead_is_shown_once_after_the_first_pair(lab: Lab) -> None:
    take, output = search_steps.take, []

    def recording(*arguments: Any, **options: Any) -> dict[str, Any]:
        result = take(*arguments, **options)
        output.append("the lead" in result.get("say", ()))
        return result

    lab.monkeypatch.setattr(changes, "interim_results", lambda *_: ("the lead",))
    lab.monkeypatch.setattr(search_steps, "take", recording)
    regress(lab, known=False)
    assert output == [False, True] + [False] * (len(output) - 2)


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


@pytest.mark.parametrize("schedule", ["together", "in-turn"])
def test_our_own_requests_are_kept_out_of_the_costs(lab: Lab, schedule: str) -> None:
    regress(lab, schedule=schedule)
    assert {run["quiet_window"] for run in lab.ran} == {True}


def test_three_percent_more_allocations_show_on_a_full_host(lab: Lab) -> None:
    # Five real pairs, which were "unclear" while costs counted as twice as noisy on a full host.
    factors = (1.023, 1.037, 1.018, 1.041, 1.033)

    def head(run: Mapping[str, Any]) -> dict[str, float]:
        return {"cost_allocations": factors[(len(lab.ran) - 1) // 2]}

    assert regress(lab, head, busy=0.95) == "worse"
    assert_answer_snapshot("regress", lab.case())


def test_the_load_of_an_earlier_run_is_compared_in_the_comparisons_own_window(lab: Lab) -> None:
    lab.inputs["workload"] |= {"users": 40, "person_channels": 20}
    assert regress(lab, like=lab.control().bundle_id) == "same"
    assert {(run["person_channels"], run["duration"]) for run in lab.ran} == {(20, 20)}


def test_a_run_is_built_before_it_is_moved_to_the_second_stack(tmp_path: Path) -> None:
    commit(tmp_path / "checkout", "first", a_go="1")
    build = 'cd "$WK_BUILD_DIRECTORY"; cp /bin/sh wukongim; cp /bin/sh wkbench'
    stack = {"wukongim_checkout": str(tmp_path / "checkout"), "stack_build_command": build}
    host = StackHost("localhost", "127.0.0.1", True, settings={"wk_benchmark_host": True})
    bench = Bench("processes", True, tmp_path, (host,), stack)
    values = {**stack, "scenario": "smoke-default", "code": "HEAD", "counters": True}
    assert duet.on_second_stack(bench, values)["port_offset"] == duet.PORT_OFFSET


def test_one_failed_run_is_never_the_same(lab: Lab) -> None:
    assert regress(lab, lambda run: {"run_failed": len(lab.ran) == 2}) == "flaky"


def test_a_new_machine_takes_more_pairs_and_keeps_what_it_learns(lab: Lab) -> None:
    def compared(name: str, **asked: Any) -> tuple[int, bool]:
        before = len(lab.ran)
        cheaper = lambda run: {"cost_allocations": 0.6 + len(lab.ran) % 3 / 200}  # noqa: E731
        assert regress(lab, cheaper, known=False, case=name, **asked) == "better"
        (comparison,) = Case.load(lab.root / "cases", name).document.comparisons
        return (len(lab.ran) - before) // 2, comparison.learning

    first = compared("first")
    assert first == (5, True)
    stack = {"wukongim_checkout": str(lab.root / "checkout"), "stack_build_command": "make"}
    before = len(lab.ran)
    for times in (1, 2):
        itself = lab.play("regress", base="base", head="base", **stack)["ending"]
        assert (itself["exit_code"], len(itself["answer"]["details"])) == (0, len(LIMITS))
        assert len(lab.ran) - before == times * 2 * (noise.TRUSTED_DEGREES + 1)
    assert compared("later") == (2, False)
    assert compared("longer-windows", duration=40) == first
    assert compared("elsewhere", noise_dir=str(lab.root / "other")) == first
    lab.inputs["hosts"] = ["another"]
    assert compared("another-machine") == first


def test_a_build_that_differs_from_itself_is_neither_worse_nor_better(lab: Lab) -> None:
    commit(lab.root / "checkout", "one", a_go="one")
    lab.shows = lambda run: dict.fromkeys(LIMITS, 2.0 if len(lab.ran) % 4 in (2, 3) else 1.0)
    stack = {"wukongim_checkout": str(lab.root / "checkout"), "stack_build_command": "make"}
    ended = lab.play("regress", base="one", head="one", **stack)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("unclear", 4)


@pytest.mark.parametrize("schedule", ["together", "in-turn"])
def test_commits_may_differ_in_nothing_but_their_code(lab: Lab, schedule: str) -> None:
    run = lab.run

    def with_a_setting(values: Mapping[str, Any]) -> None:
        run({**values, "node_env": {"GOGC": "50"}} if len(lab.ran) == 1 else values)

    lab.monkeypatch.setattr(lab, "run", with_a_setting)
    with pytest.raises(TamperedError, match="GOGC"):
        regress(lab, schedule=schedule)
    assert not lab.case().document.series(lab.case().document.comparisons[0].series).pairs


def test_a_request_is_checked_before_its_binaries_are_built(tmp_path: Path) -> None:
    for tag in ("base", "head"):
        commit(tmp_path / "checkout", tag, a_go=tag)
    build = 'for name in wukongim wkbench; do cp /bin/sh "$WK_BUILD_DIRECTORY/$name"; done'
    asked = {"base": "base", "wukongim_checkout": str(tmp_path / "checkout")}
    asked |= {"stack_build_command": build, "cases_dir": str(tmp_path / "cases")}
    host = StackHost("localhost", "127.0.0.1", True, settings={"wk_benchmark_host": True})
    bench = Bench("processes", True, tmp_path, (host,))
    for dry in (True, False):
        with pytest.raises(UsageError, match="duration"):
            search_steps.take("regress", {**asked, "duration": -5}, bench, {}, dry=dry)
    assert [path.name for path in tmp_path.iterdir()] == ["checkout"]
    assert search_steps.take("regress", asked, bench, {}, dry=False)["beside"]


def test_a_scenario_file_is_compared_in_turn(tmp_path: Path) -> None:
    for tag in ("base", "head"):
        commit(tmp_path / "checkout", tag, a_go=tag)
    asked = {
        "base": "base",
        "wkbench_scenario": str(Path(__file__).parents[2] / "fixtures" / "wkbench-scenario.yml"),
        "wukongim_checkout": str(tmp_path / "checkout"),
        "stack_build_command": 'cd "$WK_BUILD_DIRECTORY"; touch wukongim wkbench; chmod +x *',
        "cases_dir": str(tmp_path / "cases"),
    }
    bench = Bench("processes", True, tmp_path, tuple(here()))
    first = search_steps.take("regress", asked, bench, {}, dry=False)
    assert bench.check(first["run"]).load
    assert not first["beside"]


def test_an_old_answer_only_counts_for_the_same_inputs(lab: Lab) -> None:
    for tag in ("base", "head"):
        commit(lab.root / "checkout", tag, a_go=tag)
    file = lab.root / "scenario.yml"
    text = (Path(__file__).parents[2] / "fixtures" / "wkbench-scenario.yml").read_text()
    file.write_text(text)
    stack = {"wukongim_checkout": str(lab.root / "checkout"), "stack_build_command": "make"}
    asked = {"base": "base", "wkbench_scenario": str(file), "cases_dir": str(lab.root / "cases")}

    def case(bench: Bench, **more: Any) -> str:
        options = Regress.OPTIONS.read({**asked, **stack, **more})
        found = Regress(options, bench).begin(dry=False)
        assert found
        return found.id

    bench = Bench("processes", True, lab.root, tuple(here()))
    cases = [case(bench)]
    assert case(bench, fail_on="never") == cases[0]
    cases.append(case(replace(bench, hosts=(replace(bench.hosts[0], address="192.0.2.1"),))))
    cases.append(case(replace(bench, driver="compose")))
    cases.append(case(bench, profile_seconds=0))
    file.write_text(re.sub(r"(?<=total_users: )\d+", r"1\g<0>", text))
    cases.append(case(bench))
    assert len(set(cases)) == 5
    with pytest.raises(UsageError, match="another request"):
        case(bench, case=cases[0])


def test_a_disturbed_pair_is_set_aside_and_repeated(lab: Lab) -> None:
    def head(_run: Mapping[str, Any]) -> dict[str, float]:
        return {"clock_step": 9, "cost_cpu": 3} if len(lab.ran) == 3 else {}

    assert regress(lab, head) == "same"
    assert [trial.disturbed for trial in lab.case().document.trials] == [False, True, False]
    assert [run["code"] for run in lab.ran[2:4]] == [run["code"] for run in lab.ran[4:]]


def test_a_head_that_does_not_start_is_worse_and_not_disturbed(lab: Lab) -> None:
    never = {"category": "baseline_health", "status_longest_gap": 60}
    assert (regress(lab, lambda run: never), len(lab.ran)) == ("worse", 2 * costs.MIN_FAILED_PAIRS)


@pytest.mark.parametrize(
    ("capacity", "rate", "pairs"), [(200, 50, 2), (100, 27.5, 3), (10_000, 125, 2)]
)
def test_a_probe_fits_the_load_to_the_machine(
    lab: Lab, capacity: float, rate: float, pairs: int
) -> None:
    assert regress(lab, capacity=capacity) == "same"
    (compared,) = lab.case().document.comparisons
    series = lab.case().document.series(compared.series)
    assert (len(series.pairs), bool(compared.probes)) == (pairs, rate != 50)
    assert workload.offered(lab.bench.check(lab.ran[-1]).workload) == pytest.approx(rate, abs=0.5)


def test_a_probe_on_a_full_host_counts_for_costs_but_not_for_latency(lab: Lab) -> None:
    assert regress(lab, lambda run: {"cost_cpu": 1.05}, capacity=100) == "worse"
    assert len(lab.ran) == 4

    def wait(run: Mapping[str, Any]) -> dict[str, float]:
        return {LATENCY: 1 if workload.offered(run) == duet.FIRST_RATE else 1.2}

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
    assert len(list(lab.root.glob(f"cases/*/evidence/{comment.COMMENT}"))) == 2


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


SETTING = {"control": "control", "variable": "GOGC", "value": "400"}


@pytest.mark.parametrize(
    ("used", "component", "treated", "outcome", "runs"),
    [
        (0.1, "gateway", 0.97, "supported", 8),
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
    assert any("port_offset" in run for run in lab.ran) is (used < 0.3 and component == "gateway")
    assert lab.case().evidence(comment.COMMENT).is_file()


def test_a_disturbed_run_takes_its_partner_with_it(lab: Lab) -> None:
    lab.verdict["next_experiment"] = {}
    lab.control(recv_errors=3)
    lab.shows = lambda run: {
        "recv_errors": 0 if run.get("node_env") else 3,
        "clock_step": 9 if len(lab.ran) == 4 else 0,
    }
    ended = lab.play("experiment", **SETTING, expect="recv_errors == 0", schedule="together")
    assert (ended["outcome"], len(lab.ran)) == ("supported", 10)
    sides = [side for trial in lab.case().document.trials for side in trial.sides]
    assert [side == "treatment" for side in sides] == ["node_env" in run for run in lab.ran]


def test_head_is_better_without_any_latency_if_base_always_fails(lab: Lab) -> None:
    broken = {"category": "delivery_path"}
    assert regress(lab, lambda run: {"category": "healthy"}, both=broken) == "better"

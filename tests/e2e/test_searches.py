"""Searches over commits, from the command to the answer, each interrupted and continued.

Everything is real but the two binaries, which tests/support/fakebuild.py builds. All searches take
the same way through Ansible, so one is enough for ``make test``.
"""

from __future__ import annotations

import secrets
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from tests.support import fakebuild, incidents
from tests.support.repositories import commit, git
from tests.support.searchmachine import LIGHT, Machine, allocating

from wktriage.bundle.bundle import Bundle
from wktriage.case.document import DELIVERY, LIMITS, CallSiteTest, Subject
from wktriage.case.registration import BundleRef, Variable
from wktriage.case.results import Outcome
from wktriage.case.store import Case
from wktriage.core.times import utc_now
from wktriage.run.verdicts import cached_verdict

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="finds processes in /proc"),
]

REGRESSION_TEST = """package server

import "testing"

func TestAllocations(t *testing.T) {
	if Allocations > 1 {
		t.Fatalf("%d allocations, want 1", Allocations)
	}
}
"""


@pytest.fixture
def machine(tmp_path: Path) -> Iterator[Machine]:
    machine = Machine(tmp_path, f"search-{secrets.token_hex(4)}")
    yield machine
    machine.clear()


def only_allocations(change: str) -> dict[str, str]:
    # Only the complete stand-in has an execution trace, which the time of a delivery comes from.
    return {**dict.fromkeys(LIMITS.keys() - {DELIVERY}, "same"), "cost_allocations": change}


def test_regress_finds_that_the_working_tree_allocates_more(machine: Machine) -> None:
    commit(machine.checkout, "base", cost_go=allocating(1))
    (machine.checkout / "cost.go").write_text(allocating(2))
    words = machine.words("regress", "--base", "base", *LIGHT)

    finished = machine.interrupt(words)
    assert machine.comparison()[0] == "unclear"
    assert machine.case.evidence("comment.md").is_file()
    machine.learn_noise()

    assert machine.run(words).returncode == 3
    first, second = machine.case.document.series(finished[0].series).counted
    assert (first,) == finished
    assert first.sides == second.sides[::-1]
    assert machine.comparison() == ("worse", only_allocations("worse"))
    (comparison,) = machine.case.document.comparisons
    row = next(row for row in comparison.rows if row.signal == "cost_allocations")
    assert row.effect.shift == pytest.approx(1.0, abs=0.01)
    comment = machine.case.evidence("comment.md").read_text()
    assert row.difference in comment
    assert fakebuild.ALLOCATING.rpartition("/")[2] in comment
    assert machine.case.evidence("difference.html").is_file()
    assert git(machine.checkout, "status", "--porcelain") == "M cost.go"
    assert len(git(machine.checkout, "worktree", "list").splitlines()) == 1


@pytest.mark.full
def test_bisect_names_the_commit_and_skips_one_that_does_not_build(machine: Machine) -> None:
    good = commit(machine.checkout, "good", cost_go=allocating(1))
    culprit = commit(machine.checkout, "culprit", cost_go=allocating(2))
    broken = commit(machine.checkout, "broken", cost_go="package\n")
    mended = commit(machine.checkout, "mended", cost_go=allocating(2))
    bad = commit(machine.checkout, "bad", other_go="package server\n")
    words = machine.words("bisect", "--good", "good", "--bad", "bad", *LIGHT)

    finished = machine.interrupt(words)
    machine.learn_noise()

    done = machine.run(words)
    assert done.returncode == 0
    case = machine.case.document
    assert case.trials[: len(finished)] == finished
    assert [(each.base, each.head) for each in case.comparisons] == [(good, bad), (good, culprit)]
    assert [len(case.series(each.series).pairs) for each in case.comparisons] == [2, 2]
    assert case.answer is not None
    assert machine.comparison() == ("named", only_allocations("worse"))
    assert [each for each in (culprit, broken, mended, bad) if each[:7] in case.answer.why] == [
        culprit
    ]
    assert culprit[:7] in machine.case.evidence("comment.md").read_text()
    assert "syntax error" in machine.case.evidence(f"skipped-{broken}.txt").read_text()


def proven_place(machine: Machine) -> Case:
    """Return a case as ``investigate`` leaves it, about a recorded smoke-default."""
    control = Bundle.open(incidents.copied("baseline", machine.folder / "runs" / "control"))
    case = Case.create(machine.folder / "cases", "Why so many allocations?", Subject())
    case.keep_verdict(cached_verdict(control.root))
    location = cached_verdict(incidents.recorded("healthy"))["code_locations"][0]
    place = CallSiteTest(
        BundleRef.from_bundle(control),
        {**location, "kind": "allocations", "function": fakebuild.ALLOCATING},
        Variable("rate", "workload", "workload.rate", "0.25/s", "0.05/s"),
        least_share=0.1,
        settings=(),
        registered_at=utc_now(),
        outcome=Outcome.SUPPORTED,
    )
    case.save(call_site=place)
    return case


@pytest.mark.full
@pytest.mark.go
def test_verify_fix_runs_the_test_the_comparison_and_the_scenarios(machine: Machine) -> None:
    module = "module example.org/server\n\ngo 1.18\n"
    base = commit(machine.checkout, "base", cost_go=allocating(2), go_mod=module)
    fix = commit(machine.checkout, "fix", cost_go=allocating(1), cost_test_go=REGRESSION_TEST)
    case = proven_place(machine)
    test = ("--regression-test=go test . -run TestAllocations", "--base=base", "--tests-from=fix")
    where = ("--cases-dir", machine.folder / "cases", "--wukongim-checkout", machine.checkout)
    incidents.wktriage("case", "eligible", case.id, *where, *test)
    assert {each.id: each.met for each in machine.case.document.eligibility}["regression_test"]
    words = machine.words("verify-fix", "--case", case.id, "--fix-ref", "fix", complete=True)

    finished = machine.interrupt(words)
    assert machine.case.document.verification is None
    machine.learn_noise()

    assert machine.run(words).returncode == 0
    document = machine.case.document
    assert document.verification is not None
    assert document.verification.outcome == "verified"
    assert document.trials[: len(finished)] == finished
    assert [trial.series for trial in document.trials if trial.excluded is None] == [
        f"commits/{base}/{fix}",
        f"commits/{base}/{fix}",
        f"scenario/{fix}/smoke-default",
        f"scenario/{fix}/sampled-correctness",
    ]
    assert [trial.runs[0].category for trial in document.steps] == ["healthy", "healthy"]
    assert machine.comparison() == ("better", {**only_allocations("better"), DELIVERY: "same"})

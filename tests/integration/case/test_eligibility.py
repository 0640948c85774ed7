"""May code be changed? The regression test as Go ran it, and the conditions of a case."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from tests.support.experimentlab import Lab
from tests.support.experimentlab import lab as lab
from tests.support.repositories import commit, git

from wktriage.case import eligibility, gotest
from wktriage.case.gotest import Result
from wktriage.case.store import Case
from wktriage.core.errors import InfraError, UsageError

COMMAND = "go test ./... -run TestDouble"
TEST = """package calc

import "testing"

func TestDouble(t *testing.T) {
	if got := Double(2); got != 4 {
		t.Fatalf("Double(2) is %d, want 4", got)
	}
}
"""
WRONG = "package calc\n\nfunc Double(n int) int { return n + 1 }\n"
RIGHT = "package calc\n\nfunc Double(n int) int { return 2 * n }\n"


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A repository whose tag base is wrong and whose tag fix is right and has the test."""
    root = tmp_path / "checkout"
    commit(root, "base", go_mod="module example.org/calc\n\ngo 1.21\n", calc_go=WRONG)
    commit(root, "broken", calc_go="package calc\n\nfunc Double(n int) int { return }\n")
    commit(root, "fix", calc_go=RIGHT, calc_test_go=TEST)
    return root


def event(action: str, test: str | None = None, **more: str) -> str:
    return json.dumps(
        {"Action": action, "Package": "p", **({"Test": test} if test else {}), **more}
    )


@pytest.mark.parametrize(
    ("events", "result", "tests"),
    [
        ([event("fail", "A/sub"), event("fail", "A"), event("fail")], "FAILED", ("p.A/sub",)),
        ([event("pass", "A"), event("pass")], "PASSED", ("p.A",)),
        ([event("output", Output="no tests to run\n"), event("pass")], "NO_SUCH_TEST", ()),
        ([event("run", "A"), event("skip", "A"), event("pass")], "NO_SUCH_TEST", ()),
        ([json.dumps({"Action": "build-fail", "ImportPath": "p"})], "DOES_NOT_COMPILE", ()),
        ([event("fail", FailedBuild="p")], "DOES_NOT_COMPILE", ()),
        (["FAIL\tp [build failed]"], "DOES_NOT_COMPILE", ()),
        ([event("output", Output="panic: no\n"), event("fail")], "CRASHED", ("p",)),
        ([event("output", "A", Output="panic: test timed out\n"), event("fail")], "TIMED_OUT", ()),
        (["\x00\xff", "{" * 50_000, '{"Action": 3}', "[]", "null"], "NO_SUCH_TEST", ()),
    ],
)
def test_the_output_of_go(events: list[str], result: str, tests: tuple[str, ...]) -> None:
    assert gotest.read_events("\n".join(events))[:2] == (Result[result], tests)


@pytest.mark.parametrize(
    "command",
    [
        "",
        "make test",
        "go test ./...",
        "sh -c 'go test -run X'",
        "go vet -run X",
        "GOPROXY=https://ci:tangerine@proxy.example.com go test -run X",
        "LD_PRELOAD=x go test -run X",
        "go test -run X -exec ./evil",
        "go test -run X -count=9",
        "GOFLAGS=-toolexec=./evil go test -run X",
        "GOTOOLCHAIN=evil go test -run X",
        "go test -run X -ldflags '-extld=./evil'",
        "go test -run X -overlay=evil.json",
        "go test -run X -test.cpuprofile=.bashrc",
        "go test -run X -args -evil",
        "go test -run -exec=./evil",
        "go test -run X ./../cases/theirs",
        "go test -run X /cases/theirs/evil_test.go",
        "go test -run 'X",
    ],
)
def test_anything_but_one_focused_test_is_refused(command: str) -> None:
    with pytest.raises(UsageError, match="regression_test"):
        gotest.command_words(command)


def test_settings_of_go_may_precede_the_test() -> None:
    assert gotest.command_words(f"GOWORK=off {COMMAND}")[0] == {"GOWORK": "off"}


@pytest.mark.parametrize("odd", [(Result.PASSED, ("p.A",), ""), (Result.FAILED, ("p.B",), "")])
def test_one_other_result_in_five_is_flaky(
    checkout: Path, monkeypatch: pytest.MonkeyPatch, odd: gotest.Attempt
) -> None:
    attempts = iter([*[(Result.FAILED, ("p.A",), "")] * 4, odd])
    monkeypatch.setattr(gotest.shutil, "which", lambda name: name)
    monkeypatch.setattr(gotest, "_attempt", lambda *_: next(attempts))
    assert gotest.run(checkout, "base", COMMAND).result is Result.FLAKY


def test_without_go_it_is_reported(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(gotest.shutil, "which", lambda name: None)
    with pytest.raises(InfraError, match="go is not on PATH"):
        gotest.run(checkout, "base", COMMAND)


@pytest.mark.go
def test_a_real_test_fails_before_and_passes_after(
    checkout: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gotest, "ATTEMPTS", 2)

    def result(ref: str, command: str = COMMAND) -> Result:
        return gotest.run(checkout, ref, command, "fix").result

    assert result("fix") is Result.PASSED
    assert result("broken") is Result.DOES_NOT_COMPILE
    assert result("fix", "go test ./... -run TestNone") is Result.NO_SUCH_TEST
    failed = gotest.run(checkout, "base", COMMAND, "fix")
    assert (failed.result, failed.tests) == (Result.FAILED, ("example.org/calc.TestDouble",))
    assert "want 4" in failed.output
    assert git(checkout, "status", "--short") == ""


BENCHMARK = """package calc

import "testing"

var kept []byte

func BenchmarkDouble(b *testing.B) {
	for i := 0; i < b.N; i++ {
		kept = make([]byte, 1024/Double(1))
	}
}
"""


@pytest.mark.go
def test_a_real_benchmark_fails_above_its_limit(
    checkout: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gotest, "ATTEMPTS", 1)
    (checkout / "bench_test.go").write_text(BENCHMARK)
    command = "go test . -run ^$ -bench Double -benchtime 1000x"
    results = {"400 B/op": "FAILED", "1 allocs/op": "PASSED", "1 MB/s": "NO_SUCH_TEST"}
    for limit, result in results.items():
        ran = gotest.run(checkout, "fix", command, None, limit)
        assert ran.result is Result[result]
        assert (eligibility.no_failure(ran, "") is None) is (result == "FAILED")
    twice = "BenchmarkA-1 \t 10\t 900 B/op\nBenchmarkA-4 \t 10\t 100 B/op\n"
    assert gotest.read_events(twice, "500 B/op")[0] is Result.FAILED
    for words, wrong in ((command, None), (command, "small"), (COMMAND, "1 B/op")):
        with pytest.raises(UsageError, match="limit"):
            gotest.run(checkout, "fix", words, None, wrong)


def test_what_a_test_prints_is_redacted(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    printed = "want 4\npassword=tangerine42\n"
    monkeypatch.setattr(gotest.shutil, "which", lambda name: name)
    monkeypatch.setattr(gotest, "_attempt", lambda *_: (Result.FAILED, ("p.A",), printed))
    output = gotest.run(checkout, "base", COMMAND).output
    assert ("want 4" in output, "tangerine" in output) == (True, False)


@pytest.fixture
def case(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> Case:
    """A case whose workload and configuration experiments are refuted."""
    lab.verdict |= {"category": "send_path", "component": "channel_append", "next_experiment": {}}
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5 + len(lab.ran) / 10_000}
    lab.control()
    for variable in ("concurrency", "gateway_workers"):
        asked = {"variable": variable, "value": "512", "expect": "achieved_rate_ratio >= 0.95"}
        assert lab.play("experiment", control="control", **asked)["outcome"] == "refuted"

    def run(checkout: Path, ref: str, command: str, *_: Any) -> gotest.TestRun:
        result = Result.FAILED if ref == "base" else Result.PASSED
        return gotest.TestRun(command, ref, "a" * 40, result, ("x.T",), "got 3, want 4\n")

    monkeypatch.setattr(gotest, "run", run)
    return lab.case()


@pytest.mark.parametrize(
    ("changed", "unmet"),
    [
        ({}, None),
        ({"base": "fix"}, "passes on fix already"),
        ({"because": "want 5"}, "fails, but not with 'want 5'"),
        ({"regression_test": ""}, "No regression test has been run"),
        ({"semantics": "trust me"}, "keeps cluster semantics"),
    ],
)
def test_code_may_be_changed_when_all_conditions_are_files(
    case: Case, changed: dict[str, str], unmet: str | None
) -> None:
    asked: dict[str, Any] = {
        "regression_test": COMMAND,
        "wukongim_checkout": ".",
        "base": "base",
        "because": "want 4",
        "semantics": "Quorum is untouched; one node takes the same path as many.",
    }
    conditions = eligibility.eligible(case, {**asked, **changed})
    first = next((condition.text for condition in conditions if not condition.met), None)
    assert first == unmet if unmet is None else unmet in str(first)
    assert eligibility.eligible(case, {}) == conditions
    assert all((case.directory / str(c.file)).is_file() for c in conditions if c.met)


def test_an_experiment_that_explains_it_comes_before_code(lab: Lab) -> None:
    lab.verdict |= {"category": "send_path", "component": "channel_append"}
    lab.control()
    lab.play("experiment", control="control", proposal="1")
    unmet = [c.text for c in eligibility.eligible(lab.case(), {}) if not c.met]
    assert "Change that setting instead" in unmet[0]


@pytest.mark.parametrize(
    ("component", "cured", "met"),
    [("presence", True, True), ("presence", False, False), ("delivery", True, False)],
)
def test_a_settled_start_that_cures_missing_routes_points_to_the_code(
    lab: Lab, component: str, cured: bool, met: bool
) -> None:
    lab.verdict |= {"category": "delivery_path", "component": component}
    lab.shows = lambda run: {
        "achieved_rate_ratio": 1.0,
        "deliveries_lost_ratio": 0.18 if run.get("start_at_once") or not cured else 0,
    }
    lab.inputs["start_at_once"] = True
    lab.control(deliveries_lost_ratio=0.18, containers_cpu_of_host=0.1)
    asked = {"variable": "start_at_once", "value": "false", "expect": "deliveries_lost_ratio == 0"}
    with pytest.raises(UsageError, match="schedule"):
        lab.play("experiment", control="control", schedule="together", **asked)
    lab.play("experiment", control="control", **asked)
    assert not lab.case().experiments[0].registration.together
    assert eligibility.eligible(lab.case(), {})[1].met is met


@pytest.mark.parametrize(
    ("line", "refused"),
    [
        ("if len(nodes) == 1 {", True),
        ("if cfg.Standalone {", True),
        ("opts := pebble.NoSync", True),
        ("minISR = 1", True),
        ("x := 1 // standalone is fine in a comment", False),
    ],
)
def test_a_fix_adds_no_local_branch_and_weakens_nothing(line: str, refused: bool) -> None:
    diff = f"+++ b/pkg/a.go\n+{line}\n+++ b/pkg/a_test.go\n+if standalone\n"
    assert (eligibility.semantics_problem(diff) is not None) == refused

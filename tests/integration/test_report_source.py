"""Source lines in reports: those that ran or none, whatever the evidence claims."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from tests.support.repositories import commit, git
from tests.support.verdictfakes import verdict_with

from wktriage import report
from wktriage.bundle.bundle import Bundle
from wktriage.core.git import git_state
from wktriage.diagnosis.document import Verdict
from wktriage.profiles.stacks import MODULE
from wktriage.report import source
from wktriage.report.text import terminal_output, verdict_text
from wktriage.verdict.classification import analyze

FILE = "pkg/app/send.go"
CODE = """package app
var errFrame = errors.New("app: invalid frame")
var errOther = errors.New("other: invalid frame")
func (a *App) Send() error {
\ta.mu.Lock() // <img src=x>
\treturn fmt.Errorf("%w: slot %d has no owner (v2)", err, id)
\treturn fmt.Errorf("send: %w", err)
\treturn errors.New("short read")
}
"""


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A repository in which the tag ``ran`` is neither the commit that wrote CODE nor HEAD."""
    root = tmp_path / "checkout"
    commit(root, "first", secret_env=CODE, a_test_go=CODE)
    (root / FILE).parent.mkdir(parents=True)
    commit(root, "wrote", **{"pkg/app/send_go": CODE})
    commit(root, "ran", **{"pkg/app/send_go": CODE + "// end\n"})
    commit(root, "later", **{"pkg/app/send_go": "// start\n" + CODE})
    return root


def run_of(checkout: Path, revision: str = "") -> Bundle:
    root, state = checkout.with_name("run"), git_state(checkout)
    (root / "logs").mkdir(parents=True)
    revision = revision or git(checkout, "rev-parse", "ran")
    (root / "git.txt").write_text(f"main\n{revision}\n{state.status}")
    (root / "fingerprint.json").write_text(
        json.dumps({"derived": {"changed_files": state.changed}})
    )
    return Bundle.open(root)


def accusing(**fields: Any) -> Verdict:
    place = {"kind": "lock", "function": "x/app.(*App).Send.func1", "file": FILE, "line": 5}
    place |= {"is_cause": True, "text": "Sends wait.", "error": None, "nodes": [], "citations": []}
    place |= {"share": 0.5, "per_message": None, "callers": ["app.Caller (<img src=x>)"]}
    return verdict_with(code_locations=[{**place, **fields}])


def logging(error: str) -> Verdict:
    return accusing(kind="error", function="", file="app/send.go", error=error)


def test_page_summary_and_terminal_have_the_line_that_ran_and_its_commit(checkout: Path) -> None:
    bundle = run_of(checkout)
    verdict = {**analyze(bundle), "code_locations": accusing()["code_locations"]}
    before = json.dumps(verdict)
    code = source.read(bundle, verdict, checkout)
    report.write_all(bundle, verdict, bundle.root, source=code)
    page, summary = ((bundle.root / name).read_text() for name in ("report.html", "summary.md"))
    assert "a.mu.Lock()" in str(terminal_output.verdict_rows(verdict, source=code.rows(verdict)))
    for text in (page, summary):
        assert "a.mu.Lock()" in text
        assert git(checkout, "rev-parse", "wrote")[:12] in text
    assert "app.Caller" in page
    assert "<img src=x>" not in page + summary
    assert json.dumps(verdict) == before
    # These are the files that a recorded incident is made of.
    assert Bundle.open(bundle.root).files == bundle.files


@pytest.mark.parametrize(
    ("error", "lines"),
    [
        ("app: invalid frame", [2]),
        ("slot N has no owner", [6]),
        ("decode: short read", [8]),
        ("app: invalid frame: append: runtime error: index out of range", [2]),
        ("library: invalid frame", []),
        ("send: context deadline exceeded", []),
        ("*", []),
    ],
)
def test_where_an_error_is_created(checkout: Path, error: str, lines: list[int]) -> None:
    (found,) = source.read(run_of(checkout), logging(error), checkout).lookups
    assert [(o.file, o.line) for o in found.origins] == [(FILE, line) for line in lines]
    assert found.excerpt is not None
    assert found.excerpt.file == FILE


@pytest.mark.parametrize("revision", ["unknown", "f" * 40, "ran", "--output=x"])
def test_without_the_revision_only_errors_are_looked_up(checkout: Path, revision: str) -> None:
    bundle, verdict = run_of(checkout, revision), logging("app: invalid frame")
    code = source.read(bundle, verdict, checkout)
    assert (code.lookups[0].excerpt, code.lookups[0].origins[0].line) == (None, 3)
    assert git(checkout, "rev-parse", "HEAD")[:12] in code.note
    assert source.read(bundle, verdict, checkout, "ran").lookups[0].origins[0].line == 2


def test_evidence_selects_only_lines_of_its_function_in_committed_go_files(checkout: Path) -> None:
    bundle, outside = run_of(checkout), checkout.with_name("outside.go")
    outside.write_text(CODE)
    files = ("secret.env", "../outside.go", str(outside), "*.go", "--help", "\0", "")
    others = ({"line": 0}, {"line": -2}, {"line": 10**30}, {"function": "app.Other"})
    for claim in (*({"file": file} for file in files), *others):
        (found,) = source.read(bundle, accusing(**claim), checkout).lookups
        assert (found.excerpt, bool(found.missing)) == (None, True), claim


def test_uncommitted_code_is_shown_only_while_it_is_as_it_ran(checkout: Path) -> None:
    (checkout / FILE).write_text(CODE.replace("a.mu.Lock", "a.tried"))
    bundle = run_of(checkout)
    code = source.read(bundle, accusing(), checkout)
    assert "a.tried" in str(code.lookups[0].excerpt)
    assert "uncommitted" in code.note
    (checkout / FILE).write_text(CODE)
    assert source.read(bundle, accusing(), checkout).lookups[0].excerpt is None


def test_a_shallow_clone_does_not_blame_its_only_commit(checkout: Path, tmp_path: Path) -> None:
    git(tmp_path, "clone", "-q", "--depth=1", "-b", "ran", checkout.as_uri(), "shallow")
    excerpt = source.read(run_of(checkout), accusing(), tmp_path / "shallow").lookups[0].excerpt
    assert excerpt is not None
    assert git(checkout, "rev-parse", "ran")[:12] not in excerpt.changed


def test_an_unusable_checkout_costs_only_the_source(checkout: Path) -> None:
    code = source.read(run_of(checkout), accusing(), checkout / "gone")
    assert (code.lookups, bool(code.note)) == ((), True)


def test_where_names_a_line_only_if_it_is_the_cause() -> None:
    assert verdict_text.where(accusing()) == f"{FILE}:5"
    assert FILE not in verdict_text.where(accusing(is_cause=False))
    assert ":0" not in verdict_text.where(accusing(kind="error", file="", line=0))


@pytest.mark.parametrize("kind", ["heap_leak", "goroutine_leak"])
def test_a_leak_has_an_impact(kind: str) -> None:
    verdict = accusing(kind=kind)
    verdict["symptom"] |= {"kind": "none", "shares": {"slow": 0.0}}
    assert verdict_text.impact(verdict) not in ("none", "unknown")


@pytest.mark.parametrize(
    ("signal", "value"),
    [
        ("delivery_delay", 42),
        ("deliveries_unacknowledged_ratio", 0.42),
        ("deliveries_per_message", 0.42),
    ],
)
def test_missed_deliveries_have_an_impact(signal: str, value: float) -> None:
    symptom = {"kind": "deliveries", "shares": {"slow": 0.0}, "signs": [signal]}
    assert "42" in verdict_text.impact(
        verdict_with(symptom=symptom, signals={signal: {"value": value}})
    )


def test_reports_keep_their_source_while_the_places_are_the_same(checkout: Path) -> None:
    bundle = run_of(checkout)
    verdict, page = (
        {**analyze(bundle), "code_locations": accusing()["code_locations"]},
        bundle.root / "report.html",
    )
    report.write_all(bundle, verdict, bundle.root, source=source.read(bundle, verdict, checkout))
    first = page.read_text()
    report.write_all(bundle, verdict, bundle.root)
    assert page.read_text() == first
    assert not source.load(bundle.root, bundle, accusing(line=6)).lookups
    saved = bundle.root / "source.json"
    saved.write_text(saved.read_text().replace('"line":5', '"line":500'))
    assert not source.load(bundle.root, bundle, verdict).lookups


WAY = """package app
func (a *App) Send() {
\t%s
}
func (b *Batch) Send() {}
func pay() {
\twork()
}
"""


@pytest.mark.parametrize("committed", [True, False])
def test_the_diff_from_the_reference_is_traced_to_the_function_that_pays(
    checkout: Path, committed: bool
) -> None:
    base = commit(checkout, "base", **{"pkg/app/way_go": WAY % "pay()"})
    (checkout / "pkg/app/way.go").write_text(WAY % "pay(); pay()")
    (checkout / "pkg/app/new.go").write_text("package app\nfunc added() {}\n")
    head = commit(checkout, "twice") if committed else base
    git(checkout, "remote", "add", "origin", "https://user:secret@github.com/a/b.git")
    git(checkout, "update-ref", "refs/remotes/origin/main", head)
    ways = [("pay", "(*App).Send"), ("added",), ("(*Batch).Send", "../../x.y", "pay")]
    functions = [
        {"function": names[0], "callee": "", "callers": names[1:]}
        for names in ([f"{MODULE}pkg/app.{name}" for name in way] for way in ways)
    ]
    changes = {"reference": "r", "commit": base, "edited": False, "functions": functions}
    verdict: Any = {**accusing(), "changes": changes}
    paid, added, innocent = source.read(run_of(checkout, head), verdict, checkout).edits
    assert "app.(*App).Send > app.pay" in paid.text
    assert (head[:12] in paid.text) is (head[:12] in added.text) is committed
    assert paid.link == added.link == f"https://github.com/a/b/commit/{head}" * committed
    assert ("neither" in added.text, "neither" in innocent.text) == (False, True)


def test_a_run_that_lacks_a_fix_of_its_reference_names_the_fix(checkout: Path) -> None:
    old = commit(checkout, "old", **{"pkg/app/way_go": WAY % "pay(); pay()"})
    fix = commit(checkout, "fix", **{"pkg/app/way_go": WAY % "pay()"})
    function = {"function": f"{MODULE}pkg/app.(*App).Send", "callee": "", "callers": []}
    changes = {"reference": "r", "commit": fix, "edited": False, "functions": [function]}
    verdict: Any = {**accusing(), "changes": changes}
    (edit,) = source.read(run_of(checkout, old), verdict, checkout).edits
    assert fix[:12] in edit.text

"""Every dump gets its page, and a page that fails costs neither verdict, summary nor exit code."""

from __future__ import annotations

import re
from pathlib import Path
from typing import get_args

import pytest
from click.testing import CliRunner
from tests.support.recorded import Scenario

from wktriage.bundle.bundle import Bundle
from wktriage.cli import main, playbooks
from wktriage.cli.ansible import PlaybookOutcome
from wktriage.core.errors import InfraError, TriageError
from wktriage.diagnosis.findings.evidence import call_sites
from wktriage.importers.archive import open_input
from wktriage.profiles.waiting import Activity
from wktriage.report.html import cited_lines, evidence, flames, page, plots
from wktriage.report.text import breakdown, verdict_text
from wktriage.verdict.classification import analyze

REASONS = (Path(__file__).parents[2] / "fixtures/go-wait-reasons.txt").read_text().splitlines()
CALLS = [(reason, "runtime.gopark") for reason in REASONS if not reason.startswith("#")]
CALLS += [
    ("select", "net/http.(*Client).Do"),
    ("sleep", "time.Sleep"),
    ("semacquire", "runtime.GC"),
]


def goroutine(number: int, state: str, called: str) -> str:
    own = (f"example.org/app/pkg.step{number}x{depth}" for depth in range(5))
    frames = (f"{name}()\n\t/src/f{number}.go:{n + 1} +0x1\n" for n, name in enumerate(own))
    return f"goroutine {number} [{state}]:\n{called}()\n\t/go/x.go:1 +0x1\n{''.join(frames)}\n"


def test_a_dump_with_every_wait_reason_gets_its_page(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(flames, "GROUPS_SHOWN", len(CALLS))
    (tmp_path / "dump.txt").write_text("".join(goroutine(n, *c) for n, c in enumerate(CALLS, 1)))
    with open_input([tmp_path]) as folder:
        bundle = Bundle.open(folder)
        assert {place.activity for place in call_sites(bundle)} == set(get_args(Activity))
        assert page.render(bundle, analyze(bundle)).count('<details class="group">') == len(CALLS)


def broken(*_args: object, **_keywords: object) -> None:
    raise KeyError("a secret")


@pytest.mark.parametrize(
    ("owner", "name", "failed"),
    [
        (flames, "read", ["profile"]),
        (plots, "read", ["timeline"]),
        (evidence, "read", ["logs", "evidence", "causes"]),
        (breakdown, "bars", ["cause"]),
        (verdict_text, "next_step", ["verdict"]),
        (cited_lines.CitedLines, "read", ["cited"]),
    ],
)
def test_a_part_that_fails_is_shown_as_failed_and_costs_no_other(
    owner: object, name: str, failed: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bundle = Scenario(tmp_path).bundle()
    verdict = analyze(bundle)
    monkeypatch.setattr(owner, name, broken)
    with pytest.warns(page.PartFailed):
        text = page.render(bundle, verdict)
    assert re.findall(r'<section id="(\w+)"><h2>[^\n]*KeyError', text) == failed
    assert 'id="hypothesis-h"' in text
    assert "a secret" not in text


def test_verdict_and_summary_do_not_need_the_page(tmp_path: Path) -> None:
    bundle, out = Scenario(tmp_path / "run").bundle(), tmp_path / "out"
    (out / "report.html/in-the-way").mkdir(parents=True)
    words = ["classify", str(bundle.root), "--json", "--out", str(out)]
    ended = CliRunner().invoke(main.group, words, standalone_mode=False)
    assert isinstance(ended.exception, TriageError)
    assert ended.stdout == (out / "verdict.json").read_text()
    assert (out / "summary.md").is_file()


@pytest.mark.parametrize("command", ["triage", "regress", "check"])
@pytest.mark.parametrize("rc", [0, 2])
def test_a_playbook_that_failed_after_a_good_answer_does_not_exit_0(
    command: str, rc: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        playbooks, "run_playbook", lambda *_, **__: PlaybookOutcome(rc, 0, tmp_path)
    )
    ended = CliRunner().invoke(main.group, [command], standalone_mode=False)
    assert ended.return_value == (InfraError.exit_code if rc else 0)

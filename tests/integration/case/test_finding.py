"""The finding of a case in WuKongIM's own list: once, in its place, whatever evidence says."""

from __future__ import annotations

import stat
import subprocess
from pathlib import Path

import pytest
from tests.support.experimentlab import Lab
from tests.support.experimentlab import lab as lab

from wktriage.case import store
from wktriage.case.store import Case
from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.report.cases import finding

LIST = """# WKSIM Stress Findings

## 2026-08-15 local lifecycle durable commit collection window

- The repaired three-node lifecycle completed all operations.

## 2026-06-09 channelwrite best-effort post-commit

- Finding: see `why`.
"""


@pytest.fixture
def case(lab: Lab) -> Case:
    lab.control()
    lab.play("experiment", control="control", proposal="1")
    return lab.case()


def test_it_is_written_once_and_keeps_the_mode(case: Case, tmp_path: Path) -> None:
    checkout = tmp_path / "checkout"
    path = checkout / finding.PATH
    path.parent.mkdir(parents=True)
    path.write_text(LIST)
    path.chmod(0o664)
    before, shown = finding.record(case, checkout, dry=True)
    assert before == path.read_text() == LIST
    headings = [line for line in shown.splitlines() if line.startswith("## ")]
    assert headings[1:] == [line for line in LIST.splitlines() if line.startswith("## ")]
    assert "\n- Experiment 1: `concurrency: 2 -> 128`" in shown
    finding.record(case, checkout)
    assert path.read_text() == shown
    path.write_text(edited := shown.replace("- Experiment 1:", "- Experiment 1, see also #9:"))
    finding.record(case, checkout)
    assert path.read_text() == edited
    assert stat.S_IMODE(path.stat().st_mode) == 0o664


def test_the_printed_playbook_records_it_from_any_directory(
    case: Case, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / finding.PATH).parent.mkdir(parents=True)
    where = {"wukongim_checkout": tmp_path, "cases_dir": case.directory.parent}
    printed = commands.runnable(commands.play("record.yml", case=case.id, **where))
    subprocess.run(["sh", "-c", printed], stdin=subprocess.DEVNULL, check=True)
    assert finding.section_of(case) in (tmp_path / finding.PATH).read_text()


def test_an_empty_list_gets_its_title(case: Case, tmp_path: Path) -> None:
    (tmp_path / finding.PATH).parent.mkdir(parents=True)
    finding.record(case, tmp_path)
    assert (tmp_path / finding.PATH).read_text().startswith("# WKSIM Stress Findings\n\n## ")
    with pytest.raises(UsageError, match="name a WuKongIM checkout"):
        finding.record(case, tmp_path / "none")


def test_hostile_text_opens_no_section_and_no_tag(case: Case) -> None:
    usual = finding.section_of(case)
    case.save(
        question="Why?\n## Injected\n- Case: `x` <script>x</script> [l](http://h) " + "z" * 9999
    )
    section = finding.section_of(case)
    assert section.count("\n") == usual.count("\n")
    assert "\\<script" in section
    assert len(section) < 3000


def test_a_verdict_of_an_older_version_is_refused(case: Case) -> None:
    case.write_evidence(store.VERDICT, b'{"schema_version": 1, "category": "healthy"}')
    with pytest.raises(UsageError, match=store.VERDICT):
        finding.section_of(case)

"""Role report: a verdict passes through Ansible's variables unchanged, and is never evaluated."""

from __future__ import annotations

from pathlib import Path

from tests.support.incidents import copied, wktriage
from tests.support.programs import extra, run

from wktriage.bundle import manifest


def test_filters_give_the_commands_reports_with_ones_own_template(tmp_path: Path) -> None:
    bundle = copied("refused", tmp_path / "runs" / "run")
    for log in bundle.glob("logs/**/*.log"):
        log.write_text(log.read_text().replace("config env: ", "config env: {{ 1 / 0 }} "))
    manifest.reseal(bundle)
    template, expected = tmp_path / "mine.md.j2", tmp_path / "expected"
    template.write_text('{{ verdict.category }}\n{% include "summary.md.j2" %}')
    given = extra(runs_dir=bundle.parent, report_summary_template=template)
    done = run("ansible-playbook", "wukongim.triage.classify", *given)
    assert done.returncode == 0, done.stdout + done.stderr
    wktriage("classify", bundle, "--out", expected)
    summary = (bundle / "summary.md").read_text()
    assert "{{ 1 / 0 }}" in summary
    assert summary == "baseline_health\n" + (expected / "summary.md").read_text()
    for name in ("verdict.json", "report.html"):
        assert (bundle / name).read_bytes() == (expected / name).read_bytes()

"""Role report: a verdict reaches ansible-runner unchanged, and is never evaluated."""

from __future__ import annotations

import json
import os
import re
import sys
from pathlib import Path

from tests.support.incidents import copied, wktriage
from tests.support.programs import ROOT, run

from wktriage.bundle import manifest


def test_filters_give_the_commands_reports_with_ones_own_template(tmp_path: Path) -> None:
    bundle = copied("refused", tmp_path / "runs" / "run")
    for log in bundle.glob("logs/**/*.log"):
        log.write_text(log.read_text().replace("config env: ", "config env: {{ 1 / 0 }} "))
    manifest.reseal(bundle)
    template, expected = tmp_path / "mine.md.j2", tmp_path / "expected"
    template.write_text('{{ verdict.category }}\n{% include "summary.md.j2" %}')
    given = {"runs_dir": str(bundle.parent), "report_summary_template": str(template)}
    # The play fails for this verdict, and must publish it all the same.
    call = f"answer_of('wukongim.triage.classify', report_fail_on='unhealthy', **{given})"
    page = (ROOT / "docs/how-to/automation.md").read_text()
    example = re.findall(r"```python\n(.*?)```", page, re.DOTALL)[0]
    script = f"{example}\nimport json\nprint(json.dumps({call}))"
    done = run("python", "-c", script, PATH=f"{Path(sys.executable).parent}:{os.environ['PATH']}")
    stats = json.loads(done.stdout.splitlines()[-1])
    assert stats["wktriage_exit_code"] == 5
    assert stats["wktriage_answer"]["category"] == "baseline_health"
    assert stats["wktriage_answer"]["report_file"] == str(bundle / "report.html")
    wktriage("classify", bundle, "--out", expected)
    summary = (bundle / "summary.md").read_text()
    assert "{{ 1 / 0 }}" in summary
    assert summary == "baseline_health\n" + (expected / "summary.md").read_text()
    for name in ("verdict.json", "report.html"):
        assert (bundle / name).read_bytes() == (expected / name).read_bytes()

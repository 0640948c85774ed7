"""Role pair when one side fails. Molecule's scenario compose has a pair that works."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support.programs import run


@pytest.mark.slow
def test_a_side_that_fails_leaves_two_bundles_and_nothing_running(tmp_path: Path) -> None:
    runs, idle, broken = tmp_path / "runs", tmp_path / "idle", tmp_path / "broken"
    for program, text in ((idle, "#!/bin/sh\nexec sleep 600\n"), (broken, "no program")):
        program.write_text(text)
        program.chmod(0o755)
    sides = [
        {
            "scenario": "smoke-default",
            "runs_dir": str(runs),
            "data_root": str(tmp_path / f"data{number}"),
            "stack_project": f"e2e-pair{number}",
            "port_offset": 9000 + 100 * number,
            "wukongim_binary": str(idle),
            "wkbench_binary": str(simulator),
        }
        for number, simulator in enumerate((idle, broken))
    ]
    play = {
        "hosts": "wk_stack",
        "gather_facts": False,
        "vars": {"pair_extra_vars": sides, "workload_ready_seconds": 0},
        "roles": ["wukongim.triage.pair"],
    }
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    done = run("ansible-playbook", "-i", "inventory/processes", str(tmp_path / "play.yml"))
    assert done.returncode != 0
    assert "Exec format error" in done.stdout
    # At once: the playbook did this itself, and left nothing to the guards of the runs.
    assert [*runs.glob(".pending/*.json"), *runs.glob(".processes/*")] == []
    assert len([*runs.glob("2*/manifest.json")]) == 2

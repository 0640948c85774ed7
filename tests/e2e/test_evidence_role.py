"""Role evidence with stand-ins on several hosts: from starting the collectors to a bundle."""

from __future__ import annotations

import json
import re
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from tests.support.bundlefakes import topology
from tests.support.programs import ROOT, run
from tests.support.stackfakes import make_checkout
from tests.support.standin import Simulator, node_answers, serving

from wktriage.bundle import collected
from wktriage.bundle.bundle import Bundle
from wktriage.core.times import parse_time
from wktriage.run import planning
from wktriage.run.record import RunPaths
from wktriage.stack.drivers import check_request

PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.include_role: {name: wukongim.triage.evidence, tasks_from: start}
    - ansible.builtin.include_role: {name: wukongim.triage.evidence}
"""
AHEAD = """\
#!/usr/bin/env -S "PYTHON"
# A host's Python whose clock is 90 s ahead, and is set 5 s forward when the run is over.
import os, runpy, sys, time
real = time.time
time.time = lambda: real() + 90 + (5 if os.path.exists("DONE") else 0)
sys.argv = [word for word in sys.argv[1:] if word != "-IS"]
sys.executable = __file__
if sys.argv[0].startswith("-"):
    exec(sys.stdin.read() if sys.argv[0] == "-" else sys.argv.pop(1))
else:
    runpy.run_path(sys.argv[0], run_name="__main__")
"""


@pytest.mark.slow
def test_role_makes_a_bundle_of_hosts_of_which_one_fails_and_one_has_a_wrong_clock(
    tmp_path: Path,
) -> None:
    given = {"wukongim_checkout": str(make_checkout(tmp_path / "checkout")), "profile_seconds": 1}
    request = check_request(given, driver="compose", benchmark_host=True, root=tmp_path)
    request = replace(request, duration=2, host_dir=str(tmp_path / "on-host"))
    paths = RunPaths.from_request(request)
    paths.work.mkdir(parents=True)
    done = f"{request.host_dir}/.work/{request.bundle_id}/collector/ahead/collectors.json"
    ahead = tmp_path / "python-ahead"
    ahead.write_text(AHEAD.replace("PYTHON", sys.executable).replace("DONE", done))
    ahead.chmod(0o755)
    hosts: dict[str, Any] = {"first": {}, "second": {}, "bystander": {}}
    hosts |= {
        "broken": {"evidence_python": "/absent/python3"},
        "ahead": {"evidence_python": str(ahead)},
    }
    shared = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (tmp_path / "hosts.yml").write_text(json.dumps({"all": {"hosts": hosts, "vars": shared}}))
    (tmp_path / "play.yml").write_text(PLAYBOOK)
    simulator = Simulator()
    simulator.run()
    with ExitStack() as exits:
        stack = topology("first", "second", "broken", "ahead")
        for node in stack["nodes"]:
            node["api_url"] = exits.enter_context(serving(node_answers())).url
        front = exits.enter_context(serving({"/status": simulator}))
        stack["sim"]["status_url"] = f"{front.url}/status"
        paths.topology_file.write_text(json.dumps(stack))
        document = planning.run_document(request, purpose="target", boot_id="b")
        paths.run_file.write_text(json.dumps({**document, "hosts": ["first", "second"]}))
        variables = {
            "evidence_request": request.as_dict(),
            "evidence_ready_timeout": 20,
        }
        ended = run(
            "ansible-playbook",
            "-i",
            str(tmp_path / "hosts.yml"),
            str(tmp_path / "play.yml"),
            "-e",
            json.dumps(variables),
            ANSIBLE_CONFIG=str(ROOT / "ansible.cfg"),
        )
    # Of its own the role goes on with the others; role run ends the run.
    assert ended.returncode == 2, ended.stdout + ended.stderr
    assert "failed on broken" in ended.stdout
    bundle = paths.bundle
    assert Bundle.open(bundle).mismatches == []
    document = json.loads((bundle / "manifest.json").read_text())
    assert document is not None
    assert document["complete"] is False  # only for the host that has no collector
    window = json.loads((bundle / "window.json").read_text())
    assert window["valid"] is True
    assert {c["host"] for c in window["collector"]} == {"first", "second", "ahead"}
    for name in collected.ROWS:
        if (bundle / name).exists():
            assert collected.check_rows(bundle / name) is None, name
    (lost,) = [row for row in document["collectors"] if row["host"] == "broken"]
    assert lost["status"] == "failed"
    assert "/absent/python3" in lost["error"]
    # The clock of one host was 90 s ahead: its rows stand where they belong all the same.
    clocks = json.loads((bundle / "clocks.json").read_text())["hosts"]
    (wrong,) = [host for host in clocks if host["host"] == "ahead"]
    before, after = (wrong[when]["uncertainty_s"] for when in ("before", "after"))
    assert wrong["corrected_s"] == pytest.approx(90, abs=before)
    assert wrong["step_s"] == pytest.approx(5, abs=before + after)
    rows = [json.loads(line) for line in (bundle / "host.jsonl").read_text().splitlines()]
    begin = {row["host"]: parse_time(row["sample_time"]) for row in reversed(rows)}
    assert begin["ahead"] == pytest.approx(begin["first"], abs=10)
    (moved,) = [row for row in document["collectors"] if row["name"] == "clocks"]
    assert re.search(f"ahead .* {wrong['step_s']:.3f} s forward", moved["error"])
    errors = {f.name: f.read_text() for f in bundle.rglob("*.err")}
    for number in (1, 2, 4):
        for name in (f"metrics/node{number}.prom", f"pprof/node{number}-cpu.pb.gz"):
            assert (bundle / name).exists(), errors

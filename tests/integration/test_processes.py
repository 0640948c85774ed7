"""The processes driver makes, starts and removes real processes."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils import wk_lease
from ansible.modules import wk_members, wk_processes
from tests.support.processfakes import DRIVER
from tests.support.processfakes import binaries as binaries
from tests.support.processfakes import request_here as request_here

from wktriage.request.request import Request
from wktriage.stack.driver import Site


def start_node(top: str, *, check_mode: bool) -> bool:
    node = {"handle": {"kind": "process", "pid_file": f"{top}/wk-node1/pid"}}
    return wk_members.start([node], 0, check_mode)


def test_processes_are_made_started_and_removed(tmp_path: Path, request_here: Request) -> None:
    plan = DRIVER.place(request_here, Site(tmp_path))
    top, ours = plan["directory"], plan["processes"]["localhost"]
    assert plan["copies"] == {}
    config = Path(top) / "wk-node1" / "wukongim.toml"
    wk_processes.create(top, ours, {str(config): "id = 1"})
    assert config.read_text() == "id = 1"
    for file in (config, config.with_name("process.json")):
        assert file.stat().st_mode & 0o077 == 0
    assert start_node(top, check_mode=True)
    assert start_node(top, check_mode=False)
    assert not start_node(top, check_mode=False)
    # Created anew: what was left is stopped first.
    wk_processes.create(top, ours, {})
    Path(ours[0]["argv"][0]).write_text("#!/bin/sh\n# another\n")
    with pytest.raises(wk_processes.wk_supervisor.ProcessError, match="has changed since"):
        start_node(top, check_mode=False)
    assert DRIVER.remove("wktriage", tmp_path / "runs")
    assert not DRIVER.remove("wktriage", tmp_path / "runs")
    assert not (tmp_path / "runs").exists()


@pytest.mark.parametrize("moment", ["before", "as it begins", "among its files"])
def test_a_stack_is_removed_while_the_keeper_of_its_lock_ends_it(
    moment: str, tmp_path: Path, request_here: Request, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After Ctrl-C both happen at once: the keeper may come at any moment of the removal."""
    plan, runs = DRIVER.place(request_here, Site(tmp_path)), tmp_path / "runs"
    wk_processes.create(plan["directory"], plan["processes"]["localhost"], {})
    start_node(plan["directory"], check_mode=False)
    monkeypatch.setattr(wk_lease, "SETTLE_SECONDS", 0.0)

    def keeper_comes_before(owner: object, name: str) -> None:
        original = getattr(owner, name)

        def late(*args: Any, **options: Any) -> Any:
            monkeypatch.setattr(owner, name, original)
            wk_lease.end(str(runs), "wktriage")
            return original(*args, **options)

        monkeypatch.setattr(owner, name, late)

    if moment == "before":
        wk_lease.end(str(runs), "wktriage")
    elif moment == "as it begins":
        keeper_comes_before(subprocess, "run")
        keeper_comes_before(os, "killpg")
    else:
        keeper_comes_before(os, "unlink")
    assert DRIVER.remove("wktriage", runs)
    assert not runs.exists()


def test_the_simulators_of_two_stacks_start_in_one_call(
    tmp_path: Path, request_here: Request
) -> None:
    plan = DRIVER.place(request_here, Site(tmp_path))
    tops = [plan["directory"], str(tmp_path / "other")]
    for top in tops:
        wk_processes.create(top, plan["processes"]["localhost"], {})
    try:
        members = [{"handle": {"kind": "process", "pid_file": f"{t}/wk-sim/pid"}} for t in tops]
        for check_mode, changed in ((True, True), (False, True), (False, False)):
            assert wk_members.start(members, 0, check_mode) is changed
        assert all(wk_processes.Process(f"{top}/wk-sim").alive() for top in tops)
    finally:
        wk_processes.wk_supervisor.remove(tops[1])

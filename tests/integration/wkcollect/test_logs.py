"""Logs of nodes: of this run only, never through a link, and not waited for twice."""

from __future__ import annotations

import gzip
from pathlib import Path
from unittest import mock

import pytest
from tests.support.collectstack import Stack

from wkcollect import limits, logs
from wkcollect.run import Run


def test_node_logs_rotated_linked_and_older(stack: Stack, tmp_path: Path) -> None:
    folder = tmp_path / "logs"
    folder.mkdir()
    (folder / "app.log").write_text(
        "2026-01-01 00:00:02.000\tWARN\t[x]\tcareful\n2026-01-01 00:00:03.000\tERROR\t[x]\tbad\n"
        '2026-01-01 00:00:04.000\tINFO\t[x]\tfine\t{"error": "none"}\n'
    )
    earlier = b"2025-12-31 23:59:00.000\tINFO\tearlier run\n  its trace\n"
    rotated = earlier + b"2026-01-01 00:00:01.000\tINFO\tthis run\n"
    (folder / "app-2026-01-01T00-00-01.500.log.gz").write_bytes(gzip.compress(rotated))
    (tmp_path / "secret").write_text("root\n")
    (folder / "error.log").symlink_to(tmp_path / "secret")
    node = stack.spec["nodes"][0]
    node.update(log_dir=str(folder), handle={"kind": "container", "id": "x", "name": "x"})
    stack.evidence.mkdir(parents=True)
    logs.collect(Run(stack.spec))
    app = (stack.evidence / "logs/app/wk-node1.log").read_text()
    assert [line.split("\t")[-1] for line in app.splitlines()][:3] == ["this run", "careful", "bad"]
    assert (stack.evidence / "logs/error/wk-node1.log").read_text().split("\t")[-1] == "bad\n"
    assert (stack.evidence / "logs/warn/wk-node1.log").read_text().count("\n") == 1


def test_who_serves_no_log_in_time_is_not_waited_for_again(
    stack: Stack, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "LOGS_TIMEOUT", 0.5)
    node = stack.spec["nodes"][0]
    node["handle"] = {"kind": "http", "logs_url": stack.nodes[0].url + "/logs"}
    stack.nodes[0].hung.set()
    stack.evidence.mkdir(parents=True)
    with mock.patch.object(logs, "get", wraps=logs.get) as get:
        logs.collect(Run(stack.spec))
    timeouts = [call.args[2] for call in get.call_args_list]
    assert 0 < sum(timeouts) < 1
    errors = sorted(stack.evidence.glob("logs/*/wk-node1.log.err"))
    assert [file.parent.name for file in errors] == ["app", "compose", "error", "warn"]


@pytest.mark.parametrize("problem", ["missing", "link", "corrupt"])
def test_unusable_logs_do_not_hide_console_errors(
    stack: Stack, tmp_path: Path, problem: str
) -> None:
    console = tmp_path / "console"
    console.write_text("2026-01-01 00:00:03.000\tERROR\t[x]\tbad\n")
    if problem == "link":
        (tmp_path / "app.log").symlink_to(console)
    for kind in ("app", "error") if problem == "corrupt" else ():
        (tmp_path / f"{kind}.log").touch()
        damaged = gzip.compress(b"")[:10] + b"\xff" * 20
        (tmp_path / f"{kind}-2026-01-01T00-00-01.500.log.gz").write_bytes(damaged)
    handle = {"kind": "process", "log_file": str(console)}
    stack.spec["nodes"][0].update(log_dir=str(tmp_path), handle=handle)
    stack.evidence.mkdir(parents=True)
    logs.collect(Run(stack.spec))
    assert [file.name for file in stack.evidence.glob("logs/app/wk-node1*")] == ["wk-node1.log.err"]
    assert (stack.evidence / "logs/error/wk-node1.log").read_text() == console.read_text()

"""Logs: bounded, of this run only, never through a link."""

from __future__ import annotations

import gzip
import time
from pathlib import Path
from unittest import mock

import pytest
from tests.support.collectstack import Stack

from wkcollect import limits, logs
from wkcollect.clock import iso
from wkcollect.containers import demultiplexed
from wkcollect.limits import MAX_LOG_LINE
from wkcollect.run import Run


def written(path: Path, limit: int, pieces: list[bytes]) -> bytes:
    sink = logs.LogSink(str(path), limit)
    for piece in pieces:
        sink.feed(piece)
    sink.close()
    return path.read_bytes()


def test_a_log_is_bounded_in_bytes_and_in_the_length_of_its_lines(tmp_path: Path) -> None:
    text = written(tmp_path / "long", 2000, [b"line %04d\n" % n for n in range(1000)])
    assert text.startswith(b"line 0000\n")
    assert text.endswith(b"line 0999\n")
    assert b"bytes left out by the collector]" in text
    assert len(text) < 2200
    pieces = [b"a" * 60_000, b"a" * 60_000, b"a" * 60_000, b"b\nnext\nlast"]
    first, *others = written(tmp_path / "endless", 1 << 20, pieces).splitlines()
    assert first == b"a" * MAX_LOG_LINE + b" ...[line cut: %d more bytes]" % (
        180_001 - MAX_LOG_LINE
    )
    assert others == [b"next", b"last"]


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


@pytest.mark.parametrize("since", [-1, 0, 20_000, 39_999, 40_000])
def test_a_long_log_is_taken_from_the_first_line_that_counts(tmp_path: Path, since: int) -> None:
    lines = [f"{iso(n)}\tINFO\t{n}\n  a trace has no time\n".encode() for n in range(40_000)]
    (tmp_path / "app.log").write_bytes(b"".join(lines))
    sink = logs.LogSink(str(tmp_path / "out"), 1 << 30)
    logs.copy_log([str(tmp_path / "app.log")], since, False, time.monotonic() + 60, sink)
    sink.close()
    assert (tmp_path / "out").read_bytes() == b"".join(lines[max(0, since) :])


@pytest.mark.parametrize(
    ("line", "level"),
    [
        (b"2026-01-01 00:00:00.000\tWARN\t[x]\tit", b"warn"),
        (b'{"level":"error","msg":"warn"}', b"error"),
        (b'2026-01-01\tINFO\tok\t{"error": ""}', b"info"),
        (b"panic: boom", b"error"),
        (b"a warning", b"warn"),
        (b"forewarned", b""),
    ],
)
def test_level_of_a_line(line: bytes, level: bytes) -> None:
    assert logs.line_level(line) == level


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


@pytest.mark.parametrize("size", [1, 3, 8, 100])
def test_frames_are_put_together_and_terminals_have_none(size: int) -> None:
    framed = b"\x02\0\0\0\0\0\0\x05hello" + b"\x01\0\0\0\0\0\0\x03abc"
    for stream, text in ((framed, b"helloabc"), (b"plain text\n", b"plain text\n")):
        got: list[bytes] = []
        feed = demultiplexed(got.append)
        for at in range(0, len(stream), size):
            feed(stream[at : at + size])
        assert b"".join(got) == text

"""Logs: bounded in size, cut by time, and split by level."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from wkcollect import logs
from wkcollect.clock import iso
from wkcollect.containers import demultiplexed
from wkcollect.limits import MAX_LOG_LINE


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


@pytest.mark.parametrize("size", [1, 3, 8, 100])
def test_frames_are_put_together_and_terminals_have_none(size: int) -> None:
    framed = b"\x02\0\0\0\0\0\0\x05hello" + b"\x01\0\0\0\0\0\0\x03abc"
    for stream, text in ((framed, b"helloabc"), (b"plain text\n", b"plain text\n")):
        got: list[bytes] = []
        feed = demultiplexed(got.append)
        for at in range(0, len(stream), size):
            feed(stream[at : at + size])
        assert b"".join(got) == text

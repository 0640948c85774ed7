"""A recording served by real processes: how each failure feels, and what the collector gets."""

from __future__ import annotations

import errno
import json
import os
import re
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.client import RemoteDisconnected
from pathlib import Path
from typing import Any

import pytest
from tests.support.collectstack import spec_of, until
from tests.support.hostprograms import zipapp

from wkreplay.recording import RESET, Recording, classify_error
from wkreplay.surfaces import Clock
from wkreplay.times import parse_time, shift_metrics, shift_time
from wktriage.core.json_files import write_object

ROOT = Path(__file__).parents[2]
FULL = ROOT / "tests" / "fixtures" / "replay" / "full"
NAMES = ("wk-node1", "wk-node2", "wk-node3", "wk-sim")
ZERO = parse_time("2026-11-01T10:00:00Z")
STEPPED = """\
import os, sys
from wkreplay import __main__, surfaces
surfaces.Clock.moment = lambda _self: os.stat(__file__).st_mtime_ns
__main__.main(*sys.argv[1:])
"""
"""A replay whose clock stands still at the time of its own file, which the test sets."""


@dataclass
class Replay:
    """A running replay: ports by name ("control" too) and the shift of its clock."""

    ports: dict[str, int]
    shift_ms: int
    pidfile: Path

    def get(self, name: str, path: str, timeout: float = 30) -> tuple[int, bytes, Any]:
        """Return (status, body, headers)."""
        url = f"http://127.0.0.1:{self.ports[name]}{path}"
        with urllib.request.urlopen(url, timeout=timeout) as answer:
            return answer.status, answer.read(), answer.headers

    def go_to(self, second: float) -> None:
        """Set the clock of a stepped replay, in seconds since the recorded stack started."""
        _set_clock(self.pidfile.with_name("wkreplay_stepped.py"), second)

    def listens(self, name: str) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.ports[name])) != errno.ECONNREFUSED


def _set_clock(program: Path, second: float) -> None:
    os.utime(program, ns=(0, ZERO + int(second * 1e9)))


@contextmanager
def waiting_server(
    pidfile: Path, bundle: Path = FULL, program: Path | None = None
) -> Iterator[tuple[subprocess.Popen[bytes], dict[str, int]]]:
    """Yield a replay that has not begun, with its ports. It must end when its pidfile is gone."""
    command = [sys.executable, *([program] if program else ["-m", "wkreplay"])]
    with subprocess.Popen([*command, bundle, "made-up", pidfile], stdout=subprocess.PIPE) as server:
        assert server.stdout
        try:
            yield server, json.loads(server.stdout.readline())
            pidfile.unlink(missing_ok=True)
            assert server.wait(60) == 0
        finally:
            server.kill()


Starter = Callable[..., Replay]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Starter]:
    """Start a replay of a bundle whose clock begins at a second of the recording."""
    with ExitStack() as stack:

        def begin(at: float, bundle: Path = FULL, *, stepped: bool = False) -> Replay:
            program = tmp_path / "wkreplay_stepped.py"
            program.write_text(STEPPED)
            _set_clock(program, at)
            pidfile = tmp_path / "replay.pid"
            waiting = waiting_server(pidfile, bundle, program if stepped else None)
            server, ports = stack.enter_context(waiting)
            recording = Recording(bundle)
            start_at = time.time() - at + (recording.begin - ZERO) / 1e9
            write_object(pidfile, {"pid": server.pid, "start_at": start_at})
            return Replay(ports, Clock(recording, start_at).shift_ms, pidfile)

        yield begin


def test_failures_feel_as_they_did(start: Starter) -> None:
    replay = start(23.0, stepped=True)
    until(lambda: all(map(replay.listens, replay.ports)))
    assert replay.get("wk-node2", "/healthz")[0] == 200
    replay.go_to(25.1)
    with pytest.raises((ConnectionResetError, RemoteDisconnected, urllib.error.URLError)) as reset:
        replay.get("wk-sim", "/status")
    assert classify_error(str(reset.value)) == RESET
    replay.go_to(26.2)
    _code, _body, headers = replay.get("wk-sim", "/status")
    assert headers["X-Replay-Of"] == "made-up"
    # Paused: the connection is taken, and nothing comes.
    for path in ("/healthz", "/metrics"):
        with pytest.raises(TimeoutError):
            replay.get("wk-node2", path, timeout=0.5)
    replay.go_to(28.2)
    # Killed: the port is closed, and still ours.
    until(lambda: not replay.listens("wk-node3"))
    with pytest.raises(urllib.error.URLError, match="refused"):
        replay.get("wk-node3", "/healthz")
    with socket.socket() as other, pytest.raises(OSError, match="in use"):
        other.bind(("127.0.0.1", replay.ports["wk-node3"]))
    # What engine and files know is there all the same.
    assert json.loads(replay.get("control", "/_replay/wk-node3/resource")[1])["state"] == "exited"
    assert replay.get("control", "/_replay/wk-node2/logs/app")[1].count(b"\n") == 1
    # After the end the last state is served.
    replay.go_to(30.2)
    _code, body, headers = replay.get("wk-sim", "/status")
    assert json.loads(body)["messages_sent"] == 70


def test_a_frozen_node_answers_once_it_is_free(start: Starter, tmp_path: Path) -> None:
    bundle = tmp_path / "thawed"
    bundle.mkdir()
    for name in ("status.jsonl", "window.json", "topology.json"):
        (bundle / name).write_bytes((FULL / name).read_bytes())
    rows = _rows(FULL / "health.jsonl")
    for row in rows:
        if row["node"] == "wk-node2" and row["sample_time"] >= "2026-11-01T10:00:28":
            row.update(ok=True, error=None, http_status=200, took_ms=1.0, body="{}")
    (bundle / "health.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    replay = start(26.1, bundle, stepped=True)
    until(lambda: replay.listens("wk-node2"))
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(replay.get, "wk-node2", "/healthz")
        for second in (27.4, 28.2):
            assert not wait([answer], timeout=0.5).done
            replay.go_to(second)
        assert answer.result()[0] == 200


def test_a_waiting_replay_reserves_its_ports_until_another_replaces_it(tmp_path: Path) -> None:
    pidfile = tmp_path / "replay.pid"
    with waiting_server(pidfile) as (first, ports):
        assert not Replay(ports, 0, pidfile).listens("wk-sim")
        with socket.socket() as stranger, pytest.raises(OSError, match="in use"):
            stranger.bind(("127.0.0.1", ports["wk-sim"]))
        with waiting_server(pidfile) as (second, _):
            assert first.wait(60) == 0
            assert second.poll() is None


# ------------------------------------------------------------------ recorded against replayed


@pytest.fixture
def replayed(start: Starter, tmp_path: Path) -> tuple[Replay, Path]:
    """Collect the replay of the fixture with the real collector; return where its files lie."""
    replay = start(12.0)

    def handle(name: str) -> dict[str, str]:
        base = f"http://127.0.0.1:{replay.ports['control']}/_replay/{name}/"
        urls = {f"{what}_url": base + what for what in ("resource", "logs", "host", "events")}
        return {"kind": "http", "bundle_url": base + "bundle/", **urls}

    *nodes, sim = (f"http://127.0.0.1:{replay.ports[name]}" for name in NAMES)
    out = tmp_path / "collected"
    spec = spec_of(out, nodes, sim + "/status", handle)
    spec.update(window={"seconds": 8}, interval=1.0, series_interval=4, ready_timeout=30)
    # Just after each recorded sample: one that is late still gets the answer of the same second.
    spec["begin_at"] = ZERO / 1e9 + replay.shift_ms / 1e3 + 18.1
    (tmp_path / "spec.json").write_text(json.dumps(spec))
    run = [sys.executable, str(zipapp("wkcollect"))]
    subprocess.run([*run, "start", str(tmp_path / "spec.json")], check=True, timeout=20)
    try:
        until(lambda: json.loads((out / "state.json").read_text())["done"], 90)
    finally:
        subprocess.run(
            [*run, "stop", str(out), "over"], check=False, timeout=30, capture_output=True
        )
    return replay, out / "evidence"


def _rows(path: Path) -> list[dict[str, Any]]:
    return [json.loads(line) for line in path.read_text().splitlines()]


def _distinct(values: list[Any]) -> list[Any]:
    return [value for n, value in enumerate(values) if n == 0 or value != values[n - 1]]


def _back(text: str, replay: Replay) -> str:
    """Move every time in a text back to the recording's clock."""
    pattern = r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d\.\d+Z?"
    return re.sub(pattern, lambda m: shift_time(m[0], -replay.shift_ms), text)


RESOURCE_KEYS = ("name", "state", "exit_code", "oom_killed", "restart_count", "cpu_limited")


@pytest.mark.slow
def test_replayed_bundle_is_the_recorded_one_field_by_field(
    replayed: tuple[Replay, Path],
) -> None:
    replay, got = replayed

    def running(path: Path) -> list[Any]:
        answers = [row.get("status") or {} for row in _rows(path / "status.jsonl")]
        return _distinct([a for a in answers if a.get("state") == "running"])

    assert json.loads(_back(json.dumps(running(got)), replay)) == running(FULL)
    errors = [classify_error(r["error"]) for r in _rows(got / "status.jsonl") if "error" in r]
    assert errors == [RESET]

    def resources(path: Path, name: str) -> list[Any]:
        rows = [r for r in _rows(path / "resources.jsonl") if r["name"] == name]
        return _distinct([[r.get(key) for key in RESOURCE_KEYS] for r in rows])

    def health(path: Path, node: str) -> list[Any]:
        rows = [r for r in _rows(path / "health.jsonl") if r["node"] == node]
        return _distinct([r["ok"] for r in rows if r["probe"] == "healthz"])

    for name in NAMES:
        assert resources(got, name) == resources(FULL, name)
        assert health(got, name) == health(FULL, name)
    # The recorded host, not this one.
    assert _rows(got / "host.jsonl")[-1]["mem_total_bytes"] == 16 * 2**30
    for path in FULL.glob("metrics/*.prom"):
        text = (got / "metrics" / path.name).read_bytes()
        served = shift_metrics(text, -replay.shift_ms).splitlines()
        for line, recorded in zip(served, path.read_bytes().splitlines(), strict=True):
            if line != recorded:
                # A moment may be written in another form, but it is the recorded one.
                (name, value), (its, own) = line.rsplit(b" ", 1), recorded.rsplit(b" ", 1)
                assert (name, float(value)) == (its, pytest.approx(float(own), rel=0, abs=1e-3))
    for path in FULL.glob("logs/*/wk-node*.log"):
        text = _back((got / path.relative_to(FULL)).read_text(), replay)
        assert text == path.read_text()
    for name in ("node1-cpu.pb.gz", "node1-goroutine.txt"):
        assert (got / "pprof" / name).read_bytes() == (FULL / "pprof" / name).read_bytes()
    assert "node is paused" in (got / "pprof/node2-cpu.pb.gz.err").read_text()
    assert json.loads((got / "window.json").read_text())["valid"] is True

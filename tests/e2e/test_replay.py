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
from contextlib import ExitStack
from dataclasses import dataclass
from http.client import RemoteDisconnected
from pathlib import Path
from typing import Any

import pytest
from tests.support.collectstack import spec_of, until

from wkreplay.recording import RESET, Recording, classify_error
from wkreplay.times import parse_time, shift_metrics, shift_time
from wktriage.core import zipapps
from wktriage.run.record import process_start

ROOT = Path(__file__).parents[2]
FULL = ROOT / "tests" / "fixtures" / "replay" / "full"
PROGRAM = [sys.executable, str(zipapps.build("wkreplay"))]
SERVE = ["serve", "--bundle", str(FULL), "--incident", "made-up"]
NAMES = ("wk-node1", "wk-node2", "wk-node3", "wk-sim")
ZERO = parse_time("2026-11-01T10:00:00Z")
STEPPED = """\
import os, sys
from wkreplay import __main__, surfaces
surfaces.Clock.moment = lambda _self: os.stat(__file__).st_mtime_ns
sys.exit(__main__.main())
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


def _run(*args: str, program: list[str] = PROGRAM) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*program, *args], capture_output=True, text=True, timeout=120)


def _command(*args: str, program: list[str] = PROGRAM) -> str:
    done = _run(*args, program=program)
    assert done.returncode == 0, done.stderr
    return done.stdout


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
            begins = Recording(bundle).begin - ZERO
            _command(
                "serve",
                "--pidfile",
                str(pidfile),
                "--bundle",
                str(bundle),
                "--incident",
                "made-up",
                *(f"--listen={name}=127.0.0.1:0" for name in NAMES),
                "--control=127.0.0.1:0",
                program=[sys.executable, str(program)] if stepped else PROGRAM,
            )
            begin_at = time.time() - at + begins / 1e9
            _command("begin", "--pidfile", str(pidfile), "--start-at", repr(begin_at))
            stack.callback(_command, "stop", "--pidfile", str(pidfile))
            output = json.loads(pidfile.read_text())
            return Replay(output["ports"], output["shift_ms"], pidfile)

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
    assert (headers["X-Replay-Of"], headers["X-Replay"]) == ("made-up", None)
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
    # After the end the last state is served, and said to be that.
    replay.go_to(30.2)
    _code, body, headers = replay.get("wk-sim", "/status")
    assert headers["X-Replay"] == "recording ended"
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


def test_what_cannot_be_served_is_refused_and_stop_stops_its_own_only(
    start: Starter, tmp_path: Path
) -> None:
    replay = start(20)
    for arguments, output in (
        ([f"--listen=wk-sim=127.0.0.1:{replay.ports['wk-sim']}"], "cannot listen on 127.0.0.1"),
        (["--listen=wk-sim=127.0.0.1:0", "--pidfile", str(replay.pidfile)], "running already"),
        (["--listen=wk-node7=127.0.0.1:0"], "not recorded: wk-node7"),
    ):
        done = _run(*SERVE, *arguments)
        assert done.returncode == 2
        assert output in done.stderr
    assert _command("stop", "--pidfile", str(replay.pidfile)) == "stopped\n"
    assert not replay.pidfile.exists()
    with pytest.raises(urllib.error.URLError, match="refused"):
        replay.get("wk-sim", "/status")
    with subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"]) as sleeper:
        unowned = tmp_path / "foreign.pid"
        unowned.write_text(json.dumps({"pid": sleeper.pid}))
        assert _command("stop", "--pidfile", str(unowned)) == "not running\n"
        assert sleeper.poll() is None
        sleeper.kill()


def test_a_held_port_is_nobody_elses_and_mute_until_it_begins(tmp_path: Path) -> None:
    """Two replays of one second: neither listens yet when the other looks for its ports."""
    serve = [*SERVE, "--any-port"]
    first, second = tmp_path / "first.pid", tmp_path / "second.pid"
    listen = ["--listen=wk-sim=127.0.0.1:0", "--control=127.0.0.1:0"]
    held = json.loads(_command(*serve, "--pidfile", str(first), *listen))["ports"]
    try:
        wanted = f"--listen=wk-sim=127.0.0.1:{held['wk-sim']}"
        other = json.loads(_command(*serve, "--pidfile", str(second), wanted))["ports"]
        assert other["wk-sim"] not in held.values()
        replay = Replay(held, 0, first)
        with pytest.raises(urllib.error.URLError, match="refused"):
            replay.get("wk-sim", "/status")
        with socket.socket() as stranger, pytest.raises(OSError, match="in use"):
            stranger.bind(("127.0.0.1", held["wk-sim"]))
        _command("begin", "--pidfile", str(first), "--start-at", repr(time.time()))
        until(lambda: replay.listens("wk-sim"))
        assert replay.get("wk-sim", "/status")[0] == 200
    finally:
        for pidfile in (first, second):
            assert _command("stop", "--pidfile", str(pidfile)) == "stopped\n"
    late = _run("begin", "--pidfile", str(first), "--start-at", "1.0")
    assert late.returncode == 2
    assert str(first) in late.stderr


@pytest.mark.parametrize("held", [True, False])
def test_a_replay_that_nobody_could_stop_any_more_ends(held: bool, tmp_path: Path) -> None:
    pidfile = tmp_path / "replay.pid"
    serve = [*SERVE, "--pidfile", str(pidfile), "--listen=wk-sim=127.0.0.1:0"]
    pid = json.loads(_command(*serve))["pid"]
    if not held:
        _command("begin", "--pidfile", str(pidfile), "--start-at", repr(time.time()))
    pidfile.unlink()
    until(lambda: process_start(pid) is None)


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
    run = [sys.executable, str(zipapps.build("wkcollect"))]
    subprocess.run([*run, "start", str(tmp_path / "spec.json")], check=True, timeout=20)
    try:
        until(lambda: json.loads((out / "state.json").read_text())["done"], 90)
    finally:
        subprocess.run([*run, "stop", str(out)], check=False, timeout=30, capture_output=True)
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

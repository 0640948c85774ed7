"""What stand-ins answer at a moment of the recording, moved to now."""

from __future__ import annotations

import gzip
import itertools
import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wkreplay import recording as states
from wkreplay import times
from wkreplay.errors import ReplayError
from wkreplay.recording import LEAD_S, Recording, classify_error
from wkreplay.surfaces import Clock, ControlSurface, NodeSurface, SimSurface, failure
from wkreplay.times import shift_log_line

FIXTURES = Path(__file__).parents[2] / "fixtures" / "replay"


def at(second: float) -> int:
    return times.parse_time("2026-11-01T10:00:00Z") + int(second * 1e9)


def clock(recording: Recording) -> Clock:
    """Return a clock that does not shift, so that answers show recorded times."""
    return Clock(recording, recording.begin / 1e9)


def node(recording: Recording, number: int) -> NodeSurface:
    return NodeSurface(f"wk-node{number}", recording, clock(recording))


def stamped(second: float, **row: Any) -> dict[str, Any]:
    return {"sample_time": times.shift_time("2026-11-01T10:00:00.000Z", int(second * 1000)), **row}


def write(path: Path, rows: list[dict[str, Any]]) -> None:
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))


@pytest.fixture(scope="module")
def full() -> Recording:
    return Recording(FIXTURES / "full")


@pytest.fixture(scope="module")
def plain() -> Recording:
    return Recording(FIXTURES / "plain")


@pytest.mark.parametrize(
    ("text", "state"),
    [
        ("no answer within 2.0 s", states.HANG),
        ("[Errno 113] No route to host", states.REFUSED),
        ("<urlopen error [Errno 111] Connection refused>", states.REFUSED),
        ("[Errno 104] Connection reset by peer", states.RESET),
        ("Remote end closed connection without response", states.CLOSED),
        ("something else", states.UNKNOWN),
        (None, states.UNKNOWN),
    ],
)
def test_errors_are_read_as_what_the_caller_saw(text: str | None, state: str) -> None:
    assert classify_error(text) == state


def test_replay_begins_shortly_before_running(full: Recording, tmp_path: Path) -> None:
    assert full.begin == at(20.02) - int(LEAD_S * 1e9)
    assert full.window == (at(22.02), at(30.02))
    # Torn and foreign rows are skipped.
    good = json.dumps(stamped(0, status={"state": "waiting"})).encode()
    (tmp_path / "status.jsonl").write_bytes(b'[1]\n\xff\xfe\n{"sample_time": 7}\n' + good)
    assert len(Recording(tmp_path).status.events) == 1
    (tmp_path / "status.jsonl").write_text("nothing\n")
    with pytest.raises(ReplayError, match=r"no readable status\.jsonl"):
        Recording(tmp_path)


def test_a_freeze_is_known_from_docker_stats_alone(plain: Recording) -> None:
    seen = [node(plain, 2).reachable(at(second)) for second in (24, 26.6)]
    assert seen == [states.UP, states.HANG]


def test_metrics_are_the_newest_scrape_and_never_between_two(full: Recording) -> None:
    surface = node(full, 1)
    body = {s: surface.answer("/metrics", "", at(s)).body for s in (22.1, 23.9, 26.5, 30.1, 99)}
    assert body[22.1] == body[23.9] == (FIXTURES / "full/metrics/node1-before.prom").read_bytes()
    scrape = next((FIXTURES / "full/metrics/series/node1").glob("*26000.prom.gz"))
    assert body[26.5] == gzip.decompress(scrape.read_bytes())
    assert body[30.1] == body[99] == (FIXTURES / "full/metrics/node1.prom").read_bytes()
    assert surface.answer("/metrics", "", at(19)).code == 501


def test_unrecorded_is_reported_and_not_invented(plain: Recording) -> None:
    surface = node(plain, 1)
    for path in ("/debug/cluster", "/debug/goroutines/summary", "/debug/pprof/profile"):
        answer = surface.answer(path, "seconds=5", at(23))
        assert (answer.code, answer.body) == (501, b"not recorded\n")
    assert surface.answer("/manager/nodes", "", at(23)).code == 404
    assert [surface.harness(what, at(23)).code for what in ("host", "events")] == [501, 501]


def test_resources_survive_the_death_of_their_process(full: Recording) -> None:
    control = ControlSurface([node(full, 3)], full, clock(full))
    row = json.loads(control.answer("/_replay/wk-node3/resource", "", at(29)).body)
    assert (row["state"], row["exit_code"], row["pids"]) == ("exited", 137, None)
    assert "sample_time" not in row
    for path in (
        "wk-node9/resource",
        "wk-node3/bundle/../manifest.json",
        "wk-node3/bundle/status.jsonl",
        "wk-node3/bundle/%2e%2e/x",
    ):
        assert control.answer("/_replay/" + path, "", at(29)).code == 404


def test_a_slot_that_the_recording_missed_is_no_standstill(tmp_path: Path) -> None:
    shutil.copytree(FIXTURES / "full", tmp_path, dirs_exist_ok=True)
    file = tmp_path / "resources.jsonl"
    rows = [json.loads(line) for line in file.read_text().splitlines()]
    rows.remove([row for row in rows if row["name"] == "wk-node1"][23])
    write(file, rows)
    surface = node(Recording(tmp_path), 1)
    # Recorded at .05 of each second; a caller that comes then, a little early or late.
    due = [21.05, 22.049, 23.051, 24.048, 25.052, 26.05]
    seen = [json.loads(surface.harness("resource", at(s)).body)["cpu_seconds"] for s in due]
    steps = [b - a for a, b in itertools.pairwise(seen)]
    assert steps == pytest.approx([0.25] * 5, abs=0.01)


def test_a_starved_simulator_fails_as_many_requests_as_it_did(tmp_path: Path) -> None:
    """Seen on s20261124-19: replayed, every second answer more was lost than in the recording."""
    answered = {"status": {"state": "running"}}
    lost = {"error": "no answer within 2.0 s", "took_ms": 2001.0}
    write(
        tmp_path / "status.jsonl",
        [
            stamped(0, took_ms=5.0, **answered),
            stamped(1, **lost),
            stamped(4, took_ms=900.0, **answered),
            stamped(5, **lost),
            stamped(8, took_ms=5.0, **answered),
        ],
    )
    recording = Recording(tmp_path)
    surface = SimSurface("wk-sim", recording, clock(recording))
    asked = {s: surface.answer("/status", "", at(s)) for s in (0.5, 1.2, 2.4, 2.6, 4.9, 6.4, 6.6)}
    up, hang = states.UP, states.HANG
    assert {s: (a.state, a.delay_s) for s, a in asked.items()} == {
        0.5: (up, 0.0),
        1.2: (hang, 0.0),
        2.4: (hang, 0.0),
        2.6: (up, 0.9),
        4.9: (up, 0.9),
        6.4: (hang, 0.0),
        6.6: (up, 0.0),
    }
    # What hung is not answered late, because another request is.
    assert surface.mute(at(2.4), at(2.6))


def test_docker_stats_become_cumulative_seconds(plain: Recording, tmp_path: Path) -> None:
    surface = node(plain, 2)
    row = json.loads(surface.harness("resource", at(20.6)).body)
    assert row["cpu_seconds"] == pytest.approx(0.25 * 20.1)
    assert row["memory_bytes"] == 10 * 2**20
    assert "state" not in row
    assert json.loads(surface.harness("resource", at(33)).body)["cpu_seconds"] == pytest.approx(6.0)
    # They show who was never there.
    shutil.copytree(FIXTURES / "plain", tmp_path, dirs_exist_ok=True)
    lines = (tmp_path / "docker-stats.jsonl").read_text().splitlines(keepends=True)
    (tmp_path / "docker-stats.jsonl").write_text("".join(x for x in lines if "node3" not in x))
    absent = node(Recording(tmp_path), 3)
    assert json.loads(absent.harness("resource", at(10)).body)["state"] == "missing"
    assert absent.harness("resource", at(0)).code == 501


@pytest.mark.parametrize(
    ("line", "times"),
    [
        (b"2026-11-01 10:00:00.500\tINFO\t[m]\tx {}\n", 1),
        (b'{"time":"2026-11-01 10:00:00.500","msg":"2026-11-01 10:00:00.500"}\n', 1),
        (b"2026/11/01 10:00:00 internal/app: x\n", 1),
        (b"2026-11-01T10:00:00.600000001Z 2026-11-01 10:00:00.500\tINFO\tx\n", 2),
        (b"WuKongIM 2026-11-01 10:00:00.500\n", 0),
        (b"2026-99-01 10:00:00.500\tx\xff\n", 0),
    ],
)
def test_log_lines_move_their_own_time_and_nothing_else(line: bytes, times: int) -> None:
    assert shift_log_line(line, 3_600_000)[1] == line.replace(b"10:00", b"11:00", times)


@given(st.binary(max_size=300))
def test_no_line_breaks_the_shift(line: bytes) -> None:
    assert isinstance(shift_log_line(line, 1000)[1], bytes)


def test_metrics_move_moments_only() -> None:
    text = (
        b"process_start_time_seconds 1.79350033662e+09\n"
        b'wukongim_x_total{a="1.795500459662907e+09"} 1.795500459e+09\n'
        b"go_memstats_last_gc_time_seconds 0\n"
    )
    moved = times.shift_metrics(text, 1500)
    assert moved == text.replace(b"1.79350033662e+09", b"1793500338.120000")


def test_a_path_of_its_own_that_failed_fails_again_next_to_a_healthy_node(tmp_path: Path) -> None:
    (tmp_path / "metrics").mkdir()
    window = {"start": "2026-11-01T10:00:02Z", "end": "2026-11-01T10:00:08Z"}
    (tmp_path / "window.json").write_text(json.dumps(window))
    (tmp_path / "metrics" / "node1.prom.err").write_text("timed out\n")
    write(tmp_path / "status.jsonl", [stamped(0, status={"state": "running"})])
    probe = {"node": "wk-node1", "probe": "healthz", "ok": True, "http_status": 200}
    write(tmp_path / "health.jsonl", [stamped(s, **probe) for s in range(10)])
    surface = node(Recording(tmp_path), 1)
    assert surface.answer("/healthz", "", at(8.5)).state == states.UP
    assert surface.answer("/metrics", "", at(8.5)).state == states.HANG
    assert failure("HTTP 503").code == 503


@pytest.mark.parametrize("name", ["1000.prom.err", "1000.prom.gz.err"])
def test_a_failed_periodic_scrape_is_replayed(tmp_path: Path, name: str) -> None:
    series = tmp_path / "metrics/series/node1"
    series.mkdir(parents=True)
    (series / name).write_text("timed out")
    (tmp_path / "metrics/node1.prom").touch()
    write(tmp_path / "status.jsonl", [stamped(0, status={"state": "running"})])
    assert Recording(tmp_path).metrics["wk-node1"].events[0].row == {"error": "timed out"}

"""Whole runs of the collector against stand-ins: the window, and what is collected around it."""

from __future__ import annotations

import gzip
import json
import os
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from tests.support.collectstack import Stack, seconds_between, until
from tests.support.standin import serving

from wkcollect import limits, profiles
from wkcollect.kernel import Proc
from wkcollect.window import RELEASE
from wktriage.bundle import collected, layout


def test_a_run_collects_what_the_bundle_needs(stack: Stack) -> None:
    stack.spec["window"] = {"seconds": 4}
    stack.spec["nodes"][0]["data_dir"] = str(Path(__file__).parent)
    stack.spec["nodes"][1]["handle"]["pid"] = 2**22 - 3
    stack.start()
    until(lambda: stack.collector.run.window.latest)
    stack.sim.status.update(state="running")
    until(lambda: stack.collector.run.window.running_at)
    stack.sim.run()
    window = stack.finish()
    assert (window["valid"], window["reason"], window["sim_run_id"]) == (True, None, "r1")
    assert seconds_between(window) == pytest.approx(4.0, abs=0.002)
    assert window["running_since"] == "2026-11-24T10:00:00.123Z"
    moved = next(r for r in stack.rows("status.jsonl") if r["status"]["messages_sent"] > 0)
    assert window["start"] == moved["due"]
    assert [phase["name"] for phase in window["phases"]] == [
        "starting",
        "waiting",
        "before-scrape",
        "window",
        "after-scrape",
        "profile",
        "heap",
        "logs",
        "done",
    ]
    assert window["profile"]["fenced"] is True
    cadence = window["cadence"]
    assert cadence["taken"] + cadence["missed"] == cadence["due"] == 40
    for name in ("status.jsonl", "health.jsonl", "cluster.jsonl", "resources.jsonl", "host.jsonl"):
        assert collected.check_rows(stack.evidence / name) is None, name
    for name in (
        "metrics/node{}.prom",
        "metrics/node{}-before.prom",
        "pprof/node{}-cpu.pb.gz",
        "pprof/node{}-heap.pb.gz",
        "pprof/node{}-heap-after.pb.gz",
        "pprof/node{}-goroutine.txt",
    ):
        assert all((stack.evidence / name.format(n)).stat().st_size > 0 for n in (1, 2, 3)), name
    series = next(stack.evidence.glob("metrics/series/node1/*.prom.gz"))
    assert gzip.decompress(series.read_bytes()).startswith(b"# HELP")
    statuses = stack.statuses()
    assert {statuses[name] for name in ("status", "metrics", "resources", "host")} == {"ok"}
    here = stack.rows("resources.jsonl", name="wk-node1", state="running")
    assert here[-1]["cpu_seconds"] > 0
    kernel = next(r["kernel"] for r in here if r.get("kernel"))
    assert kernel["open_descriptors"] > 0
    assert kernel["port_range_low"] < kernel["port_range_high"]
    assert stack.rows("resources.jsonl", name="wk-node2", state="exited", cpu_seconds=None)


def restart(stack: Stack) -> None:
    stack.sim.status.update(run_id="r2")


def fall(stack: Stack) -> None:
    stack.sim.stall()
    stack.sim.status.update(messages_sent=0)


@pytest.mark.parametrize(
    ("happens", "why"),
    [
        (restart, "run id"),
        (fall, "counters fell"),
        (lambda stack: stack.front.hung.set(), "did not answer"),
        (lambda stack: stack.collector.run.stop("Ctrl-C"), "interrupted after"),
    ],
)
def test_what_befalls_the_load_makes_the_window_invalid_and_keeps_its_evidence(
    stack: Stack, monkeypatch: pytest.MonkeyPatch, happens: Callable[[Stack], Any], why: str
) -> None:
    def status(path: str) -> dict[str, Any]:
        # At the window's second sample, however late this test's own thread is.
        if stack.collector.run.window.opened:
            stack.front.answers["/status"] = stack.sim
            happens(stack)
            if stack.front.hung.is_set():
                monkeypatch.setattr(limits, "STATUS_TIMEOUT", 0.05)
        return stack.sim(path)

    stack.front.answers["/status"] = status
    stack.spec["window"] = {"seconds": 3}
    window = stack.run()
    assert (window["valid"], why in window["reason"]) == (False, True)
    assert (stack.evidence / "metrics/node1.prom").exists()
    if window["interrupted"]:
        assert stack.statuses()["pprof-cpu"] == "skipped"
    else:
        assert seconds_between(window) == pytest.approx(3, abs=0.002)


def test_load_that_never_runs_leaves_what_answers(stack: Stack) -> None:
    stack.spec["ready_timeout"] = 3
    stack.sim.status.update(state="waiting", last_error="dial tcp: connection refused")
    stack.start()
    window = stack.finish()
    assert (window["valid"], window["start"], window["profile"]["fenced"]) == (False, None, False)
    assert "state waiting, last_error: dial tcp: connection refused" in window["reason"]
    assert (stack.evidence / "pprof/node1-goroutine.txt").exists()


@pytest.mark.parametrize("errors", [0, 3])
def test_load_that_moves_nothing_or_only_fails_is_measured(stack: Stack, errors: int) -> None:
    stack.spec["settle"] = 60 if errors else 0.4
    stack.sim.status.update(state="running")
    stack.start()
    until(lambda: stack.collector.run.window.running_at)
    stack.sim.status.update(send_errors=errors)
    window = stack.finish()
    assert (window["valid"], window["counters_moved_at"] is None) == (True, errors == 0)


@pytest.mark.parametrize("come_back", [True, False])
def test_the_window_waits_for_presence_routes_but_not_forever(
    stack: Stack, monkeypatch: pytest.MonkeyPatch, come_back: bool
) -> None:
    def serve(routes: int) -> None:
        body = b'{"owner_routes_active": 40, "authority_routes_active": %d}' % routes
        stack.nodes[0].answers["/bench/v1/presence/snapshot"] = (200, body)

    serve(31)
    stack.spec.update(presence_urls=[stack.nodes[0].url], profile_seconds=0)
    stack.spec["window"]["at_once"] = True
    stack.sim.run()
    stack.start()
    window = stack.collector.run.window
    until(lambda: window.rate.value)
    assert not window.opened
    if come_back:
        serve(40)
    else:
        monkeypatch.setattr("wkcollect.window.ROUTES_SECONDS", 0.0)
    document = stack.finish()
    assert (document["valid"], document["reason"], document["routes_awaited"]) == (True, None, 9)


def test_a_node_too_busy_for_health_checks_is_profiled(
    stack: Stack, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("HEALTHZ_TIMEOUT", "SILENT_NODE_TIMEOUT"):
        monkeypatch.setattr(limits, name, 0.1)

    def late(_full: str) -> bytes:
        time.sleep(0.5)
        return b"late"

    for path in ("/metrics", "/debug/pprof/profile", "/debug/pprof/heap"):
        stack.nodes[0].answers[path] = late
    # Answered only when the test is over: a late thread would still get a late answer.
    stack.nodes[0].answers["/healthz"] = lambda _full: stack.nodes[0].closing.wait()
    stack.run()
    assert not stack.rows("health.jsonl", node="wk-node1", probe="healthz", ok=True)
    for name in ("metrics/node1.prom", "pprof/node1-cpu.pb.gz", "pprof/node1-heap.pb.gz"):
        assert (stack.evidence / name).read_bytes() == b"late"


def test_hanging_node_costs_only_its_own_samples(
    stack: Stack, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("HEALTHZ_TIMEOUT", "METRICS_TIMEOUT", "PPROF_TIMEOUT", "SILENT_NODE_TIMEOUT"):
        monkeypatch.setattr(limits, name, 2.0)
    monkeypatch.setattr(limits, "PROFILE_SLACK", 1.0)
    # Ten slots that are long enough for a busy machine, and shorter than a timeout.
    stack.spec.update(interval=0.7, window={"seconds": 7})
    stack.nodes[1].hung.set()
    window = stack.run()
    assert (window["valid"], window["cadence"]["taken"] >= 9) == (True, True)
    assert (stack.evidence / "pprof/node3-cpu.pb.gz").exists()
    for name in ("metrics/node2.prom", "pprof/node2-cpu.pb.gz", "pprof/node2-heap.pb.gz"):
        assert not (stack.evidence / name).exists()
        assert "no answer within" in (stack.evidence / f"{name}.err").read_text()
    probes = stack.rows("health.jsonl", probe="healthz")
    assert {(r["node"], r["ok"]) for r in probes} == {
        ("wk-node1", True),
        ("wk-node2", False),
        ("wk-node3", True),
    }
    assert stack.statuses()["metrics"] == "partial"


def test_answers_that_are_no_json_or_huge_are_errors_not_crashes(stack: Stack) -> None:
    answers = iter([b"<html>", b"[]", b"x" * 400_000, b"\xff\xfe", b'{"a":' * 5000])
    stack.front.answers["/status"] = lambda full: next(answers, None) or stack.sim(full)
    assert stack.run()["valid"] is True
    assert len([r for r in stack.rows("status.jsonl") if "error" in r]) == 5
    assert collected.check_rows(stack.evidence / "status.jsonl") is None


def test_without_proc_and_engine_usage_is_unknown_not_zero(
    stack: Stack, monkeypatch: pytest.MonkeyPatch
) -> None:
    proc = Proc()
    proc.root = proc.cgroups = None
    monkeypatch.setattr("wkcollect.run.Proc", lambda: proc)
    stack.spec["nodes"][0]["handle"] = {"kind": "container", "id": "x", "name": "x"}
    assert stack.run()["valid"] is True
    unknown = ("cpu_total_ticks", "mem_total_bytes", "psi_cpu_some_avg10", "cpu_seconds_by_name")
    assert {stack.rows("host.jsonl")[-1].get(key) for key in unknown} == {None}
    resources = stack.rows("resources.jsonl")
    assert resources == stack.rows("resources.jsonl", cpu_seconds=None, state=None)
    assert stack.statuses()["resources"] == "failed"
    assert (stack.evidence / "logs/compose/wk-node1.log.err").exists()


def test_profiles_during_the_window_replace_those_after_it(stack: Stack) -> None:
    stack.spec.update(profile="during", profile_seconds=2)
    window = stack.run()
    assert window["profile"]["during"] == {"seconds": 2}
    assert "profile" not in [phase["name"] for phase in window["phases"]]
    for node in stack.nodes:
        assert sum("/debug/pprof/profile" in path for path in node.seen) == 1
        assert sum("/debug/pprof/trace" in path for path in node.seen) == 1
    # A leak is told from a cache by three heaps.
    for name in ("cpu", "heap-before", "heap-after", "heap"):
        assert (stack.evidence / f"pprof/node1-{name}.pb.gz").exists(), name


@pytest.mark.parametrize(("outlasts", "dumps"), [(True, 1), (False, 2)])
def test_dumps_of_a_profiled_window_are_repeated_if_the_clients_left_meanwhile(
    stack: Stack, outlasts: bool, dumps: int
) -> None:
    after_dump = iter([outlasts] * 2)

    def dumped() -> int:
        return sum(path.endswith("debug=2") for path in stack.nodes[0].seen)

    def status(path: str) -> dict[str, Any]:
        return {**stack.sim(path), "measuring": not dumped() or next(after_dump, False)}

    stack.front.answers |= {"/status": status, "/result": {}}
    stack.spec.update(profile="during")
    assert stack.run()["valid"]
    assert dumped() == dumps
    assert (stack.evidence / "load.json").exists()


def test_an_interruption_does_not_wait_for_a_profile_of_the_whole_window(stack: Stack) -> None:
    asked, released = threading.Event(), threading.Event()

    def profile(_path: str) -> bytes:
        asked.set()
        released.wait()
        return b""

    stack.nodes[0].answers["/debug/pprof/profile"] = profile
    stack.spec.update(profile="during", profile_seconds=300, window={"seconds": 300})
    stack.sim.run()
    stack.start()
    try:
        until(asked.is_set)
        stack.collector.run.stop("Ctrl-C")
        assert stack.finish()["interrupted"] == "Ctrl-C"
    finally:
        released.set()
    assert stack.statuses()["pprof-cpu"] == "skipped"


def test_containers_are_read_from_the_engine(stack: Stack, tmp_path: Path) -> None:
    name, ticks = "p-wk-node1-1", iter(range(10**9, 10**12, 10**9))
    log = b"2026-01-02T00:00:00.000000000Z hello\n"
    event = {
        "Action": "pause",
        "timeNano": 1_767_225_600_500_000_000,
        "Actor": {"Attributes": {"name": name, "image": "i", "label": "no"}},
    }

    def stats(_full: str) -> dict[str, Any]:
        cpu = next(ticks)
        return {
            "id": "0123456789abcdef",
            "name": "/" + name,
            "cpu_stats": {
                "cpu_usage": {"total_usage": cpu},
                "system_cpu_usage": cpu * 8,
                "online_cpus": 2,
                "throttling_data": {"throttled_time": 500_000_000},
            },
            "memory_stats": {
                "usage": 3 << 20,
                "limit": 1 << 30,
                "stats": {"total_inactive_file": 1 << 20},
            },
            "networks": {"eth0": {"rx_bytes": 1234, "tx_bytes": 10}},
            "blkio_stats": {"io_service_bytes_recursive": [{"op": "Write", "value": 9}]},
            "pids_stats": {"current": 12},
        }

    engine = {
        f"/containers/{name}/json": {
            "Id": "0123456789abcdef",
            "RestartCount": 2,
            "State": {
                "Status": "running",
                "Running": True,
                "Pid": os.getpid(),
                "StartedAt": "2026-01-01T00:00:00.123456789Z",
            },
            "HostConfig": {"CpuQuota": 50_000, "CpuPeriod": 100_000},
        },
        f"/containers/{name}/stats": stats,
        f"/containers/{name}/logs": b"\x01\0\0\0" + len(log).to_bytes(4, "big") + log,
        "/events": json.dumps(event).encode() + b"\n",
    }
    with serving(engine, tmp_path / "e.sock"):
        stack.spec["docker_socket"] = str(tmp_path / "e.sock")
        stack.spec["nodes"][0]["handle"] = {"kind": "container", "id": None, "name": name}
        stack.spec["nodes"][1]["handle"] = {"kind": "container", "id": None, "name": "gone"}
        stack.start()
        # A share of the CPU needs two samples.
        table = stack.evidence / "docker-stats.jsonl"
        until(lambda: table.exists() and "25.00%" in table.read_text())
        stack.sim.run()
        assert stack.finish()["valid"] is True
    row = stack.rows("resources.jsonl", name="wk-node1")[-1]
    assert (
        row.items()
        >= {
            "state": "running",
            "cpu_limit_cores": 0.5,
            "cpu_limited": True,
            "throttled_seconds": 0.5,
            "memory_bytes": 2 << 20,
            "net_rx_bytes": 1234,
            "blk_write_bytes": 9,
            "pids": 12,
            "started_at": "2026-01-01T00:00:00.123Z",
        }.items()
    )
    # A process of this machine with that pid is not the container's.
    assert not row.get("kernel")
    assert stack.rows("resources.jsonl", name="wk-node2", state="missing")
    assert stack.rows(
        "docker-stats.jsonl", CPUPerc="25.00%", MemUsage="2MiB / 1GiB", NetIO="1.23kB / 10B"
    )
    attributes = {"image": "i", "name": name}
    (event,) = stack.rows("events.jsonl", name="wk-node1", action="pause", attributes=attributes)
    assert event["time"] == "2026-01-01T00:00:00.500Z"
    assert (stack.evidence / "logs/compose/wk-node1.log").read_bytes() == log


def test_without_a_simulator_the_window_opens_by_itself(stack: Stack) -> None:
    stack.spec |= {"sim": None, "status_url": None}
    stack.start()
    window = stack.finish()
    assert window["valid"]
    assert stack.statuses()["status"] == "not_applicable"
    assert not stack.front.seen


def test_goroutines_are_sampled_before_the_load_and_through_the_window(
    stack: Stack, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(profiles, "stacks_pause", lambda every, took: 0.01)
    stack.spec["window"] = {"seconds": 60}
    stack.start()
    series = stack.evidence / "pprof/series/node2"
    until((series / "idle.pb.gz").exists)
    stack.sim.run()
    until(lambda: len(list(series.glob("1*.pb.gz"))) >= 3)
    stack.collector.run.stop("enough")
    stack.finish()
    assert (stack.evidence / "pprof/node2-heap-before.pb.gz").exists()


def test_a_quiet_window_is_traced_after_it_and_hardly_sampled(stack: Stack) -> None:
    stack.spec.update(quiet_window=True, window={"seconds": 3}, slow_interval=0.5)
    stack.nodes[0].answers["/debug/pprof/trace"] = b"a trace"
    stack.run()
    seen, series = stack.nodes[0].seen, stack.evidence / "pprof/series/node1"
    # What a node does between its two scrapes counts as the cost of its messages.
    opening, closing = [at for at, path in enumerate(seen) if path == "/metrics"][-2:]
    costly = [path for path in seen[opening + 1 : closing] if "pprof" in path or path == "/readyz"]
    assert costly == [profiles.STACKS] * (profiles.QUIET_PARTS - 1)
    assert profiles.HEAP in seen[:opening]
    assert len(list(series.glob("1*.pb.gz"))) == 4, "the fewest that show a leak"
    assert "/debug/pprof/trace?seconds=1" in seen[closing:]
    assert (stack.evidence / "traces/node1.trace").read_bytes() == b"a trace"
    assert all(layout.is_evidence(str(f.relative_to(stack.evidence))) for f in series.iterdir())


def test_a_window_with_a_fault_stays_open_until_it_is_released(stack: Stack) -> None:
    stack.spec["window"] = {"seconds": 0.2, "held_up_to": 600}
    stack.sim.run()
    stack.start()
    until(lambda: len(stack.collector.run.window.lateness) > 5)
    assert stack.phase() == "window"
    stack.sim.status["run_id"] = "restarted after it lost a node"
    (stack.evidence.parent / RELEASE).write_text(str(time.time() + 0.3))
    window = stack.finish()
    assert (window["valid"], window["asked_seconds"]) == (True, 0.2)


def test_a_window_can_open_before_anything_is_counted(stack: Stack) -> None:
    stack.spec["window"]["at_once"] = True
    stack.sim.run()
    stack.sim.stall()
    stack.start()
    window = stack.finish()
    assert (window["valid"], window["reason"], window["opened_at_once"]) == (True, None, True)


def test_sampling_is_irregular_and_backs_off_on_a_full_host() -> None:
    quiet, full = ({profiles.stacks_pause(2.5, took) for _ in range(20)} for took in (0.01, 0.7))
    assert len(quiet) > 1
    assert max(quiet) < min(full)

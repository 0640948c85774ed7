"""Signals: catalogue, citations, and what synthetic and recorded evidence must say."""

from __future__ import annotations

import gzip
import json
import shutil
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.support.citations import verify_citation
from tests.support.recorded import NODES, T0, P, Scenario, at, exposition, gateway

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.host_evidence import fell_silent
from wktriage.bundle.readers.jsonl import Row
from wktriage.bundle.readers.status import Sample
from wktriage.bundle.readers.usage import Busy, UsageSample
from wktriage.core.model import Signal, SignalSet
from wktriage.diagnosis.signals import catalogue, compute
from wktriage.diagnosis.signals.context import peer_values
from wktriage.diagnosis.signals.traffic import steps
from wktriage.verdict.classification import analyze

PAUSED = Path(__file__).parents[2] / "fixtures" / "signals" / "paused"
NO = [False, False, False]


def histogram(family: str, labels: str, count: float, mean: float) -> dict[str, float]:
    """Return the series of a histogram whose observations all took ``mean``."""
    bounds = [0.005, 0.05, 0.5, 5.0, float("inf")]
    series = {
        f'{P}{family}_bucket{{{labels},le="{"+Inf" if b > 5 else b}"}}': float(
            count if mean <= b else 0
        )
        for b in bounds
    }
    return series | {
        f"{P}{family}_sum{{{labels}}}": count * mean,
        f"{P}{family}_count{{{labels}}}": float(count),
    }


Scrape = Callable[[str, str], dict[str, float]]


def observed(family: str, labels: str, count: int, mean: float, node: str = "") -> Scrape:
    """Return scrapes of a histogram that all nodes, or one, fed in the window."""
    return lambda n, when: histogram(
        family, labels, count if when == "after" and node in n else 0, mean
    )


def both(*scrapes: Scrape) -> Scrape:
    return lambda node, when: {k: v for scrape in scrapes for k, v in scrape(node, when).items()}


def value(signals: SignalSet, name: str, node: str | None = None) -> Any:
    found = signals.get(name, node)
    assert found is not None, name
    return found.value


def near(wanted: Any) -> Any:
    """Return what a value may be that was rounded to six digits."""
    number = isinstance(wanted, int | float) and not isinstance(wanted, bool)
    return pytest.approx(wanted, rel=1e-4) if number else wanted


def check(signals: SignalSet, expected: dict[str, Any]) -> None:
    """Compare signals by name: a list holds the nodes' values, a tuple (since, not before)."""
    for key, wanted in expected.items():
        name, _, node = key.partition(" ")
        if isinstance(wanted, tuple):
            signal = signals.get(name, node or None)
            assert signal is not None
            assert (signal.since, signal.since_not_before) == wanted, name
        elif isinstance(wanted, list):
            assert [value(signals, name, n) for n in NODES] == list(map(near, wanted)), name
        else:
            assert value(signals, name, node or None) == near(wanted), name


# -- the contract ---------------------------------------------------------------------------------


def test_every_signal_is_stated_in_its_scope_and_cites_or_says_why(tmp_path: Path) -> None:
    for found in (compute(Bundle.open(PAUSED), strict=True), Scenario(tmp_path).signals()):
        assert {s.name for s in found} == set(catalogue())
        for name, entry in catalogue().items():
            assert (found.get(name) is not None) == (entry["scope"] != "node"), name
            nodes = set() if entry["scope"] == "cluster" else set(NODES)
            assert set(found.per_node(name)) == nodes, name
        for signal in found:
            unit = catalogue()[signal.name]["unit"]
            if signal.value is None:
                assert signal.why_unknown, signal.name
            else:
                assert 1 <= len(signal.citations) <= 6, signal.name
                assert isinstance(signal.value, bool) == (unit == "bool"), signal.name
                assert isinstance(signal.value, str) == (unit == "string"), signal.name


# -- what evidence must say -----------------------------------------------------------------------


def stalled(second: int) -> int:
    ten = max(0, (second - 30) // 10)
    return 100 * (ten if second < 60 else 2 if second < 80 else ten - 3)


def killed(node: str, second: int) -> dict[str, Any]:
    if node != "wk-node2" or second < 60:
        return {}
    gone = {"state": "exited", "cpu_seconds": None}
    return gone if second < 70 else {"started_at": at(70), "oom_killed": True}


def killed_scrape(node: str, when: str) -> dict[str, float]:
    lost = node == "wk-node2" and when == "after"
    return {
        "process_start_time_seconds": T0 + 70 if lost else T0 - 5,
        P + 'gateway_connections_active{protocol="tcp"}': 0.0 if lost else 7.0,
    }


def failed_pushes(*pairs: str, count: float = 8.0) -> Scrape:
    """Return scrapes of pushes that failed, as "from>to"."""
    family = P + 'delivery_push_rpc_total{result="timeout",target_node="%s"}'
    return lambda node, when: {
        family % to: count if when == "after" and f"{node[-1]}>{to}" in pairs else 0.0
        for to in "123"
    }


def logged(level: str, event: str, **fields: object) -> str:
    rest = json.dumps({"event": f"internal.app.{event}", **fields})
    return f"2026-01-01 00:00:55.000\t{level}\t[x]\ta.go:1\tsaid\t{rest}\n"


def kernel(**counters: Any) -> Callable[[str, int], dict[str, Any]]:
    """Return what the kernel had counted: numbers, or functions of the node and the second."""
    return lambda node, second: (
        {}
        if second % 5
        else {
            "kernel": {
                name: count(node, second) if callable(count) else count
                for name, count in (
                    {"network_namespace": lambda n, s: ord(n[-1])} | counters
                ).items()
            }
        }
    )


SEGMENTS = {
    "tcp_segments_sent": lambda n, s: 100 * s,
    # What the start of a run loses is no business of the window.
    "tcp_segments_retransmitted": lambda n, s: 25 * s if n == "wk-node2" else 500,
}


def device(name: str, nodes: str, slow: int) -> Callable[[int], dict[str, Any]]:
    return lambda s: {
        "name": name,
        "paths": [f"/d/wk-node{n}" for n in nodes],
        "writes": 10 * s,
        "write_ms": 10 * slow * s,
        "flushes": 5 * s,
        "flush_ms": 5 * slow * s,
    }


COMMITS, QUICK_COMMITS = (
    observed("storage_commit_batch_duration_seconds", 'stage="commit"', 100, mean)
    for mean in (0.2, 0.002)
)
DATA_DIRS = {"nodes": [{"name": n, "id": int(n[-1]), "data_dir": f"/d/{n}"} for n in NODES]}
POOL = 'component="channel",pool="channelv2-store-append"'
EFFECTS = 'component="channelappend",pool="append_effect"'
WORKLOAD = {
    "users": 10,
    "person_channels": 50,
    "group_channels": 0,
    "group_members": 0,
    "rate": "1/s",
    "concurrency": 8,
    "warmup": "0s",
    "verify_recv": "none",
}
UNANSWERED = {"status.jsonl": [(s, {"error": "connection refused"}) for s in range(21)]}
MCACHE = {"go_memstats_mcache_inuse_bytes": 64 * 1208.0, "go_memstats_mcache_sys_bytes": 78520.0}
HOSTS = {"nodes": [{"name": n, "id": int(n[-1]), "host": f"h{n[-1]}"} for n in NODES]}
THREE_HOSTS: dict[str, Any] = {
    "cpu": lambda n, s: 0.1 * s,
    "host": lambda s: [
        {"host": "h1", "cpu_idle_ticks": 150 * s, "disks": [{"free_bytes": 3, "total_bytes": 10}]},
        {"host": "h2", "cpu_idle_ticks": 20 * s, "disks": [{"free_bytes": 9, "total_bytes": 10}]},
        {"host": "h3", "cpu_idle_ticks": 180 * s},
    ],
    "files": {"topology.json": HOSTS | {"sim": {"name": "wk-sim", "host": "h3"}}},
}

CASES: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "a healthy run": (
        {},
        {
            "offered_rate": 10,
            "achieved_rate_ratio": 1,
            "counter_intervals": 6,
            "run_failed": False,
            "error_free_tail": 60,
            "errors_early_share": None,
            "onset_seen": False,
            "sim_restarts": 0,
            "status_coverage": 1,
            "busiest_host": None,
        },
    ),
    "a stall that is over at the end still counts": (
        {"sent": stalled},
        {
            "worst_achieved_rate_ratio": 0.25,
            "intervals_below_offer_ratio": 2 / 3,
            "error_intervals_ratio": 0,
        },
    ),
    "errors that end are early": (
        {"send_errors": lambda s: 0 if s < 40 else 3 if s < 50 else 9},
        {
            "errors_before_window": 3,
            "send_errors": 6,
            "errors_early_share": 1,
            "error_free_tail": 50,
        },
    ),
    "a killed and restarted node": (
        {
            "healthz": lambda n, s: (not (n == "wk-node2" and 60 <= s < 72), 2.0),
            "resource": killed,
            "scrape": killed_scrape,
        },
        {
            "node_restarted": [False, True, False],
            "nodes_restarted": 1,
            "node_exited": [False, True, False],
            "node_oom_killed": [False, True, False],
            "node_unreachable_seconds": [0, 12, 0],
            "node_unreachable": [False, True, False],
            "node_unreachable wk-node2": (at(60), at(59)),
            "node_restarted wk-node2": (at(70), at(70)),
            "node_unreachable_at_end": NO,
            "connections_lost": [0, 7, 0],
            "node_frozen": NO,
        },
    ),
    "a container that ran out of memory long ago": (
        {"resource": lambda n, s: {"oom_killed": n == "wk-node2"}},
        {"node_oom_killed": NO},
    ),
    "slowness of all freezes none": (
        {"healthz": lambda n, s: (True, 700.0 if s % 3 else 2.0)},
        {"node_frozen": NO},
    ),
    "log and counter of one failure count once": (
        {
            "scrape": failed_pushes("1>3", count=4),
            "files": {
                f"logs/warn/wk-node{n}.log": times
                * logged("WARN", "delivery.plan_incomplete", ownerNodeID=3)
                for n, times in ((1, 3), (2, 2))
            },
        },
        {
            "peer_reported_failure_share": [0, 0, 1],
            "peers_reporting_failures": [0, 0, 2],
            "push_errors_to": [0, 0, 4],
            "peers_reporting_failures wk-node3": (at(55), at(40)),
            "incomplete_deliveries_logged": 5,
        },
    ),
    "a cut link": (
        {"scrape": failed_pushes("1>2", "2>1")},
        {"link_failure_suspected": [True, True, False]},
    ),
    # What a lossy way into node 2 looks like as well; then one that reaches nobody.
    "one way only": ({"scrape": failed_pushes("1>2")}, {"link_failure_suspected": NO}),
    "a slow disk of one node stands out": (
        {"scrape": lambda n, w: (COMMITS if n == "wk-node2" else QUICK_COMMITS)(n, w)},
        {"storage_commit_mean": [0.002, 0.2, 0.002], "storage_commit_vs_peers": [1, 100, 1]},
    ),
    "a busy pool": (
        {
            "scrape": both(
                lambda n, w: {P + f"runtime_pool_workers{{{POOL}}}": 8.0},
                observed("runtime_pool_task_duration_seconds", POOL, 12_000, 0.038),
            )
        },
        {"worker_saturation": 0.95, "store_workers_busy": 0.95, "appends_rate": 600},
    ),
    # The gauges of these pools are never fed; one worker, 50 s of work in the 60 s of the window.
    "an effect pool is as busy as its effects take": (
        {
            "scrape": both(
                lambda n, w: {P + f"ants_pool_capacity{{{EFFECTS}}}": 1.0},
                observed(
                    "channelappend_effect_duration_seconds", 'stage="append"', 1000, 0.05, "node2"
                ),
            )
        },
        {"effect_pool_busy": [0, 50 / 60, 0]},
    ),
    "foreign load is what no container took": (
        {"cpu": lambda n, s: 0.1 * s, "host": lambda s: [{"host": "h", "cpu_idle_ticks": 20 * s}]},
        {
            "host_cpu_busy": 0.9,
            "foreign_cpu_cores": 1.4,
            "containers_cpu_of_host": 0.2,
            "disk_free_ratio": 0.3,
        },
    ),
    # h2: 1.8 of 2 cores are busy, its node takes 0.1. h3 has a node and the simulator.
    "foreign load is that of the host that has most": (
        THREE_HOSTS,
        {
            "foreign_cpu_cores": 1.7,
            "foreign_cpu_of_host": 0.85,
            "busiest_host": "h2",
            "containers_cpu_of_host": 0.1,
        },
    ),
    "CPUs that nobody recorded are those the nodes see": (
        {"without": ("host.jsonl",), "scrape": lambda n, w: MCACHE},
        {"host_ncpu": 64, "containers_cpu_of_host": 0.8 / 64, "host_cpu_busy": None},
    ),
    "a missing scrape is unknown, not zero": (
        {"scrape": lambda n, w: None if (n, w) == ("wk-node2", "after") else gateway(5)},
        {"sendack_errors": [0, None, 0]},
    ),
    "a counter is zero before its first event, and unknown if it is absent after that": (
        {
            "scrape": lambda n, w: {
                "wk-node1": {P + "gateway_connections_active": 5},
                "wk-node2": {k: v for k, v in gateway(5).items() if "sendacks" not in k},
                "wk-node3": gateway(5),
            }[n]
        },
        {"sendack_errors": [0, None, 0]},
    ),
    "the node that loses packets": (
        {"resource": kernel(**SEGMENTS)},
        {"node_tcp_retransmit_ratio": [0, 0.2, 0]},
    ),
    "connections between nodes are not those of clients": (
        {
            "resource": kernel(
                tcp_connects=lambda n, s: {"wk-node2": 2, "wk-sim": 4}.get(n, 0) * s,
                tcp_established_resets=lambda n, s: {"wk-node2": 3, "wk-sim": 2}.get(n, 0) * s,
            )
        },
        {"peer_connects": [0, 120, 0], "peer_resets": [0, 60, 0]},
    ),
    "a process that started anew counts from nothing": (
        {
            "resource": kernel(
                tcp_segments_sent=lambda n, s: 100 * (1000 + s if s < 70 else s - 70),
                tcp_segments_retransmitted=lambda n, s: 25 * (1000 + s if s < 70 else s - 70),
            )
        },
        {"node_tcp_retransmit_ratio": 0.2},
    ),
    "ports and descriptors at their highest": (
        {
            "resource": kernel(
                tcp_sockets=lambda n, s: 20 if s == 75 else 10,
                tcp_time_wait=5,
                port_range_low=40000,
                port_range_high=40099,
                open_descriptors=lambda n, s: 90 if s == 80 else 30,
                descriptor_limit=100,
            )
        },
        {"sim_ports_used": 0.25, "sim_descriptors_used": 0.9, "node_descriptors_used": 0.9},
    ),
    "hostile counters": (
        {
            "resource": lambda n, s: {
                "kernel": [[1], "x", {"open_descriptors": "9"}, {"open_descriptors": True}, None][
                    s % 5
                ]
            }
        },
        {"node_descriptors_used": None},
    ),
    # Of the 200 ms of a commit: a write and a flush, of 2 ms each and of 90 ms each.
    "each node's own device": (
        {
            "scrape": COMMITS,
            "files": {"topology.json": DATA_DIRS},
            "host": lambda s: [
                {"host": "h", "devices": [device("a", "12", 2)(s), device("b", "3", 90)(s)]}
            ],
        },
        {"storage_device_share": [0.02, 0.02, 0.9]},
    ),
    "any data before the start is accumulated": (
        {
            "files": {
                "fingerprint.json": {
                    "inputs": {"mode": "clean"},
                    "observed": {"data_bytes_at_start": 9e9},
                },
                "references/clean-twin.json": {"category": "healthy"},
                "references/baseline.json": {"category": "insufficient_evidence"},
            }
        },
        {"mode_accumulated": True, "clean_twin_passed": True, "baseline_passed": None},
    ),
    "no data at all": (
        {"files": {"fingerprint.json": {"observed": {"data_bytes_at_start": 0}}}},
        {"mode_accumulated": False},
    ),
}
"""What is recorded, as :class:`Scenario` takes it, with signals as :func:`check` compares them."""


@pytest.mark.parametrize("case", CASES)
def test_evidence_says(case: str, tmp_path: Path) -> None:
    recorded, expected = CASES[case]
    check(Scenario(tmp_path, **recorded).signals(), expected)


def test_why_a_simulator_never_answered_is_unknown_without_its_log(tmp_path: Path) -> None:
    signals = Scenario(tmp_path, files=UNANSWERED | {"config/workload.json": WORKLOAD}).signals()
    assert signals.value("sim_refusal") is None


def test_status_gaps_show_in_the_coverage(tmp_path: Path) -> None:
    Scenario(tmp_path).build()
    rows = (tmp_path / "status.jsonl").read_text().splitlines()
    kept = [*rows[:60], '{"sample_time": "broken', *rows[90:]]
    (tmp_path / "status.jsonl").write_text("\n".join(kept))
    check(
        compute(Bundle.open(tmp_path), strict=True),
        {
            "status_longest_gap": 31,
            "status_coverage": 31 / 61,
            "status_unreadable_rows": 1,
        },
    )


def test_the_window_of_a_plain_bundle_lasts_as_long_as_somebody_asked(tmp_path: Path) -> None:
    scenario = Scenario(tmp_path, without=("window.json", "topology.json"))
    scenario.build()
    asked = [json.loads(line) for line in (tmp_path / "status.jsonl").read_text().splitlines()]
    rows = [(n, {"error": "no answer"} if n > 55 else row) for n, row in enumerate(asked)]
    scenario.put("status.jsonl", rows)
    signals = compute(Bundle.open(tmp_path), strict=True)
    check(signals, {"window_seconds": 60, "status_longest_gap": 45})


def test_connections_lost_mid_window_count_though_they_came_back(tmp_path: Path) -> None:
    active = P + 'gateway_connections_active{protocol="tcp"}'
    Scenario(tmp_path, scrape=lambda n, w: {active: 66.0}).build()
    # Just before the window, the users of wkbench run are still connecting.
    for second, online in ((39.5, 1.0), (50, 66.0), (60, 5.0), (70, 66.0)):
        path = tmp_path / f"metrics/series/node3/{int((T0 + second) * 1000)}.prom.gz"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(gzip.compress(exposition({active: online}).encode()))
    signals = compute(Bundle.open(tmp_path), strict=True)
    check(signals, {"connections_lost": [0, 0, 61], "connections_lost wk-node3": (at(60), at(50))})


# -- hosts, clocks and profiles, as a verdict says them -------------------------------------------

FAILED = {"name": "collector", "host": "h2", "status": "failed"}
SILENT = f"nothing could be fetched from this host: {fell_silent(T0 + 50)}"


def collected(**row: object) -> dict[str, Any]:
    return {"manifest.json": {"collectors": [FAILED | {"error": "unpacked to nothing"} | row]}}


def clocks(*steps: float | None) -> dict[str, Any]:
    hosts = [{"host": f"h{n}", "step_s": step} for n, step in enumerate(steps, 1)]
    return {"clocks.json": {"hosts": hosts}}


@pytest.mark.parametrize(
    ("files", "expected", "unknown"),
    [
        (collected(), {"hosts_lost": "h2", "node_host_silent": NO}, "what happened on h2"),
        (collected(error=SILENT), {"node_host_silent wk-node2": (at(50), None)}, "happened on h2"),
        (collected(status="partial"), {"hosts_lost": "none"}, ""),
        (clocks(0.2, -90.0), {"clock_step": 90, "clock_step_host": "h2"}, "h2"),
        (clocks(0.0), {"clock_step": 0, "clock_step_host": "none"}, ""),
        (clocks(None), {"clock_step": None}, ""),
        (
            {
                "window.json": {
                    "valid": True,
                    "start": at(40),
                    "end": at(100),
                    "profile": {"start": at(60), "onset": {"seconds": 5}},
                }
            },
            {"profiled_in_window_seconds": 5},
            "profiling",
        ),
    ],
)
def test_what_disturbed_the_run_is_reported(
    tmp_path: Path, files: dict[str, Any], expected: dict[str, Any], unknown: str
) -> None:
    spread = THREE_HOSTS | {"files": THREE_HOSTS["files"] | files}
    check(Scenario(tmp_path, **spread).signals(), expected)
    names = ("hosts_lost", "clock_step", "profiled_in_window_seconds")
    rows = analyze(Bundle.open(tmp_path))["unknown"]
    output = [row["what"] for row in rows if row["signal"] in names]
    assert len(output) == bool(unknown)
    assert unknown in "".join(output)


def test_a_reader_that_trips_leaves_the_others_standing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def trip(*_: object) -> None:
        raise KeyError("surprise")

    Scenario(tmp_path).build()
    monkeypatch.setattr("wktriage.bundle.readers.host_cpu.read", trip)
    signals = compute(Bundle.open(tmp_path))
    assert value(signals, "sent_rate") is not None
    busy: Signal | None = signals.get("host_cpu_busy")
    assert busy is not None
    assert "KeyError" in str(busy.why_unknown)


@pytest.fixture(scope="module")
def paused() -> SignalSet:
    return compute(Bundle.open(PAUSED), strict=True)


def test_signals_are_the_same_everywhere_and_can_be_checked(
    paused: SignalSet, tmp_path: Path
) -> None:
    bundle = Bundle.open(Path(shutil.copytree(PAUSED, tmp_path / "renamed")))
    assert list(compute(bundle, strict=True)) == list(paused)
    assert [v for s in paused for c in s.citations if (v := verify_citation(bundle, c))] == []


def sampled(
    counted: dict[float, float], late: dict[int, float] | None = None, gap: range = range(0)
) -> list[Sample]:
    """Return a sample a second for half a minute; some answers take longer (s), some fail."""
    samples = []
    for second in range(31):
        took = (late or {}).get(second, 0.002)
        sent = max((n for when, n in counted.items() if when <= second + took), default=0.0)
        state, row = None if second in gap else "running", Row(1, second, {"took_ms": took * 1000})
        samples.append(Sample(row, float(second), state, "r", sent, 0.0, 0.0, 1.0, "", {}))
    return samples


PUBLISHED = {5.1: 1000.0, 15.1: 3500.0, 25.1: 6000.0}


@pytest.mark.parametrize(
    ("samples", "seconds"),
    [
        (sampled(PUBLISHED), [10, 10]),
        (sampled(PUBLISHED, {5: 0.2}), [10, 10]),
        (sampled(PUBLISHED, {5: 0.2, 25: 0.3}), [10, 10]),
        (sampled({5.1: 1000.0, 17.6: 3500.0}), [12]),  # published late
        (sampled(PUBLISHED, gap=range(12, 17)), [11, 9]),
    ],
)
def test_a_step_is_as_long_as_the_simulator_made_it(
    samples: list[Sample], seconds: list[float]
) -> None:
    assert [step.seconds for step in steps(samples, (5.0, 28.0))] == seconds


@given(st.dictionaries(st.sampled_from("abcdefg"), st.integers(0, 5).map(float), min_size=2))
def test_nodes_are_compared_with_all_others(values: dict[str, float]) -> None:
    rest = {name: [v for n, v in values.items() if n != name] for name in values}
    assert peer_values(values) == {name: median(others) for name, others in rest.items()}
    assert peer_values(values, best=True) == {name: min(others) for name, others in rest.items()}


@given(
    st.dictionaries(
        st.sampled_from("abcd"),
        st.lists(
            st.tuples(st.integers(0, 20), st.sampled_from([None, 0.0, 0.01, 1.0])), max_size=6
        ),
    ),
    st.integers(0, 20),
)
def test_busy_peers_are_those_of_any_other_node(
    recorded: dict[str, list[tuple[int, float | None]]], moment: int
) -> None:
    samples = {
        node: [UsageSample(float(t), 1, cores, None, None, None) for t, cores in rows]
        for node, rows in recorded.items()
    }
    busy = Busy(samples, 0.05)
    for node in [*samples, "z"]:
        peers = [rows for other, rows in recorded.items() if other != node]
        near = [cores for rows in peers for time, cores in rows if abs(time - moment) <= 2]
        assert busy.near(node, moment) == any((cores or 0) > 0.05 for cores in near)


def test_a_recorded_paused_node_is_named_from_every_side(paused: SignalSet) -> None:
    check(
        paused,
        {
            "send_errors": 2153,
            "active_users_changes": 0,
            "last_error_seen": False,
            "node_unreachable": [False, True, False],
            "node_frozen": [False, True, False],
            "peers_reporting_failures": [0, 2, 0],
            "push_errors_to": [0, 271, 0],
        },
    )
    assert value(paused, "push_rpc_latency_to_vs_others", "wk-node2") > 100
    # channel_append_duration_seconds is exported too and never fed: it would say 0 observations.
    assert value(paused, "append_mean", "wk-node1") > 0.01
    errors = paused.get("send_errors")
    assert errors is not None
    # Counters tell it to ten seconds, the log line to the millisecond.
    dated = errors.since_not_before, errors.since
    assert dated == ("2026-11-24T06:06:24.355Z", "2026-11-24T06:06:29.538Z")


def test_half_of_a_ratio_is_no_ratio(tmp_path: Path) -> None:
    def halves(node: str, second: int) -> dict[str, Any]:
        missing = {"cpu_seconds": None, "periods": None}
        return {"cpu_wait_us": 1000 * second, "throttled_periods": second, **missing}

    found = Scenario(tmp_path, resource=halves).signals()
    check(found, {"node_cpu_wait_share": [None] * 3, "node_throttled_ratio": [None] * 3})


def test_the_sample_that_closes_a_window_shows_that_its_counters_moved(tmp_path: Path) -> None:
    window = {"valid": True, "start": at(29.999), "end": at(39.999)}
    signals = Scenario(tmp_path, files={"window.json": window}).signals()
    assert signals.get("counters_moved").value is True
    assert signals.get("messages_sent").value == 100


@pytest.mark.parametrize(
    ("family", "signal", "node"),
    [
        ("storage_commit_request_duration_seconds_count", "storage_errors", "wk-node2"),
        ("storage_commit_request_duration_seconds_count", "storage_errors", None),
        ("delivery_push_rpc_total", "push_errors_to", "wk-node1"),
    ],
)
def test_a_vanished_error_series_is_not_zero(
    tmp_path: Path, family: str, signal: str, node: str | None
) -> None:
    def scrape(name: str, when: str) -> dict[str, float]:
        results = ["ok"] if (name, when) == ("wk-node2", "after") else ["ok", "error"]
        return {f'{P}{family}{{result="{result}",target_node="1"}}': 5 for result in results}

    assert Scenario(tmp_path, scrape=scrape).signals().value(signal, node) is None


def test_growth_of_an_unmeasured_resource_is_unknown(tmp_path: Path) -> None:
    files: dict[str, Any] = {"window.json": {"valid": True, "start": at(40), "end": at(1000)}}
    for second in range(40, 1000, 60):
        scrape = exposition(gateway(second) | {"go_goroutines": 600})
        files[f"metrics/series/node1/{int(T0 + second)}000.prom"] = scrape
    found = Scenario(tmp_path, scrape=lambda _node, _when: gateway(1), files=files).signals()
    assert found.value("node_goroutines_growth", "wk-node1") == "none"
    assert found.value("node_heap_growth", "wk-node1") is None
    assert found.value("node_cost_growth", "wk-node1") is None


def test_a_further_worker_can_share_the_network_of_a_node(tmp_path: Path) -> None:
    def resource(name: str, second: int) -> dict[str, Any]:
        name = name.replace("wk-sim", "wk-sim2")  # The last character selects the namespace.
        return {"name": name, **kernel(**SEGMENTS)(name, second)}

    nodes = [{"name": name, "id": int(name[-1])} for name in NODES]
    run = Scenario(
        tmp_path,
        resource=resource,
        files={"topology.json": {"nodes": nodes, "workers": [{"name": "wk-sim2"}]}},
    )
    found = run.signals()
    assert found.value("node_tcp_retransmit_ratio", "wk-node1") == 0
    assert found.value("node_tcp_retransmit_ratio", "wk-node2") is None

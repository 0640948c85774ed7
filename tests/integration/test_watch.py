"""A running cluster is watched: its last minutes, bundles of failures, and what grows slowly."""

from __future__ import annotations

import errno
import gzip
import os
import re
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from tests.support.collectstack import until
from tests.support.recorded import NODES, T0, P, Scenario, at, exposition
from tests.support.standin import StandIn, node_answers, serving

from wkcollect import limits
from wktriage.core.json_files import read_object
from wktriage.request.request import Request, StackHost
from wktriage.run import watch
from wktriage.stack import drivers
from wktriage.verdict.classification import analyze


def serve(exits: ExitStack) -> StandIn:
    """Return a node whose gateway acknowledges ten sends between two scrapes."""
    scrapes = count(1)

    def metrics(_path: str) -> bytes:
        sends = {f'{P}gateway_sendacks_total{{class="none"}}': 10.0 * next(scrapes)}
        return exposition(sends | {f'{P}gateway_connections_active{{protocol="tcp"}}': 7}).encode()

    return exits.enter_context(serving(node_answers() | {"/metrics": metrics}))


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[StandIn]]:
    monkeypatch.setattr(watch, "SETTINGS", watch.SETTINGS | {"interval": 0.2, "series_interval": 1})
    monkeypatch.setattr(watch, "MINUTE", 1.0)
    monkeypatch.setattr(limits, "PROFILE_SLACK", 0.0)
    with ExitStack() as exits:
        yield [serve(exits) for _ in NODES]


def request_for(nodes: list[StandIn], root: Path) -> Request:
    urls = {number: node.url for number, node in enumerate(nodes, 1)}
    return drivers.check_request(
        {"scenario": "attached", "duration": 5, "runs_dir": str(root / "runs")},
        driver="attach",
        benchmark_host=False,
        root=root,
        hosts=[StackHost("localhost", "127.0.0.1", True, settings={"wk_api_urls": urls})],
    )


def reported(cluster: watch.Watch, *words: str) -> None:
    """Wait for a message with all of the words."""
    until(lambda: any(all(word in text for word in words) for text in cluster.news()), 60)


def test_a_failure_becomes_a_bundle_with_the_time_before_it(
    tmp_path: Path, nodes: list[StandIn]
) -> None:
    with watch.Watch(request_for(nodes, tmp_path), 10 << 20, 1) as cluster:
        until(lambda: "21 connections" in cluster.line())
        assert not [text for text in cluster.news() if "bundle" in text]
        failed = time.time()
        nodes[1].hung.set()
        reported(cluster, "wk-node2", "bundle")
    # The bundle is finished, and all else is gone.
    (bundle,) = (path for path in (tmp_path / "runs").iterdir() if path.name[0] != ".")
    assert not list((tmp_path / "runs" / ".work").iterdir())
    assert (bundle / "report.html").exists()
    window = read_object(bundle / "window.json") or {}
    assert "wk-node2" in window["profile"]["onset"]["reason"]
    scrapes = sorted((bundle / "metrics/series/node1").iterdir())
    assert int(scrapes[0].name.split(".")[0]) / 1000 < failed


def test_a_clock_that_is_set_back_hides_no_failure(
    tmp_path: Path, nodes: list[StandIn], monkeypatch: pytest.MonkeyPatch
) -> None:
    with watch.Watch(request_for(nodes, tmp_path), 10 << 20, 1) as cluster:
        monkeypatch.setattr(time, "time", lambda: time.time_ns() / 1e9 - 3600)
        nodes[1].close()
        reported(cluster, "wk-node2", "bundle")
    (verdict,) = tmp_path.glob("runs/*/verdict.json")
    assert (read_object(verdict) or {})["nodes"] == ["wk-node2"]


def test_one_node_after_the_other_is_reported_even_on_a_full_disk(
    tmp_path: Path, nodes: list[StandIn], monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_args: object, **_keywords: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    with watch.Watch(request_for(nodes, tmp_path), 10 << 20, 4) as cluster:
        monkeypatch.setattr(os, "mkdir", full)
        reported(cluster, os.strerror(errno.ENOSPC))
        for name, node in zip(NODES[:2], nodes, strict=False):
            node.close()
            reported(cluster, name, "bundle")
    assert not list((tmp_path / "runs" / ".work").iterdir())


@pytest.mark.parametrize(
    ("series", "named"),
    [
        ('gateway_acks_total{class="none"}', "gateway_sendacks_total"),
        ('gateway_sendacks_total{class="fine"}', 'gateway_sendacks_total{class="none"}'),
    ],
)
def test_a_renamed_metric_is_unknown_and_named_once(
    series: str, named: str, tmp_path: Path, nodes: list[StandIn], request: pytest.FixtureRequest
) -> None:
    cluster, now = watch.Watch(request_for(nodes, tmp_path), 10 << 20, 1), int(time.time())
    request.addfinalizer(cluster.__exit__)
    for n in range(4):
        sent = {f'{P}gateway_messages_received_total{{frame_type="SEND"}}': 10.0 * n}
        text = exposition(sent | {P + series: 10.0 * n}).encode()
        cluster._take(f"metrics/series/node1/{now + n}000.prom.gz", gzip.compress(text))
    assert not re.search(r"\d (msg/s|failed|connections)", cluster.line())
    assert watch.ERRORS not in cluster._seen
    assert sum(P + named in text for text in cluster.news()) == 1


def test_sends_that_a_full_queue_refuses_are_failed_sends(
    tmp_path: Path, nodes: list[StandIn], request: pytest.FixtureRequest
) -> None:
    cluster, now = watch.Watch(request_for(nodes, tmp_path), 10 << 20, 1), int(time.time())
    request.addfinalizer(cluster.__exit__)
    for n in range(2):
        series = {
            f'{P}gateway_sendacks_total{{class="none"}}': 10.0 * n,
            f'{P}runtime_pool_admission_total{{pool="async_send",result="ok"}}': 10.0 * n,
            f'{P}runtime_pool_admission_total{{pool="async_send",result="full"}}': 3.0 * n,
        }
        text = exposition(series).encode()
        cluster._take(f"metrics/series/node1/{now + n}000.prom.gz", gzip.compress(text))
    assert cluster._seen[watch.ERRORS] == 3


def test_a_node_that_stays_down_hides_no_later_problem() -> None:
    problems = watch.Problems()
    assert problems.new(["wk-node1", watch.ERRORS], 0) == ["wk-node1"]
    assert not any(problems.new(["wk-node1"], second) for second in range(1, 100))
    assert problems.new(["wk-node1", watch.ERRORS], 100) == [watch.ERRORS]


@pytest.mark.parametrize(
    ("lately", "subject", "new"),
    [
        ((), watch.TIMED["p99"], True),
        ((watch.TIMED["p99"],), watch.ERRORS, True),
        ((watch.ERRORS,), watch.TIMED["p99"], False),
        (("wk-node1",), watch.ERRORS, False),
        (("wk-node1",), "wk-node2", True),
        (("wk-node1",), "wk-node1", False),
    ],
)
def test_a_more_serious_problem_is_a_new_one(
    lately: tuple[str, ...], subject: str, new: bool
) -> None:
    assert watch.is_new(subject, lately) is new


def test_the_ring_keeps_what_fits(tmp_path: Path) -> None:
    ring = watch.Ring(tmp_path / "ring", 2500, lambda _name, _content: None)
    for number in range(9):
        ring.add_file("metrics-series", f"metrics/series/node1/{number}.prom", b"x" * 1000)
        ring.turn()
    kept = sorted(int(path.stem) for path in (tmp_path / "ring").rglob("*.prom"))
    assert kept == [7, 8]


def leak(second: float) -> float:
    return 50e6 + 10e3 * second


@pytest.mark.parametrize(
    ("heap", "grows"),
    [
        (leak, True),
        # A garbage collector that halves the heap every half minute.
        (lambda s: leak(s) + 1e5 * (s % 31), True),
        (lambda s: 50e6 + 1e5 * (s % 31), False),
        (lambda s: 90e6 - 60e6 * 0.99**s, False),
        (lambda s: 90e6 - 10e3 * s, False),
    ],
)
def test_growth_is_distinguished_from_noise_and_warming_up(
    tmp_path: Path, heap: Callable[[float], float], grows: bool
) -> None:
    def scrape(second: float) -> dict[str, float]:
        sends = {f'{P}gateway_sendacks_total{{class="none"}}': 100 * second}
        return sends | {"go_memstats_heap_inuse_bytes": heap(second)}

    scenario = Scenario(
        tmp_path,
        scrape=lambda _node, when: scrape(0 if when == "before" else 1800),
        resource=lambda _n, _s: {
            "memory_bytes": 100e6,
            "memory_limit_bytes": 1e9,
        },
    )
    scenario.files["window.json"] = {"valid": True, "start": at(0), "end": at(1800)}
    scenario.build()
    for second in range(0, 1800, 10):
        path = tmp_path / f"metrics/series/node2/{int((T0 + second) * 1000)}.prom.gz"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(gzip.compress(exposition(scrape(second)).encode()))
    found: dict[str, Any] = analyze(scenario.bundle())
    message = [reason["text"] for reason in found["reasons"] if reason["rule"] == "growth"]
    # 900 MB are left, and 36 MB go an hour: 25 hours after half past midnight on 1 January.
    assert [("36" in text, "2026-01-02" in text) for text in message] == [(True, True)] * grows

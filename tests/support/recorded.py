"""A bundle in the full layout, made of functions of the second."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.core.times import iso
from wktriage.diagnosis.signals import compute

T0 = 1767225600.0  # 2026-01-01T00:00:00Z
NODES = ("wk-node1", "wk-node2", "wk-node3")
P = "wukongim_"


def at(second: float) -> str:
    return str(iso(T0 + second))


def published(each: int) -> Callable[[int], int]:
    """Return a counter that grows by so much every ten seconds."""
    return lambda s: max(0, (s - 30) // 10) * each


@dataclass
class Scenario:
    """A full-layout bundle made of functions of the second; the window is [40, 100]."""

    root: Path
    sent: Callable[[int], int] = field(default_factory=lambda: published(100))
    send_errors: Callable[[int], int] = lambda s: 0
    healthz: Callable[[str, int], tuple[bool, float]] = lambda n, s: (True, 2.0)
    cpu: Callable[[str, int], float] = lambda n, s: 0.2 * s
    resource: Callable[[str, int], dict[str, Any]] = lambda n, s: {}
    host: Callable[[int], list[dict[str, Any]]] = lambda s: [{"host": "h"}]
    scrape: Callable[[str, str], dict[str, float] | None] = lambda n, when: {}
    files: dict[str, Any] = field(default_factory=dict)
    without: tuple[str, ...] = ()

    def bundle(self) -> Bundle:
        self.build()
        return Bundle.open(self.root)

    def signals(self) -> SignalSet:
        return compute(self.bundle(), strict=True)

    def put(self, rel: str, content: object) -> None:
        """Write text as it is, a mapping as JSON, and rows as JSON lines with their second."""
        path = self.root / rel
        path.parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, str | dict):
            path.write_text(content if isinstance(content, str) else json.dumps(content))
        elif isinstance(content, Iterable):
            rows = ({"sample_time": at(second), **row} for second, row in content)
            path.write_text("".join(json.dumps(row) + "\n" for row in rows))

    def build(self) -> None:
        config = {
            "total_users": 20,
            "person_channels": 10,
            "group_channels": 0,
            "person_rate_per_channel": "1/s",
            "group_rate_per_channel": "1/s",
            "concurrency": 64,
            "verify_recv": "none",
            "warmup": "10s",
        }
        ticks = {"ncpu": 2, "cpu_iowait_ticks": 0, "cpu_steal_ticks": 0}
        ticks["disks"] = [{"free_bytes": 30, "total_bytes": 100}]  # type: ignore[assignment]
        seconds = range(101)
        self.put(
            "status.jsonl",
            (
                (
                    s,
                    {
                        "status": {
                            "state": "running" if s >= 30 else "waiting",
                            "run_id": "r1",
                            "active_users": 20,
                            "reconnected_users": 0,
                            "messages_sent": self.sent(s),
                            "send_errors": self.send_errors(s),
                            "recv_errors": 0,
                            "last_error": "",
                            "config": config,
                        }
                    },
                )
                for s in seconds
            ),
        )
        self.put("window.json", {"valid": True, "start": at(40), "end": at(100)})
        self.put("topology.json", {"nodes": [{"name": n, "id": int(n[-1])} for n in NODES]})
        self.put(
            "health.jsonl",
            (
                (
                    s,
                    {
                        "node": n,
                        "probe": "healthz",
                        "ok": self.healthz(n, s)[0],
                        "took_ms": self.healthz(n, s)[1],
                    },
                )
                for s in seconds
                for n in NODES
            ),
        )
        self.put(
            "resources.jsonl",
            (
                (
                    s,
                    {
                        "name": n,
                        "state": "running",
                        "cpu_seconds": self.cpu(n, s),
                        "cpu_limited": False,
                        "periods": 0,
                        "throttled_periods": 0,
                        "started_at": at(-5),
                        "oom_killed": False,
                        **self.resource(n, s),
                    },
                )
                for s in seconds
                for n in (*NODES, "wk-sim")
            ),
        )
        self.put(
            "host.jsonl",
            (
                (s, {**ticks, "cpu_total_ticks": 200 * s, "cpu_idle_ticks": 100 * s, **row})
                for s in seconds
                for row in self.host(s)
            ),
        )
        for node in NODES:
            for when, suffix in (("before", "-before"), ("after", "")):
                values, rel = self.scrape(node, when), f"metrics/node{node[-1]}{suffix}.prom"
                if values is None:
                    self.put(f"{rel}.err", "connection refused\n")
                else:
                    self.put(rel, exposition(values))
        for rel, content in self.files.items():
            self.put(rel, content)
        for rel in self.without:
            (self.root / rel).unlink()


def gateway(sends: float, started: float = T0 - 9000) -> dict[str, float]:
    """Return the series of a node that has answered and delivered so many sends, each in 10 ms."""
    send = P + "gateway_frame_handle_duration_seconds"
    wait = P + "gateway_async_send_dispatch_wait_duration_seconds"
    delivery = P + "delivery_recipient_worker_process_duration_seconds"
    return {
        "process_start_time_seconds": started,
        f'{P}gateway_sendacks_total{{class="none",reason="success"}}': sends,
        f'{send}_bucket{{frame_type="SEND",le="0.1"}}': sends,
        f'{send}_bucket{{frame_type="SEND",le="+Inf"}}': sends,
        f'{send}_count{{frame_type="SEND"}}': sends,
        f'{send}_sum{{frame_type="SEND"}}': sends / 100,
        f'{delivery}_bucket{{le="+Inf"}}': sends,
        f"{delivery}_count": sends,
        f"{delivery}_sum": sends / 1000,
        P + "delivery_recipient_authority_resolve_total": sends,
        P + "delivery_recipient_authority_resolve_items_total": 2 * sends,
        P + "gateway_messages_delivered_total": sends,
        f'{wait}_bucket{{le="+Inf"}}': sends,
        f"{wait}_count": sends,
        f"{wait}_sum": 0,
        P + "gateway_connections_active": 5,
        P + "delivery_recipient_worker_queue_depth": 0,
        P + "delivery_ack_bindings": 0,
    }


def exposition(values: dict[str, float]) -> str:
    """Return exposition text; start time and a last family are always there."""
    started = {"process_start_time_seconds": T0 - 5, P + "transport_write_batches_total": 1.0}
    families: dict[str, list[str]] = {}
    for series, value in {**started, **values}.items():
        family = series.split("{")[0]
        for suffix in ("_bucket", "_sum", "_count"):
            family = family.removesuffix(suffix) if "_duration_" in series else family
        families.setdefault(family, []).append(f"{series} {value!r}")
    lines: list[str] = []
    for family in sorted(families):
        kind = "histogram" if "_duration_" in family else "untyped"
        kind = "counter" if family.endswith("_total") else kind
        lines += [f"# HELP {family} x", f"# TYPE {family} {kind}", *families[family]]
    return "\n".join(lines) + "\n"

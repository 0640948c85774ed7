"""A build command for tests, and the two programs that it builds. Standard library only.

``fakebuild.py build RECORDING`` reads ``const Allocations = N`` from cost.go, and writes wukongim
and wkbench. The simulator reports the workload that it was given, and always keeps up. The node
serves the metrics of a healthy recording, whose counters grow with each message; its allocations
are N times the recorded ones. So what a message costs doesn't depend on how busy the machine is.

Unless N is 1, the build has ``wkcli bench`` and no wkbench, so every search crosses that change.

With ``--complete``, the node is that of completenode.py, which takes longer to start.
"""

from __future__ import annotations

import gzip
import json
import os
import re
import shlex
import sys
import time
import tomllib
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit
from urllib.request import ProxyHandler, build_opener

ALLOCATING = "github.com/WuKongIM/WuKongIM/internal/gateway.encode"
"""The function that the node's profiles show."""
PUBLISHED = 10
"""Seconds between two updates of the simulator's counters, as in the real one."""
RECORDED_MEMBERS = 6
"""The mean size of the recording's channels: half have two members, and half have ten."""
STARTED = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())

Page = str | bytes | dict[str, Any] | None


def build(recording: str, *, complete: bool = False) -> None:
    """Write both programs, or exit like a compiler."""
    factor = re.search(r"const Allocations = (\d+)", Path("cost.go").read_text())
    if factor is None:
        sys.exit("cost.go: syntax error")
    for name in ("wukongim", "wkbench" if factor[1] == "1" else "wkcli"):
        command = [sys.executable, "-I", "-S", __file__, name]
        if complete and name == "wukongim":
            path = f"PYTHONPATH={Path(__file__).parents[2]}"
            command = ["env", path, sys.executable, "-m", "tests.support.completenode"]
        words = shlex.join([*command, recording, factor[1]])
        program = Path(os.environ["WK_BUILD_DIRECTORY"], name)
        program.write_text(f'#!/bin/sh\nexec {words} "$@"\n')
        program.chmod(0o755)


class Simulator:
    """Sends from the first request for its status on."""

    def __init__(self, config: str) -> None:
        if "token_mode: bench_api" not in config:
            sys.exit("connack reason=ReasonAuthFail")
        self.address = re.findall(r'listen: "(.+)"', config)[0]
        self._node = re.findall(r'"(http://.+)"', config)[0]
        self._since: float | None = None
        given = {name.removeprefix("WK_SIM_").lower(): text for name, text in os.environ.items()}
        counts = ("person_channels", "group_channels", "group_members")
        self._workload: dict[str, Any] = {
            **{name: int(given[name]) for name in counts},
            **{name: given[name] for name in ("warmup", "verify_recv", "uid_prefix")},
            "total_users": int(given["users"]),
            "concurrency": int(given["traffic_concurrency"]),
            "person_rate_per_channel": given["rate"],
            "group_rate_per_channel": given["rate"],
        }
        channels = int(given["person_channels"]) + int(given["group_channels"])
        self._rate = channels * float(given["rate"].removesuffix("/s"))
        person, group, size = (self._workload[name] for name in counts)
        self._members = (2 * person + size * group) / channels

    def page(self, path: str, query: dict[str, str]) -> Page:
        if path != "/status":
            return {"status": "ok"}
        if self._since is None:
            load = f"{self._node}/load?rate={self._rate}&members={self._members}"
            build_opener(ProxyHandler({})).open(load).close()
            # Updates are due half-way between two samples of the collector.
            self._since = time.monotonic() - 0.5
        updates = (time.monotonic() - self._since) // PUBLISHED
        return {
            "state": "running",
            "run_id": f"dev-sim-{os.getpid()}",
            "connected_users": self._workload["total_users"],
            "active_users": self._workload["total_users"],
            "messages_sent": round(updates * PUBLISHED * self._rate),
            "send_errors": 0,
            "recv_errors": 0,
            "last_error": "",
            "config": self._workload,
            "last_transition_at": STARTED,
        }


class Node:
    """Counts the messages that the simulator has announced with ``/load``."""

    def __init__(self, config: str, recording: Path, factor: int) -> None:
        settings = tomllib.loads(config)
        self.address = settings["api"]["listen_addr"]
        logs = Path(settings["log"]["dir"])
        logs.mkdir(parents=True, exist_ok=True)
        for name in ("app", "warn", "error"):
            (logs / f"{name}.log").touch()
        os.write(1, b"WuKongIM is ready\n")
        self._rate, self._since = 0.0, 0.0
        self._series = self._recorded = list(_series(recording, factor))
        self._factor = factor

    def page(self, path: str, query: dict[str, str]) -> Page:
        sent = self._rate * (time.monotonic() - self._since)
        match path.removeprefix("/debug"):
            case "/load":
                self._rate, self._since = float(query["rate"]), time.monotonic()
                self._series = [
                    (name, first, each and each * fanout(name, float(query["members"])))
                    for name, first, each in self._recorded
                ]
                return {}
            case "/healthz" | "/readyz":
                return {"status": "ok", "ready": True}
            case "/metrics":
                return "".join(
                    f"{name} {first + each * sent}\n" if each else name
                    for name, first, each in self._current_series()
                )
            case "/cluster":
                slot = {"slot_id": 1, "leader_id": 1, "replicas": [1], "voters": [1], "term": 1}
                return {"node_id": 1, "slots": [{**slot, "commit_index": 1, "applied_index": 1}]}
            case "/goroutines/summary":
                return {"boot_id": "1", "process_started_at": STARTED, "process_total": 1}
            case "/pprof/goroutine" if query:
                return "goroutine 1 [select]:\nmain.main()\n\t/src/main.go:1 +0x1\n"
            case "/pprof/goroutine":
                return profile({"goroutine/count": 1}, "runtime.selectgo", ALLOCATING)
            case "/pprof/heap":
                objects = round(1000 * self._factor * (1 + sent))
                allocated = {"alloc_objects/count": objects, "alloc_space/bytes": 64 * objects}
                live = {"inuse_objects/count": 1, "inuse_space/bytes": 64}
                return profile(allocated | live, ALLOCATING)
            case "/pprof/profile":
                time.sleep(int(query["seconds"]))
                return profile({"samples/count": 100, "cpu/nanoseconds": 10**9}, ALLOCATING)
        return None

    def post(self, path: str, request: dict[str, Any]) -> Page:
        return None

    def _current_series(self) -> Iterator[tuple[str, float, float]]:
        return iter(self._series)


def fanout(series: str, members: float) -> float:
    """Return by what a series grows faster than recorded, if channels have so many members."""
    if re.search("resolve_items_total|process_recipients_sum", series):
        return members / RECORDED_MEMBERS
    by_receiver = re.search("ack_batch_items|push_rpc_routes|messages_delivered|RECVACK", series)
    return (members - 1) / (RECORDED_MEMBERS - 1) if by_receiver else 1.0


def _summed(recording: Path, scrapes: str) -> dict[str, float]:
    """Return all nodes' series as those of the first: only together they deliver what they take."""
    sums: dict[str, float] = {}
    for file in sorted((recording / "metrics").glob(scrapes)):
        text = re.sub(r'(node_id="|node_name="[a-z-]*)\d', r"\g<1>1", file.read_text())
        for line in (line for line in text.splitlines() if line[0] != "#"):
            name, _, value = line.rpartition(" ")
            sums[name] = sums.get(name, 0.0) + float(value)
    return sums


def _series(recording: Path, factor: int) -> Iterator[tuple[str, float, float]]:
    """Yield each series with its first value and its growth per message, or else a whole line."""
    after = (recording / "metrics/node1.prom").read_text().splitlines()
    first, last = _summed(recording, "node?-before.prom"), _summed(recording, "node?.prom")
    acks = next(name for name in last if name.startswith("wukongim_gateway_sendacks_total"))
    kind = ""
    for line in after:
        name, _, value = line.rpartition(" ")
        if line.startswith("# TYPE"):
            kind = value
        if name == "process_start_time_seconds":
            yield f"{name} {time.time()}\n", 0, 0
        elif re.match("wukongim_(gateway_connections_active|presence_expiry_index_routes)", name):
            yield f"{name} {last[name]}\n", 0, 0
        elif line[0] == "#" or kind == "gauge" or "quantile=" in name:
            yield f"{line}\n", 0, 0
        else:
            each = (last[name] - first.get(name, 0)) / (last[acks] - first[acks])
            each *= factor if name == "go_memstats_mallocs_total" else 1
            yield (name, first.get(name, 0), each) if each else (f"{name} {last[name]}\n", 0, 0)


def profile(values: dict[str, int], *stack: str) -> bytes:
    """Return a pprof profile with one sample; the innermost function comes first."""
    names = [part for kind in values for part in kind.split("/")]
    texts = ["", *stack, "/src/internal/gateway/encode.go", *names]
    ids, file = range(1, len(stack) + 1), len(stack) + 1
    fields = [
        *(_field(1, _field(1, at) + _field(2, at + 1)) for at in range(file + 1, len(texts), 2)),
        _field(2, _field(1, bytes(ids)) + _field(2, b"".join(map(_varint, values.values())))),
        *(_field(4, _field(1, at) + _field(4, _field(1, at) + _field(2, 7))) for at in ids),
        *(_field(5, _field(1, at) + _field(2, at) + _field(4, file)) for at in ids),
        *(_field(6, text.encode()) for text in texts),
        _field(9, time.time_ns()),
    ]
    return gzip.compress(b"".join(fields))


def _field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + _varint(value >> 7)


def serve(program: Node | Simulator) -> None:
    """Answer HTTP requests until the process is ended."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            url = urlsplit(self.path)
            self._answer(program.page(url.path, dict(parse_qsl(url.query))))

        def do_POST(self) -> None:
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self._answer(program.post(self.path, request) if isinstance(program, Node) else None)

        def _answer(self, page: Page) -> None:
            text = json.dumps(page) if isinstance(page, dict) else page or ""
            body = text.encode() if isinstance(text, str) else text
            self.send_response_only(404 if page is None else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    class Server(ThreadingHTTPServer):
        request_queue_size = 128  # The verifying client registers all its users at once.

    host, _, port = program.address.rpartition(":")
    Server((host, int(port)), Handler).serve_forever()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["build", recording]:
            build(recording)
        case ["build", recording, "--complete"]:
            build(recording, complete=True)
        case ["wukongim", recording, factor, "-config", file]:
            serve(Node(Path(file).read_text(), Path(recording), int(factor)))
        case ["wkbench", _, _, "dev-sim", "--config", file] | [
            "wkcli",
            _,
            _,
            "bench",
            "dev-sim",
            "--config",
            file,
        ]:
            serve(Simulator(Path(file).read_text()))
        case unknown:
            sys.exit(f"unknown arguments: {unknown}")

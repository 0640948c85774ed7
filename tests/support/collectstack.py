"""A stack of stand-ins, and the collector that watches it: in a thread, or as a host runs it."""

from __future__ import annotations

import json
import os
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.support import schemas
from tests.support.bundlefakes import topology
from tests.support.hostprograms import oldest_python, zipapp
from tests.support.standin import Simulator, StandIn, node_answers, serving

from wkcollect import command
from wkcollect.collector import Collector
from wktriage.core.times import parse_time


def until(condition: Callable[[], Any], seconds: float = 60) -> Any:
    """Return the condition's first true value. Only a test that fails waits all the time."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if found := condition():
            return found
        time.sleep(0.02)
    raise AssertionError(f"the condition is still {found!r} after {seconds} s")


def spec_of(
    out: Path, nodes: list[str], status_url: str, handle: Callable[[str], dict[str, Any]]
) -> dict[str, Any]:
    """Return what a collector is to do for nodes and a simulator at these addresses."""
    stack = topology(*["here"] * len(nodes))
    stack["sim"]["status_url"] = status_url
    for node, url in zip(stack["nodes"], nodes, strict=True):
        node["api_url"] = url
    for part in (*stack["nodes"], stack["sim"]):
        part["handle"] = handle(part["name"])
    return {
        "lead": True,
        "out_dir": str(out),
        "host": "here",
        "project": "p",
        "status_url": status_url,
        "sim": stack["sim"],
        "nodes": stack["nodes"],
        "stack_started_at": "2026-01-01T00:00:00.000Z",
        "window": {"seconds": 1.0},
        "interval": 0.1,
        "series_interval": 1,
        "ready_timeout": 60,
        "settle": 60,
        "profile_seconds": 1,
        "docker_socket": str(out.with_name("absent.sock")),
    }


class Stack:
    """Nodes and a simulator, all stand-ins, and the spec that watches them."""

    def __init__(self, tmp: Path, exits: ExitStack, nodes: int = 3) -> None:
        self.tmp = tmp
        self.sim = Simulator()
        self.nodes: list[StandIn] = [
            exits.enter_context(serving(node_answers())) for _ in range(nodes)
        ]
        self.front = exits.enter_context(serving({"/status": self.sim}))
        self.spec = spec_of(
            tmp / "out",
            [node.url for node in self.nodes],
            self.front.url + "/status",
            lambda _name: {"kind": "process", "pid": os.getpid()},
        )
        self.evidence = tmp / "out" / "evidence"
        self.thread: threading.Thread | None = None
        self.collector: Any = None

    def start(self) -> None:
        self.evidence.mkdir(parents=True)
        self.collector = Collector(self.spec)
        self.thread = threading.Thread(target=self.collector.collect, daemon=True)
        self.thread.start()

    def phase(self) -> str:
        return str(self.collector.run.window.phase)

    def finish(self, seconds: float = 90) -> dict[str, Any]:
        assert self.thread is not None
        self.thread.join(seconds)
        assert not self.thread.is_alive(), f"still in phase {self.phase()}"
        document: dict[str, Any] = json.loads((self.evidence / "window.json").read_text())
        schemas.validate("window", document)
        return document

    def run(self) -> dict[str, Any]:
        """Collect from a load that runs already; return the window."""
        self.sim.run()
        self.start()
        return self.finish()

    def rows(self, name: str, /, **wanted: Any) -> list[dict[str, Any]]:
        lines = (self.evidence / name).read_text().splitlines()
        return [row for row in map(json.loads, lines) if row.items() >= wanted.items()]

    def statuses(self) -> dict[str, str]:
        document = json.loads((self.tmp / "out" / "collectors.json").read_text())
        schemas.validate("collectors", document)
        return {c["name"]: c["status"] for c in document["collectors"]}


def seconds_between(window: dict[str, Any]) -> float:
    return (parse_time(window["end"]) or 0) - (parse_time(window["start"]) or 0)


class Detached:
    """The collector as a host runs it."""

    def __init__(self, stack: Stack) -> None:
        self.out = stack.tmp / "out"
        self.program = zipapp("wkcollect")
        self.spec = stack.tmp / "spec.json"
        self.spec.write_text(json.dumps(stack.spec))

    def __call__(self, *args: str, check: bool = True) -> Any:
        done = subprocess.run(
            [oldest_python(), str(self.program), *args], capture_output=True, text=True, timeout=120
        )
        if check:
            assert done.returncode == 0, done.stderr
            return json.loads(done.stdout)
        return done

    def poll(self) -> dict[str, Any]:
        return {**command._state(str(self.out)), "alive": command._running(str(self.out))}

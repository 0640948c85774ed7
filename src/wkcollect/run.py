"""Holds the collector's shared state and starts its background threads."""

from __future__ import annotations

import logging
import os
import threading
import time
from collections.abc import Callable
from typing import Any, Dict

from wkcollect import limits
from wkcollect.clock import Clock, first_slot, parse_iso, slots
from wkcollect.evidence import FULL, Evidence, Reserve
from wkcollect.http import RequestError, describe, get_body
from wkcollect.kernel import Proc
from wkcollect.start import Start
from wkcollect.window import Window

Row = Dict[str, Any]
Target = Dict[str, Any]
"""A node or the simulator, as in the spec: name, handle (how to reach its process), ..."""


class Run:
    """The state that the collector's threads share during one run on one host.

    Attributes:
        targets: The monitored nodes and load generators.
        states: The last known state of each target, such as "running".
        owners: A mapping from a PID or cgroup to the name of its target.
        connections: The number of client connections on each node.
        quiet: Whether to minimize requests to the nodes during the measurement. Such requests would
            inflate the measured cost per message.
        sampling_over: An event that stops the periodic sampling.
        over: An event that stops the remaining background threads.
    """

    def __init__(self, spec: dict[str, Any]) -> None:
        self.spec = spec
        self.host: str = spec["host"]
        self.lead = bool(spec.get("lead"))
        self.nodes: list[Target] = spec.get("nodes") or []
        self.sim: Target | None = spec.get("sim") if self.lead else None
        self.targets = [*self.nodes, *([self.sim] if self.sim else []), *spec.get("workers", [])]
        self.interval = float(spec.get("interval", 1.0))
        self.quiet = bool(spec.get("quiet_window"))
        self.out: str = spec["out_dir"]
        self.clock = Clock(float(spec.get("clock_ahead_s") or 0))
        began = parse_iso(spec.get("stack_started_at"))
        # By this host's own clock, like its logs and container engine.
        self.since = None if began is None else began + self.clock.ahead
        self.engine = "unix:" + (spec.get("docker_socket") or "/var/run/docker.sock")
        self.launched = time.monotonic()
        agreed = spec.get("begin_at")
        # Sampling starts at the same time on all hosts.
        self.began = first_slot(
            None if agreed is None else self.clock.mono(float(agreed)), self.interval, self.launched
        )
        self.proc = Proc()
        seconds, at_once = float(spec["window"]["seconds"]), bool(spec["window"].get("at_once"))
        self.window = Window(self.clock, seconds, self.interval, at_once)
        self.has_fault = "held_up_to" in spec["window"]
        if self.has_fault:
            self.window.hold(float(spec["window"]["held_up_to"]))
        self.start = Start(self.out)
        self.reserve = Reserve(self.out)
        self.evidence = Evidence(os.path.join(self.out, "evidence"))
        self.sampling_over = threading.Event()
        self.over = threading.Event()
        self.stop_reason: str | None = None
        self.connections: dict[str, int | None] = {}
        self.owners: dict[str, str] = {}
        self.states: dict[str, str | None] = {}
        self._silent: dict[str, int] = {}

    def heard(self, target: Target, answered: bool) -> None:
        """Record whether a node or load generator responded to the latest request."""
        name = target["name"]
        self._silent[name] = 0 if answered else self._silent.get(name, 0) + 1

    def silent(self, target: Target) -> bool:
        """Return whether a node or load generator failed to respond to the last two requests."""
        return self._silent.get(target["name"], 0) > 1

    def timeout_for(self, target: Target, seconds: float) -> float:
        """Return ``seconds``, or a short timeout if the target has stopped responding."""
        return limits.SILENT_NODE_TIMEOUT if self.silent(target) else seconds

    def ask(
        self,
        node: Target,
        path: str,
        timeout: float,
        limit: int = limits.FILE_BYTES,
        enough: int = 0,
    ) -> bytes:
        """Send a GET request to a node's API and return the response body.

        The arguments ``limit`` and ``enough`` are passed to :func:`http.get`. Raises RequestError
        if the request fails. If the node is known to be paused, the error is raised immediately.
        """
        if self.states.get(node["name"]) == "paused":
            raise RequestError("not asked: the node is paused")
        if self.start.failure and self.silent(node):
            raise RequestError("not asked: the node did not start")
        return get_body(node["api_url"], path, timeout, limit, enough)

    def follow(self, earlier: Run) -> None:
        """Inherit the last known state of each monitored process from an earlier run."""
        self.states, self._silent = earlier.states, earlier._silent

    def take(self, collector: str, row: Row, fill: Callable[[Row], object]) -> None:
        """Take one sample and append it to ``<collector>.jsonl``.

        ``row`` contains the initial columns, and the callback ``fill`` adds the measured values. If
        the callback raises an exception, the incomplete row is still written.
        """
        began = time.monotonic()
        error: Exception | None = None
        row = {"sample_time": self.clock.iso(began), **row}
        try:
            fill(row)
        except Exception as failure:
            error = failure
        self.add_sample(collector, row, began, error)

    def add_sample(
        self, collector: str, row: Row, began: float, error: Exception | None = None
    ) -> None:
        """Append a row to ``<collector>.jsonl`` and record whether the sample succeeded.

        ``began`` is the monotonic time at which the sample started. Errors before the measurement
        are ignored, because the nodes might still be starting.
        """
        self.evidence.add_row(collector, row)
        if collector == "resources":
            self.states[row["name"]] = row["state"]
            if self.spec.get("own_stack") and not self.window.opened:
                self.start.follow(row["name"], row["restart_count"], began)
        if error is None or self.window.opened:
            self.evidence.tally(collector).note(began, error)

    def enter(self, phase: str, mono: float | None = None) -> None:
        """Record and log the start of a collection phase, such as "waiting" or "logs".

        ``mono`` is the start time on the monotonic clock, and defaults to now.
        """
        self.window.begin(phase, mono)
        logging.info("phase %s", phase)

    def stop(self, reason: str) -> None:
        """Ask the collector to finish early. Repeated calls do not replace the first reason."""
        with self.window.changed:
            self.stop_reason = self.stop_reason or reason
            self.window.changed.notify_all()

    # Threads

    def spawn(self, name: str, target: Callable[..., Any], *args: Any) -> threading.Thread:
        """Run ``target(*args)`` in a new daemon thread and return the thread.

        If the function raises an exception, the error is logged and recorded under ``name``. Other
        threads keep running.
        """

        def body() -> None:
            try:
                target(*args)
            except Exception as error:
                self.evidence.tally(name).note(time.monotonic(), error)
                logging.exception("%s ended", name)

        thread = threading.Thread(target=body, name=name, daemon=True)
        thread.start()
        return thread

    def for_all(self, name: str, targets: list[Target], function: Callable[..., Any]) -> None:
        """Call ``function(target)`` for each target in parallel, and wait for all calls to end."""
        for thread in [self.spawn(name, function, target) for target in targets]:
            thread.join()

    def sample(
        self, name: str, interval: float, offset: float, take: Callable[..., Any], *args: Any
    ) -> None:
        """Start a thread that calls ``take(*args, slot)`` every ``interval`` seconds.

        The first call is due ``offset`` seconds after sampling begins, and ``slot`` holds the
        scheduled time of each call. The thread ends when the ``sampling_over`` event is set.
        """

        def body() -> None:
            tally = self.evidence.tally(name)
            for slot in slots(self.began + offset, interval, self.sampling_over):
                try:
                    take(*args, slot)
                except Exception as error:
                    tally.note(time.monotonic(), error)
                    if getattr(error, "errno", None) in FULL:
                        self.window.invalidate("samples were lost: " + describe(error))

        self.spawn(name, body)

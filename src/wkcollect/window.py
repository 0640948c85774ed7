"""The measured window and the phases of a run.

The simulator's status decides when the window starts, and whether it is valid.
"""

from __future__ import annotations

import math
import threading
import time
from typing import Any

from wkcollect.clock import Clock, iso, parse_iso, spread
from wkcollect.evidence import SCHEMA_VERSION

COUNTERS = ("messages_sent", "send_errors", "recv_errors")

RELEASE = "release"
"""The file in which the controller writes when a held window ends, in epoch seconds."""

ROUTES_SECONDS = 25.0
"""How long users without a presence route can delay the window.

The window then opens at the next counter update, 30 s after the load started. By then, every user
has sent a heartbeat, which restores its route.
"""


def number(value: Any) -> float | None:
    """Return the value if it is a number, else None."""
    return value if isinstance(value, (int, float)) and not isinstance(value, bool) else None


def one_line(value: Any) -> str | None:
    """Return a value as one short line; None stays None."""
    return None if value is None else " ".join(str(value).split())[:200]


class Rate:
    """Messages per second between the last two changes of the counter."""

    def __init__(self) -> None:
        self.value: float | None = None
        self._changed_at = 0.0
        self._last: tuple[float, Any] | None = None

    def follow(self, sent: float, now: float, sim_run_id: Any) -> None:
        """Update the rate with the next sample of the counter."""
        if self._last is None or self._last[1] != sim_run_id or sent < self._last[0]:
            self.value = None
        elif sent > self._last[0]:
            self.value = (sent - self._last[0]) / max(0.001, now - self._changed_at)
        else:
            return
        self._last, self._changed_at = (sent, sim_run_id), now


class Window:
    """Tracks the phases of a run and its measurement window.

    The window always starts when the simulator publishes its counters. If ``at_once`` is true, it
    starts as soon as the load is running. Otherwise it starts at the next counter change. A
    ``held`` window stays open until the controller releases it.

    ``start``, ``end`` and ``running_at`` (when the load was first seen running) are monotonic
    times. ``opening`` contains the counters at the start, and is empty without a simulator.
    ``profile`` records when CPU profiles were taken, and whether the load was running both before
    and after them (``fenced``).

    The condition ``changed`` is notified after each status sample. Hold it to read several
    attributes consistently.
    """

    def __init__(
        self, clock: Clock, seconds: float, interval: float, at_once: bool = False
    ) -> None:
        self.changed = threading.Condition()
        self.at_once = at_once
        self.seconds = self._asked_seconds = seconds
        self.held = False
        self.interval = interval
        self.phases: list[dict[str, Any]] = []
        self.start: float | None = None
        self.end: float | None = None
        self.latest: dict[str, Any] = {}
        self.latest_at = 0.0
        self.running_at: float | None = None
        self.opening: list[float] = []
        self.rate = Rate()
        self.lateness: list[float] = []
        self.invalid: str | None = None
        self.interrupted: str | None = None
        self.profile: dict[str, Any] = {
            "start": None,
            "end": None,
            "fenced": False,
            "fence_reason": None,
        }
        self.sim_run_id: Any = None
        self._clock = clock
        self._counters: list[float] = []
        self._running_since: str | None = None
        self._moved_at: str | None = None
        self._remark: str | None = None
        self._restarted: str | None = None
        self._unanswered = 0
        self._routes_awaited = 0

    @property
    def phase(self) -> str:
        """Return the name of the current phase."""
        return str(self.phases[-1]["name"]) if self.phases else "starting"

    @property
    def opened(self) -> bool:
        """Whether the measured window has started (failures before that are normal)."""
        return self.start is not None

    def begin(self, phase: str, mono: float | None = None) -> None:
        """Start the next phase at a monotonic time (default: now)."""
        moment = self._clock.iso(mono)
        if self.phases and self.phases[-1]["end"] is None:
            self.phases[-1]["end"] = moment
        self.phases.append({"name": phase, "start": moment, "end": None})

    def hold(self, longest: float) -> None:
        """Keep the window open until it is released, but for at most ``longest`` seconds."""
        self.held, self.seconds = True, max(self.seconds, longest)

    def release(self, end: float) -> None:
        """Let a held window end at this monotonic time, but not before its requested length."""
        with self.changed:
            if self.held and self.start is not None:
                length = math.ceil(max(end, time.monotonic()) - self.start)
                self.held, self.seconds = False, max(self._asked_seconds, min(self.seconds, length))

    def invalidate(self, reason: str) -> None:
        """Mark the window as invalid; the first reason is kept."""
        self.invalid = self.invalid or reason

    def may_wait(self, status: dict[str, Any]) -> bool:
        """Return whether the window can still be delayed until all users have presence routes."""
        overdue = (
            self.running_at is not None and time.monotonic() > self.running_at + ROUTES_SECONDS
        )
        return status.get("state") == "running" and not self.opened and not overdue

    def follow(
        self,
        status: dict[str, Any] | None,
        due: float,
        began: float,
        lateness: float,
        unrouted: int = 0,
    ) -> None:
        """Process the next status sample (None: no answer). Times are monotonic.

        ``unrouted`` is the number of users without a presence route. The window does not open until
        it is 0.
        """
        with self.changed:
            if status is not None:
                self.latest, self.latest_at = status, began
                self._follow(status, due, began, unrouted)
            if self.start is not None and due >= self.start:
                end = self.start + self.seconds if self.end is None else self.end
                if due < end - 1e-6:
                    self.lateness.append(lateness)
                    self._unanswered += status is None
            self.changed.notify_all()

    def _follow(self, status: dict[str, Any], due: float, began: float, unrouted: int) -> None:
        counters = [number(status.get(k)) or 0 for k in COUNTERS]
        sim_run_id = status.get("run_id")
        if self.opened or status.get("state") == "running":  # waiting is no part of a rate
            self.rate.follow(counters[0], began, sim_run_id)
        if self.start is None:
            if unrouted:
                self.at_once, self._routes_awaited = False, max(self._routes_awaited, unrouted)
            if status.get("state") != "running":
                self.running_at = self._running_since = None
            elif self.running_at is None or sim_run_id != self.sim_run_id:
                self.running_at, self.sim_run_id = time.monotonic(), sim_run_id
                self.opening = counters
                since = parse_iso(status.get("last_transition_at"))
                since = since - self._clock.ahead if since else self._clock.wall(began)
                self._running_since = iso(since)
                self.start = due if self.at_once else None
            elif any(now > then for now, then in zip(counters, self.opening)):
                self._moved_at = self._clock.iso(began)
                self.start, self.opening = None if unrouted else due, counters
        elif self._restarted is None and self.end is None:
            fell = any(now < then for now, then in zip(counters, self._counters))
            if fell or sim_run_id != self.sim_run_id:
                what = "counters fell" if sim_run_id == self.sim_run_id else "run id changed"
                self._restarted = f"its {what} at {self._clock.iso(began)}"
        self._counters = counters

    def open_unmoved(self, settle: float) -> None:
        """Start the window although no message was counted, so that this failure is recorded."""
        self._remark = f"no counter moved within {settle:g} s of running"
        self.start = time.monotonic()

    def validate_samples(self) -> None:
        """Mark the window as invalid if the simulator restarted, or mostly did not answer."""
        if self._restarted:
            self.invalidate("the simulator restarted in the window: " + self._restarted)
        ended = "measuring" in self.latest and self.latest.get("state") != "running"
        if ended and not self.latest.get("last_error"):
            self.invalidate("the load ended before the window did")
        if 2 * self._unanswered > len(self.lateness):
            self.invalidate(
                f"the simulator did not answer {self._unanswered} of {len(self.lateness)} "
                "status requests in the window"
            )

    def document(self, cost: dict[str, Any]) -> dict[str, Any]:
        """Return window.json; ``cost`` is the collector's own CPU time."""
        taken, due = len(self.lateness), 0
        if self.start is not None and self.opening:
            end = min(time.monotonic(), self.end or self.start + self.seconds)
            due = max(0, round((end - self.start) / self.interval - 1e-6))
        return {
            "schema_version": SCHEMA_VERSION,
            "valid": self.opened and not self.invalid,
            "reason": self.invalid or (self._remark if self.opened else "the window did not begin"),
            "start": None if self.start is None else self._clock.iso(self.start),
            "end": None if self.end is None else self._clock.iso(self.end),
            "asked_seconds": self._asked_seconds,
            "running_since": self._running_since,
            "warmup_over": self._running_since,
            "opened_at_once": self.at_once,
            "routes_awaited": self._routes_awaited,
            "counters_moved_at": self._moved_at,
            "sim_run_id": one_line(self.sim_run_id),
            "interrupted": self.interrupted,
            "phases": self.phases,
            "cadence": {
                "interval_s": self.interval,
                "due": due,
                "taken": taken,
                "missed": max(0, due - taken),
                # Only at the end, as sorting them every second costs too much.
                "jitter_ms": spread(self.lateness if self.end else []),
            },
            "collector": [cost],
            "profile": self.profile,
        }

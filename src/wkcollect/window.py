"""Tracks the measurement window, which is the part of a run that is measured after the warm-up.

The status responses of the load simulator determine when the window starts and whether the
measurement is valid.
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
    """Convert a value to a single line of at most 200 characters. None is returned unchanged."""
    return None if value is None else " ".join(str(value).split())[:200]


class Rate:
    """Calculates the send rate from the load simulator's counter of sent messages.

    ``value`` is the rate between the last two changes of the counter, in messages per second. It is
    None until the counter has increased.
    """

    def __init__(self) -> None:
        self.value: float | None = None
        self._changed_at = 0.0
        self._last: tuple[float, Any] | None = None

    def follow(self, sent: float, now: float, sim_run_id: Any) -> None:
        """Update the send rate from ``sent``, the total number of messages sent so far.

        ``now`` is the monotonic time of the sample. The rate is reset if the total drops or
        ``sim_run_id`` changes, because either means that the simulator has restarted.
        """
        if self._last is None or self._last[1] != sim_run_id or sent < self._last[0]:
            self.value = None
        elif sent > self._last[0]:
            self.value = (sent - self._last[0]) / max(0.001, now - self._changed_at)
        else:
            return
        self._last, self._changed_at = (sent, sim_run_id), now


class Window:
    """Tracks the phases of a run and the time window in which the cluster is measured.

    By default, the window opens when the load simulator's message counters first increase.

    Attributes:
        at_once: Whether to open the window as soon as the load is running instead.
        held: Whether the window is being kept open until :meth:`release` is called.
        start: The monotonic time at which the window opened.
        end: The monotonic time at which the window closed.
        running_at: The monotonic time at which the load was first seen running.
        opening: The simulator's counters when the window opened, or [] if there is no simulator.
        profile: The start and end time of CPU profiling. Its ``fenced`` key is true if the load was
            running at both times.
        changed: A condition variable that is notified after each status sample. Hold its lock to
            read several attributes consistently.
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
        """Whether the measurement has started. The value stays true after the measurement ends."""
        return self.start is not None

    def begin(self, phase: str, mono: float | None = None) -> None:
        """End the current phase and start a new one at the monotonic time ``mono``, or now."""
        moment = self._clock.iso(mono)
        if self.phases and self.phases[-1]["end"] is None:
            self.phases[-1]["end"] = moment
        self.phases.append({"name": phase, "start": moment, "end": None})

    def hold(self, longest: float) -> None:
        """Extend the measurement until :meth:`release` is called, up to ``longest`` seconds."""
        self.held, self.seconds = True, max(self.seconds, longest)

    def release(self, end: float) -> None:
        """Set the end time of a measurement that was extended with :meth:`hold`.

        ``end`` is a monotonic time. The measurement always lasts at least as long as the user
        requested.
        """
        with self.changed:
            if self.held and self.start is not None:
                length = math.ceil(max(end, time.monotonic()) - self.start)
                self.held, self.seconds = False, max(self._asked_seconds, min(self.seconds, length))

    def invalidate(self, reason: str) -> None:
        """Mark the measurement as invalid. Repeated calls do not replace the first reason."""
        self.invalid = self.invalid or reason

    def may_wait(self, status: dict[str, Any]) -> bool:
        """Return whether the start of the measurement can still be postponed.

        The collector postpones the measurement while some connected users cannot receive messages
        yet. This is allowed only during the first ``ROUTES_SECONDS`` of the load.
        """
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
        """Update the measurement window from a status sample of the load simulator.

        Args:
            status: The simulator's response, or None if the request failed.
            due: The monotonic time for which the sample was scheduled.
            began: The monotonic time at which the request was sent.
            lateness: The sample's scheduling delay, in seconds.
            unrouted: The number of connected users that WuKongIM cannot route messages to yet. The
                sample opens the window only if this number is 0.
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
        """Start the measurement even though the load simulator has not counted any messages.

        This lets the collector gather evidence about a cluster that is completely stuck. ``settle``
        is the number of seconds that the caller has waited for a message.
        """
        self._remark = f"no counter moved within {settle:g} s of running"
        self.start = time.monotonic()

    def validate_samples(self) -> None:
        """Mark the measurement as invalid if the load generator was unreliable.

        The load generator is unreliable if it restarted, stopped early without reporting an error,
        or failed to answer more than half of the status requests.
        """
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
        """Return the content of window.json, which records the measurement's times and validity.

        ``cost`` describes the CPU time that the collector itself has used.
        """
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

"""Formats the progress line that shows a run's phase, message rate, errors and remaining time."""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from wktriage.bundle.client_events import FaultEvent
from wktriage.core.terminal import visible
from wktriage.plugin_support.console import elapsed
from wktriage.request import workload
from wktriage.request.request import Request
from wktriage.request.verification import FaultKind
from wktriage.stack import drivers, faults

PLAIN_INTERVAL_S = 10.0
# Seconds without a new state after which the collector counts as dead or hanging. It writes its
# state every second.
STALL_SECONDS = 10.0
PHASE_WORDS = {
    "waiting": "waiting for the load",
    "before-scrape": "window",
    "after-scrape": "metrics after the window",
    "profile": "CPU profiles",
    "heap": "heap and goroutines",
    "done": "collected",
}
_VERBS_DONE = {
    "stop": "Stopped",
    "kill": "Killed",
    "start": "Started",
    "pause": "Paused",
    "unpause": "Resumed",
    "disconnect": "Disconnected",
    "reconnect": "Reconnected",
}


def _counted(number: Any, noun: str) -> str:
    return f"{_count(number)} {noun}" + ("" if number == 1 else "s")


def _count(value: Any) -> str:
    return "?" if value is None else f"{value:,}".replace(",", " ")


def offered(request: Request) -> float | None:
    """Return the offered load in messages per second, or None if it is not known in advance."""
    decided_later = request.load and request.load.steps
    if decided_later or drivers.named(request.driver).attached:
        return None
    return round(workload.offered(request.workload), 1)


def parts(state: Mapping[str, Any], offer: float | None = None) -> list[str]:
    """Convert the collector's state into the fields of a progress line, such as "no errors".

    Unknown values are shown as ``?`` or omitted. If the target rate ``offer`` is given, it is shown
    next to the achieved rate, as in "80 of 100 msg/s". This reveals unsent messages, which do not
    count as errors.
    """
    if state.get("failed_start"):
        return [_phase(state), visible(str(state["failed_start"]))[:80]]
    pieces, waits = [_phase(state)], state.get("phase") in ("starting", "waiting")
    users, total, sent = (state.get(k) for k in ("users_connected", "users_total", "messages_sent"))
    if waits and (step := state.get("step_rate")):
        return [f"trying {step:g} msg/s", elapsed(state.get("elapsed_s") or 0)]
    if waits:
        sim = state.get("sim_state")
        pieces.append(f"simulator {visible(str(sim))[:20]}" if sim else "no simulator status yet")
    if total is not None:
        # Until the load runs, the gateways' count includes the verifying client's users.
        pieces.append(f"{_count(users and min(users, total))}/{_count(total)} users")
    if sent is None and users is not None:
        pieces.append(_counted(users, "connection"))
    elif not waits:
        rate, of = state.get("rate"), f" of {offer:g}" if offer else ""
        pieces += [
            "rate unknown" if rate is None else f"{rate:g}{of} msg/s",
            f"{_count(sent)} sent",
        ]
    errors = [state.get(k) for k in ("send_errors", "recv_errors")]
    if errors == [0, 0]:
        pieces.append("no errors")
    elif any(e is not None for e in errors):
        sends, receives = errors
        pieces.append(f"{_counted(sends, 'failed send')}, {_counted(receives, 'failed receive')}")
    left = state.get("seconds_left")
    if left is not None:
        pieces.append(f"{elapsed(left + 0.5)} left")
    elif state.get("held") and state.get("phase") == "window":
        pieces.append("ends after the recovery")
    elif waits:
        pieces.append(elapsed(state.get("elapsed_s") or 0))
    return pieces


def _phase(state: Mapping[str, Any]) -> str:
    phase = str(state.get("phase"))
    return PHASE_WORDS.get(phase, visible(phase))


def render(state: Mapping[str, Any], width: int, offer: float | None = None) -> str:
    """Return a progress line with a progress bar, for a terminal of ``width`` columns."""
    text = "  ".join(parts(state, offer))
    left, seconds = state.get("seconds_left"), state.get("window_seconds")
    if left is not None and seconds:
        done = min(20, max(0, round(20 * (1 - left / seconds))))
        text = "\u2588" * done + "\u2591" * (20 - done) + "  " + text
    return text[: max(0, width - 1)]


def fault_step(fault: FaultKind, step: FaultEvent) -> str:
    """Return a progress message about injecting or undoing a fault, such as "Paused wk-node2."."""
    nodes = ", ".join(step.nodes)
    if not step.effective:
        return f"Could not {step.action} the fault on {nodes}: {step.detail}."
    inject, heal = faults.VERBS[fault]
    return f"{_VERBS_DONE[heal if heal and step.action == 'heal' else inject]} {nodes}."


@dataclass
class ProgressWatch:
    """Tracks an evidence collector in order to report its progress and detect when it hangs.

    Attributes:
        changed: The monotonic time at which the collector's state last changed, in seconds.
        offer: The target rate in messages per second, if known.
        state: The latest content of the collector's state.json.
    """

    changed: float
    offer: float | None = None
    state: dict[str, Any] = field(default_factory=dict)
    _printed: tuple[str, float] = ("", -math.inf)

    def update(self, state: Mapping[str, Any] | None, now: float) -> None:
        """Store the collector's latest state. Pass None if the state could not be read."""
        if state is not None and state != self.state:
            self.state, self.changed = dict(state), now

    @property
    def opened(self) -> bool:
        """Whether the collector has finished waiting for the load to start."""
        return self.state.get("phase") not in {None, "starting", "waiting"}

    @property
    def measuring(self) -> bool:
        """Whether the measurement is currently in progress."""
        return self.state.get("phase") in {"before-scrape", "window"}

    @property
    def closing(self) -> bool:
        """Whether the collector is fetching the final metrics, profiles or logs."""
        return self.state.get("phase") in {"after-scrape", "profile", "heap", "logs"}

    @property
    def done(self) -> bool:
        """Whether the collector has finished."""
        return bool(self.state.get("done"))

    def stalled(self, now: float) -> bool:
        """Return whether the collector's last update is more than ``STALL_SECONDS`` old."""
        return now - self.changed > STALL_SECONDS

    def line(self, now: float) -> str | None:
        """Return a progress line for non-interactive output, or None if no line is due yet.

        A line is due when the phase changes, and otherwise every ``PLAIN_INTERVAL_S`` seconds.
        """
        phase, (printed, at) = _phase(self.state), self._printed
        if phase == printed and now - at < PLAIN_INTERVAL_S:
            return None
        self._printed = phase, now
        return "  ".join(parts(self.state, self.offer))

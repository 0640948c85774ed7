"""Checks that a cluster was healthy before a fault was injected.

The usual measurements cover the whole run, so they include the effects of the fault. This module
estimates latency, errors and send rate for the period before the fault. It uses the verifying
client's events and the load generator's status samples.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import pairwise
from math import inf
from statistics import fmean
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.client_events import Disconnect
from wktriage.bundle.readers import status
from wktriage.diagnosis.clients.verification import Verification
from wktriage.diagnosis.decision.symptom import leaves
from wktriage.diagnosis.signals.context import quantile

MIN_SECONDS = 5.0
"""The shortest period that is checked. For an early fault, it includes the end of the warm-up."""


def problems(
    bundle: Bundle, result: Verification, success: Mapping[str, Any], offered_rate: float | None
) -> list[str]:
    """Return the problems that the cluster had before the fault, such as ``["slow sends"]``.

    ``success`` contains the scenario's success criteria. ``offered_rate`` is the target load in
    messages per second.
    """
    history, end = result.history, result.recovery.injections[0]
    start = min(bundle.window[0], end - MIN_SECONDS) if bundle.window else -inf
    # The fault may have hit later messages in flight.
    messages = [m for m in history.scheduled if start <= m.send.time < end - history.deadline]
    estimates = list(_of_simulator(bundle, start, end, offered_rate))
    if latencies := [min(m.acknowledged_at, end) - m.send.time for m in messages]:
        p99 = quantile(latencies, 0.99) or 0.0
        estimates += [
            ("slow sends", "send_server_latency_mean", fmean(latencies)),
            ("slow sends", "send_server_latency_p99", p99),
            ("slow sends", "client_latency_p99", p99),
            ("failed sends", "send_errors", sum(bool(m.rejects) for m in messages)),
        ]
    found = {
        problem
        for problem, signal, value in estimates
        for criterion in leaves(success)
        if criterion["signal"] == signal and _exceeds(value, criterion)
    }
    settled = (m for m in messages if m.acknowledged_at + history.deadline < end)
    if any(map(history.late_receivers, settled)):
        found.add("late deliveries")
    if any(isinstance(event, Disconnect) and start <= event.time < end for event in history.events):
        found.add("lost connections")
    return sorted(found)


def _of_simulator(
    bundle: Bundle, start: float, end: float, offered_rate: float | None
) -> Iterator[tuple[str, str, float]]:
    """Yield a problem, its signal and the value. The counters only change every 10 s."""
    samples = [s for s in status.samples(bundle) if s.state and start <= s.answered < end]
    updates = [new for old, new in pairwise(samples) if old.total != new.total]
    if not updates:
        return
    first, last = updates[0], updates[-1]
    yield "failed sends", "send_errors", last.send_errors - samples[0].send_errors
    yield "failed receives", "recv_errors", last.recv_errors - samples[0].recv_errors
    if offered_rate and last.time > first.time:
        # Few updates give a coarse rate, so the limit for a single interval applies.
        rate = (last.sent - first.sent) / (last.time - first.time)
        yield "a low send rate", "worst_achieved_rate_ratio", rate / offered_rate


def _exceeds(value: float, criterion: Mapping[str, Any]) -> bool:
    """Return whether a value is on the wrong side of a criterion's numeric limit."""
    if not isinstance(limit := criterion.get("value"), int | float):
        return False
    return value < limit if criterion["op"] in (">", ">=") else value > limit

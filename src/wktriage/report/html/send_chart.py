"""Builds the report's chart of the messages that the verifying client sent.

The chart has one row for each channel.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from math import ceil, floor, log10
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.core.text import natural_order
from wktriage.diagnosis.clients.history import ClientHistory, SentMessage
from wktriage.diagnosis.clients.verification import Verification, verify
from wktriage.diagnosis.signals.verification import ANOMALIES

OUTCOMES = {
    "ok": "delivered in time",
    "late": "acknowledged late",
    "undelivered": "delivery late or missed",
    "unknown": "no answer",
    "rejected": "rejected",
    "anomaly": "anomaly",
}
"""The legend by CSS class. If several sends share a position, the later entry is drawn."""

POSITIONS = 1000
"""The resolution of the time axis, which limits the size of the report for long runs."""

MAX_TICKS = 10


class SendChart(NamedTuple):
    """A chart that shows the outcome of sent messages over time, with one row per channel.

    All positions and widths are percentages of the chart's width.

    Attributes:
        rows: The marks of each channel, as ``{channel: {position: outcome}}``.
        mark_width: The width of one mark.
        faults: A (position, width) pair for each period in which a fault was active.
        ticks: The labels of the time axis, as ``{seconds: position}``.
        zero: The Unix timestamp that the axis labels as 0 s. This is the start of the fault, or the
            time of the first send if there was no fault.
    """

    rows: dict[str, dict[float, str]]
    mark_width: float
    faults: list[tuple[float, float]]
    ticks: dict[int, float]
    zero: float


def read(bundle: Bundle) -> SendChart | None:
    """Build the chart of the messages that the verifying client sent during a run.

    Returns None if the client's history is missing, is unusable or contains no sends.
    """
    if isinstance(result := verify(bundle), str) or not result.history.scheduled:
        return None
    history = result.history
    start, end = history.scheduled[0].send.time, history.scheduled[-1].send.time + 1

    def position(time: float) -> float:
        share = min(1.0, max(0.0, (time - start) / (end - start)))
        return 100 * floor(share * POSITIONS) / POSITIONS

    failing = (found for kind, found in result.anomalies.items() if kind in ANOMALIES)
    anomalous = {violation.message for found in failing for violation in found}
    channels = sorted(history.channels, key=natural_order)
    rows: dict[str, dict[float, str]] = {name: {} for name in channels}
    for message in history.scheduled:
        row, left = rows[message.send.channel], position(message.send.time)
        outcome = _outcome(history, message, anomalous)
        row[left] = max(row.get(left, outcome), outcome, key=list(OUTCOMES).index)
    zero = next(iter(result.recovery.injections), start)
    return SendChart(
        rows=rows,
        mark_width=round(max(100 / POSITIONS, 70 / max(map(len, rows.values()))), 2),
        faults=[(position(a), position(b) - position(a)) for a, b in _fault_periods(result)],
        ticks={second: position(zero + second) for second in _ticks(start - zero, end - zero)},
        zero=zero,
    )


def _outcome(history: ClientHistory, message: SentMessage, anomalous: Container[str]) -> str:
    if message.send.message in anomalous:
        return "anomaly"
    if not message.acks:
        return message.outcome
    if history.is_send_late(message):
        return "late"
    return "undelivered" if history.late_receivers(message) else "ok"


def _fault_periods(result: Verification) -> Iterator[tuple[float, float]]:
    """Yield the start and end of each period in which the fault affected at least one node."""
    affected, since = set[str](), 0.0
    for step in result.recovery.steps:
        if step.effective and step.action == "inject":
            since = since if affected else step.started
            affected.update(step.nodes)
        elif step.effective and affected:
            affected.difference_update(step.nodes)
            if not affected:
                yield since, step.time
    if affected:
        yield since, result.history.end


def _ticks(first: float, last: float) -> range:
    """Return round seconds between two values, in steps of 1, 2 or 5 times a power of ten."""
    least = max(1.0, (last - first) / MAX_TICKS)
    unit = 10 ** floor(log10(least))
    step = next(factor * unit for factor in (1, 2, 5, 10) if factor * unit >= least)
    return range(ceil(first / step) * step, ceil(last), step)

"""Reads status.jsonl, the simulator's status over time."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers.jsonl import Row, number, rows

COUNTERS = ("messages_sent", "send_errors", "recv_errors")
"""The simulator's traffic counters."""


@dataclass(frozen=True)
class Sample:
    """The result of one request for the simulator's status.

    ``state`` is None if the simulator did not respond. ``active_users`` is None if the response did
    not include a user count.
    """

    row: Row
    time: float
    state: str | None
    run_id: str
    sent: float
    send_errors: float
    recv_errors: float
    active_users: float | None
    last_error: str
    config: dict[str, Any]

    @property
    def answered(self) -> float:
        """The time at which the response arrived, in epoch seconds."""
        return self.time + max(0.0, number(self.row.data.get("took_ms")) or 0.0) / 1000

    @property
    def total(self) -> float:
        """The sum of the sent messages, send errors and receive errors so far."""
        return self.sent + self.send_errors + self.recv_errors


def samples(bundle: EvidenceFiles) -> list[Sample]:
    """Return the simulator's status samples from status.jsonl in chronological order.

    Rows without a timestamp are skipped. Responses with a missing or invalid traffic counter are
    also skipped, so that an unknown count is never mistaken for zero.
    """
    return bundle.once("status", lambda: _read(bundle))[0]


def damaged(bundle: EvidenceFiles) -> list[int]:
    """Return the line numbers of damaged rows in status.jsonl."""
    return bundle.once("status", lambda: _read(bundle))[1]


def _read(bundle: EvidenceFiles) -> tuple[list[Sample], list[int]]:
    samples: list[Sample] = []
    unusable: list[int] = []
    for row in rows(bundle, "status.jsonl", unusable):
        status: Any = row.data.get("status")
        if not isinstance(status, dict) or not isinstance(status.get("state"), str):
            status = dict.fromkeys(COUNTERS, 0)
        counters = [n for name in COUNTERS if (n := number(status.get(name))) is not None]
        if row.time is None or len(counters) < len(COUNTERS):
            unusable.append(row.line)
            continue
        sent, send_errors, recv_errors = counters
        config = status.get("config")
        samples.append(
            Sample(
                row=row,
                time=row.time,
                state=status.get("state"),
                run_id=str(status.get("run_id", "")),
                sent=sent,
                send_errors=send_errors,
                recv_errors=recv_errors,
                active_users=number(status.get("active_users")),
                last_error=str(status.get("last_error") or ""),
                config=config if isinstance(config, dict) else {},
            )
        )
    return samples, unusable


def effective_config(bundle: EvidenceFiles) -> dict[str, Any]:
    """Return the configuration that the simulator reported, or ``{}`` if it reported none."""
    return next((sample.config for sample in samples(bundle) if sample.config), {})

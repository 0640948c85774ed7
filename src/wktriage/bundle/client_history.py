"""Reads the verifying client's records and the fault log from a bundle's ``client/`` directory.

A single damaged line makes the whole file unusable. Skipping the line would give wrong results. For
example, a skipped delivery would look like a message that the server lost.
"""

from __future__ import annotations

from io import BytesIO
from typing import Any

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.client_events import (
    FAULTS,
    HISTORY,
    PLAN,
    ClientPlan,
    End,
    Event,
    FaultEvent,
)

MAX_HISTORY_BYTES = 100_000_000
"""The size of the largest history that is read. The client writes about 1.5 MB per minute."""

MAX_SMALL_FILE_BYTES = 100_000
"""The size of the largest plan or list of fault events that is read."""

MEMORY_FACTOR = 4
"""The estimated bytes of memory that the events and their index need per byte of the file."""


class UnusableHistoryError(Exception):
    """The client's evidence cannot be checked. The message says why."""


def was_requested(bundle: Bundle) -> bool:
    """Return whether the run included the verifying client, even if its files are now missing."""
    inputs = (bundle.read_json("fingerprint.json") or {}).get("inputs")
    # A replay only has the client if its recording does, whatever the scenario asks for.
    if isinstance(inputs, dict) and inputs.get("verification") and bundle.replay_of is None:
        return True
    return any(file.startswith("client/") for file in (*bundle.files, *bundle.altered))


def read_plan(bundle: Bundle) -> ClientPlan:
    """Read the requested fault and time limits from ``client/plan.json``.

    Raises UnusableHistoryError if the file is missing, damaged, modified or too large.
    """
    try:
        return msgspec.json.decode(_content(bundle, PLAN, MAX_SMALL_FILE_BYTES), type=ClientPlan)
    except (msgspec.DecodeError, ValueError, RecursionError):
        raise UnusableHistoryError(f"{PLAN} is damaged") from None


def read_faults(bundle: Bundle) -> list[FaultEvent]:
    """Read the events that record when a fault was injected and when it was healed.

    Raises UnusableHistoryError if ``client/faults.jsonl`` is missing, damaged, modified or too
    large.
    """
    return _rows(bundle, FAULTS, FaultEvent, MAX_SMALL_FILE_BYTES)


def read_events(bundle: Bundle) -> list[Event]:
    """Read all events that the verifying client recorded in ``client/history.jsonl``.

    Raises UnusableHistoryError if the client stopped early, or if the file is missing, incomplete,
    damaged, modified or too large.
    """
    events = _rows(bundle, HISTORY, Event, MAX_HISTORY_BYTES)
    if not events or not isinstance(end := events[-1], End):
        raise UnusableHistoryError(f"{HISTORY} ends before the client finished")
    if end.error is not None:
        raise UnusableHistoryError(f"the verifying client stopped early: {end.error}")
    if end.events != len(events) - 1:
        raise UnusableHistoryError(
            f"{HISTORY} has {len(events) - 1} events, but the client wrote {end.events}"
        )
    return events


def _rows(bundle: Bundle, file: str, kind: Any, max_bytes: int) -> list[Any]:
    decoder, rows = msgspec.json.Decoder(kind), []
    for line in BytesIO(_content(bundle, file, max_bytes)):
        try:
            rows.append(decoder.decode(line))
        except (msgspec.DecodeError, ValueError, RecursionError):
            raise UnusableHistoryError(f"line {len(rows) + 1} of {file} is damaged") from None
    return rows


def _content(bundle: Bundle, file: str, max_bytes: int) -> bytes:
    size = bundle.size(file)
    if size > max_bytes or not bundle.budget.keep(file, MEMORY_FACTOR * size):
        raise UnusableHistoryError(f"{file} is too large to check")
    if (content := bundle.read_bytes(file, max_bytes)) is None:
        raise UnusableHistoryError(f"{file} is missing or unreadable")
    if file in bundle.altered:
        raise UnusableHistoryError(f"{file} was changed after the run")
    return content

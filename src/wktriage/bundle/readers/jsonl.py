"""Reads JSON-lines files; damaged lines are counted and skipped."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator
from typing import Any

from msgspec import Struct

from wktriage.bundle.files import OBJECT_FACTOR, EvidenceFiles
from wktriage.core.json_files import parse_object
from wktriage.core.times import parse_time


class Row(Struct, frozen=True):
    """One row of a JSON-lines file, with its line number and time (epoch seconds or None)."""

    line: int
    time: float | None
    data: dict[str, Any]


ROW_TIME = re.compile(rb'"(?:sample_time|time)"\s*:\s*"([^"]{1,40})"')

REDUCED_ROW_BYTES = 500
"""Estimated memory of a row of which only some numbers are kept, in bytes."""


def rows(
    bundle: EvidenceFiles, rel: str, damaged: list[int] | None = None, *, whole: bool = True
) -> Iterator[Row]:
    """Yield the rows of a file ordered by time; numbers of damaged lines go to ``damaged``.

    Duplicate rows are skipped and noted as a problem of the bundle. Stops when the bundle's budget
    is used up. ``whole`` means that the caller keeps whole rows, not only some numbers of each.
    """
    kept = repeated = 0
    lines: dict[bytes, int] = {}
    for number, raw in bundle.lines(rel):
        if not raw.strip():
            continue
        kept += REDUCED_ROW_BYTES + (OBJECT_FACTOR if whole else 1) * len(raw)
        if not bundle.budget.keep(rel, kept):
            break
        repeated += lines.setdefault(raw, number) != number
    if repeated:
        bundle.problem(f"{rel}: duplicate rows are counted once")
    for raw, number in sorted(lines.items(), key=_moment):
        data = parse_object(raw)
        if data is not None:
            yield Row(number, parse_time(data.get("sample_time", data.get("time"))), data)
        elif damaged is not None:
            damaged.append(number)


def _moment(line: tuple[bytes, int]) -> float:
    """Return the time of a row, 0 without one; rows of several hosts are not quite in order."""
    match = ROW_TIME.search(line[0])
    return (parse_time(match[1].decode("utf-8", "replace")) if match else None) or 0.0


def number(value: object) -> float | None:
    """Convert a JSON number to float; None for anything else, also booleans and infinity."""
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    try:
        result = float(value)
    except OverflowError:
        return None
    return result if math.isfinite(result) else None


def exact_sum(values: Iterable[float]) -> float:
    """Return a sum that does not depend on the order or the Python version; infinity on overflow.

    The builtin ``sum`` rounds differently since Python 3.12.
    """
    try:
        return math.fsum(values)
    except (OverflowError, ValueError):
        return math.inf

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
    """Yield the rows of a JSON-lines file in chronological order.

    Duplicate rows are skipped and reported in ``bundle.problems``. Reading stops early if the time
    or memory budget runs out.

    Args:
        bundle: The evidence directory.
        rel: The path of the file, relative to that directory.
        damaged: An optional list that receives the line numbers of invalid rows.
        whole: Whether the caller keeps complete rows in memory. Pass False if you keep only a few
            numbers per row, so that less memory is charged to the budget.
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
    """Convert a finite JSON number to a float. Return None for booleans and all other values."""
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        return None
    try:
        result = float(value)
    except OverflowError:
        return None
    return result if math.isfinite(result) else None


def exact_sum(values: Iterable[float]) -> float:
    """Add floats with ``math.fsum``, and return infinity if the sum overflows.

    Unlike the built-in ``sum``, this function gives the same result in every Python version and for
    any order of the values.
    """
    try:
        return math.fsum(values)
    except (OverflowError, ValueError):
        return math.inf

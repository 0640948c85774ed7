"""Aligned text tables for the command line."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

TABLE = "|"
"""The label that marks a row of terminal output as a table line, which is never wrapped."""


def table(
    header: Sequence[str], rows: Iterable[Sequence[str]], right: Sequence[int] = ()
) -> list[tuple[str, str]]:
    """Format a table as (label, text) rows for terminal output.

    Returns an empty list if there are no rows. ``right`` lists the indexes of right-aligned
    columns.
    """
    lines = aligned([header, *rows], right)
    return [(TABLE, line) for line in lines] if lines[1:] else []


def aligned(rows: Sequence[Sequence[str]], right: Sequence[int] = ()) -> list[str]:
    """Return a line for each row, with aligned columns.

    Args:
        rows: cells; all rows have the same number.
        right: indexes of the columns to align to the right, as for numbers.
    """
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return [
        "  ".join(
            cell.rjust(width) if i in right else cell.ljust(width)
            for i, (cell, width) in enumerate(zip(row, widths, strict=True))
        ).rstrip()
        for row in rows
    ]

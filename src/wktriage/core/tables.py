"""Aligned text tables for the command line."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

TABLE = "|"
"""The label that marks a row of terminal output as a table line, which is never wrapped."""


def table(
    header: Sequence[str], rows: Iterable[Sequence[str]], right: Sequence[int] = ()
) -> list[tuple[str, str]]:
    """Format a table with aligned columns for terminal output.

    Each line is returned as a ``(TABLE, text)`` pair, where the ``TABLE`` label prevents line
    wrapping. ``right`` lists the indexes of the right-aligned columns. Returns an empty list if
    there are no rows.
    """
    lines = aligned([header, *rows], right)
    return [(TABLE, line) for line in lines] if lines[1:] else []


def aligned(rows: Sequence[Sequence[str]], right: Sequence[int] = ()) -> list[str]:
    """Format table rows as lines of text with aligned columns.

    Args:
        rows: The rows of the table. Every row must have the same number of cells.
        right: The indexes of the right-aligned columns.
    """
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return [
        "  ".join(
            cell.rjust(width) if i in right else cell.ljust(width)
            for i, (cell, width) in enumerate(zip(row, widths, strict=True))
        ).rstrip()
        for row in rows
    ]

"""Reads the table that ``go tool pprof -top`` prints. It has functions, but no stacks."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from wktriage.core.unwrap import unwrap
from wktriage.profiles.consumers import DOMINANT_SHARE
from wktriage.profiles.stacks import MODULE, Frame, frame

_VALUE = rb"(-?[\d.]{1,20}[^\s\d]{0,5}) +(-?\d{1,3}(?:\.\d{1,9})?(?:e-\d\d)?)%"
_ROW = re.compile(
    rb"\s*%s +\S{1,20}%% +%s +(\S.*?)(?: (\S+\.\w+)(?::(\d{1,9}))?)?"
    rb"(?: \((?:partial-)?inline\))?$" % (_VALUE, _VALUE)
)
_HEAD = re.compile(
    rb"\s*(?:Type: (\w{1,30})$|(?:File|Build ID|Time|Duration): |Showing |Dropped |flat +flat%)"
)


class TopRow(NamedTuple):
    """One row in the output of ``go tool pprof -top``.

    Attributes:
        frame: The function that the row describes.
        flat: The function's share of the total cost (0 to 1), excluding the functions it calls.
        cum: The function's share of the total cost (0 to 1), including the functions it calls.
        line: The line number of the row in the input.
    """

    frame: Frame
    flat: float
    cum: float
    line: int


class Table(NamedTuple):
    """The parsed output of ``go tool pprof -top``.

    Attributes:
        kind: The sample type, such as "cpu".
        rows: The rows of the table.
        lines: The numbers of the input lines that belong to the table.
    """

    kind: str
    rows: list[TopRow]
    lines: set[int]

    @property
    def responsible(self) -> TopRow | None:
        """The row of the function that most likely causes the program's cost, or None.

        The candidates are the program's own functions with a high cumulative cost. A function that
        does the work itself is preferred over its callers.
        """
        own = [row for row in self.rows if row.frame.own and row.cum > 0]
        least = DOMINANT_SHARE * max((row.cum for row in own), default=0)
        return min(
            (row for row in own if row.cum >= least),
            key=lambda row: (row.flat < row.cum / 2, row.cum),
            default=None,
        )


def parse(lines: Iterable[tuple[int, bytes]]) -> Table:
    """Parse the first ``pprof -top`` table in a sequence of ``(line_number, text)`` pairs.

    If the input contains no table, an empty table is returned.
    """
    kind, rows, numbers = "", list[TopRow](), set[int]()
    for number, line in lines:
        text = unwrap(line[:1000]).text.rstrip()
        if head := _HEAD.match(text):
            if rows:
                break
            kind = head[1].decode() if head[1] else kind
        elif b"%" in text and (row := _ROW.match(text)):
            function, file = (part.decode("utf-8", "replace") for part in (row[5], row[6] or b""))
            flat, cum = (min(1.0, max(0.0, float(row[n]) / 100)) for n in (2, 4))
            rows.append(
                TopRow(frame(function, file if row[7] else "", int(row[7] or 0)), flat, cum, number)
            )
            if not kind and row[3].endswith((b"s", b"B")):
                kind = "cpu" if row[3].endswith(b"s") else "inuse_space"
        else:
            continue
        numbers.add(number)
    # Without file names, dependencies can only be told from the program if the program is WuKongIM.
    if any(row.frame.function.startswith(MODULE) for row in rows):
        rows = [
            row._replace(frame=row.frame._replace(own=row.frame.function.startswith(MODULE)))
            for row in rows
        ]
    return Table(kind, rows, numbers if rows else set())

"""Defines the format in which the results of a scaling analysis are saved."""

from __future__ import annotations

import msgspec

from wktriage.core.model import Cited
from wktriage.diagnosis.findings.finding import MeterKind
from wktriage.diagnosis.text import show
from wktriage.request.dimensions import TEST_SIZE_FACTOR


class RunCitation(Cited):
    """A reference to a place in the evidence, with the id of the run that it is from."""

    bundle: str


class BlockCount(msgspec.Struct, frozen=True):
    """A block of code, and how often it ran on all nodes at each size."""

    first: int
    last: int
    counts: tuple[int, ...]


class GrowthEntry(msgspec.Struct, frozen=True):
    """The cost of a line of code at each size.

    ``values`` has one cost per size, in ``unit``. Counts of recurring work are scaled to a run that
    lasts ``seconds``. ``share`` is the fraction of this kind of cost that the line and its
    ``helpers`` cause at the largest size. For RPCs and commits, ``label`` names the service or
    store. If no function is known to make them, ``function`` is empty and ``line`` is 0.
    """

    kind: MeterKind
    function: str
    file: str
    line: int
    exponent: float
    expected_exponent: int
    values: tuple[float, ...]
    unit: str
    share: float
    text: str
    label: str = ""
    seconds: float | None = None
    helpers: tuple[str, ...] = ()
    lines: tuple[BlockCount, ...] = ()
    citations: tuple[RunCitation, ...] = ()

    @property
    def name(self) -> str:
        """The function and line for display, or the metric's label if there is no function."""
        position = f"{self.file.rpartition('/')[2]}:{self.line}"
        return f"{self.function.rpartition('/')[2]} ({position})" if self.function else self.label

    @property
    def weight(self) -> float:
        """The predicted cost at four times the largest tested size.

        The value is relative to the measured cost of all code. For example, 2.0 means that this
        line alone would cost twice as much as all code did in the largest run.
        """
        return float(self.share * TEST_SIZE_FACTOR**self.exponent)

    def at(self, ratio: float) -> float:
        """Predict the cost for a size that is ``ratio`` times the largest tested size."""
        return float(self.values[-1] * ratio**self.exponent)


class Fit(msgspec.Struct, frozen=True):
    """The saved result of analyzing how costs grow with the number of users or channels.

    Attributes:
        sizes: The tested sizes, such as 250, 1000 and 4000 users.
        findings: The costs that grow too quickly, starting with the worst.
        as_expected: A few costs that grow normally, for comparison.
        counted: Whether Go coverage counts were available for all runs.
        unknown: Descriptions of the costs that could not be measured.
    """

    sizes: tuple[int, ...]
    findings: tuple[GrowthEntry, ...]
    as_expected: tuple[GrowthEntry, ...]
    counted: bool
    unknown: tuple[str, ...]


def amount(value: float, unit: str) -> str:
    """Format a value with its unit, such as "2.7 million runs" or "3 MB per second"."""
    if unit.startswith("bytes"):
        return show(value, "bytes") + unit.removeprefix("bytes")
    words = ((1e12, " trillion"), (1e9, " billion"), (1e6, " million"))
    size, word = next((each for each in words if value >= each[0]), (1, ""))
    return f"{show(float(f'{value / size:.3g}'))}{word} {unit}"

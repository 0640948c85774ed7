"""Defines the format in which the results of a scaling analysis are saved."""

from __future__ import annotations

import msgspec

from wktriage.core.model import Cited
from wktriage.diagnosis.findings.finding import MeterKind
from wktriage.diagnosis.text import show
from wktriage.request.dimensions import TEST_SIZE_FACTOR


class RunCitation(Cited):
    """A reference to evidence from one of several runs. ``bundle`` is the id of the run."""

    bundle: str


class BlockCount(msgspec.Struct, frozen=True):
    """The execution counts of one block of Go code in a scaling test.

    Attributes:
        first: The first source line of the block.
        last: The last source line of the block.
        counts: One count for each tested workload size. Each count is the total for all nodes.
    """

    first: int
    last: int
    counts: tuple[int, ...]


class GrowthEntry(msgspec.Struct, frozen=True):
    """Describes how the cost of a line of code grows with a size, such as the number of users.

    Attributes:
        function: The name of the function. If the cost could not be attributed to a function, the
            name is empty and the line number is 0.
        exponent: The measured growth, where 1 is linear and 2 is quadratic.
        values: The cost at each tested size.
        unit: The unit of the costs.
        share: The fraction of the total cost that this line and its helper functions cause at the
            largest size.
        label: The name of the service or store, if the cost is a number of RPCs or commits.
        seconds: The run duration to which the counts of recurring work were normalized.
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

"""The types of ``critical_path`` in verdict.json. Times are seconds per message."""

from typing import NotRequired, TypedDict

from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import Measure


class PathTimes(TypedDict):
    """The mean latency of the slowest 2 % of the messages, and of all others (typical)."""

    typical: float
    slowest: float


class PathLine(TypedDict):
    """The time that a function spends on one kind of activity, and the line that takes longest.

    If function is empty, the entry is the total of this kind for all unlisted functions.
    """

    kind: PieceKind
    function: str
    file: str
    line: int
    now: PathTimes
    before: PathTimes | None


class ChangedWait(TypedDict):
    """A function whose mean time, tail time or number of waits changed.

    The measure "order" counts how often the function starts a step only after another has ended.
    """

    function: str
    kind: PieceKind
    measure: Measure
    before: float
    now: float


class JourneyPath(TypedDict):
    """The critical path of sends or of deliveries. The times of its lines sum to its latency.

    The field slower is true if the typical latency rose by more than the noise. A slower machine
    can also cause that.
    """

    journey: Journey
    messages: int
    now: PathTimes
    before: PathTimes | None
    slower: bool
    unknown_share: float
    lines: list[PathLine]
    changes: list[ChangedWait]


class CriticalPath(TypedDict):
    """The results from execution traces. The field unknown describes what they cannot show.

    covers_run is true if the paths explain the latency during the measurement. version_recognized
    is false if the traces show traffic but not the known server functions. clock_uncertainty is the
    possible error of a one-way network time after aligning traces from different hosts. If both
    sends and a link between nodes became slower, slower_network has the network time of a send
    before and now.
    """

    journeys: list[JourneyPath]
    covers_run: NotRequired[bool]
    version_recognized: NotRequired[bool]
    clock_uncertainty: NotRequired[float | None]
    slower_network: NotRequired[list[float] | None]
    unknown: list[str]

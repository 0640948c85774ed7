"""The types of ``critical_path`` in verdict.json. Times are seconds per message."""

from typing import NotRequired, TypedDict

from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import Measure


class PathTimes(TypedDict):
    """The mean time of the slowest 2 % of the messages, and that of the others."""

    typical: float
    slowest: float


class PathLine(TypedDict):
    """The time of one kind in a function, and the line with most of it.

    Without a function, it is that kind's time in all functions that are not listed.
    """

    kind: PieceKind
    function: str
    file: str
    line: int
    now: PathTimes
    before: PathTimes | None


class ChangedWait(TypedDict):
    """A function whose time, time in the slowest messages (tail), or count of waits changed.

    With "order", it counts how often the function starts a step only after another has ended.
    """

    function: str
    kind: PieceKind
    measure: Measure
    before: float
    now: float


class JourneyPath(TypedDict):
    """The critical path of sends or of deliveries. Its lines add up to its time.

    It is slower if the typical time rose beyond its scatter, which the machine can cause, too.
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
    """What execution traces show, and in sentences what they don't.

    Its paths cover the run if they account for the latency in the measured window. The
    server's version is not recognized if the traces show traffic without the known functions.
    If traces of different hosts were aligned, a one-way network time can be wrong by
    clock_uncertainty. If sends and a link between nodes became slower, slower_network has a send's
    network time before and now.
    """

    journeys: list[JourneyPath]
    covers_run: NotRequired[bool]
    version_recognized: NotRequired[bool]
    clock_uncertainty: NotRequired[float | None]
    slower_network: NotRequired[list[float] | None]
    unknown: list[str]

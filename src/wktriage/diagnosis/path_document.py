"""The types of ``critical_path`` in verdict.json. Times are seconds per message."""

from typing import NotRequired, TypedDict

from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import Measure


class PathTimes(TypedDict):
    """The mean time per message in seconds, for typical messages and for slow messages.

    Attributes:
        typical: The mean for the fastest 98 % of the messages.
        slowest: The mean for the slowest 2 % of the messages.
    """

    typical: float
    slowest: float


class PathLine(TypedDict):
    """The latency that a function adds through one activity, such as waiting for a lock.

    Attributes:
        kind: The activity.
        function: The name of the function. An entry with an empty name is the total for all
            functions that are not listed individually.
        line: The source line at which the function spends the most time on this activity.
        now: The times in this run.
        before: The times in the earlier reference run, if available.
    """

    kind: PieceKind
    function: str
    file: str
    line: int
    now: PathTimes
    before: PathTimes | None


class ChangedWait(TypedDict):
    """A change in how long or how often a function waits, compared with an earlier run.

    The ``measure`` field says which quantity changed:

    - "time" is the waiting time of a typical message, in seconds.
    - "tail" is the waiting time of a slow message, in seconds.
    - "count" is the number of waits per message.
    - "order" is the number of sequential (not parallel) requests per message.
    """

    function: str
    kind: PieceKind
    measure: Measure
    before: float
    now: float


class JourneyPath(TypedDict):
    """A breakdown of the send or delivery latency by function, based on Go execution traces.

    Attributes:
        journey: Whether the breakdown describes sends or deliveries.
        now: The latency in this run.
        before: The latency in the earlier reference run, if available.
        slower: Whether the typical latency rose by more than the measurement noise. The reason can
            be slower code or a slower machine.
        lines: The time spent in each function. These times add up to the latency.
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
    """The work and waits that determine message latency, according to Go execution traces.

    Attributes:
        journeys: The latency breakdowns for sends and for deliveries.
        covers_run: Whether the traces explain the latency that was measured during the run.
        version_recognized: False if the traces show traffic but lack the server functions that
            wktriage looks for.
        clock_uncertainty: The possible error of a one-way network time, in seconds. The error
            arises because traces from different hosts use different clocks.
        slower_network: The network time of a send in the earlier reference run and in this run. It
            is set only if sends became slower and a link between nodes also became slower.
        unknown: Descriptions of the information that the traces could not provide.
    """

    journeys: list[JourneyPath]
    covers_run: NotRequired[bool]
    version_recognized: NotRequired[bool]
    clock_uncertainty: NotRequired[float | None]
    slower_network: NotRequired[list[float] | None]
    unknown: list[str]

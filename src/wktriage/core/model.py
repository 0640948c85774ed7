"""The types that signals, rules, verdicts and reports share."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Annotated, TypedDict, cast

from msgspec import Meta

from wktriage.core.errors import UnknownSignalError
from wktriage.core.suggestions import did_you_mean

Value = float | int | bool | str | None


class Tri(Enum):
    """A truth value that can be YES, NO or UNKNOWN, as in Kleene's three-valued logic.

    A condition is UNKNOWN if the evidence that is needed to evaluate it is missing.
    """

    YES = "yes"
    NO = "no"
    UNKNOWN = "unknown"

    @classmethod
    def from_bool(cls, value: bool | None) -> Tri:
        """Map True/False/None to YES/NO/UNKNOWN."""
        return cls.UNKNOWN if value is None else cls.YES if value else cls.NO

    def __invert__(self) -> Tri:
        return {Tri.YES: Tri.NO, Tri.NO: Tri.YES, Tri.UNKNOWN: Tri.UNKNOWN}[self]


class Cited(TypedDict):
    """The JSON form of a citation, which points to the evidence that supports a statement."""

    file: Annotated[str, Meta(min_length=1)]
    sha256: Annotated[str, Meta(pattern="^[0-9a-f]{64}$")]
    line: Annotated[int, Meta(ge=1)] | None
    pointer: str | None
    series: str | None
    value: Value
    excerpt: Annotated[str, Meta(max_length=200)]


@dataclass(frozen=True)
class Citation:
    """A reference to the place in a bundle that supports a claim.

    Attributes:
        file: The path of the file, relative to the bundle.
        sha256: The hash of the file.
        line: The line number, starting at 1.
        pointer: A JSON pointer into the cited line, or into the whole file if no line is given.
        series: A Prometheus metric name with its labels, as written in the file.
        value: The value that was found at this place.
        excerpt: A short quotation from the file.
    """

    file: str
    sha256: str
    line: int | None = None
    pointer: str | None = None
    series: str | None = None
    value: Value = None
    excerpt: str = ""

    def as_dict(self) -> Cited:
        """Return the JSON form used in verdict.json."""
        return cast(Cited, dict(vars(self)))


@dataclass(frozen=True)
class Signal:
    """A named measurement that was calculated from a bundle, such as ``send_errors``.

    Attributes:
        name: The name of the signal.
        unit: The unit of the value.
        value: The measured value, or None if it is unknown.
        node: The name of the node, if the signal describes a single node.
        citations: The evidence for the value.
        since: The latest possible start time of the measured event (ISO 8601, UTC).
        since_not_before: The earliest possible start time of the event.
        why_unknown: The reason why the value is unknown.
        fact: Additional structured data, such as a forecast.
    """

    name: str
    unit: str
    value: Value
    node: str | None = None
    citations: tuple[Citation, ...] = ()
    since: str | None = None
    since_not_before: str | None = None
    why_unknown: str | None = None
    fact: object = None


@dataclass
class SignalSet:
    """Stores all signals (named measurements) that were calculated from one bundle.

    A signal is identified by its name and an optional node. ``names`` lists the valid signal names.
    Using any other name raises UnknownSignalError.
    """

    names: Collection[str]
    nodes: tuple[str, ...] = ()
    _index: dict[tuple[str, str | None], Signal] = field(default_factory=dict, repr=False)
    _by_node: dict[str, dict[str, Signal]] = field(default_factory=dict, repr=False)

    def add(self, signal: Signal) -> None:
        """Add one signal. Raises ValueError for a duplicate (name, node) pair."""
        self.require(signal.name)
        key = (signal.name, signal.node)
        if key in self._index:
            raise ValueError(f"signal {key} computed twice")
        self._index[key] = signal
        if signal.node is not None:
            self._by_node.setdefault(signal.name, {})[signal.node] = signal

    def get(self, name: str, node: str | None = None) -> Signal | None:
        """Return the signal with the given name and node, or None if it was not calculated."""
        self.require(name)
        return self._index.get((name, node))

    def value(self, name: str, node: str | None = None) -> Value:
        """Return the value of a signal, or None if the value is unknown."""
        signal = self.get(name, node)
        return signal.value if signal is not None else None

    def number(self, name: str, node: str | None = None) -> float | None:
        """Return the signal's value if it is a number, else None."""
        value = self.value(name, node)
        is_number = isinstance(value, int | float) and not isinstance(value, bool)
        return float(value or 0) if is_number else None

    def require(self, name: str) -> None:
        """Raise UnknownSignalError for a name that is not in the catalogue."""
        if name not in self.names:
            raise UnknownSignalError(f"unknown signal {name!r}{did_you_mean(name, self.names)}")

    def per_node(self, name: str) -> Mapping[str, Signal]:
        """Return a mapping from node names to each node's measurement of the given signal."""
        self.require(name)
        return self._by_node.get(name, {})

    def __iter__(self) -> Iterator[Signal]:
        return iter(self._index.values())

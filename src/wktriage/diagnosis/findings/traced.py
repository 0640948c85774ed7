"""Compares the execution traces of two runs to find where messages now wait longer."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from msgspec.structs import replace

from wktriage.bundle.message_paths import Traced
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.profiles import path_costs
from wktriage.profiles.critical_path import Journey
from wktriage.profiles.path_costs import PathChange, PathCosts

COVERED_SHARE = 0.6
"""Critical paths represent a run if they explain at least this share of its latency. Traces cover a
different period than the window, and latency varies by a third between such periods."""

LINK_SHARE_TOLERANCE = 0.2
"""Paths are only compared if the shares of latency that could not be followed across nodes differ
by at most this much."""

RATE_TOLERANCE = 1.5
"""Paths are only compared if the message rates differ by at most this factor, because batch sizes
and queue lengths depend on the load."""

Mismatch = Literal["nodes", "messages", "links", "load"]


def covers(traced: Traced, send: float | None, delivery: float | None) -> bool:
    """Return whether the execution traces account for most of the measured latency.

    ``send`` and ``delivery`` are the mean latencies in seconds. The delivery latency is only
    considered if deliveries were slow.

    Traces can miss part of the latency. For example, the slowdown may have ended before tracing
    began, or a message may take longer than the whole trace.
    """
    known = {name: costs.mean * (1 - costs.unknown_share) for name, costs in traced.costs.items()}
    late = delivery if delivery and delivery > SLOW_S else 0.0
    if not send or known.get("send", 0.0) < COVERED_SHARE * send:
        return False
    return known.get("delivery", 0.0) >= COVERED_SHARE * late


@dataclass(frozen=True)
class TracedPair:
    """The execution trace results of a run and, optionally, of an earlier run for comparison."""

    now: Traced
    reference: Traced | None = None

    @cached_property
    def mismatch(self) -> Mismatch | None:
        """The reason why the traces of the two runs cannot be compared, or None."""
        now, before = self.now, self.reference
        if before is None:
            return None
        if len(now.files) != len(before.files):
            return "nodes"
        if not self._in_both:
            return "messages"
        # A much slower build handles fewer messages and has different latency shares. These effects
        # must not prevent the comparison that would reveal the regression.
        slowed = any(path_costs.is_slower(*pair) for pair in self._in_both.values())
        took_longer = any(new.mean > old.mean for old, new in self._in_both.values())
        same_links = (now.one_clock, now.simultaneous) == (before.one_clock, before.simultaneous)
        shares = (abs(one.link_share - other.link_share) for one, other in self._in_both.values())
        if max(shares) > LINK_SHARE_TOLERANCE and not (took_longer and same_links):
            return "links"
        low, high = sorted((now.rate, before.rate))
        return "load" if high > RATE_TOLERANCE * low and not (slowed and low == now.rate) else None

    @property
    def compared(self) -> Mapping[Journey, tuple[PathCosts, PathCosts]]:
        """A mapping from "send" and "delivery" to their (old, new) latency breakdowns.

        The mapping is empty if the traces of the two runs cannot be compared.
        """
        return {} if self.mismatch else self._in_both

    @property
    def slower(self) -> list[Journey]:
        """The operations ("send" or "delivery") that became significantly slower."""
        return [journey for journey, pair in self.compared.items() if path_costs.is_slower(*pair)]

    @property
    def slower_network(self) -> tuple[float, float] | None:
        """The (old, new) network time per send in seconds, if the network became slower.

        The value is None unless both the send latency and the round-trip time between nodes rose.
        """
        was = self.reference.round_trip if self.reference else None
        if "send" not in self.slower or was is None:
            return None
        limit = path_costs.DRIFT_FACTOR * was + path_costs.LEAST_SECONDS
        before, now = (side.typical.seconds_of("network") for side in self.compared["send"])
        return (before, now) if (self.now.round_trip or 0) > limit and now > before else None

    @cached_property
    def grown(self) -> list[tuple[Journey, PathChange]]:
        """The waits that have increased since the reference run.

        Each function appears at most once. The most likely cause of the slowdown comes first.
        """
        return _unique_by_function(
            (journey, c) for journey, (more, _) in self._changes.items() for c in more
        )

    @cached_property
    def shrunk(self) -> list[tuple[Journey, PathChange]]:
        """The waits that have decreased since the reference run, with one entry per function."""
        return _unique_by_function(
            (journey, c) for journey, (_, less) in self._changes.items() for c in less
        )

    @cached_property
    def _changes(self) -> dict[Journey, tuple[list[PathChange], list[PathChange]]]:
        pairs = self.compared
        if self.reference and self.reference.defers_sends != self.now.defers_sends:
            # Consecutive requests are only counted within a goroutine, and a deferred send has two.
            pairs = {name: (_without_order(a), _without_order(b)) for name, (a, b) in pairs.items()}
        return {journey: path_costs.changed(*pair) for journey, pair in pairs.items()}

    @cached_property
    def _in_both(self) -> dict[Journey, tuple[PathCosts, PathCosts]]:
        before = self.reference.costs if self.reference else {}
        return {
            journey: (path_costs.under_new_names(before[journey], now), now)
            for journey, now in self.now.costs.items()
            if journey in before
            if min(before[journey].messages, now.messages) >= path_costs.LEAST_MESSAGES
        }


def _without_order(costs: PathCosts) -> PathCosts:
    return replace(costs, typical=replace(costs.typical, in_a_row=[]))


def _unique_by_function(
    found: Iterable[tuple[Journey, PathChange]],
) -> list[tuple[Journey, PathChange]]:
    first: dict[str, tuple[Journey, PathChange]] = {}
    for journey, change in sorted(found, key=lambda each: each[1].rank):
        first.setdefault(change.place.function, (journey, change))
    return list(first.values())

"""Determines which success criteria a run failed and how many messages were affected.

A symptom is a problem that clients notice. A busy host alone is therefore not a symptom.

Each symptom is measured as a fraction of the messages that the load generator was asked to send:

- ``failed_sends``: The send failed.
- ``failed_receives``: The message was sent but did not arrive.
- ``displaced``: The message was not sent, because earlier failures blocked the load generator.
- ``not_sent``: The message was not sent for any other reason.
- ``slow``: The message took longer than the criteria allow.

The first three symptoms count as failures. Failures are the main symptom if they account for at
least half of the affected messages.

Failures block the load generator because it limits the number of messages in flight. A failed
message stays in flight for :data:`SENDACK_TIMEOUT_S`, so the number of displaced messages can be
estimated with Little's law. The estimate can be too low, so it is raised for intervals in which
most attempts failed.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final, Literal

from wktriage.bundle.client_events import HISTORY
from wktriage.bundle.readers.gate import LATENCY_CRITERIA
from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import predicates, signals
from wktriage.diagnosis.document import Impact
from wktriage.diagnosis.predicates import kleene_and, kleene_or
from wktriage.diagnosis.signals.accounting import LATE_SECONDS
from wktriage.diagnosis.signals.deliveries import LOST, REPEATED, UNROUTED
from wktriage.diagnosis.signals.presence import STRAY_SHARE
from wktriage.diagnosis.signals.verification import ANOMALIES, OVER_LIMIT, has_history

SENDACK_TIMEOUT_S = 5.0
"""How long a failed message counts as in flight, in seconds: the simulator's timeout for a sendack
and for a receive (WuKongIM, internal/bench/workload/person.go, defaultWorkloadTimeout)."""

FAILED_SENDS: Final = "failed_sends"
FAILED_RECEIVES: Final = "failed_receives"
DISPLACED, NOT_SENT, SLOW = "displaced", "not_sent", "slow"
FAILURES = (FAILED_SENDS, FAILED_RECEIVES, DISPLACED)

SymptomKind = Literal[
    "failed_sends",
    "failed_receives",
    "capacity",
    "deliveries",
    "miscounted_deliveries",
    "anomaly",
    "recovery",
    "none",
    "unknown",
    "no_impact",
    "any",
]
CAPACITY: Final = "capacity"
"""``not_sent`` and ``slow`` together: too few or too slow messages, but not because of failures."""
DELIVERIES: Final = "deliveries"
"""Sends meet their criteria, but the servers deliver them late."""
MISCOUNTED: Final = "miscounted_deliveries"
"""Sends meet their criteria and deliveries are on time, but some are lost or duplicated."""
ANOMALY: Final = "anomaly"
"""The load meets its criteria, but the verifying client found an anomaly."""
RECOVERY: Final = "recovery"
"""The cluster did not recover from a requested fault within the limit."""
NO_IMPACT: Final = "no_impact"
"""The criteria are met, so a cause that holds had no effect on them (yet)."""
ANY: Final = "any"
"""For causes that make the run invalid, whatever the symptom is."""

_KINDS = {
    "send_errors": FAILED_SENDS,
    "send_error_ratio": FAILED_SENDS,
    "sendack_errors": FAILED_SENDS,
    "connect_error_ratio": FAILED_SENDS,
    "recv_errors": FAILED_RECEIVES,
    "recv_error_ratio": FAILED_RECEIVES,
    "achieved_rate_ratio": NOT_SENT,
    "worst_achieved_rate_ratio": NOT_SENT,
    "client_unsent_ratio": NOT_SENT,
    "client_latency_p99": SLOW,
    "client_receive_p99": SLOW,
    "send_server_latency_p99": SLOW,
    "send_server_latency_mean": SLOW,
    "gate_failed_operations": FAILED_SENDS,
    "gate_drained": NOT_SENT,
    **dict.fromkeys((*LATENCY_CRITERIA, "gate_latency_breaches"), SLOW),
}
"""The kind of symptom for each signal whose criterion is missed."""

_HALF = 0.5

_DELIVERY_CRITERIA = (
    # These two signals already exclude deliveries that may be in flight.
    {"signal": LOST, "op": "==", "value": 0},
    {"signal": REPEATED, "op": "==", "value": 0},
    # A healthy cluster needs 5 ms, or up to 0.2 s on a CPU-saturated host.
    {"signal": "delivery_delay", "op": "<=", "value": LATE_SECONDS},
    # In a healthy cluster, less than 1 % of the deliveries await their acknowledgement.
    {"signal": "deliveries_unacknowledged_ratio", "op": "<=", "value": 0.1},
)
_ALL_ROUTED = {"signal": UNROUTED, "op": "<=", "value": STRAY_SHARE}
_ANY_RECEIVER = {"signal": "deliveries_per_message", "op": ">=", "value": 0.5}
"""Fallback criteria for runs in which lost deliveries cannot be counted. Every message of the
simulator has at least one receiver."""

MISCOUNTS = frozenset({LOST, REPEATED, UNROUTED, "deliveries_per_message"})
"""The signals whose criteria show that deliveries were lost or duplicated."""


@dataclass(frozen=True)
class Symptom:
    """The problems that clients noticed during a run, such as failed or slow sends.

    Attributes:
        criteria: Whether the run met the scenario's success criteria.
        missed: Whether each kind of problem was severe enough to fail a criterion.
        shares: The fraction of messages that each kind of problem affected, or None if unknown.
        dominant: Whether each kind of problem is the main symptom.
        signs: The names of the signals that failed the scenario's criteria.
        at_gateways: Whether server metrics were used because no load generator ran.
        deliveries: The names of the signals that failed :func:`delivery_criteria`.
        client: The names of the signals that failed :func:`client_criteria`.
    """

    criteria: Tri
    missed: Mapping[str, Tri]
    shares: Mapping[str, float | None]
    dominant: Mapping[SymptomKind, Tri]
    signs: tuple[str, ...] = ()
    since: str | None = None
    since_not_before: str | None = None
    at_gateways: bool = False
    deliveries: tuple[str, ...] = ()
    client: tuple[str, ...] = ()

    @property
    def kind(self) -> SymptomKind:
        """The main problem that clients noticed, such as "failed_sends".

        A failure of the scenario's own criteria takes priority over problems found by the delivery
        checks or the verifying client. The value is "none" if no problem was found, and "unknown"
        if the main problem cannot be determined.
        """
        if self.criteria is Tri.YES:
            if MISCOUNTS.intersection(self.deliveries) and "delivery_delay" not in self.deliveries:
                return MISCOUNTED
            if self.client and not self.deliveries:
                return ANOMALY if set(self.client).intersection(ANOMALIES) else RECOVERY
            return DELIVERIES if self.deliveries else "none"
        otherwise: SymptomKind = ANOMALY if any(map(_is_of_client, self.signs)) else "unknown"
        return next((name for name, tri in self.dominant.items() if tri is Tri.YES), otherwise)

    def as_dict(self) -> Impact:
        """Return the ``symptom`` part of verdict.json."""
        return {
            "kind": self.kind,
            "missed": [kind for kind, tri in self.missed.items() if tri is Tri.YES],
            "signs": [*self.signs, *self.deliveries, *self.client],
            "shares": dict(self.shares),
            "since": self.since,
            "since_not_before": self.since_not_before,
        }


def find_symptom(signal_set: SignalSet, success: Mapping[str, Any]) -> Symptom:
    """Compare a run's measurements with its success criteria, and return the problems found.

    If a fault was injected, slow and failed sends are expected. In that case, only the criteria
    from :func:`client_criteria` are checked.
    """
    client = _signs(client_criteria(signal_set, success), signal_set)
    if signal_set.value("fault_took_effect"):
        unaffected = dict.fromkeys((FAILED_SENDS, FAILED_RECEIVES, NOT_SENT, SLOW), Tri.NO)
        return Symptom(Tri.YES, unaffected, {}, {}, client=client)
    missed = {
        kind: _missed(kind, success, signal_set)
        for kind in (FAILED_SENDS, FAILED_RECEIVES, NOT_SENT, SLOW)
    }
    at_gateways = any(leaf["signal"] == "sendack_errors" for leaf in leaves(success))
    shares = (_shares_at_gateways if at_gateways else _shares)(missed, signal_set)
    failures, capacity = _dominant_group(missed, shares)
    receives = _receives_dominate(missed, signal_set)
    onset = signal_set.get("onset_seen")
    dated = onset if onset is not None and onset.value is True else None
    return Symptom(
        _met(success, signal_set),
        missed,
        shares,
        {
            FAILED_SENDS: kleene_and([failures, ~receives]),
            FAILED_RECEIVES: kleene_and([failures, receives]),
            CAPACITY: capacity,
        },
        _signs(success, signal_set),
        dated.since if dated else None,
        dated.since_not_before if dated else None,
        at_gateways,
        _signs(delivery_criteria(signal_set), signal_set),
        client,
    )


def all_criteria(signal_set: SignalSet, success: Mapping[str, Any]) -> dict[str, Any]:
    """Combine a scenario's success criteria with the built-in delivery and client criteria.

    If a fault was injected, only the criteria for the verifying client are returned.
    """
    of_client = client_criteria(signal_set, success)
    if signal_set.value("fault_took_effect"):
        return of_client
    return {"all": [success, delivery_criteria(signal_set), of_client]}


def client_criteria(signal_set: SignalSet, success: Mapping[str, Any]) -> dict[str, Any]:
    """Return the success criteria for the messages that the verifying client recorded.

    The client must find no anomalies, such as lost messages. If a fault was injected, the cluster
    must also recover in time and meet any client criteria in ``success``. If the client recorded
    nothing, the list of criteria is empty.
    """
    if not has_history(signal_set):
        return {"all": []}
    criteria: list[Mapping[str, Any]] = [
        {"signal": name, "op": "==", "value": 0} for name in ANOMALIES
    ]
    if signal_set.value("fault_took_effect"):
        criteria.append({"signal": OVER_LIMIT, "op": "==", "value": 0})
        criteria += (leaf for leaf in leaves(success) if _is_of_client(leaf["signal"]))
    return {"all": criteria}


def unknown_client_signals(signal_set: SignalSet, success: Mapping[str, Any]) -> list[str]:
    """Return the verifying client's signals whose criteria in ``success`` cannot be evaluated."""
    of_client = (leaf for leaf in leaves(success) if _is_of_client(leaf["signal"]))
    return [leaf["signal"] for leaf in of_client if _met(leaf, signal_set) is Tri.UNKNOWN]


def delivery_criteria(signal_set: SignalSet) -> dict[str, Any]:
    """Return the success criteria for message delivery, which apply to every scenario.

    Deliveries must not be lost, duplicated or late. If losses cannot be counted directly, extra
    criteria look for indirect signs of loss, such as connected users without a presence route.
    """
    if signal_set.value(LOST) is not None:
        return {"all": [*_DELIVERY_CRITERIA]}
    simulated = signal_set.value("verify_recv_on") is not None and signal_set.value("workload_ran")
    return {"all": [*_DELIVERY_CRITERIA, _ALL_ROUTED, *([_ANY_RECEIVER] if simulated else [])]}


def _is_of_client(signal: str) -> bool:
    return bool(signals.catalogue()[signal]["source"] == HISTORY)


def leaves(tree: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield each individual comparison from criteria that are nested with "all" and "any"."""
    if "signal" in tree:
        yield tree
    for form in ("all", "any"):
        for child in tree.get(form, ()):
            yield from leaves(child)


def _signs(success: Mapping[str, Any], signal_set: SignalSet) -> tuple[str, ...]:
    """Return the signals with a missed criterion."""
    return tuple(leaf["signal"] for leaf in leaves(success) if _met(leaf, signal_set) is Tri.NO)


def _missed(kind: str, success: Mapping[str, Any], signal_set: SignalSet) -> Tri:
    """Return whether a criterion of that kind is missed; NO if the scenario has none."""
    of_kind = (leaf for leaf in leaves(success) if _KINDS.get(leaf["signal"]) == kind)
    return ~kleene_and([_met(leaf, signal_set) for leaf in of_kind])


def _met(criteria: Mapping[str, Any], signal_set: SignalSet) -> Tri:
    return predicates.parse(criteria, "success", signals.catalogue()).evaluate(signal_set).tri


def _shares(missed: Mapping[str, Tri], signal_set: SignalSet) -> dict[str, float | None]:
    sent = signal_set.number("achieved_rate_ratio")
    failed = _failed_share("send_errors", "send_error_ratio", sent, signal_set)
    lost = _failed_share("recv_errors", "recv_error_ratio", sent, signal_set)
    gap = None if sent is None or failed is None else max(0.0, 1 - sent - failed)
    displaced = _displaced(failed, lost, gap, signal_set)
    not_sent: float | None = 0.0
    if missed[NOT_SENT] is not Tri.NO:
        not_sent = None if gap is None or displaced is None else gap - displaced
        # If the mean rate is sufficient, count the shortfall of the worst interval.
        worst = signal_set.number("worst_achieved_rate_ratio")
        intervals = signal_set.number("counter_intervals")
        if not_sent is not None and not_sent < 0.05 and worst is not None and intervals:
            not_sent = max(not_sent, (1 - worst) / intervals - (failed or 0.0) - (displaced or 0.0))
    return {
        FAILED_SENDS: failed,
        FAILED_RECEIVES: lost,
        DISPLACED: displaced,
        NOT_SENT: not_sent,
        SLOW: _slow(missed[SLOW], failed, sent, signal_set),
    }


def _shares_at_gateways(
    missed: Mapping[str, Tri], signal_set: SignalSet
) -> dict[str, float | None]:
    """Return the share of messages with each kind of symptom, for a cluster without a simulator.

    The offered load is unknown there, so these are shares of the sends that reached a gateway.
    """
    failed = signal_set.number("sendack_error_ratio")
    shares: dict[str, float | None] = dict.fromkeys((FAILED_RECEIVES, DISPLACED, NOT_SENT), 0.0)
    return {**shares, FAILED_SENDS: failed, SLOW: _slow(missed[SLOW], failed, 1.0, signal_set)}


def _failed_share(
    count: str, ratio: str, sent: float | None, signal_set: SignalSet
) -> float | None:
    """Return failed messages as a share of the offered ones, from counts or else their ratio."""
    failures = signal_set.number(count)
    if failures == 0:
        return 0.0
    messages = signal_set.number("messages_sent")
    if failures is not None and messages and sent is not None:
        return failures / messages * sent
    share = signal_set.number(ratio)
    if share is None or sent is None or share >= 1:
        return share
    return sent * share / (1 - share)


def _displaced(
    failed: float | None, lost: float | None, gap: float | None, signal_set: SignalSet
) -> float | None:
    """Return the share of the offered messages that were not sent because of earlier failures."""
    verified = signal_set.value("verify_recv_on") is True
    if failed is None or gap is None or (verified and lost is None):
        return None
    holding = failed + (lost or 0.0 if verified else 0.0)
    # The gate sends at its rate however many messages are in flight.
    if holding == 0 or gap == 0 or signal_set.value("gate_passed") is not None:
        return 0.0
    offered, limit, lower_bound = (
        signal_set.number(name)
        for name in ("offered_rate", "in_flight_limit", "unsent_beside_failures_ratio")
    )
    if offered is None or not limit:
        return None
    return min(gap, max(holding * SENDACK_TIMEOUT_S * offered / limit, lower_bound or 0.0))


def _slow(
    missed: Tri, failed: float | None, sent: float | None, signal_set: SignalSet
) -> float | None:
    """Return the share of the offered messages that were sent, but slowly."""
    if missed is Tri.NO:
        return 0.0
    share = signal_set.number("sends_slow_share")
    if share is None or sent is None:
        return None
    # Sends that time out are also slow, but they already count as failed.
    return max(0.0, share * sent - (failed or 0.0))


def _dominant_group(
    missed: Mapping[str, Tri], shares: Mapping[str, float | None]
) -> tuple[Tri, Tri]:
    """Return whether failures dominate the symptom, and whether slow or unsent messages do."""
    errors = kleene_or([missed[FAILED_SENDS], missed[FAILED_RECEIVES]])
    other = kleene_or([missed[NOT_SENT], missed[SLOW]])
    if errors is Tri.YES and other is Tri.YES:
        most = _failures_dominate(shares)
        return most, ~most
    # Only one of them is known to exist, so it dominates.
    if errors is Tri.YES:
        return Tri.YES, Tri.NO if other is Tri.NO else Tri.UNKNOWN
    return errors, kleene_and([~errors, other])


def _receives_dominate(missed: Mapping[str, Tri], signal_set: SignalSet) -> Tri:
    """Return whether the failures are mainly of receives, and not of sends.

    Their counts are only compared if the criteria of both may have been missed.
    """
    if Tri.NO in (missed[FAILED_SENDS], missed[FAILED_RECEIVES]):
        return missed[FAILED_RECEIVES]
    received, failed = signal_set.number("recv_errors"), signal_set.number("send_errors")
    return Tri.from_bool(None if received is None or failed is None else received > failed)


def _failures_dominate(shares: Mapping[str, float | None]) -> Tri:
    """Return whether failures are at least half of the impact on users.

    Each unknown share is tried at its minimum and its maximum. The result is only known if both
    extremes give the same answer.
    """
    left = max(0.0, 1 - exact_sum(share for share in shares.values() if share is not None))

    def answer(unknown_failures: float, unknown_rest: float) -> bool:
        failures = exact_sum(_or(shares[kind], unknown_failures) for kind in FAILURES)
        rest = exact_sum(_or(shares[kind], unknown_rest) for kind in (NOT_SENT, SLOW))
        return failures > 0 and failures >= _HALF * (failures + rest)

    least, most = answer(0.0, left), answer(left, 0.0)
    return Tri.from_bool(least if least == most else None)


def _or(share: float | None, unknown: float) -> float:
    return unknown if share is None else share

"""Describes the delivery counts for verdict.json, using the templates in deliveries.yml."""

from __future__ import annotations

from itertools import pairwise
from math import isinf

from wktriage.bundle.bundle import Bundle
from wktriage.core.times import iso
from wktriage.diagnosis.document import (
    CountedStep,
    DeliveryAccount,
    DeliveryStep,
    MiscountedStep,
    MissingRoutes,
)
from wktriage.diagnosis.signals import presence
from wktriage.diagnosis.signals.accounting import STEPS, MessageAccount, Miscount
from wktriage.diagnosis.signals.deliveries import cite_counts, cite_step, read_deliveries
from wktriage.verdict.wording.templates import say

MOVES_SHOWN = 2


def document(bundle: Bundle) -> DeliveryAccount:
    """Build the ``deliveries`` section of verdict.json.

    The section counts the deliveries at each step on the way to the recipients. It also reports
    where deliveries were lost or duplicated.
    """
    _, account, outage = read_deliveries(bundle)
    miscounts = [*account.lost, *account.repeated] if account else []
    return {
        "acknowledged": round(account.balance.acknowledged) if account else None,
        "steps": [_step(bundle, account, step) for step in STEPS] if account else [],
        "miscounts": [_miscount(bundle, each) for each in miscounts],
        "missing_routes": outage and _routes(bundle, outage),
    }


def _step(bundle: Bundle, account: MessageAccount, step: DeliveryStep) -> CountedStep:
    balance = account.balance
    previous = {later: earlier for earlier, later in pairwise(balance.deliveries)}.get(step)
    difference = tolerance = None
    if previous is not None:
        difference = round(balance.difference(previous, step))
        fewer, more = balance.tolerance(previous, step)
        limit = more if difference > 0 and not isinf(more) else fewer
        tolerance = None if isinf(limit) else round(limit)
    wrong = any(each.step == step for each in account.miscounts)
    checked = previous is not None and step not in account.unchecked
    counted = step in balance.deliveries
    return {
        "step": step,
        "title": say("step_title", step=step, all_online=balance.all_online),
        "deliveries": round(balance.deliveries[step]) if counted else None,
        "difference": difference,
        "tolerance": tolerance,
        "adds_up": not wrong if checked else None,
        "citations": [c.as_dict() for c in cite_step(bundle, account, step) if counted],
    }


def _miscount(bundle: Bundle, miscount: Miscount) -> MiscountedStep:
    start, end = bundle.window or (0.0, 0.0)
    seconds = [round(moment - start) for moment in (miscount.since, miscount.until)]
    whole_window = seconds == [0, round(end - start)]
    return {
        "kind": "lost" if miscount.difference < 0 else "repeated",
        "step": miscount.step,
        "deliveries": round(abs(miscount.difference)),
        "share": miscount.share,
        "node": miscount.node,
        "since": iso(miscount.since),
        "until": iso(miscount.until),
        "text": say("miscount_in_window", miscount=miscount, seconds=seconds, whole=whole_window),
    }


def _routes(bundle: Bundle, outage: presence.Outage) -> MissingRoutes:
    moves = presence.moves_behind(bundle, outage)
    citations = cite_counts(bundle, outage.worst, "routes")[:3]
    citations += [bundle.cite(presence.CLUSTER_VIEWS, line=m.line) for m in moves[:MOVES_SHOWN]]
    return {
        "users": round(outage.users),
        "connected": round(outage.connected),
        "moved_slots": sorted({move.slot for move in moves}),
        "back": iso(outage.back),
        "text": say("missing_routes", outage=outage, moves=moves),
        "citations": [citation.as_dict() for citation in dict.fromkeys(citations)],
    }

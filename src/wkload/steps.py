"""Chooses the message rates for a capacity search and combines the workers' measurements.

A *step* is a few seconds of load at one rate. The search doubles the rate until a step fails, and
then bisects at the geometric mean. In this example, a step fails if its p99 latency exceeds 0.2 s:

>>> plan = {"p99": 0.2, "max_rate": 1000, "confirm": False}
>>> def step(rate, p99):
...     usual = {"lost": [], "drained": True, "doubtful": False}
...     return dict(usual, offered_rate=rate, sendack={"p99": p99}, passed=p99 <= 0.2)
>>> steps = [step(100, 0.04), step(200, 0.1), step(400, 0.9), step(283, 0.4)]
>>> [next_rate(steps[:done], 100.0, plan) for done in range(5)]
[100.0, 200.0, 400.0, 283.0, 100.0]

The last step repeats a low rate to check that the cluster has recovered from the overload.
Interpolating between the steps gives a capacity of 238 messages/s. The longer measurement that
follows the steps uses a slightly lower rate:

>>> window_rate(steps, plan)
214.0
"""

from __future__ import annotations

import math
from typing import Any, Dict

Document = Dict[str, Any]

MOST_STEPS = 16
# A confirming run uses small rate changes for this many steps, because the limit should be near.
NEAR_STEPS = 4
# Bisection stops at this ratio between the failed and the passed rate. The limit is then
# interpolated from their latencies.
FINAL_GAP_RATIO = 1.45
# The target ratio between the upper and lower bound, chosen to stay within 1.25 after rounding.
BRACKET_RATIO = 1.237
# The fraction of the offered messages that must be sent. Data files refer to it as $offer_met.
OFFER_MET_SHARE = 0.952
ERRORS_KEPT = 3


def rate_of(step: Document) -> float:
    """Return the target rate of a load step, in messages per second."""
    return float(step["offered_rate"])


def ends(steps: list[Document]) -> tuple[Document | None, Document | None]:
    """Return the two load steps ``(low, high)`` between which the cluster's capacity lies.

    ``low`` is the passing step with the highest rate. ``high`` is the failing step with the next
    higher rate. Either value is None if there is no such step.
    """
    low = max((step for step in steps if step["passed"]), key=rate_of, default=None)
    above = [step for step in steps if low is None or rate_of(step) > rate_of(low)]
    return low, min(above, key=rate_of, default=None)


def after_overload(steps: list[Document]) -> list[Document]:
    """Return the load steps that ran after the cluster's heaviest overload.

    The heaviest overload is the step with the highest rate. If that step passed, the list is empty.
    """
    highest = max(reversed(steps), key=rate_of)
    return [] if highest["passed"] else steps[[s is highest for s in steps].index(True) + 1 :]


def next_rate(steps: list[Document], first: float, plan: Document) -> float | None:
    """Return the rate for the next step of a capacity search, or None if the search is over.

    Rates are in messages per second. The search works as follows:

    1. Start at the rate ``first``.
    2. Raise or lower the rate until one step has passed and another has failed. The first failure
       can be retried if it looks like a brief stall.
    3. Bisect between the passing rate and the failing rate.
    4. If no step has passed since the overload, try a low rate to check for recovery.

    If ``plan["confirm"]`` is true, the search verifies an earlier estimate. It then starts with
    smaller rate changes and skips the recovery check.

    The search ends early if a worker stops responding or a step leaves a backlog of messages.
    """
    if not steps:
        return first
    last, confirm = steps[-1], plan["confirm"]
    if len(steps) >= MOST_STEPS or last["lost"] or not last["drained"]:
        return None
    low, high = ends(steps)
    # A single stall can fail a short step, and would send the search far astray.
    only_failure = sum(not step["passed"] for step in steps) == 1
    if last["doubtful"] and only_failure and not (confirm and low):
        return rate_of(last)
    stride = BRACKET_RATIO if confirm and len(steps) <= NEAR_STEPS else 2.0
    if high is None:
        if last["passed"] and last["sendack"]["p99"] > plan["p99"] / 2:
            # Latency grows faster than the rate here, so twice the rate would only be an overload.
            stride = min(stride, math.sqrt(2))
        more = min(_rounded(stride * rate_of(low or last)), plan["max_rate"])
        return more if more > rate_of(low or last) else None
    if low is None:
        return _rounded(rate_of(high) / stride) if rate_of(high) > first / 8 else None
    if rate_of(high) / rate_of(low) > (1.01 * BRACKET_RATIO if confirm else FINAL_GAP_RATIO):
        return _rounded(math.sqrt(rate_of(low) * rate_of(high)))
    # A step must pass after the overload. Otherwise later failures could be its after-effects.
    easiest = min(rate_of(step) for step in steps if step["passed"])
    shown = any(step["passed"] or rate_of(step) == easiest for step in after_overload(steps))
    return None if confirm or shown else easiest


def recovered(steps: list[Document], plan: Document) -> bool | None:
    """Return whether the cluster recovered from the heaviest overload of a capacity search.

    The cluster has recovered if a later step passed and the last step left no backlog. The result
    is None if the search did not test recovery.
    """
    low, high = ends(steps)
    if low is None or high is None or plan["confirm"] or steps[-1]["lost"]:
        return None
    return bool(steps[-1]["drained"]) and any(step["passed"] for step in after_overload(steps))


def counted(steps: list[Document], plan: Document) -> list[Document]:
    """Return copies of the load steps with an added boolean key, ``counts``.

    ``counts`` is false for a failed step that says nothing about the cluster's capacity. This
    happens in two cases:

    - Another step passed at the same rate.
    - The step ran after an overload from which the cluster did not recover.
    """
    passed = {rate_of(step) for step in steps if step["passed"]}
    damaged = after_overload(steps) if recovered(steps, plan) is False else []
    return [
        dict(step, counts=step["passed"] or not (rate_of(step) in passed or step in damaged))
        for step in steps
    ]


def window_rate(steps: list[Document], plan: Document) -> float:
    """Choose the rate, in messages per second, for the measurement after a capacity search.

    The rate is normally 10 % below the estimated capacity, because a run right at the capacity
    would pass or fail by chance. If ``plan["confirm"]`` is true, the failing rate just above the
    capacity is used instead.
    """
    low, high = ends(steps)
    if low is None or high is None or plan["confirm"]:
        return rate_of(high or low or steps[-1])
    below, above = low["sendack"]["p99"], (high["sendack"] or {}).get("p99", 0.0)
    share = 0.5
    if above > plan["p99"] > below > 0:
        share = math.log(plan["p99"] / below) / math.log(above / below)
    return _rounded(
        rate_of(low) * (rate_of(high) / rate_of(low)) ** share / math.sqrt(BRACKET_RATIO)
    )


def _rounded(rate: float) -> float:
    return float(f"{rate:.3g}")


def evaluate_step(step: Document, p99: float) -> Document:
    """Return the step with the keys ``passed`` and ``doubtful`` added.

    A step passes if it sent at least ``OFFER_MET_SHARE`` of its messages, met the ``p99`` limit (in
    seconds), and finished without errors or a backlog. A failure is doubtful if only the p99 was
    too high while the median was low, which suggests a single stall.
    """
    carried = step["sent"] >= OFFER_MET_SHARE * (step["sent"] + step["unsent"])
    clean = carried and not (step["send_errors"] or step["recv_errors"] or step["lost"])
    latency = step["sendack"] if clean and step["drained"] else None
    passed = bool(latency and latency["p99"] <= p99)
    doubtful = bool(latency and not passed and latency["p50"] <= p99 / 4)
    return dict(step, passed=passed, doubtful=doubtful)


def measured(series: Document, *names: str) -> list[Any]:
    """Return the values of the named metrics from a wkbench worker, excluding the warm-up.

    ``series`` maps keys such as ``logical_sent_total{phase=run}`` to their values.
    """
    return [v for key, v in series.items() if key.partition("{")[0] in names and "phase=run" in key]


def latency(parts: list[Document]) -> Document | None:
    """Merge several latency summaries into one, or return None if they contain no samples.

    Percentiles cannot be merged exactly, so the result uses the highest p50 and the highest p99.
    All latencies are in seconds.
    """
    count = sum(part["count"] for part in parts)
    if not count:
        return None
    joined = {name: max(part[name + "_seconds"] for part in parts) for name in ("p50", "p99")}
    return dict(joined, count=count, mean=sum(part["sum_seconds"] for part in parts) / count)


def summary(snapshots: list[Document]) -> Document:
    """Combine the ``/v1/metrics`` responses of workers. Each retry counts as a failed send."""

    def total(*names: str) -> int:
        return sum(sum(measured(each.get("counters") or {}, *names)) for each in snapshots)

    def times(kind: str) -> Document | None:
        names = [f"{channel}_{kind}_latency_seconds" for channel in ("person", "group")]
        return latency([h for s in snapshots for h in measured(s.get("histograms") or {}, *names)])

    def connects(result: str) -> int:
        name = f"connect_{result}_total"
        return sum((each.get("counters") or {}).get(name, 0) for each in snapshots)

    sendack = times("send")
    # The logical counters only exist with retries.
    begun = total("logical_sent_total") or total("workload_scheduler_dispatched_total")
    failed = total("person_send_error_total", "group_send_error_total")
    messages = (error["message"] for each in snapshots for error in each.get("errors") or ())
    return {
        "sent": sendack["count"] if sendack else 0,
        "unsent": max(0, total("workload_scheduler_planned_total") - begun),
        "send_errors": total("retry_attempt_total")
        + max(failed, total("logical_terminal_error_total")),
        "recv_errors": total("person_recv_error_total", "group_recv_error_total"),
        "connects": connects("attempt"),
        "connect_errors": connects("error"),
        "errors": list(dict.fromkeys(message[:300] for message in messages))[:ERRORS_KEPT],
        "sendack": sendack,
        "receive": times("recv"),
    }


def outcome(snapshots: dict[str, Document | None], rate: float, seconds: float) -> Document:
    """Combine the workers' metrics for one period of load into an entry for load.json.

    Args:
        snapshots: The metrics of each worker, keyed by worker name. The value is None for a worker
            that stopped responding.
        rate: The target rate, in messages per second.
        seconds: The duration of the load.
    """
    known = {name: each for name, each in snapshots.items() if each is not None}
    return {
        **summary(list(known.values())),
        "offered_rate": rate,
        "seconds": seconds,
        "lost": [name for name in snapshots if name not in known],
        "workers": {name: summary([each]) for name, each in known.items()},
    }

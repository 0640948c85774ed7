"""Computes signals from the load generator's status, such as send rates and error counts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from wkload.steps import OFFER_MET_SHARE
from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.bundle.readers.status import Sample
from wktriage.bundle.readers.usage import SIM
from wktriage.core.durations import parse_duration, parse_rate
from wktriage.core.model import Citation
from wktriage.diagnosis.signals import client
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_run, ratio, within
from wktriage.diagnosis.signals.deliveries import LOST, REPEATED
from wktriage.diagnosis.signals.verification import ANOMALIES, OVER_LIMIT
from wktriage.diagnosis.text import clean
from wktriage.request.workload import STATUS_NAMES

PUBLISHED_S = 10.0
"""Interval at which the simulator publishes its counters, in seconds (devsim/runner.go)."""

COUNTERS_STALLED_S = 15.0
"""Seconds without a change after which the counters count as stalled (normal: 10)."""

TOO_SLOW = 0.9
"""A step with a smaller share of the offered rate is too slow (WuKongIM's own gate: 0.90-0.95)."""

ROUND_TRIP_S = 0.05
"""The round-trip time of a single send on an idle cluster, in seconds. It consists of 12 ms in the
servers and 40 ms for the TCP acknowledgement (measured: 0.054 s). If the simulator's in-flight
limit is too low even at this latency, the servers are not the bottleneck."""

NO_STEPS = "the simulator published its counters fewer than two times in the window"
NO_ANSWER = "the simulator never answered"
REFUSED = "config validation failed"
ERRORS = ("send_errors", "recv_errors")


# -- steps of the counters ------------------------------------------------------------------------


@dataclass(frozen=True)
class CounterStep:
    """The interval between two updates of the load generator's counters.

    Attributes:
        first: The status sample at the start of the interval.
        last: The status sample at the end of the interval.
        before: The samples taken just before ``first`` and just before ``last``. They narrow down
            when the updates happened. The value is None if either update was not observed directly.
    """

    first: Sample
    last: Sample
    before: tuple[Sample, Sample] | None = None

    @property
    def seconds(self) -> float:
        """The number of seconds between the two counter updates.

        The load generator updates its counters every 10 seconds, but wktriage only sees an update
        at its next poll. A delay of one second would distort the rate by 10 %. The duration is
        therefore rounded to a multiple of 10 seconds whenever the polling delay can explain the
        difference.
        """
        seen = self.last.time - self.first.time
        whole = PUBLISHED_S * round(seen / PUBLISHED_S)
        if self.before is None or whole <= 0:
            return seen
        least = self.before[1].time - self.first.answered
        most = self.last.answered - self.before[0].time
        return whole if least <= whole <= most else seen

    @property
    def sent(self) -> float:
        """The number of messages that were sent during the interval."""
        return self.last.sent - self.first.sent

    @property
    def send_errors(self) -> float:
        """The number of sends that failed during the interval."""
        return self.last.send_errors - self.first.send_errors

    @property
    def recv_errors(self) -> float:
        """The number of receive errors during the interval."""
        return self.last.recv_errors - self.first.recv_errors

    @property
    def failed(self) -> float:
        """The total number of send errors and receive errors during the interval."""
        return self.send_errors + self.recv_errors


def steps(samples: Sequence[Sample], window: tuple[float, float] | None) -> list[CounterStep]:
    """Split the load generator's status samples into intervals between counter updates.

    An interval normally lasts ten seconds, and never spans a restart of the load generator. If the
    counters stop changing for the last 15 seconds or more, that time forms a final interval.

    Only intervals in the measurement window are returned. Up to half of the first interval can lie
    before the window, and the last interval can end up to one second after it.
    """
    if window is None:
        return []
    counted: list[CounterStep] = []
    mark: Sample | None = None
    before_mark: Sample | None = None
    last: Sample | None = None
    previous: Sample | None = None
    for sample in samples:
        before, previous = previous, sample if sample.state is not None else None
        if sample.state is None:
            continue
        if last is not None and (
            sample.run_id != last.run_id or sample.total < last.total or sample.sent < last.sent
        ):
            mark = None
        last = sample
        if mark is None:
            # The start of the load counts as a publication, if it was seen.
            before_mark = before if before and before.state != "running" else None
            if sample.state == "running":
                mark = sample
        elif sample.total > mark.total:
            both = None if before is None or before_mark is None else (before_mark, before)
            counted.append(CounterStep(mark, sample, both))
            mark, before_mark = sample, before
    if mark is not None and last is not None and last.time - mark.time >= COUNTERS_STALLED_S:
        counted.append(CounterStep(mark, last))
    start, end = window
    return [
        s for s in counted if start <= (s.first.time + s.last.time) / 2 and s.last.time <= end + 1
    ]


def _steps(ctx: Context) -> list[CounterStep]:
    return ctx.bundle.once("steps", lambda: steps(ctx.samples, ctx.window))


def _seconds(of: Sequence[CounterStep]) -> float:
    return exact_sum(step.seconds for step in of)


def _cite(ctx: Context, field: str, of: Sequence[CounterStep]) -> list[Citation]:
    """Return citations of a counter's values at the start and the end of the given steps."""
    return ctx.cite_status(field, of[0].first, of[-1].last) if of else []


# -- rates ----------------------------------------------------------------------------------------


@of_run("workload_ran", why="status.jsonl has no sample")
def _workload_ran(ctx: Context) -> Found:
    sent = next((s for s in ctx.answered if s.state == "running" and s.sent > 0), None)
    last = [sent] if sent is not None else (ctx.answered or ctx.samples)[-1:]
    return CitedValue(sent is not None, ctx.cite_status("messages_sent", *last))


@of_run("offered_rate", why="the workload is not recorded")
def _offered_rate(ctx: Context) -> Found:
    """Return the offered messages per second, preferably as the simulator reports it."""
    fields, offered = [], 0.0
    for kind in ("person", "group"):
        fields += [f"{kind}_rate_per_channel", f"{kind}_channels"]
        channels = number(ctx.asked(f"{kind}_channels"))
        rate = parse_rate(ctx.asked(f"{kind}_rate_per_channel", "rate"))
        if channels is None or (rate is None and channels > 0):
            return "the workload is not recorded"
        offered += (rate or 0.0) * max(channels, 0.0)
    return CitedValue(offered or None, _cite_workload(ctx, *fields))


@of_run("counter_intervals", "publication_coverage", why="the run has no measured window")
def _publications(ctx: Context) -> Found:
    """Return the number of counter steps, and the share of the window that they cover.

    Steps with stalled counters add no coverage. One extra interval counts as covered, because a
    publication may fall just outside the window.
    """
    counted = _steps(ctx)
    if not counted or ctx.window is None:
        cites = ctx.cite_status("messages_sent", *ctx.samples[-1:])
        return {
            name: CitedValue(0, cites) for name in ("counter_intervals", "publication_coverage")
        }
    seen = _seconds([s for s in counted if s.seconds <= COUNTERS_STALLED_S]) + PUBLISHED_S
    covered = min(1.0, seen / max(ctx.window[1] - ctx.window[0], 1.0))
    cites = _cite(ctx, "messages_sent", counted)
    return {
        "counter_intervals": CitedValue(len(counted), cites),
        "publication_coverage": CitedValue(covered, cites),
    }


@of_run("messages_sent", "sent_rate", "attempted_rate", why=NO_STEPS)
def _rates(ctx: Context) -> Found:
    counted = _steps(ctx)
    if not counted:
        return client.totals(ctx) or NO_STEPS
    sent, seconds = sum(s.sent for s in counted), _seconds(counted)
    attempted = sent + sum(s.send_errors for s in counted)
    cites = _cite(ctx, "messages_sent", counted)
    return {
        "messages_sent": CitedValue(sent, cites),
        "sent_rate": CitedValue(ratio(sent, seconds), cites),
        "attempted_rate": CitedValue(
            ratio(attempted, seconds), cites + _cite(ctx, "send_errors", counted)
        ),
    }


@of_run(
    "achieved_rate_ratio",
    "attempted_rate_ratio",
    "worst_achieved_rate_ratio",
    "intervals_below_offer_ratio",
    "unsent_beside_failures_ratio",
    "tail_meets_offer",
    why="there are too few counter intervals",
)
def _against_offer(ctx: Context) -> Found:
    counted = _steps(ctx)
    offer = ctx.seen("offered_rate").value
    if not counted or not isinstance(offer, float):
        return "the offered rate is not recorded" if counted else client.totals(ctx) or NO_STEPS
    sent, seconds = sum(s.sent for s in counted), _seconds(counted)
    if offer * seconds < 1:
        return "the rate is too low to send a message during the measurement"
    attempted = sent + sum(s.send_errors for s in counted)
    ends = _cite(ctx, "messages_sent", counted)
    basis = [*ctx.cites("offered_rate")[:2], *ends]
    worst = min(counted, key=lambda s: s.sent / s.seconds)
    short = [s for s in counted if s.sent < TOO_SLOW * offer * s.seconds]
    began = (short[0].last.time, short[0].first.time) if short else ()
    unsent = sum(_unsent_due_to_failures(s, offer) for s in counted)
    failed = [c for name in ERRORS for c in ctx.cite_status(name, counted[-1].last)]
    found = {
        "achieved_rate_ratio": CitedValue(_share_of(offer, sent, seconds), basis),
        "attempted_rate_ratio": CitedValue(_share_of(offer, attempted, seconds), basis),
        "worst_achieved_rate_ratio": CitedValue(
            _share_of(offer, worst.sent, worst.seconds),
            _cite(ctx, "messages_sent", [worst]),
            worst.last.time,
            worst.first.time,
        ),
        "intervals_below_offer_ratio": CitedValue(
            _seconds(short) / seconds, _cite(ctx, "messages_sent", short[:1]) or ends, *began
        ),
        "unsent_beside_failures_ratio": CitedValue(
            unsent / (offer * seconds), [*ends, *failed, *basis]
        ),
    }
    if third := len(counted) // 3:
        tail = counted[-third:]
        share = _share_of(offer, exact_sum(s.sent for s in tail), _seconds(tail))
        met = share >= OFFER_MET_SHARE and not any(s.failed for s in tail)
        found["tail_meets_offer"] = CitedValue(met, _cite(ctx, "messages_sent", tail))
    return found


def _share_of(offered: float, messages: float, seconds: float) -> float:
    """Return ``messages`` as a share of the messages that were offered in ``seconds``.

    The share is capped at 1, because counter steps can extend a little beyond the window.
    """
    return min(1.0, messages / (offered * seconds))


def _unsent_due_to_failures(step: CounterStep, offered: float) -> float:
    """Return a lower bound for the messages in a step that were not sent because of failures.

    ``offered`` is in messages per second. A failed message is in flight for longer than a
    successful one. So among the messages that had to wait, the share that waited for a failed one
    is at least the share of failures.
    """
    tried = step.sent + step.send_errors
    unsent = max(0.0, offered * step.seconds - tried)
    return unsent * min(1.0, step.failed / tried) if tried > 0 else 0.0


# -- failures -------------------------------------------------------------------------------------


@of_run(*ERRORS, "send_error_ratio", "recv_error_ratio", why="no send was attempted")
def _errors(ctx: Context) -> Found:
    counted = _steps(ctx)
    if not counted:
        return client.totals(ctx) or NO_STEPS
    sent = sum(s.sent for s in counted)
    found = {}
    for name in ERRORS:
        failing = [s for s in counted if getattr(s, name) > 0][:1]
        # Cite the two samples whose difference is the value, then the first step with a failure.
        ends = [counted[-1].last, counted[0].first]
        cites = ctx.cite_status(name, *ends, *(x for f in failing for x in (f.last, f.first)))
        times: tuple[float, ...] = ()
        for step in failing:
            since, more = _failure_start(ctx, name, step)
            times, cites = (since, step.first.time), cites + more
        total = sum(getattr(s, name) for s in counted)
        found[name] = CitedValue(total, cites, *times)
        share = ratio(total, sent + total)
        both = [*cites[:2], *ctx.cite_status("messages_sent", *ends)]
        found[name.replace("errors", "error_ratio")] = CitedValue(share, both, *times)
    if client.reports_at_end(counted[-1].last):
        # This load generator only reports failed receives at the end of the run.
        failed = client.measured(ctx, "recv_errors")
        count = number(failed.value)
        found["recv_errors"] = failed
        found["recv_error_ratio"] = CitedValue(ratio(count, sent + (count or 0.0)), failed.cites)
    return found


def _failure_start(ctx: Context, name: str, step: CounterStep) -> tuple[float, list[Citation]]:
    """Return the time at which the failures in a step started, and citations for that time.

    The time comes from the nodes' logs if possible. Otherwise, the end of the step is used.
    """
    needle = "send_failed" if name == "send_errors" else "plan_incomplete"
    inside = [
        (t.first_in_window, t.file, t.window_line, t)
        for node in ctx.nodes
        for t in ctx.logs[node].matching(needle)
        if t.first_in_window is not None and step.first.time <= t.first_in_window <= step.last.time
    ]
    if not inside:
        return step.last.time, []
    first = min(inside, key=lambda entry: entry[:3])
    return first[0], ctx.cite_templates([first[3]], window=True)


@of_run("errors_before_window", why="the start of the run is not recorded")
def _errors_before(ctx: Context) -> Found:
    """Count failures between the warm-up and the window: errors of a cold start.

    There are none if the window opened when the warm-up ended.
    """
    opening = [s for s in ctx.answered if ctx.window and s.time <= ctx.window[0] + 0.001][-1:]
    for last in opening:
        same_run = [s for s in ctx.answered if s.run_id == last.run_id and s.time <= last.time]
        for first in [s for s in same_run if s.state == "running"][:1]:
            failed = last.send_errors + last.recv_errors
            cites = [c for name in ERRORS for c in ctx.cite_status(name, last)]
            return CitedValue(failed, cites, *((last.time, first.time) if failed else ()))
    return CitedValue(None)


@of_run("errors_early_share", "error_free_tail", "error_intervals_ratio", why="nothing failed")
def _timing(ctx: Context) -> Found:
    counted = _steps(ctx)
    if not counted:
        return NO_STEPS
    start, end = counted[0].first.time, counted[-1].last.time
    failing = [s for s in counted if s.failed > 0]
    cites = _cite(ctx, "send_errors", failing or counted)
    third = start + (end - start) / 3
    early = sum(s.failed for s in failing if (s.first.time + s.last.time) / 2 <= third)
    quiet = end - (failing[-1].last.time if failing else start)
    return {
        "errors_early_share": CitedValue(ratio(early, sum(s.failed for s in failing)), cites),
        "error_free_tail": CitedValue(quiet, cites),
        "error_intervals_ratio": CitedValue(_seconds(failing) / _seconds(counted), cites),
    }


@of_run("run_failed", why="the errors or the rates are unknown")
def _run_failed(ctx: Context) -> Found:
    """Return whether the run failed.

    A run fails if it has errors, anomalies, or lost or duplicate deliveries, or if less than 90 %
    of the offered messages were sent. After a requested fault, only the verifying client decides.
    """
    of_client = {name: ctx.number(name) for name in (*ANOMALIES, OVER_LIMIT)}
    if missed := [name for name, count in of_client.items() if count]:
        return CitedValue(True, ctx.cites(missed[0]))
    if ctx.value("fault_took_effect"):
        return CitedValue(None if None in of_client.values() else False, ctx.cites(OVER_LIMIT))
    if ctx.value("workload_ran") is False:
        return CitedValue(True, ctx.cites("workload_ran"))
    for name in (*ERRORS, "errors_before_window", LOST, REPEATED):
        if ctx.number(name):
            return CitedValue(True, ctx.cites(name))
    achieved = ctx.number("achieved_rate_ratio")
    if achieved is None or (achieved >= TOO_SLOW and None in map(ctx.number, ERRORS)):
        return CitedValue(None)
    return CitedValue(achieved < TOO_SLOW, ctx.cites("achieved_rate_ratio"))


@of_run("last_error_seen", why=NO_ANSWER)
def _last_error(ctx: Context) -> Found:
    running = next((s.time for s in ctx.answered if s.state == "running"), None)
    relevant = ctx.answered[-1:]
    if running is not None:
        relevant = [s for s in ctx.answered if s.time >= running]
    failing = [s for s in relevant if s.last_error]
    ends = failing or relevant
    cites = ctx.cite_status("last_error", *ends[:1], *ends[-1:])
    if not failing:
        return CitedValue(False, cites)
    before = [s.time for s in ctx.answered if s.time < failing[0].time]
    return CitedValue(True, cites, failing[0].time, before[-1] if before else None)


# -- the workload ---------------------------------------------------------------------------------


def _cite_workload(ctx: Context, *fields: str) -> list[Citation]:
    """Cite fields of the workload that the simulator reports, or else the requested workload."""
    for sample in [s for s in ctx.samples if s.config][:1]:
        pointers = [f"/status/config/{field}" for field in fields if field in sample.config]
        if pointers or not fields:
            return [ctx.cite_row("status.jsonl", sample.row, pointer) for pointer in pointers]
    files = [f for f in ("config/workload.json", "env.txt") if ctx.bundle.exists(f)]
    return [ctx.bundle.cite(file) for file in files[:1]]


@of_run("sim_refusal", why="the simulator never answered, and no log says why")
def _refusal(ctx: Context) -> Found:
    if refused := ctx.logs[SIM].matching(REFUSED):
        why = refused[0].excerpt.partition(REFUSED)[2].lstrip(": ")
        return CitedValue(clean(why, 160) or "no reason was given", ctx.cite_templates(refused[:2]))
    return CitedValue("none", ctx.cite_status("state", *ctx.answered[:1]))


@of_run("workload_mismatch", why="the requested or the actual workload was not recorded")
def _mismatch(ctx: Context) -> Found:
    source = "config/workload.json"
    asked = ctx.bundle.read_json(source)
    if asked is None and ctx.bundle.env:
        # WuKongIM's script makes up a new prefix even if it starts no simulator (--no-up).
        asked, source = {**ctx.bundle.workload, "uid_prefix": None}, "env.txt"
    if not asked or not ctx.config:
        return CitedValue(None)
    different = [
        theirs
        for theirs, ours in STATUS_NAMES.items()
        if asked.get(ours) is not None and theirs in ctx.config
        if not _equal(asked[ours], ctx.config[theirs])
    ]
    cites = _cite_workload(ctx, *different[:4])
    ran = _cite_workload(ctx, "total_users")
    return CitedValue(len(different), [*cites, ctx.bundle.cite(source), *ran])


def _equal(asked: object, effective: object) -> bool:
    for parse in (parse_rate, parse_duration):
        left, right = parse(asked), parse(effective)
        if left is not None and right is not None:
            return left == right
    return str(asked).removesuffix("/s") == str(effective).removesuffix("/s")


@of_run("verify_recv_on", "warmup_touches_all", why="this value was not recorded")
def _modes(ctx: Context) -> Found:
    verify, warmup = ctx.asked("verify_recv"), parse_duration(ctx.asked("warmup"))
    # The simulator treats any other mode as "none".
    on = verify in ("sampled", "full") if isinstance(verify, str) else None
    # The simulator raises the warm-up rate to at least one send per channel. So any warm-up uses
    # all channels once, if it lasts long enough.
    touched = warmup >= 1 if warmup is not None else None
    return {
        "verify_recv_on": CitedValue(on, _cite_workload(ctx, "verify_recv")),
        "warmup_touches_all": CitedValue(touched, _cite_workload(ctx, "warmup")),
    }


# -- limits of the simulator ----------------------------------------------------------------------


@of_run("concurrency", "in_flight_limit", why="the workload is not recorded")
def _in_flight(ctx: Context) -> Found:
    """Return the limits on sends in flight, per stream and in total.

    Person messages and group messages are separate streams. A stream allows ``concurrency`` sends
    in flight (0 means 1), but only one send per sender. Unless the load generator reports its own
    limit, the total assumes one sender per channel. That total is an upper bound, because groups
    can share senders.
    """
    concurrency = number(ctx.asked("concurrency"))
    if concurrency is None:
        return {}
    each = max(1.0, concurrency)
    channels = [number(ctx.asked(f"{kind}_channels")) for kind in ("person", "group")]
    total = exact_sum(min(each, n or 0.0) for n in channels) if None not in channels else None
    total = number(ctx.config.get("in_flight_limit")) or total
    cites = _cite_workload(
        ctx, "concurrency", "person_channels", "group_channels", "in_flight_limit"
    )
    return {
        "concurrency": CitedValue(each, cites[:1]),
        "in_flight_limit": CitedValue(total or None, cites),
    }


@of_run(
    "send_cycle_time",
    "cycle_share_outside_servers",
    "in_flight_limit_binds",
    why="the simulator reached the requested rate, or its concurrency limit, rate or server "
    "latency is unknown",
)
def _cycle(ctx: Context) -> Found:
    """Return how long a message is in flight, and which share of that is outside the servers."""
    total, offered = ctx.number("in_flight_limit"), ctx.number("offered_rate")
    cycle = ratio(total, ctx.number("attempted_rate"))
    if (timed := ctx.number("client_latency_mean")) is not None:
        cycle = timed
    attempted = ctx.number("attempted_rate_ratio")
    short = attempted is not None and attempted < OFFER_MET_SHARE
    # Use the slowest worker, because the mean of all workers could hide it.
    slowest = ctx.number("slowest_worker_latency_mean") or cycle
    inside = ratio(ctx.number("send_server_latency_mean"), slowest)
    outside = max(0.0, 1 - inside) if inside is not None and (short or timed) else None
    binds = None
    if total is not None and offered is not None and attempted is not None:
        binds = short and offered * ROUND_TRIP_S > total
    sources = ("client_latency_mean", "concurrency", "attempted_rate", "send_server_latency_mean")
    cites = [c for name in sources for c in ctx.cites(name)[:2]]
    return {
        "send_cycle_time": CitedValue(cycle, cites),
        "cycle_share_outside_servers": CitedValue(outside, cites),
        "in_flight_limit_binds": CitedValue(binds, cites),
    }


@of_run("sends_in_servers_per_channel", why="the channels, the rate or the latency are unknown")
def _per_channel(ctx: Context) -> Found:
    rate, seconds = ctx.number("sent_rate"), ctx.number("send_server_latency_mean")
    if rate is None or seconds is None:
        return CitedValue(None)
    cites = [*ctx.cites("send_server_latency_mean")[:2], *ctx.cites("offered_rate")[:2]]
    return CitedValue(ratio(rate * seconds, ctx.channels), cites)


# -- users ----------------------------------------------------------------------------------------


@of_run(
    "active_users_changes",
    why="the simulator did not report its number of users during the measurement",
)
def _users(ctx: Context) -> Found:
    inside = [s for s in ctx.answered if within(ctx.window, s.time)]
    counted = [s for s in inside if s.active_users is not None]
    changed = [
        (a, b)
        for a, b in pairwise(counted)
        if a.active_users != b.active_users and a.run_id == b.run_id
    ]
    times = (changed[0][1].time, changed[0][0].time) if changed else ()
    around = [s for pair in changed[:2] for s in pair] or [*counted[:1], *counted[-1:]]
    return CitedValue(len(changed), ctx.cite_status("active_users", *around), *times)

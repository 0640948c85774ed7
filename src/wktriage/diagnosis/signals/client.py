"""Signals from load.json, which has the client-side measurements of ``wkbench run``."""

from __future__ import annotations

from wktriage.bundle.readers.jsonl import number
from wktriage.bundle.readers.status import Sample
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_run, pointed, ratio
from wktriage.diagnosis.text import clean, join

FILE = "load.json"
NOT_MEASURED = "the load generator did not report this value"
MOST_WORKERS = 10


def reports_at_end(sample: Sample) -> bool:
    """Return whether a status sample comes from a load generator that writes load.json."""
    return "measuring" in sample.row.data["status"]


def measured(ctx: Context, pointer: str) -> CitedValue:
    """Read a number from the load generator's results in load.json.

    ``pointer`` is a path below the "run" key, such as "sendack/mean". A missing or negative number
    is reported as unknown.
    """
    value, cites = ctx.document(FILE, f"/run/{pointer}")
    amount = number(value)
    return CitedValue(amount if amount is not None and amount >= 0 else None, cites)


def totals(ctx: Context) -> dict[str, CitedValue]:
    """Compute the message rates and error counts from the totals in load.json.

    This is a fallback for runs without status samples. The result is empty if the run has status
    samples, or if load.json does not say how many messages were sent.
    """
    sent, seconds, unsent = (measured(ctx, name) for name in ("sent", "seconds", "unsent"))
    count, failed = number(sent.value), measured(ctx, "send_errors")
    if ctx.samples or count is None:
        return {}
    tried = count + (number(failed.value) or 0.0)
    due, cites = tried + (number(unsent.value) or 0.0), [*sent.cites, *unsent.cites]
    found = {
        "messages_sent": sent,
        "sent_rate": CitedValue(ratio(count, number(seconds.value)), sent.cites),
        "attempted_rate": CitedValue(ratio(tried, number(seconds.value)), sent.cites),
        "achieved_rate_ratio": CitedValue(ratio(count, due), cites),
        "attempted_rate_ratio": CitedValue(ratio(tried, due), cites),
    }
    for kind in ("send", "recv"):
        errors = found[f"{kind}_errors"] = measured(ctx, f"{kind}_errors")
        amount = number(errors.value)
        found[f"{kind}_error_ratio"] = CitedValue(
            ratio(amount, count + (amount or 0.0)), errors.cites
        )
    return found


@of_run("client_latency_mean", "client_latency_p99", "client_receive_p99", why=NOT_MEASURED)
def _latencies(ctx: Context) -> Found:
    return {
        "client_latency_mean": measured(ctx, "sendack/mean"),
        "client_latency_p99": measured(ctx, "sendack/p99"),
        "client_receive_p99": measured(ctx, "receive/p99"),
    }


@of_run("client_unsent_ratio", why=NOT_MEASURED)
def _unsent(ctx: Context) -> Found:
    unsent, sent = measured(ctx, "unsent"), measured(ctx, "sent")
    if unsent.value is None or sent.value is None:
        return NOT_MEASURED
    share = ratio(float(unsent.value), float(unsent.value) + float(sent.value))
    return CitedValue(share, [*unsent.cites, *sent.cites])


@of_run("connect_error_ratio", why=NOT_MEASURED)
def _connects(ctx: Context) -> Found:
    failed, tried = measured(ctx, "connect_errors"), measured(ctx, "connects")
    return CitedValue(
        ratio(number(failed.value), number(tried.value)), [*failed.cites, *tried.cites]
    )


@of_run("workers_lost", why=NOT_MEASURED)
def _lost(ctx: Context) -> Found:
    if ctx.answered and not reports_at_end(ctx.answered[-1]):
        # This load generator is one process.
        return CitedValue("none", ctx.cite_status("state", ctx.answered[0]))
    lost = pointed(ctx.bundle.read_json(FILE), "/run/lost")
    if not isinstance(lost, list):
        return NOT_MEASURED
    names = [str(name) for name in lost[:MOST_WORKERS]]
    cites = [ctx.bundle.cite(FILE, pointer=f"/run/lost/{n}", value=v) for n, v in enumerate(names)]
    return CitedValue(
        join(_named(ctx, n) for n in names) or "none", cites or measured(ctx, "sent").cites
    )


@of_run("slowest_worker", "slowest_worker_latency_mean", why="the load had fewer than two workers")
def _slowest(ctx: Context) -> Found:
    means = {name: measured(ctx, f"workers/{name}/sendack/mean") for name in ctx.senders}
    known = {name: seen for name, seen in means.items() if seen.value is not None}
    if len(known) < 2:
        return CitedValue(None)
    name = max(known, key=lambda each: known[each].amount)
    return {
        "slowest_worker": CitedValue(_named(ctx, name), known[name].cites),
        "slowest_worker_latency_mean": known[name],
    }


def _named(ctx: Context, worker: str) -> str:
    host = next((each.host for each in ctx.bundle.topology.workers if each.name == worker), None)
    return clean(f"{worker} on {host}" if host else worker, 120)

"""Computes signals that describe the conditions of a measurement.

Examples are the length of the measurement, restarts of the load generator, data left by earlier
runs, and the time at which the first problem appeared.
"""

from __future__ import annotations

from itertools import pairwise
from statistics import median

from wktriage.bundle.manifest import ENDED_BY
from wktriage.bundle.readers.jsonl import number
from wktriage.bundle.readers.status import damaged
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_run, within
from wktriage.diagnosis.text import clean

NO_WINDOW = "the run has no measured window"
NO_ANSWER = "the simulator never answered"

NO_TWIN = (
    "run the same command with mode=clean and another data_root (a clean run deletes the data in "
    "it), and then repeat this run"
)
"""Advice for repeating a run with clean data. The bundle does not record the exact command."""

SIGNS = (
    "send_errors",
    "recv_errors",
    "sim_restarts",
    "active_users_changes",
    "node_unreachable",
    "node_frozen",
    "node_paused",
    "node_exited",
    "node_oom_killed",
    "node_restarted",
    "connections_lost",
    "peers_reporting_failures",
    "raft_leader_lost_logged",
    "send_failed_logged",
    "incomplete_deliveries_logged",
    "session_errors_logged",
    "intervals_below_offer_ratio",
)
"""The signals whose start times are used to find when a problem began."""


# -- the window and its status samples ------------------------------------------------------------


def _edges(ctx: Context) -> list[Citation]:
    """Cite the first and last status sample of the window, or of the recording without one."""
    inside = [s for s in ctx.samples if within(ctx.window, s.time)] or ctx.samples
    return ctx.cite_status("state", inside[0], inside[-1]) if inside else []


@of_run("window_seconds", why=NO_WINDOW)
def _seconds(ctx: Context) -> Found:
    if ctx.window is None:
        return NO_WINDOW
    cites = [c for key in ("start", "end") for c in ctx.document("window.json", f"/{key}")[1]]
    return CitedValue(ctx.window[1] - ctx.window[0], cites or _edges(ctx))


@of_run("collector_window_valid", why="no window.json")
def _valid(ctx: Context) -> Found:
    valid, cites = ctx.document("window.json", "/valid")
    return CitedValue(valid if isinstance(valid, bool) else None, cites)


@of_run("collector_jitter_p99_ms", why="the sampling interval was not recorded")
def _jitter(ctx: Context) -> Found:
    late, cites = ctx.document("window.json", "/cadence/jitter_ms/p99")
    return CitedValue(number(late), cites)


@of_run("profiled_in_window_seconds", why="no window.json")
def _profiled(ctx: Context) -> Found:
    for when in ("onset", "during"):
        seconds, cites = ctx.document("window.json", f"/profile/{when}/seconds")
        if number(seconds):
            return CitedValue(number(seconds), cites)
    return CitedValue(0, ctx.document("window.json", "/profile/start")[1])


@of_run("metrics_since_start", why="there is no scrape")
def _since_start(ctx: Context) -> Found:
    scrapes = [file for node in ctx.nodes if ctx.bundle.size(file := ctx.metrics.file(node))]
    return CitedValue(ctx.bundle.scraped_once, [ctx.bundle.cite(file) for file in scrapes[:1]])


@of_run("collection_interrupted", "interruption", "ended_by", "is_baseline", why="no manifest")
def _manifest(ctx: Context) -> Found:
    if ctx.bundle.manifest is None:
        return {}
    complete, cites = ctx.document("manifest.json", "/complete")
    purpose, purpose_cites = ctx.document("manifest.json", "/purpose")
    reason = ctx.bundle.manifest.get("interrupted")
    # Further reasons are consequences of the first.
    first = clean(str(reason or "none").partition("; ")[0], 200)
    cite = ctx.bundle.cite("manifest.json", pointer="/interrupted", value=reason)
    return {
        "collection_interrupted": CitedValue(not complete, cites),
        "interruption": CitedValue(first, [cite]),
        "ended_by": CitedValue(
            next((c for c, t in ENDED_BY.items() if t == first), "itself"), [cite]
        ),
        "is_baseline": CitedValue(purpose == "baseline", purpose_cites),
    }


@of_run("status_unreadable_rows", why="status.jsonl has no sample")
def _unreadable(ctx: Context) -> Found:
    return CitedValue(len(damaged(ctx.bundle)), _edges(ctx))


@of_run(
    "status_samples",
    "status_coverage",
    "status_longest_gap",
    why="there are too few status samples",
)
def _coverage(ctx: Context) -> Found:
    if ctx.span is None:
        return {}
    start, end = ctx.span
    times = [s.time for s in ctx.answered if start <= s.time <= end]
    asked = number(ctx.document("window.json", "/cadence/interval_s")[0])
    gaps = [b.time - a.time for a, b in pairwise(ctx.samples) if b.time > a.time]
    interval = asked or (median(gaps) if gaps else None)
    due = int((end - start) / interval + 1e-6) + 1 if interval else 0
    longest = max(b - a for a, b in pairwise([start, *times, end]))
    cites = _edges(ctx)
    return {
        "status_samples": CitedValue(len(times), cites),
        "status_coverage": CitedValue(min(1.0, len(times) / due) if due else None, cites),
        "status_longest_gap": CitedValue(longest, cites),
    }


# -- the simulator's life -------------------------------------------------------------------------


@of_run("sim_ever_running", "sim_restarts", why=NO_ANSWER)
def _simulator_state(ctx: Context) -> Found:
    running = [s for s in ctx.answered if s.state == "running"]
    if not running:
        ends = ctx.cite_status("state", *ctx.answered[:1], *ctx.answered[-1:])
        return {"sim_ever_running": CitedValue(False, ends), "sim_restarts": CitedValue(0, ends)}
    since_then = [s for s in ctx.answered if s.time >= running[0].time]
    restarts = [
        (a, b) for a, b in pairwise(since_then) if a.run_id != b.run_id or b.total < a.total
    ]
    around = [s for pair in restarts[:3] for s in pair]
    cites = ctx.cite_status("run_id", *around) or _edges(ctx)
    times = (restarts[0][1].time, restarts[0][0].time) if restarts else ()
    return {
        "sim_ever_running": CitedValue(True, ctx.cite_status("state", running[0])),
        "sim_restarts": CitedValue(len(restarts), cites, *times),
    }


@of_run("counters_moved", why="the simulator reported no status during the measurement")
def _moved(ctx: Context) -> Found:
    if ctx.window is None:
        return CitedValue(False, _edges(ctx) if ctx.answered else [])
    # The sample that closes the window is taken just after its end, as for the counters' steps.
    inside = [s for s in ctx.answered if ctx.window[0] <= s.time <= ctx.window[1] + 1]
    cites = ctx.cite_status("messages_sent", *inside[:1], *inside[-1:])
    return CitedValue(any(b.total > a.total for a, b in pairwise(inside)), cites)


# -- data and reference runs ----------------------------------------------------------------------


@of_run("mode_accumulated", why="neither data size nor mode is recorded")
def _data(ctx: Context) -> Found:
    size, cites = ctx.document("fingerprint.json", "/observed/data_bytes_at_start")
    if (bytes_at_start := number(size)) is not None:
        # Measured before the nodes start: a clean run has no data at all.
        return CitedValue(bytes_at_start > 0, cites)
    modes = {"clean": False, "accumulated": True}
    mode, cites = ctx.document("fingerprint.json", "/inputs/mode")
    if mode not in modes and ctx.bundle.env:
        mode, cites = ctx.bundle.env.get("MODE"), [ctx.bundle.cite("env.txt")]
    return CitedValue(modes.get(str(mode)), cites)


def _passed(ctx: Context, reference: str) -> Found:
    """Return whether a reference run passed, by its summary or its category."""
    for key in ("passed", "healthy"):
        passed, cites = ctx.document(reference, f"/{key}")
        if isinstance(passed, bool):
            return CitedValue(passed, cites)
    category, cites = ctx.document(reference, "/category")
    return CitedValue(None if category == "insufficient_evidence" else category == "healthy", cites)


@of_run("clean_twin_passed", why=f"no usable references/clean-twin.json: {NO_TWIN}")
def _twin_passed(ctx: Context) -> Found:
    return _passed(ctx, "references/clean-twin.json")


@of_run("baseline_passed", why="no usable references/baseline.json")
def _baseline_passed(ctx: Context) -> Found:
    return _passed(ctx, "references/baseline.json")


# -- the onset ------------------------------------------------------------------------------------


@of_run("onset_seen", why="the evidence contains no timestamps")
def _onset(ctx: Context) -> Found:
    """Return the earliest sign of a problem, with its time."""
    signs = [s for name in SIGNS for s in ctx.everywhere(name)]
    dated = [(t, s.name, s) for s in signs if s.value and (t := parse_time(s.since)) is not None]
    if not dated:
        return CitedValue(False, [c for s in signs for c in s.citations[:1]])
    time, _, first = min(dated, key=lambda d: (d[0], d[1], d[2].node or ""))
    bound = parse_time(first.since_not_before)
    if bound is None and ctx.window is not None and ctx.window[0] <= time:
        bound = ctx.window[0]
    return CitedValue(True, first.citations, time, bound)

"""Fetches CPU, heap and goroutine profiles and execution traces from the nodes.

A stall can only be explained by a profile that was taken while it happened. Goroutines are
therefore sampled throughout the window, and ``watch`` profiles as soon as it detects a problem. Two
parallel runs can be CPU-profiled for their whole window, because the overhead affects both equally.

One goroutine sample causes about as many allocations as ten messages, so only a few are taken when
per-message costs are measured (a "quiet" window). The execution trace is always taken after the
window, by default in parallel with the CPU profile.
"""

from __future__ import annotations

import logging
import random
import threading
import time
from collections.abc import Callable

from wkcollect import limits
from wkcollect.http import RequestError, get_object
from wkcollect.run import Run, Target
from wkcollect.window import one_line

MAX_PROFILE_SECONDS = 5.0
"""Longest CPU profile in the window, in seconds: profiling disturbs the measurement."""

STACKS_EVERY, STACK_SAMPLES = 1.0, 30
"""The mean seconds between goroutine samples, and the target number of samples in a long window.

One sample takes 7 to 20 ms on a host with spare CPU. At 100 messages/s, 30 samples observe a 5 ms
wait about 15 times.
"""

TRACE_SECONDS, TRACE_ENOUGH_BYTES = 4, 1_200_000
"""The time and size limits of an execution trace. The trace ends when it reaches either one.

At 100 messages/s, both limits are reached at about the same time. At higher rates, the size limit
keeps the analysis time constant, and the trace still covers at least 400 messages.
"""

QUIET_PARTS = 3
"""The number of intervals in a quiet window.

Three give four samples, the minimum to show a leak.
"""

BACK_OFF, LONGEST_PAUSE = 15, 15.0
"""After a slow sample, pause for BACK_OFF times its duration, up to LONGEST_PAUSE seconds."""

# A heap profile shows the state at the last garbage collection, which may be minutes ago.
HEAP = "/debug/pprof/heap?gc=1"
# Unlike the text formats, the binary format is small and still distinguishes channel sends from
# receives.
STACKS = "/debug/pprof/goroutine"

HEAP_BEFORE = (("pprof-heap", "heap-before.pb.gz", HEAP),)
HEAP_AFTER = (("pprof-heap", "heap-after.pb.gz", HEAP),)
"""Heap profiles at both ends of the window. A third one in DUMPS shows whether growth continues."""

DUMPS = (
    ("pprof-heap", "heap.pb.gz", HEAP),
    ("goroutine", "goroutine.txt", "/debug/pprof/goroutine?debug=2"),
    ("goroutine", "goroutine-summary.json", "/debug/goroutines/summary"),
)
_ONSET = (("pprof-onset", "onset-goroutine.txt", "/debug/pprof/goroutine?debug=2"),)


def stacks_pause(every: float, took: float) -> float:
    """Return the seconds until the next sample of goroutines, after one that ``took`` seconds.

    The pause is random, so that the samples neither always hit nor always miss a periodic job.
    """
    return max(every, min(BACK_OFF * took, LONGEST_PAUSE)) * random.uniform(0.5, 1.5)


class Profiles:
    """Collects the profiles of all nodes. The CPU is profiled once, during or after the window."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._seconds = float(run.spec.get("profile_seconds", 10))
        self._watcher: threading.Thread | None = None

    def sample_idle(self) -> None:
        """Store the goroutines of each node when the simulator is up, but sends nothing yet."""
        run, window = self._run, self._run.window
        if self._seconds <= 0 or not run.spec["status_url"]:
            return
        with window.changed:
            while not window.latest and not run.sampling_over.is_set():
                window.changed.wait(0.5)
            if not window.latest or window.running_at is not None:
                return
        run.for_all("nodes", run.nodes, lambda node: self._stacks(node, "idle"))

    def open_quiet_window(self, node: Target) -> None:
        """Fetch a node's heap and goroutine profiles. Call this before the first metrics scrape."""
        if self._seconds > 0:
            self._dump(node, HEAP_BEFORE)
            self._stacks(node, self._now())

    def sample_quiet_window(self, node: Target) -> None:
        """Sample a node's goroutines between the QUIET_PARTS of the window."""
        run, window = self._run, self._run.window
        for part in range(1, QUIET_PARTS) if self._seconds > 0 else ():
            due = (window.start or 0.0) + window.seconds * part / QUIET_PARTS
            if not run.sampling_over.wait(due - time.monotonic()):
                self._stacks(node, self._now())

    def close_quiet_window(self, node: Target) -> None:
        """Sample a node's goroutines after its last scrape."""
        if self._seconds > 0:
            self._stacks(node, self._now(), late=True)

    def _now(self) -> str:
        return str(int(self._run.clock.wall(time.monotonic()) * 1000))

    def sample_window(self, every: float = 0.0) -> None:
        """Sample the goroutines of each node, about ``every`` seconds, until sampling ends.

        Nothing is sampled if no profiles were requested.
        """
        run = self._run
        if self._seconds <= 0:
            return
        every = every or max(STACKS_EVERY, run.window.seconds / STACK_SAMPLES)

        def sample(node: Target) -> None:
            self._dump(node, HEAP_BEFORE)
            pause = every * random.random()
            while not run.sampling_over.wait(pause):
                began = time.monotonic()
                self._stacks(node, self._now())
                pause = stacks_pause(every, time.monotonic() - began)

        for node in run.nodes:
            run.spawn("goroutine-series", sample, node)

    def _stacks(self, node: Target, name: str, *, late: bool = False) -> None:
        run, began = self._run, time.monotonic()
        try:
            body = run.ask(node, STACKS, run.timeout_for(node, limits.PPROF_TIMEOUT))
        except RequestError as failure:
            if run.window.opened:
                run.evidence.tally("goroutine-series").note(began, failure)
            return
        if late or not run.sampling_over.is_set():
            file = f"pprof/series/node{node['id']}/{name}.pb.gz"
            run.evidence.store("goroutine-series", file, lambda: body)

    def watch(self) -> None:
        """Profile in the background, if that was requested for the window."""
        if self._run.spec.get("profile") == "during" and self._seconds > 0:
            self._watcher = self._run.spawn("pprof-cpu", self._during)

    def _during(self) -> None:
        seconds = max(1, round(self._seconds))
        self._run.window.profile["during"] = {"seconds": seconds}
        self._fenced(lambda node: self._cpu(node, seconds))

    def at_onset(self, reason: str) -> None:
        """Profile all nodes now; ``reason`` is the problem."""
        run = self._run
        logging.info("onset: %s", reason)
        seconds = max(1, round(min(self._seconds, MAX_PROFILE_SECONDS)))
        run.window.profile["onset"] = {"at": run.clock.iso(), "reason": reason, "seconds": seconds}

        def take(node: Target) -> None:
            # Goroutines first: after the CPU profile, the blocked ones may be gone.
            self._dump(node, _ONSET)
            self._cpu(node, seconds)

        self._fenced(take)

    def after_window(self) -> None:
        """Trace all nodes in parallel, and take CPU profiles if none were taken in the window."""
        run, profile = self._run, self._run.window.profile
        if self._watcher is not None:
            self._finish_during(self._watcher)
            return
        if "onset" in profile:
            run.for_all("nodes", run.nodes, self._trace)
            return
        if self._seconds <= 0 or run.stop_reason is not None or run.start.failure:
            ended = run.start.failure or f"interrupted: {run.stop_reason}"
            reason = ended if self._seconds > 0 else "profiles were not requested"
            run.evidence.tally("pprof-cpu").settle("skipped", reason)
            profile["fence_reason"] = reason
            return
        run.enter("profile")

        def take(node: Target) -> None:
            self._after_window(node)
            tracing = run.spawn("execution-trace", self._trace, node)
            self._cpu(node, max(1, round(self._seconds)))
            tracing.join()

        self._fenced(take)

    def _finish_during(self, profiling: threading.Thread) -> None:
        run = self._run
        if run.stop_reason is None:
            run.for_all("nodes", run.nodes, self._after_window)
        while profiling.is_alive():
            if run.stop_reason is not None:
                # Go sends a profile only at its end, which may be minutes away.
                run.evidence.tally("pprof-cpu").settle("skipped", f"interrupted: {run.stop_reason}")
                return
            profiling.join(0.1)
        run.for_all("nodes", run.nodes, self._trace)

    def _after_window(self, node: Target) -> None:
        if self._run.window.opened and not self._run.silent(node):
            self._dump(node, HEAP_AFTER)

    def _trace(self, node: Target) -> None:
        run = self._run
        if not run.window.opened or run.stop_reason is not None:
            return
        seconds = max(1, round(min(self._seconds, TRACE_SECONDS)))
        page = f"/debug/pprof/trace?seconds={seconds}"
        timeout = seconds + run.timeout_for(node, limits.PROFILE_SLACK)
        run.evidence.store(
            "execution-trace",
            f"traces/node{node['id']}.trace",
            lambda: run.ask(node, page, timeout, limits.TRACE_BYTES, TRACE_ENOUGH_BYTES),
        )

    def _fenced(self, take: Callable[[Target], None]) -> None:
        """Profile all nodes, and record whether the load was running before and after."""
        run, profile = self._run, self._run.window.profile
        before = load_problem(run)
        profile["start"] = run.clock.iso()
        run.for_all("nodes", run.nodes, take)
        profile["end"] = run.clock.iso()
        after = load_problem(run)
        why = f"before: {before}" if before else f"after: {after}" if after else None
        profile.update(fenced=why is None, fence_reason=why)

    def _cpu(self, node: Target, seconds: int) -> None:
        # Always use the full timeout. The profile is most valuable when the node is too busy to
        # answer health checks.
        timeout = seconds + limits.PROFILE_SLACK
        page = f"/debug/pprof/profile?seconds={seconds}"
        self._store(node, "pprof-cpu", "cpu.pb.gz", page, timeout)

    def fetch(self, pages: tuple[tuple[str, str, str], ...]) -> None:
        """Fetch profiles (such as DUMPS) of all nodes at once."""
        self._run.for_all("nodes", self._run.nodes, lambda node: self._dump(node, pages))

    def _dump(self, node: Target, pages: tuple[tuple[str, str, str], ...]) -> None:
        # One deadline for all, so that a node that does not answer costs the timeout only once.
        timeout = self._run.timeout_for(node, limits.PPROF_TIMEOUT * len(pages))
        deadline = time.monotonic() + timeout
        for collector, name, page in pages:
            left = max(0.1, deadline - time.monotonic())
            self._store(node, collector, name, page, left)

    def _store(self, node: Target, collector: str, name: str, page: str, timeout: float) -> None:
        run, file = self._run, f"pprof/node{node['id']}-{name}"
        if run.evidence.store(collector, file, lambda: run.ask(node, page, timeout)):
            run.heard(node, True)


def load_problem(run: Run) -> str | None:
    """Return what is wrong with the load, or None if it is still running."""
    if not run.spec["status_url"]:
        return "without a simulator, it is unknown whether the load was running"
    try:
        status = get_object(run.spec["status_url"], "", limits.STATUS_TIMEOUT)
    except RequestError as failure:
        return f"status unanswered: {failure}"
    if status.get("state") != "running":
        return f"the load was not running (state {one_line(status.get('state'))})"
    if run.window.opened and status.get("run_id") != run.window.sim_run_id:
        return "the simulator restarted"
    return None

"""Fetches CPU, heap and goroutine profiles and execution traces from the nodes.

Goroutines are sampled throughout the measurement window, because a profile can only explain a stall
if it was taken during that stall. Each sample allocates about as much as ten messages. A run that
measures the cost per message therefore takes only a few samples, and its window is called "quiet".

Execution traces are taken after the window, so that their overhead does not affect the measurement.
The same applies to CPU profiles, with two exceptions:

- ``wktriage watch`` profiles the nodes as soon as it detects a problem.
- Runs with ``--profile during`` are profiled during the window. Parallel comparisons, ``capacity``
  and ``scale`` use this setting.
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
    """Return the number of seconds to wait before the next goroutine sample.

    ``every`` is the normal interval, and ``took`` is the duration of the previous sample. A slow
    sample leads to a longer pause. Random jitter of ±50 % keeps the samples from lining up with a
    periodic job on the node.
    """
    return max(every, min(BACK_OFF * took, LONGEST_PAUSE)) * random.uniform(0.5, 1.5)


class Profiles:
    """Collects Go profiles and execution traces from the nodes on this host."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._seconds = float(run.spec.get("profile_seconds", 10))
        self._watcher: threading.Thread | None = None

    def sample_idle(self) -> None:
        """Save a goroutine profile of each idle node before the measured load starts.

        The profiles are taken when the load simulator first responds. They are skipped if the
        simulator is already running its load by then.
        """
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
        """Take a few evenly spaced goroutine profiles of a node during the measurement.

        This method is used instead of :meth:`sample_window` when frequent sampling would inflate
        the measured cost per message.
        """
        run, window = self._run, self._run.window
        for part in range(1, QUIET_PARTS) if self._seconds > 0 else ():
            due = (window.start or 0.0) + window.seconds * part / QUIET_PARTS
            if not run.sampling_over.wait(due - time.monotonic()):
                self._stacks(node, self._now())

    def close_quiet_window(self, node: Target) -> None:
        """Take a node's final goroutine profile. Call this after the last metrics scrape."""
        if self._seconds > 0:
            self._stacks(node, self._now(), late=True)

    def _now(self) -> str:
        return str(int(self._run.clock.wall(time.monotonic()) * 1000))

    def sample_window(self, every: float = 0.0) -> None:
        """Start background threads that take goroutine profiles until the measurement ends.

        ``every`` is the mean interval in seconds. By default, the interval depends on the length of
        the measurement. This method does nothing if profiling is disabled.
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
        """Start CPU profiling in the background if the ``profile`` setting is "during"."""
        if self._run.spec.get("profile") == "during" and self._seconds > 0:
            self._watcher = self._run.spawn("pprof-cpu", self._during)

    def _during(self) -> None:
        seconds = max(1, round(self._seconds))
        self._run.window.profile["during"] = {"seconds": seconds}
        self._fenced(lambda node: self._cpu(node, seconds))

    def at_onset(self, reason: str) -> None:
        """Take a goroutine dump and a CPU profile of each node right after a problem is detected.

        ``reason`` describes the problem and is recorded in window.json.
        """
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
        """Take an execution trace of each node after the measurement has ended.

        CPU profiles are also taken now, unless they were already taken during the measurement.
        """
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
        """Download the given profiles from all nodes in parallel.

        Each entry of ``pages`` is a (collector name, file name, URL path) tuple, as in ``DUMPS``.
        """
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
    """Return None if the load generator is still running, or else a description of the problem.

    It also counts as a problem if the load generator has restarted or its state is unknown.
    """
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

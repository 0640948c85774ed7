"""Runs the phases of evidence collection in order.

The collector waits for the load to start and samples the cluster during the measurement window. It
then fetches the final metrics, the profiles and the logs.
"""

from __future__ import annotations

import logging
import os
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from wkcollect import client, logs, samplers
from wkcollect.clock import slots
from wkcollect.evidence import SCHEMA_VERSION, compact_json, write_atomic
from wkcollect.http import describe
from wkcollect.profiles import DUMPS, Profiles
from wkcollect.run import Run
from wkcollect.window import RELEASE, number, one_line


class Collector:
    """Collects the metrics, profiles and logs of one run on one host."""

    def __init__(self, spec: dict[str, Any]) -> None:
        self.run = Run(spec)
        self._profiles = Profiles(self.run)
        self._done = False
        self._publishing = threading.Lock()

    def collect(self) -> None:
        """Wait for the load, sample the cluster, and then fetch the profiles and logs.

        The summary files window.json and collectors.json are written even if a step fails.
        """
        run = self.run
        run.enter("starting", run.launched)
        run.reserve.keep()
        self.publish()
        threading.Thread(target=self._publish_until_over, daemon=True).start()
        try:
            samplers.start(run)
            run.spawn("goroutine-series", self._profiles.sample_idle)
            run.enter("waiting")
            self._wait_for_load()
            if run.window.opened:
                self._measure()
            self._collect_after()
        except Exception as error:
            logging.exception("collecting ended early")
            run.window.invalidate("collector error: " + describe(error))
        finally:
            self._finish()

    def conclude(self, reason: str, bring: Callable[[], float]) -> None:
        """Collect evidence about a problem that ``wktriage watch`` has just detected.

        The nodes are profiled immediately, while the problem is still likely to be visible.

        Args:
            reason: A description of the problem.
            bring: A callback that copies earlier samples into the evidence directory. It must
                return the monotonic time at which those samples begin.
        """
        window = self.run.window
        try:
            # The window is over in a few seconds, with the CPU profile.
            self._profiles.sample_window(every=0.5)
            self._profiles.at_onset(reason)
            window.start = bring()
            window.end = time.monotonic()
            self._collect_after()
        finally:
            self._finish()

    # -- progress

    def publish(self) -> None:
        """Write the current progress to state.json, which the Ansible controller polls.

        Raises OSError if the file cannot be written.
        """
        # Hold the lock while reading and writing, so that an older state cannot overwrite the final
        # one.
        with self._publishing:
            state = compact_json(self._state()).encode()
            write_atomic(os.path.join(self.run.out, "state.json"), state)

    def _state(self) -> dict[str, Any]:
        run, window = self.run, self.run.window
        now = time.monotonic()
        with window.changed:
            status = window.latest
            users = number(status.get("active_users"))
            if status.get("state") != "running" and run.connections:
                # The simulator reports 0 until all users are connected, so ask the gateways.
                users = sum(v for v in run.connections.values() if v is not None)
            left = None
            if window.start is not None and window.end is None and not window.held:
                left = round(max(0.0, window.start + window.seconds - now), 1)
            return {
                "schema_version": SCHEMA_VERSION,
                "host": run.host,
                "lead": run.lead,
                "done": self._done,
                "phase": window.phase,
                "failed_start": run.start.failure,
                "sim_state": one_line(status.get("state")),
                "step_rate": number(status.get("step_rate")),
                "users_connected": users,
                "users_total": number((status.get("config") or {}).get("total_users")),
                "messages_sent": number(status.get("messages_sent")),
                "rate": window.rate.value and round(window.rate.value, 1),
                "send_errors": number(status.get("send_errors")),
                "recv_errors": number(status.get("recv_errors")),
                "seconds_left": left,
                "held": window.held,
                "window_seconds": window.seconds,
                "sample_time": run.clock.iso(now),
                "elapsed_s": round(now - run.launched, 1),
                # Becomes window.json if the collector dies.
                "window": window.document(self._cost()),
            }

    def _publish_until_over(self) -> None:
        """Publish the state and check for a stop request, every second."""
        run = self.run
        for _slot in slots(run.launched + 0.7, 1.0, run.over):
            # An error in one step must not prevent the other.
            for step in (self._take_stop_request, self._take_release, self.publish):
                try:
                    step()
                except Exception:
                    logging.exception("%s", step.__name__)
            if not os.path.isdir(run.out):
                run.stop("the collector's directory is gone")

    def _take_stop_request(self) -> None:
        path = os.path.join(self.run.out, "stop")
        if os.path.exists(path):
            with open(path, "rb") as handle:
                reason = handle.read(300).decode("utf-8", "replace").strip()
            self.run.stop(reason or "asked to stop")

    def _take_release(self) -> None:
        run = self.run
        # The file is empty for a moment while the controller writes it.
        with suppress(FileNotFoundError, ValueError), open(os.path.join(run.out, RELEASE)) as file:
            run.window.release(run.clock.mono(float(file.read(40))))

    # -- phases

    def _wait_for_load(self) -> None:
        """Wait until the window starts, with the load or with the first change of its counters.

        After a timeout, or if a process keeps exiting, the window is invalid.
        """
        run, window = self.run, self.run.window
        if not run.spec["status_url"]:
            # Without a simulator, the window starts with the first sample.
            time.sleep(max(0.0, run.began - time.monotonic()))
            window.start = run.began
            return
        ready = run.launched + float(run.spec.get("ready_timeout", 300))
        settle = float(run.spec.get("settle", 40))
        with window.changed:
            while not window.opened:
                now = time.monotonic()
                if run.stop_reason is not None:
                    window.invalidate("interrupted before the window: " + run.stop_reason)
                    return
                if window.running_at is None and run.start.failed():
                    window.invalidate(str(run.start.failure))
                    return
                if window.running_at is not None and now > window.running_at + settle:
                    window.open_unmoved(settle)
                elif window.running_at is None and (now > ready or client.over(window.latest)):
                    state = one_line(window.latest.get("state")) or "unknown: /status unanswered"
                    if window.latest.get("last_error"):
                        state += f", last_error: {one_line(window.latest['last_error'])}"
                    window.invalidate(
                        f"the simulator was not running within {now - run.launched:.0f} s "
                        f"(state {state})"
                    )
                    return
                else:
                    window.changed.wait(0.25)

    def _measure(self) -> None:
        """Wait for the end of the window, and check the samples in it."""
        run, window = self.run, self.run.window
        start = window.start or 0.0
        run.enter("before-scrape", start)
        # In the background, so that a hanging node does not delay the window.
        before = run.spawn("metrics-before", self._scrape_before)
        before.join(1.0)
        window.phases[-1]["end"] = run.clock.iso()
        run.enter("window", start)
        self._profiles.watch()
        if run.quiet:
            for node in run.nodes:
                run.spawn("goroutine-series", self._profiles.sample_quiet_window, node)
        else:
            self._profiles.sample_window()
        end = start + window.seconds
        with window.changed:
            while time.monotonic() < end and run.stop_reason is None:
                window.changed.wait(min(0.5, max(0.01, end - time.monotonic())))
                end = start + window.seconds
            if run.stop_reason is not None:
                end = time.monotonic()
                if end < start + window.seconds - run.interval:
                    window.invalidate(
                        f"interrupted after {end - start:.1f} of {window.seconds:g} s: "
                        f"{run.stop_reason}"
                    )
            window.end = end
            # Wait for the sample at the end of the window, which completes the last interval.
            deadline = time.monotonic() + run.interval + 0.5
            while time.monotonic() < deadline and window.latest_at < end - 0.001:
                if run.stop_reason is not None:
                    break
                window.changed.wait(0.1)
            # The simulator restarts or gives up when it loses a node. With a fault, that is normal.
            if not run.has_fault:
                window.validate_samples()

    def _scrape_before(self) -> None:
        run = self.run
        if run.quiet:
            run.for_all("nodes", run.nodes, self._profiles.open_quiet_window)
        samplers.scrape_all(run, "metrics-before", "-before")

    def _collect_after(self) -> None:
        """Collect metrics, profiles and logs after the window."""
        run = self.run
        run.enter("after-scrape", run.window.end)
        run.sampling_over.set()
        samplers.scrape_all(run, "metrics", "")
        if run.quiet and run.window.opened and run.stop_reason is None:
            run.for_all("nodes", run.nodes, self._profiles.close_quiet_window)
        # The measured run of wkbench lasts longer than the window, and profiling would distort its
        # latency. So profile during the following run, unless the window was profiled anyway.
        profiled = False
        if "during" in run.window.profile and client.measuring(run):
            self._profile()
            profiled = client.measuring(run)  # else the users left meanwhile
        client.collect(run)
        if not profiled:
            client.await_load(run)
            self._profile()
        run.enter("logs")
        logs.collect(run)
        logs.collect_recorded(run)

    def _profile(self) -> None:
        self._profiles.after_window()
        self.run.enter("heap")
        self._profiles.fetch(DUMPS)

    def _cost(self) -> dict[str, Any]:
        return {
            "host": self.run.host,
            "cpu_seconds": round(time.process_time(), 3),
            "wall_seconds": round(time.monotonic() - self.run.launched, 3),
        }

    def _finish(self) -> None:
        """Write window.json and collectors.json, and set the state to done."""
        run, window = self.run, self.run.window
        run.sampling_over.set()
        window.interrupted = run.stop_reason
        run.enter("done")
        window.phases[-1]["end"] = window.phases[-1]["start"]
        run.over.set()
        collectors = {
            "schema_version": SCHEMA_VERSION,
            "host": run.host,
            "lead": run.lead,
            "facts": run.proc.facts(),
            "collectors": [
                tally.row(run.host)
                for tally in run.evidence.tallies()
                if run.lead or tally.name != "status"
            ],
        }
        window_json = compact_json(window.document(self._cost())).encode()
        run.reserve.use(lambda: write_atomic(run.evidence.path("window.json"), window_json))
        path = os.path.join(run.out, "collectors.json")
        run.reserve.use(lambda: write_atomic(path, compact_json(collectors).encode()))
        run.evidence.close()
        self._done = True
        run.reserve.use(self.publish)

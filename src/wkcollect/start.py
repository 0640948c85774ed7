"""Detects a crash loop of a node or simulator during startup, so that the run fails early."""

from __future__ import annotations

import os
from contextlib import suppress

FAILED_START = "failed-start"
"""A marker file in the collector's directory that means that the cluster failed to start.

The collector creates it for a local failure, and the controller for a failure on another host.
"""

RECENT_EXIT_SECONDS = 25.0
"""Exits older than this are ignored.

A node that waits for slow peers exits every 30 s (lifecycle.go), and may still start eventually.
"""

MIN_LOOP_SECONDS = 3.0
"""The minimum duration of a crash loop.

Shorter problems, such as a port that the previous run still holds, do not abort the run.
"""


class Start:
    """Detects crash loops while a cluster is starting.

    After :meth:`failed` returns True, the ``failure`` attribute describes the problem.
    """

    def __init__(self, directory: str) -> None:
        self._file = os.path.join(directory, FAILED_START)
        self._restarts: dict[str, int] = {}
        self._exits: dict[str, list[float]] = {}
        self._looping: str | None = None
        self.failure: str | None = None

    def follow(self, name: str, restarts: int | None, now: float) -> None:
        """Record a process's current restart count. ``now`` is a monotonic time."""
        # Ignore restarts from before the first sample, because their times are unknown.
        before = self._restarts.setdefault(name, restarts or 0)
        if restarts is None or restarts <= before:
            return
        self._restarts[name] = restarts
        exits = self._exits[name] = [
            t for t in self._exits.get(name, ()) if now - t < RECENT_EXIT_SECONDS
        ]
        exits.append(now)
        if now - exits[0] >= MIN_LOOP_SECONDS:
            self._looping = self._looping or name

    def failed(self) -> bool:
        """Return whether a process is in a crash loop on any host of the cluster."""
        if self._looping:
            self.failure = f"{self._looping} keeps exiting at the start"
            # Writing may fail, because a full disk can be the cause of the crash loop.
            with suppress(OSError):
                open(self._file, "w").close()
        elif os.path.exists(self._file):
            self.failure = "a process on another host keeps exiting at the start"
        return self.failure is not None

"""Notices a node or simulator that keeps exiting at the start, so that nobody waits for it."""

from __future__ import annotations

import os
from contextlib import suppress

FAILED_START = "failed-start"
"""File in the collector's directory that says that the stack won't start. The collector creates it,
or the controller if that was seen on another host."""

RECENT_EXIT_SECONDS = 25.0
"""Exits count for so many seconds. A node that waits for slow peers exits every 30 s
(lifecycle.go), and may well start in the end."""

MIN_LOOP_SECONDS = 3.0
"""Seconds from the first to the last exit of a loop. What passes sooner, such as a port that the
last run still holds, does not end a run."""


class Start:
    """Follows the restarts of a host's processes. ``failure`` says why the stack won't start."""

    def __init__(self, directory: str) -> None:
        self._file = os.path.join(directory, FAILED_START)
        self._restarts: dict[str, int] = {}
        self._exits: dict[str, list[float]] = {}
        self._looping: str | None = None
        self.failure: str | None = None

    def follow(self, name: str, restarts: int | None, now: float) -> None:
        """Take the next sample of how often a process was restarted; ``now`` is monotonic."""
        # Sampling may begin after the start. When earlier exits were is unknown.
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
        """Return whether a process keeps exiting, here or on another host."""
        if self._looping:
            self.failure = f"{self._looping} keeps exiting at the start"
            # A full disk may be the very reason.
            with suppress(OSError):
                open(self._file, "w").close()
        elif os.path.exists(self._file):
            self.failure = "a process on another host keeps exiting at the start"
        return self.failure is not None

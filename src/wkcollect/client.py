"""Fetches the latencies and error counts that the ``wkbench run`` load generator measured.

The other load generator, ``dev-sim``, has no such results. To tell the two apart, this module looks
for the key ``measuring``, which only appears in the status of ``wkbench run``.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from wkcollect import limits
from wkcollect.http import RequestError, get_body, get_object
from wkcollect.run import Run

END_SECONDS = 60.0
"""Longest wait for the end of the measured run: its last seconds, and 30 s of cool-down."""

RESTART_SECONDS = 30.0
"""The timeout for the load to restart for profiling after the measured run."""


def over(status: dict[str, Any]) -> bool:
    """Return whether the load generator's status shows that it has finished measuring.

    The result is also True if the load generator gave up before the measurement began.
    """
    return status.get("measuring") is False


def measuring(run: Run) -> bool:
    """Return whether the load generator reports that the measured run is still in progress."""
    try:
        url = run.spec["status_url"]
        return _has_clients(run) and not over(get_object(url, "", limits.STATUS_TIMEOUT))
    except RequestError:
        return False


def collect(run: Run) -> None:
    """Wait for ``wkbench run`` to finish measuring, and save its results as load.json.

    If several hosts collect evidence, only the lead host writes the file.
    """
    if not _has_clients(run):
        return
    if run.window.opened:
        _wait(run, END_SECONDS, over)
    if run.lead:
        server = run.spec["status_url"].rpartition("/")[0]
        run.evidence.store(
            "load", "load.json", lambda: get_body(server, "/result", 10.0, limits.FILE_BYTES)
        )


def await_load(run: Run) -> None:
    """Wait for ``wkbench run`` to restart its load, so that the nodes are busy during profiling.

    Returns immediately if no profiles were requested or a different load generator is used.
    """
    if _has_clients(run) and run.window.opened and run.spec.get("profile_seconds"):
        _wait(run, RESTART_SECONDS, lambda status: status.get("state") in ("running", "stopped"))


def _has_clients(run: Run) -> bool:
    replayed = any(target["handle"].get("bundle_url") for target in run.targets)
    return not replayed and "measuring" in run.window.latest


def _wait(run: Run, seconds: float, condition: Callable[[dict[str, Any]], bool]) -> None:
    end, silent = time.monotonic() + seconds, 0
    while time.monotonic() < end and run.stop_reason is None and silent < 5:
        try:
            if condition(get_object(run.spec["status_url"], "", limits.STATUS_TIMEOUT)):
                return
            silent = 0
        except RequestError:
            silent += 1
        time.sleep(0.25)

"""Builds clocks.json, which records each host's clock offset before and after a run.

The offsets are relative to the controller, the machine that runs wktriage.
"""

from __future__ import annotations

from pathlib import Path
from typing import Literal, TypedDict

from wktriage.core.declarations import Amount, Timestamp
from wktriage.core.json_files import read_object
from wktriage.core.times import parse_time

SUFFIX = ".clock.json"
"""Suffix of the file with one host's clock readings."""

MAX_DRIFT_RATE = 200e-6
"""Largest normal drift between two clocks, in seconds per second: twice that of quartz clocks."""


class ClockReading(TypedDict):
    """One measurement of a host's clock offset.

    `offset_s` is the number of seconds by which the host's clock was ahead of the controller's
    clock. `at` is the time of the measurement on the controller.
    """

    offset_s: float
    uncertainty_s: Amount
    at: Timestamp


class HostClock(TypedDict):
    """The clock offset of a host before and after the run.

    `corrected_s` is the number of seconds that was subtracted from the host's sample times.
    `step_s` is the number of seconds by which the clock jumped during the run, or null if unknown.
    """

    host: str
    before: ClockReading | None
    after: ClockReading | None
    corrected_s: float
    step_s: float | None


class Clocks(TypedDict):
    """The clock offset of each host, relative to the controller."""

    schema_version: Literal[1]
    hosts: list[HostClock]


def document(folder: Path) -> Clocks | None:
    """Build the content of clocks.json from the hosts' clock readings in ``folder``.

    Returns None if the folder contains no readings.
    """
    hosts: list[HostClock] = []
    for file in sorted(folder.glob(f"*{SUFFIX}")):
        readings = read_object(file) or {}
        before, after = readings.get("before"), readings.get("after")
        hosts.append(
            {
                "host": file.name.removesuffix(SUFFIX),
                "before": before,
                "after": after,
                "corrected_s": correction(before),
                "step_s": step(before, after),
            }
        )
    return {"schema_version": 1, "hosts": hosts} if hosts else None


def correction(reading: ClockReading | None) -> float:
    """Return the clock offset to subtract from a host's timestamps, in seconds.

    Returns 0 if there is no reading, or if the offset is within the measurement uncertainty.
    """
    if reading is None or abs(reading["offset_s"]) <= reading["uncertainty_s"]:
        return 0.0
    return float(reading["offset_s"])


def step(before: ClockReading | None, after: ClockReading | None) -> float | None:
    """Return the number of seconds by which a host's clock jumped between two readings.

    Returns 0 if the change is small enough to be normal drift or measurement error. Returns None if
    either reading is missing or invalid.
    """
    if before is None or after is None:
        return None
    begin, end = parse_time(str(before["at"])), parse_time(str(after["at"]))
    if begin is None or end is None:
        return None
    change = float(after["offset_s"]) - float(before["offset_s"])
    explained = before["uncertainty_s"] + after["uncertainty_s"] + MAX_DRIFT_RATE * abs(end - begin)
    return round(change, 6) if abs(change) > explained else 0.0


def moved(clocks: Clocks) -> str | None:
    """Return a warning that lists the hosts whose clocks jumped during the run.

    Returns None if no jump was detected.
    """
    texts = [
        f"the clock of {host['host']} was set {abs(host['step_s']):.3f} s "
        f"{'forward' if host['step_s'] > 0 else 'back'}"
        for host in clocks["hosts"]
        if host["step_s"]
    ]
    if not texts:
        return None
    return (
        f"{', '.join(texts)} during the run, which affects the timestamps of logs but not those "
        "of samples"
    )

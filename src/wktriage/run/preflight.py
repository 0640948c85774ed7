"""Checks that the hosts are ready before a run starts, and explains how to fix any problems."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from wktriage.core.errors import InfraError
from wktriage.request.request import Request
from wktriage.stack.driver import Driver, Findings

MIN_FREE_BYTES = {"data_root": 2 * 1024**3, "host_dir": 1024**3 // 2}
"""The largest scenario writes about this much data (three nodes with preallocated logs). Both
binaries take 150 MB, and the size of evidence is limited."""

LOW_FREE_RATIO = 0.09
"""WuKongIM's own findings reject latency results with less than 6 to 9 % free."""

MAX_CLOCK_OFFSET_S = 0.5
"""Half a sample interval in seconds: beyond it, events on two hosts can't be ordered."""

_NO_ANSWER = re.compile(
    "timed out|Connection refused|Connection reset|No route to host|is unreachable|Host is down"
)

RAM_FILESYSTEMS = frozenset({"tmpfs", "ramfs"})
NETWORK_FILESYSTEMS = frozenset({"nfs", "nfs4", "cifs", "smb3", "9p", "fuse.sshfs"})


def check_disks(host: str, disks: Mapping[str, Mapping[str, Any]], findings: Findings) -> None:
    """Add errors and warnings about a host's directories to ``findings``.

    ``disks`` maps an option name, such as ``data_root``, to information about that directory. Each
    directory must be writable and have enough free space. A warning is added if ``data_root`` is
    nearly full, in memory or on a network filesystem.
    """
    for name, disk in disks.items():
        free, need = int(disk["free_bytes"]), MIN_FREE_BYTES[name]
        if not disk["writable"]:
            problem = (
                f"{name}: {disk['inspected']} is not writable for the play's user: set another "
                "directory, or create it with playbooks/bootstrap.yml"
            )
            findings.add(host, InfraError(problem))
        if free < need:
            problem = (
                f"{free / 1024**3:.1f} GiB free for {name}, but {need / 1024**3:.1f} GiB are "
                "needed: free some space, or set another directory"
            )
            findings.add(host, InfraError(problem))
    data = disks["data_root"]
    free, total, kind = int(data["free_bytes"]), int(data["total_bytes"]), data.get("filesystem")
    if total and MIN_FREE_BYTES["data_root"] <= free < LOW_FREE_RATIO * total:
        share = f"only {100 * free / total:.0f} % free for data_root"
        findings.add(host, f"{share}: latencies of this run will not be comparable")
    if kind in RAM_FILESYSTEMS:
        findings.add(host, f"data_root is in memory ({kind}): data is not durable")
    elif kind in NETWORK_FILESYSTEMS:
        findings.add(host, f"data_root is on a network filesystem ({kind})")


def check_runs_dir(runs_dir: Path, findings: Findings) -> None:
    """Add an error to ``findings`` if bundles cannot be written on this machine."""
    parent = next(path for path in (runs_dir, *runs_dir.parents) if path.exists())
    if not os.access(parent, os.W_OK):
        problem = f"{parent} on this machine is not writable: set runs_dir to another directory"
        findings.errors.append(InfraError(problem))


def check_clocks(offsets: Mapping[str, float], *, uncertainty: float, findings: Findings) -> None:
    """Add a warning to ``findings`` if the clocks of the hosts differ too much.

    ``offsets`` gives the number of seconds by which each host is ahead of the controller.
    ``uncertainty`` is the measurement error of each offset, also in seconds.
    """
    if len(offsets) < 2:
        return
    fast, slow = max(offsets, key=offsets.__getitem__), min(offsets, key=offsets.__getitem__)
    spread = offsets[fast] - offsets[slow]
    if spread - 2 * uncertainty > MAX_CLOCK_OFFSET_S:
        findings.warnings.append(
            f"clocks of {fast} and {slow} differ by {spread:.2f} s, which is corrected in samples "
            "but not in logs: synchronise them (chrony or systemd-timesyncd)"
        )


def round_seconds(probes: Iterable[Mapping[str, Any]]) -> float:
    """Return the seconds that it took to probe all hosts, or 0.0 if there is only one host."""
    spans = [(float(probe["asked_at"]), float(probe["answered_at"])) for probe in probes]
    if len(spans) < 2:
        return 0.0
    return max(end for _, end in spans) - min(begin for begin, _ in spans)


def boot_id(by_host: Mapping[str, str | None]) -> str | None:
    """Combine the boot ids of all hosts into one string. Return None if any id is unknown."""
    if any(not v for v in by_host.values()):
        return None
    if len(by_host) == 1:
        return next(iter(by_host.values()))
    return ",".join(f"{host}={value}" for host, value in sorted(by_host.items()))


def run(request: Request, answers: Mapping[str, Mapping[str, Any]], driver: Driver) -> Findings:
    """Run all preflight checks and return their findings.

    ``answers`` maps each host to its result from wk_host_probe. If any checks fail, a single
    exception lists all errors.
    """
    findings = Findings()
    probes = {host: answer["probe"] for host, answer in answers.items() if "probe" in answer}
    for host, answer in answers.items():
        if host in probes:
            continue
        if driver.attached and probes and is_down(answer):
            findings.add(host, "can't be reached, so its nodes count as missing")
        else:
            findings.add(host, InfraError(probe_error(answer)))
    driver.preflight(request, probes, findings)
    for host, probe in probes.items():
        if not driver.attached:
            check_disks(host, probe["disks"], findings)
    check_runs_dir(Path(request.runs_dir), findings)
    check_clocks(
        {host: float(probe["clock_offset_s"]) for host, probe in probes.items()},
        uncertainty=max((float(p["clock_uncertainty_s"]) for p in probes.values()), default=0.0),
        findings=findings,
    )
    findings.settle()
    return findings


def is_down(answer: Mapping[str, Any]) -> bool:
    """Return whether an Ansible task failed because its host did not respond.

    The result is False for a rejected login, an unknown host key or an unknown host name. Those
    errors indicate a mistake in the inventory rather than a host that is down.
    """
    return bool(answer.get("unreachable") and _NO_ANSWER.search(str(answer.get("msg"))))


def probe_error(answer: Mapping[str, Any]) -> str:
    """Return the error message of a failed host probe, with a suggested fix if one is known.

    ``answer`` is the result of the failed Ansible task.
    """
    message = " ".join(str(answer.get("msg") or "no answer").split()).removeprefix("Task failed: ")
    remedies = {
        "host key": "log in once with ssh to verify and accept the host key",
        "interpreter": "install Python 3.8 or newer, or set ansible_python_interpreter",
    }
    todo = [remedy for words, remedy in remedies.items() if words in message.lower()]
    return f"{message} ({todo[0]})" if todo else message

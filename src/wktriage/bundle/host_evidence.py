"""Unpacks the evidence of each host, and merges it into one directory."""

from __future__ import annotations

import heapq
import re
import shutil
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath
from typing import Any

from wkcollect.clock import Clock
from wkcollect.window import Window
from wkreplay.archive import Limits, unpack
from wkreplay.errors import ReplayError
from wktriage.bundle import collected, layout
from wktriage.bundle.readers.jsonl import ROW_TIME, number
from wktriage.core import evidence_files, private_files
from wktriage.core.declarations import checked, problem
from wktriage.core.errors import TriageError
from wktriage.core.json_files import read_object
from wktriage.core.times import iso

LIMITS = Limits(members=200_000, member_bytes=1 << 30, total_bytes=8 << 30)
"""Limits for the evidence of one host: far above any real run, but too small to fill a disk."""

PROBLEM = ".problem"
"""Suffix of the file with the reason why a host delivered no evidence."""

PROBLEM_CHARS = 300
SILENT_SINCE = re.compile(r"has not answered since (\S+Z)")
"""Matches the problem of a host that stopped answering, with the time of its last answer."""

WINDOW, REPORT, STATE = "window.json", "collectors.json", "state.json"
_OWN_FILES = frozenset({REPORT, STATE, "collector.log"})
_EVIDENCE_DIR = "evidence"


@dataclass
class HostEvidence:
    """The unpacked evidence from one host.

    ``report`` is the content of collectors.json, and ``state`` is the content of state.json. A
    missing or invalid file gives an empty dictionary. If the evidence is incomplete, ``problem``
    explains why.
    """

    host: str
    root: Path
    report: dict[str, Any] = field(default_factory=dict)
    state: dict[str, Any] = field(default_factory=dict)
    problem: str | None = None
    lead: bool = False
    """Whether this is the evidence of the collector that watched the simulator."""

    @property
    def done(self) -> bool:
        """Whether the host's collector finished."""
        return bool(self.report or self.state.get("done"))

    @property
    def evidence(self) -> Path:
        """The path of the host's evidence directory. The directory is not guaranteed to exist."""
        return self.root / _EVIDENCE_DIR


def fell_silent(last_heard: float) -> str:
    """Return the error message for a host that stopped responding.

    ``last_heard`` is the time of the host's last response, in epoch seconds.
    """
    return f"it has not answered since {iso(last_heard)}"


def known_problem(host: str, folder: Path | None) -> str | None:
    """Return the recorded reason why a host delivered no evidence, or None if there is none.

    The reason is read from the file ``<folder>/<host>.problem``.
    """
    data = None if folder is None else private_files.read(folder / f"{host}{PROBLEM}", 1 << 16)
    return " ".join((data or b"").decode("utf-8", "replace").split())[:PROBLEM_CHARS] or None


def read(
    host: str, archive: Path | None, root: Path, why: str | None = None, *, lead: bool = False
) -> HostEvidence:
    """Unpack one host's evidence into a new directory.

    A missing or damaged archive does not raise an exception. It is reported in the ``problem``
    attribute of the result.

    Args:
        host: The name of the host.
        archive: The host's archive. A directory of imported files is also accepted, and is moved.
        root: The directory to create.
        why: The reason to report if the archive is missing.
        lead: Whether this host monitored the simulator. A value in the archive takes precedence.
    """
    root.mkdir(parents=True)
    evidence = HostEvidence(host, root)
    if archive is not None and archive.is_dir():
        shutil.move(archive, evidence.evidence)
        return HostEvidence(host, root, _report_of_import(evidence.evidence), lead=True)
    if archive is None or not archive.is_file():
        evidence.problem = f"nothing could be fetched from this host: {why or 'it had nothing'}"
        return evidence
    try:
        refused = unpack(archive, root, LIMITS, _problem)
    except ReplayError as exc:
        evidence.problem = str(exc)
        return evidence
    evidence.state = read_object(root / STATE) or {}
    report = read_object(root / REPORT) or {}
    if problem(report, collected.Report) is None:
        evidence.report = report
    evidence.lead = bool((evidence.report or evidence.state).get("lead", lead))
    if refused:
        entries = "entry" if len(refused) == 1 else "entries"
        evidence.problem = f"left out {len(refused)} {entries}, first {refused[0]}"
    elif (report or evidence.done) and not evidence.report:
        evidence.problem = f"its {REPORT} is invalid"
    elif not report:
        phase = evidence.state.get("phase", "unknown")
        evidence.problem = f"the collector died in phase {phase}"
    return evidence


def _report_of_import(folder: Path) -> dict[str, Any]:
    """Return a collector's report for imported files, with one row for each kind of file."""
    by_kind: dict[str, list[str]] = {}
    for file, _ in sorted(evidence_files.walk(folder)):
        by_kind.setdefault(file.partition("/")[0].partition(".json")[0], []).append(file)
    ok = {"status": "ok", "duration_s": 0.0, "error": None}
    return {"collectors": [{"name": kind, "files": files, **ok} for kind, files in by_kind.items()]}


def collector_rows(host: HostEvidence, broken: Mapping[str, str]) -> list[dict[str, Any]]:
    """Return one host's entries for the ``collectors`` list of the bundle manifest.

    Each entry gives the status and the file names for one kind of evidence. ``broken`` maps the
    names of invalid files to error messages. An entry that includes an invalid file gets the status
    "partial".
    """
    entries = host.report.get("collectors") or []
    if not entries:
        files = [name for name in layout.ROWS if (host.evidence / name).is_file()]
        return [_own_row(host, "partial" if files else "failed", files)]
    rows = [_own_row(host, "partial" if host.problem else "ok", [])]
    for entry in entries:
        error = next((f"{n} {broken[n]}" for n in entry["files"] if n in broken), None)
        wrong = {"status": "partial", "error": error} if error else {}
        rows.append({**entry, **wrong, "host": host.host})
    return rows


def _own_row(host: HostEvidence, status: str, files: list[str]) -> dict[str, Any]:
    return {
        "name": "collector",
        "host": host.host,
        "status": status,
        "error": host.problem,
        "files": files,
        "duration_s": number(host.state.get("elapsed_s")),
    }


def _problem(name: PurePosixPath) -> str | None:
    """Return why a file of a host's archive is refused, or None if it is allowed."""
    if name.as_posix() in _OWN_FILES:
        return None
    if name.parts[:1] == (_EVIDENCE_DIR,) and layout.is_evidence("/".join(name.parts[1:])):
        return None
    return "not a file of the bundle layout"


def merge(hosts: Sequence[HostEvidence], stage: Path) -> None:
    """Combine the evidence of all hosts in the directory ``stage``.

    Sample files such as host.jsonl are merged in chronological order. All other files are moved. If
    several hosts have a file with the same name, the first host's file is kept, so list the
    simulator's host first.
    """
    for name in layout.ROWS:
        sources = [path for h in hosts if (path := h.evidence / name).is_file()]
        if sources:
            _merge_rows(sources, stage / name)
    for host in hosts:
        for name, _ in sorted(evidence_files.walk(host.evidence)):
            target = stage / name
            if not target.exists():
                target.parent.mkdir(parents=True, exist_ok=True)
                (host.evidence / name).replace(target)


def merged_window(stage: Path, hosts: Sequence[HostEvidence], why: str | None) -> collected.Window:
    """Read window.json from ``stage``, and add the collector statistics of the other hosts.

    If the file is missing or damaged, the result is a placeholder that is marked as invalid.
    ``why`` is the reason to record in that placeholder. Raises TriageError if the result does not
    match its schema.
    """
    lead = next((h for h in hosts if h.lead), None)
    document = read_object(stage / WINDOW) if lead else None
    if document is None or problem(document, collected.Window) is not None:
        asked = number(lead.state.get("window_seconds")) if lead else None
        document = window_document(asked, why or "no window was recorded") | {"interrupted": why}
    for host in hosts:
        # The lead host's file was already moved to ``stage``, so this adds only the other hosts.
        own = read_object(host.evidence / WINDOW)
        if own is not None and problem(own, collected.Window) is None:
            document["collector"] += own["collector"]
    return checked(document, collected.Window, WINDOW, TriageError)


def window_document(
    asked_seconds: float | None,
    reason: str | None,
    start: str | None = None,
    end: str | None = None,
) -> dict[str, Any]:
    """Create the content of window.json when no collector recorded the measurement window.

    ``start`` and ``end`` are ISO 8601 timestamps. If ``start`` is None, the window is marked as
    invalid.
    """
    return {
        **Window(Clock(), seconds=0.0, interval=0.0).document({}),
        "collector": [],
        "valid": start is not None,
        "reason": reason,
        "start": start,
        "end": end,
        "asked_seconds": asked_seconds,
    }


def _merge_rows(sources: Sequence[Path], target: Path) -> None:
    """Merge JSON-lines files that are ordered by time."""
    with ExitStack() as opened, target.open("wb") as out:
        merged = heapq.merge(*(opened.enter_context(p.open("rb")) for p in sources), key=_row_time)
        # A last line that was cut off by a crash is dropped.
        out.writelines(line for line in merged if line.endswith(b"\n"))


def _row_time(line: bytes) -> bytes:
    match = ROW_TIME.search(line[:300])
    return match[1] if match else b""

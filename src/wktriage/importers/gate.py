"""Converts the output of the gate, WuKongIM's load test for pull requests, into a bundle.

The nodes' metrics, logs and profiles are renamed to match the bundle layout. The gate's reports are
stored in ``gate/``. Binaries, node data and configuration files are not imported.
"""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from itertools import islice
from pathlib import Path

import msgspec

from wktriage.bundle import layout
from wktriage.bundle.files import FILES_CAP, SIZE_CAP, EvidenceFiles
from wktriage.bundle.readers import gate, prom
from wktriage.bundle.readers.gate import ALLOWED_SHARES, LATENCY_CRITERIA, FileProblem
from wktriage.core import versions
from wktriage.core.errors import UsageError
from wktriage.core.json_files import write_object
from wktriage.core.times import parse_time
from wktriage.core.topology import api_node
from wktriage.importers import conversion
from wktriage.request import scenarios

SCENARIO = "chat-lifecycle"
NODE_IDS = (1, 2, 3)
CHECKSUMS = "evidence/checksums.sha256"
NO_EVIDENCE = ("bin/", "data/", "config/", "chat-lifecycle.yaml")
"""The paths that are never read. Binaries and data take about 2 GB, and everything else 20 MB."""
DEFAULT_THROUGHPUT_PERCENT = 90
"""MINIMUM_THROUGHPUT_PERCENT of the script, for a folder without local-step.json."""

_REPORTS = (gate.RESULT, gate.FINAL, gate.WARMED_UP)
_ALWAYS_WRITTEN = (gate.COORDINATOR_LOG, gate.TIMELINE, gate.IDENTITY, gate.CONTINUITY)
_MARKS = (gate.RESULT, gate.FINAL, gate.IDENTITY, gate.CONTINUITY)
_STATED_FORMAT = re.compile(
    r'(?:schema|schema_version|threshold_version)(?:": ?"|\t)([^"\n]+)["\n]'
)
_PATH_MAPPING = {
    r"logs/node([123])/(app|warn|error)\.log": r"logs/\2/wk-node\1.log",
    r"logs/service-([123])\.log": r"logs/compose/wk-node\1.log",
    r"logs/(worker-[123]\.log)": r"logs/compose/\1",
    r"evidence/threshold-pprof/profiles/node-([123]-(?:(?:cpu|heap)\.pb\.gz|goroutine\.txt))": (
        r"pprof/node\1"
    ),
    r"metrics/host-(?:node-1|load)-(?:before|after|sample-\d+)\.prom": rf"{layout.GATE}/\g<0>",
}
"""Maps the patterns of further files to their paths in the bundle. All processes of the gate run on
one host."""


def roots(paths: Iterable[str]) -> list[str]:
    """Find the output directories of WuKongIM's CI load test in a list of file paths.

    The directories are returned as path prefixes. For example, "out/local-step.json" gives "out/".
    The prefix of the top-level directory is an empty string.
    """
    marked = ((path, mark) for path in paths for mark in _MARKS if f"/{path}".endswith(f"/{mark}"))
    return sorted({path.removesuffix(mark) for path, mark in marked})


def find(folder: Path) -> Path | None:
    """Search a directory tree for the output directory of WuKongIM's CI load test (the gate).

    Output that is already part of a bundle is ignored. Returns None if no run is found. Raises
    UsageError if several runs are found.
    """
    # A converted bundle has the same marker files, so it must be excluded.
    marked = roots(EvidenceFiles(folder).files)
    found = [root for root in marked if not (folder / root / gate.FILE_PROBLEMS).exists()]
    if found[1:]:
        raise UsageError(
            f"The input contains several runs of the gate. Pass one of {', '.join(found[:9])}"
        )
    return folder / found[0] if found else None


def to_bundle(folder: Path, runs_dir: Path) -> Path | None:
    """Convert the output of WuKongIM's CI load test (the gate) to a bundle in ``runs_dir``.

    Returns the path of the bundle, or None if the test ended before it generated any load. Raises
    UsageError if the evidence exceeds 2 GiB, or if the measurement window cannot be determined.
    """
    files = EvidenceFiles(folder)
    files.keep_only([file for file in files.files if not file.startswith(NO_EVIDENCE)])
    if not any(map(files.exists, (*_REPORTS, gate.TIMELINE, gate.COORDINATOR_LOG))):
        return None
    if sum(map(files.size, files.files)) > SIZE_CAP:
        raise UsageError(
            "The gate's evidence is larger than 2 GiB. Remove the logs that you do not need."
        )
    times = _scrape_times(files)
    first = "before" if "before" in times else "warmup-before"
    start, end = times.get(first, 0.0), max(times.values(), default=0.0)
    if not 0 < start < end:
        raise UsageError(
            f"{gate.TIMELINE} and metrics/ show no finished run of the gate. If the gate is still "
            "running, wait until it ends. If it was cancelled, classify its logs/ directory."
        )
    names = {ours: theirs for theirs, ours in _names(files, times, first)}
    identity = dict(
        re.findall(r"(?m)^(\w+)\t(\w+)$", files.read_text(gate.IDENTITY, 1 << 16) or "")
    )
    # With uncommitted changes, line numbers would not match the commit.
    commit = identity.get("source_revision") if identity.get("source_dirty") == "false" else None
    code = commit, identity.get("wukongim_binary_sha256")
    nodes = [api_node(number, layout.LOAD_TOOL, f"node-{number}") for number in NODE_IDS]
    with tempfile.TemporaryDirectory(prefix="wktriage-") as temporary:
        work = Path(temporary)
        file_problems = _untrusted_files(files, names.values())
        for ours, theirs in names.items():
            # An empty scrape with a wrong checksum is damaged. It does not prove that the node
            # failed to respond.
            if files.size(theirs) or theirs not in file_problems.get("damaged", ()):
                _copy(files, theirs, work / ours)
        write_object(work / gate.in_bundle(gate.FILE_PROBLEMS), file_problems)
        return conversion.make(
            runs_dir, work, (start, end), nodes, scenario=_scenario(files), code=code
        )


def _scrape_times(files: EvidenceFiles) -> dict[str, float]:
    """Return when the nodes were scraped (epoch seconds) by phase, such as "sample-2"."""
    times = {}
    for _, line in islice(files.lines(gate.TIMELINE), FILES_CAP):
        row = re.match(r"(\S+)\t([a-z0-9-]{1,40})\tnode-\d\t", line.decode(errors="replace"))
        if row and (time := parse_time(row[1])):
            times[row[2]] = time
    # Without the timeline, a scrape's last garbage collection tells its time to a few seconds.
    for phase in {"warmup-before", "before", "after"} - times.keys():
        for number in NODE_IDS:
            data = files.read_bytes(f"metrics/node-{number}-{phase}.prom", prom.SCRAPE_CAP)
            for point in prom.parse(data or b"", [prom.LAST_GC]).points(prom.LAST_GC):
                times[phase] = max(times.get(phase, 0.0), point.value)
    return times


def _names(files: EvidenceFiles, times: dict[str, float], first: str) -> Iterator[tuple[str, str]]:
    """Yield (source path, path in the bundle). ``first`` is the phase of the first scrape."""
    for file in (*_ALWAYS_WRITTEN, *filter(files.exists, _REPORTS)):
        yield file, gate.in_bundle(file)
    for file in files.files:
        for theirs, ours in _PATH_MAPPING.items():
            if match := re.fullmatch(theirs, file):
                yield file, match.expand(ours)
    samples = [phase for phase in times if phase.startswith("sample-")]
    drained = [phase for phase in times if phase.startswith("product-drain")]
    for number in NODE_IDS:
        scrape = f"metrics/node-{number}-{{}}.prom".format
        yield scrape(first), f"metrics/node{number}-before.prom"
        # The script also empties its last scrape if two counters in it disagree.
        closing = [scrape(phase) for phase in ("after", *drained[-1:])]
        yield next(filter(files.size, closing), closing[0]), f"metrics/node{number}.prom"
        # The last sample is taken together with the last scrape, after the clients have left.
        for phase in samples[:-1]:
            yield scrape(phase), f"metrics/series/node{number}/{round(1000 * times[phase])}.prom"


def _copy(files: EvidenceFiles, name: str, target: Path) -> None:
    """Copy the file ``name`` to ``target`` if the file exists.

    The gate's script leaves an empty metrics file when a node does not answer. For such a file, the
    error file ``<target>.err`` is written instead of a copy.
    """
    target.parent.mkdir(parents=True, exist_ok=True)
    if files.exists(name) and not files.size(name) and name.startswith("metrics/node"):
        Path(f"{target}.err").write_text("the gate got no answer\n")
    elif files.exists(name):
        shutil.copyfile(files.root / name, target)


def _untrusted_files(files: EvidenceFiles, needed: Iterable[str]) -> dict[str, list[str]]:
    """Return the files that can't be trusted, under "missing", "damaged" or "newer" (in format).

    The ``needed`` files and all in the gate's list of checksums are checked. If the list omits a
    needed file that exists, the list itself counts as damaged.
    """
    listed = re.findall(
        r"(?m)^([0-9a-f]{64})  (.{1,200})\n", files.read_text(CHECKSUMS, 1 << 22) or ""
    )
    checksums = {file: digest for digest, file in listed if not file.startswith(NO_EVIDENCE)}
    file_problems: dict[str, FileProblem] = {}
    for file in dict.fromkeys((*needed, CHECKSUMS, *checksums)):
        if not files.exists(file):
            file_problems[file] = "missing"
        elif file in checksums and checksums[file] != files.sha256(file):
            file_problems[file] = "damaged"
        elif file not in checksums and file != CHECKSUMS:
            file_problems[CHECKSUMS] = "damaged"
    file_problems |= {file: "newer" for file in files.files if _is_newer(files, file)}
    return {
        problem: [file for file in file_problems if file_problems[file] == problem]
        for problem in file_problems.values()
    }


def _is_newer(files: EvidenceFiles, file: str) -> bool:
    """Return whether a file has a format that wktriage does not know.

    A report that states no format also counts as unknown.
    """
    if not file.endswith((".json", ".tsv")):
        return False
    stated = set(_STATED_FORMAT.findall(files.read_text(file, 1 << 16) or ""))
    report = files.read_json(file) if file in _REPORTS else None
    if report is not None:
        name = str(report.get("schema_version", report.get("schema"))).rpartition("/v")[0]
        if name not in versions.GATE_FORMATS:
            return True
    return any(map(versions.is_unknown_gate_format, stated))


def _scenario(files: EvidenceFiles) -> scenarios.Scenario:
    """Return the gate's criteria, as ``wkbench report local-chat-lifecycle-step`` applies them."""
    result = gate.typed(files.read_json(gate.RESULT), gate.GateResult)
    reports = (
        gate.typed(files.read_json(f), gate.GateReport) for f in (gate.FINAL, gate.WARMED_UP)
    )
    report = next(filter(None, reports), None)
    throughput = result.minimum_throughput_percent if result else DEFAULT_THROUGHPUT_PERCENT
    criteria = [
        *((name, "==", 0) for name in ("send_errors", "recv_errors", "gate_failed_operations")),
        *(
            (name, "<=", ALLOWED_SHARES[percentile])
            for name, (operation, percentile) in LATENCY_CRITERIA.items()
            if percentile in gate.limited_percentiles(report, operation)
        ),
        ("achieved_rate_ratio", ">=", throughput / 100),
        ("gate_latency_breaches", "==", 0),
        ("gate_drained", "==", True),
    ]
    return msgspec.structs.replace(
        scenarios.load(conversion.SCENARIO),
        name=SCENARIO,
        purpose="A run of WuKongIM's own gate, checked against its thresholds.",
        success={"all": [{"signal": s, "op": op, "value": value} for s, op, value in criteria]},
    )

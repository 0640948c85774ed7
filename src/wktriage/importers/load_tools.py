"""Converts the output of WuKongIM's load tools, including client-side results, into a bundle.

``wkbench run`` writes a single report.json. WuKongIM's benchmark scripts test several message
rates, and write a report for each rate to ``reports/RATE-qps``. The scripts store the nodes'
metrics in ``metrics/RATE`` and their profiles in ``pprof/run/RATE``.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import msgspec

from wkload import steps
from wktriage.bundle.files import EvidenceFiles
from wktriage.core.declarations import convert
from wktriage.core.errors import UsageError
from wktriage.core.times import parse_time
from wktriage.importers import conversion
from wktriage.request import scenario_file, scenarios
from wktriage.request.scenario_file import ScenarioFile

REPORT = "report.json"
_RATE_REPORT = re.compile(rf"reports/(\d{{1,9}})-qps/{re.escape(REPORT)}")
_RATE_DIRECTORY = re.compile(r"(?:reports|metrics)/(\d{1,9})(?:-qps)?/")
_DURATIONS = frozenset({"duration", "warmup", "interval", "max_sendack_p99", "max_recv_p99"})
_NEED_STATUS = ("sim_ever_running", "counters_moved")
"""The criteria that need status samples, which only wktriage's own runs have."""


class _Phase(msgspec.Struct):
    phase: str
    started_at: str
    ended_at: str


class _WorkerMetrics(msgspec.Struct):
    worker_id: str
    metrics: dict[str, Any]


class _Report(msgspec.Struct):
    status: str
    scenario: dict[str, Any]
    target: dict[str, Any]
    workers: dict[str, list[dict[str, Any]]]
    phase_windows: list[_Phase] = []
    worker_metrics: list[_WorkerMetrics] = []


def bundle_of(folder: Path, runs_dir: Path, say: Callable[[str], object]) -> Path | None:
    """Convert the output folder of a WuKongIM load tool to a bundle in ``runs_dir``.

    If the tool tested several message rates, the lowest rate that failed is imported. If all rates
    passed, the highest rate is imported. The ``say`` callback receives a message about this choice.

    Returns the path of the bundle, or None if the folder is not the output of a load tool. Raises
    UsageError if the folder contains several runs or an incomplete run.
    """
    files = EvidenceFiles(folder)
    if files.exists(REPORT) and files.exists("diagnostic-summary.json"):
        clients, whole = _clients(files, REPORT), folder.resolve().parent.parent
        rate = _RATE_REPORT.fullmatch(f"{folder.resolve().relative_to(whole)}/{REPORT}")
        if rate and (whole / "metrics" / rate[1]).is_dir():
            return conversion.from_load_tool(whole, runs_dir, clients, rate[1])
        return conversion.from_client_report(clients, runs_dir)
    reports = {m[1]: _clients(files, m[0]) for f in files.files if (m := _RATE_REPORT.fullmatch(f))}
    if not reports:
        return conversion.from_load_tool(folder, runs_dir)
    rates = sorted({m[1] for file in files.files if (m := _RATE_DIRECTORY.match(file))}, key=int)
    chosen = next((r for r in rates if r not in reports or reports[r].failed), rates[-1])
    if chosen not in reports:
        raise UsageError(
            f"{folder}: the run at {int(chosen)} messages/s left no {REPORT}. Look for the reason "
            "in wkbench-console.txt. To analyze another rate, pass its directory in reports/."
        )
    if len(rates) > 1:
        which = "the lowest that failed" if reports[chosen].failed else "the highest"
        say(
            f"Analyzing {int(chosen)} messages/s, {which} of {len(rates)} rates. To analyze "
            "another rate, pass its directory in reports/."
        )
    return conversion.from_load_tool(folder, runs_dir, reports[chosen], chosen)


def _clients(files: EvidenceFiles, name: str) -> conversion.Clients:
    """Read a report.json. Raises UsageError if it is damaged, or its load never began."""
    where = str(files.root / name)
    report = convert(files.read_json(name), _Report, where)
    ran = next((each for each in report.phase_windows if each.phase == "run"), None)
    start, end = (parse_time(ran.started_at), parse_time(ran.ended_at)) if ran else (None, None)
    if start is None or end is None or end <= start:
        raise UsageError(
            f"{where} shows that the load never began. See coordinator.log in the same directory "
            "for the reason."
        )
    try:
        own = ScenarioFile.checked(_to_file_syntax(report.scenario), f"{where}: its scenario")
        measured = {each.worker_id: each.metrics for each in report.worker_metrics}
        names = [str(worker["id"]) for worker in report.workers["workers"]]
        run = steps.outcome({n: measured.get(n) for n in names}, own.offered, own.seconds)
        # A run that ends early does not report its unsent messages, so derive them from the rate.
        due = 0 if run["lost"] else int(own.offered * own.seconds)
        run["unsent"] = max(run["unsent"], due - run["sent"] - run["send_errors"])
        addresses = [str(address) for address in report.target["api"]["addrs"]]
    except (LookupError, TypeError, AttributeError, ArithmeticError, ValueError, RecursionError):
        raise UsageError(
            f"{where} is damaged, or was written by an unsupported version of wkbench."
        ) from None
    workload = own.workload({})
    scenario = scenarios.as_run(scenario_file.SCENARIO, own.limits, workload)
    criteria = [each for each in scenario.success["all"] if each["signal"] not in _NEED_STATUS]
    short = run["sent"] < steps.OFFER_MET_SHARE * (run["sent"] + run["unsent"])
    return conversion.Clients(
        {"schema_version": 1, "run": run, "failed": report.status != "passed"},
        msgspec.structs.replace(scenario, success={"all": criteria}),
        workload,
        (start, end),
        addresses,
        # Without limits, wkbench passes even a run that sent only half of the offered load.
        failed=report.status != "passed" or short,
    )


def _to_file_syntax(value: Any, key: str = "") -> Any:
    """Convert a report's scenario to the file syntax, with strings for durations and rates."""
    if isinstance(value, Mapping):
        if value.keys() == {"per_second"}:
            return f"{value['per_second']}/s"
        return {name: _to_file_syntax(each, name) for name, each in value.items()}
    if isinstance(value, list):
        return [_to_file_syntax(each) for each in value]
    return f"{value / 1e9:f}".rstrip("0").rstrip(".") + "s" if key in _DURATIONS else value

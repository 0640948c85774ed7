"""Checks that frozen, reset, empty or missing evidence never leads to a false healthy verdict.

    python -m tools.stress.all_clear [--target PREFIX ...] [--sample N] [INPUT ...]

The tool damages each kind of evidence in each kind of healthy input. The verdict may only stay
healthy if ``diagnosis/decision/requirements.py`` declares that evidence optional for that input. As
in ``robustness.py``, the checksums are updated so that they do not reveal the damage. The tool
prints each false all-clear, and exits with 1 if there is any.
"""

from __future__ import annotations

import argparse
import random
import shutil
import sys
import tarfile
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from itertools import product
from pathlib import Path

from tests.support import histories

from tools.accuracy import score
from tools.stress import robustness
from tools.stress.robustness import EMPTY, RENAME, STALE, Finding, Trial
from wktriage.bundle import client_events, layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import gate
from wktriage.core.categories import HEALTHY
from wktriage.core.json_files import write_object
from wktriage.core.paths import PROJECT
from wktriage.core.topology import api_node
from wktriage.diagnosis.decision import checks, requirements
from wktriage.diagnosis.document import Check
from wktriage.diagnosis.signals import metrics
from wktriage.importers import archive, conversion
from wktriage.request.verification import FaultKind

GONE = (EMPTY, "drop")
MESSAGE_COUNTERS = f"{metrics.SUBMITTED} {metrics.SENDACKS}"
DELIVERY_COUNTERS = f"{metrics.BOUND} {metrics.DELIVERED}"

EVIDENCE: Sequence[tuple[Check, Sequence[str], Sequence[str]]] = (
    ("counters", STALE, ("wukongim_", MESSAGE_COUNTERS, DELIVERY_COUNTERS, metrics.DELIVERED)),
    ("counters", STALE, (metrics.SEND, metrics.DISPATCH_WAIT, metrics.HANDED, metrics.DELIVERY)),
    ("sends", [RENAME], checks.SENDS),
    ("deliveries", [RENAME], checks.DELIVERIES),
    ("connections", [RENAME], checks.CONNECTIONS),
    ("sends", GONE, ("metrics/{key}.prom", "metrics/{key}-before.prom")),
    ("sends", (*STALE, "drop"), ("status.jsonl", "load.json")),
    ("run", GONE, requirements.RECORD),
    ("logs", GONE, ["logs/*/{node}.log"]),
    ("heap_leaks", GONE, ["pprof/{key}-heap*.gz"]),
    ("goroutine_leaks", GONE, ["pprof/series/{key}/*"]),
    ("samples", GONE, ("host.jsonl", "resources.jsonl", "docker-stats.jsonl")),
    ("client", (*STALE, "drop"), [client_events.HISTORY]),
    ("client", GONE, (client_events.PLAN, client_events.FAULTS, "client/*")),
    ("steady_state", GONE, [client_events.HISTORY]),
    ("load_recovery", GONE, ["status.jsonl"]),
    ("gate_files", GONE, [gate.in_bundle(gate.CONTINUITY), gate.in_bundle(gate.FILE_PROBLEMS)]),
    (
        "gate_files",
        (*STALE, "drop"),
        [*map(gate.in_bundle, (gate.RESULT, gate.FINAL, gate.WARMED_UP, gate.COORDINATOR_LOG))],
    ),
)
"""Each check, with the kinds of damage and the metrics or files to which they are done."""


def _recording(name: str, folder: Path) -> Path:
    archive.unpack_bundle(PROJECT / f"incidents/{name}.tar.xz", folder / name)
    return folder / name


def _replay(folder: Path) -> Path:
    root = _recording("baseline", folder)
    manifest = Bundle.open(root).manifest or {}
    write_object(root / layout.MANIFEST, manifest | {"replay_of": "baseline"})
    return root


def _without_clients(host: str, kept: Sequence[str], folder: Path) -> Path:
    """Make a bundle of some folders of a recording, as if only its servers had been observed."""
    recorded = Bundle.open(_recording("baseline", folder))
    for name in kept:
        shutil.copytree(recorded.root / name, folder / "evidence" / name)
    nodes = [api_node(number, host, f"node-{number}") for number in (1, 2, 3)]
    return conversion.make(folder, folder / "evidence", recorded.window or (0, 0), nodes)


def _with_history(name: str, fault: FaultKind | None, folder: Path) -> Path:
    """Add the generated history of a correct cluster to a recording."""
    root = _recording(name, folder)
    fingerprint = Bundle.open(root).read_json("fingerprint.json") or {}
    fingerprint["inputs"]["verification"] = {"fault": fault}
    write_object(root / "fingerprint.json", fingerprint)
    cluster = histories.Cluster(outage=(9, 15) if fault else (0, 0))
    plan = client_events.ClientPlan(fault, 60)
    histories.write(root, cluster.events(), plan, cluster.steps() if fault else ())
    return root


def _load_tool(name: str, run: str, folder: Path) -> Path:
    with tarfile.open(PROJECT / f"tests/fixtures/load-tools/{name}.tar.xz") as packed:
        packed.extractall(folder / name)  # our own fixture; Python before 3.11.4 has no filter
    with archive.open_input([folder / name / run]) as root:
        return Path(shutil.copytree(root, folder / "run"))


INPUTS: Mapping[str, Callable[[Path], Path]] = {
    "own_stack": partial(_recording, "healthy"),
    "gate": partial(_load_tool, "gate", "green"),
    "script": partial(_load_tool, "dev-sim-perf-triage", "healthy"),
    "benchmark": partial(_load_tool, "1000ch", "reports/000050-qps"),
    "attached": partial(_without_clients, "localhost", ["metrics", "logs"]),
    "prometheus": partial(_without_clients, layout.PROMETHEUS, ["metrics"]),
    "replay": _replay,
    "client": partial(_with_history, "baseline", None),
    "fault": partial(_with_history, "baseline", "pause"),
}
"""For each kind of input, a function that makes a healthy bundle below a folder."""

REFUSED, OPTIONAL, FALSE_ALL_CLEAR = "not healthy", "optional", "FALSE ALL-CLEAR"


def run(name: str, choose: Callable[[list[Trial]], list[Trial]]) -> Iterator[tuple[str, Finding]]:
    """Yield the outcome of each chosen trial on one of INPUTS, if the input has that evidence.

    Raises ValueError if the undamaged input is not healthy, since its trials would prove nothing.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-all-clear-") as temporary:
        root = INPUTS[name](Path(temporary))
        case, required = (
            score.Case(name, root, HEALTHY, (), ()),
            requirements.required(Bundle.open(root)),
        )
        checks_of: dict[Trial, set[Check]] = defaultdict(set)
        for check, damages, targets in EVIDENCE:
            for target, damage, one_node in product(targets, damages, (False, True)):
                trial = Trial(case, target, damage, one_node=one_node)
                if not one_node or trial.families or "{" in target:
                    checks_of[trial].add(check)
        for finding in robustness.run(choose(list(checks_of))):
            if finding.whole.category != HEALTHY:
                raise ValueError(f"the input {name} is not healthy: {finding.whole}")
            answer = finding.answer
            if answer.category != HEALTHY:
                yield REFUSED if answer.category else "CRASH", finding
            else:
                # A healthy verdict can only list a required check as unknown if it is waived.
                optional = answer.unchecked.issuperset(checks_of[finding.trial] & required)
                yield OPTIONAL if optional else FALSE_ALL_CLEAR, finding


def main() -> int:
    """Run the trials, and print each mistake and the totals. Returns 1 if there is a mistake."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("inputs", nargs="*", help=f"default: {' '.join(INPUTS)}")
    parser.add_argument("--target", nargs="+", default=[""], help="how targets begin")
    parser.add_argument("--sample", type=int, help="trials per input; default: all")
    asked, source, mistakes = parser.parse_args(), random.Random(1), 0
    if unknown := set(asked.inputs) - INPUTS.keys():
        parser.error(f"unknown input {min(unknown)}: choose from {', '.join(INPUTS)}")

    def choose(trials: list[Trial]) -> list[Trial]:
        chosen = [trial for trial in trials if trial.target.startswith((*asked.target,))]
        return source.sample(chosen, min(asked.sample, len(chosen))) if asked.sample else chosen

    for name in asked.inputs or INPUTS:
        outcomes = Counter[str]()
        for outcome, finding in run(name, choose):
            outcomes[outcome] += 1
            if outcome not in (REFUSED, OPTIONAL):
                mistakes += 1
                print(f"{outcome}, {finding}", flush=True)
        parts = ", ".join(f"{count} {outcome}" for outcome, count in outcomes.most_common())
        print(f"{name:12}{outcomes.total():4} variants: {parts}", flush=True)
    print(f"{mistakes} mistakes, {time.process_time():.0f} s of CPU")
    return 1 if mistakes else 0


if __name__ == "__main__":
    sys.exit(main())

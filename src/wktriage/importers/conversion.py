"""Makes bundles from the data of other tools: Prometheus, or WuKongIM's load tools."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any

from wktriage.bundle import layout, plain
from wktriage.bundle.assembly import assemble
from wktriage.bundle.files import SIZE_CAP, EvidenceFiles
from wktriage.bundle.host_evidence import WINDOW, window_document
from wktriage.bundle.readers import prom
from wktriage.core.errors import UsageError
from wktriage.core.json_files import write_object
from wktriage.core.times import iso
from wktriage.core.topology import Node, Topology, api_node
from wktriage.core.yaml_files import read_mapping
from wktriage.importers import prometheus
from wktriage.importers.prometheus_api import Prometheus
from wktriage.importers.prometheus_targets import IDENTIFYING
from wktriage.request import knobs, scenarios
from wktriage.request.request import new_bundle_id

SCENARIO, ATTACH = "attached", "attach"
"""Scenario and driver of these bundles."""

_FINAL_SCRAPE = re.compile(r"((?:[^/]+/)*?)metrics/(?:[^/]+/)?[^/]+-after\.prom$")
LONGEST_S = 86_400.0
"""Longest window to read from Prometheus, in seconds."""
MOST_NODES = 100


@dataclass(frozen=True)
class Clients:
    """The client-side results of a ``wkbench run`` load test.

    Attributes:
        load: The measurements, in the format of load.json.
        scenario: The scenario that defines the success criteria.
        workload: The workload settings of the test.
        window: The start and end of the measurement, in epoch seconds.
        addresses: The API addresses of the nodes.
        failed: True if wkbench reported a failure or sent too few of the planned messages.
    """

    load: Mapping[str, Any]
    scenario: scenarios.Scenario
    workload: Mapping[str, Any]
    window: tuple[float, float]
    addresses: Sequence[str]
    failed: bool


def from_prometheus(
    server: Prometheus,
    runs_dir: Path,
    start: float,
    end: float,
    baseline: Mapping[str, Any] | None = None,
) -> Path:
    """Create a bundle from the metrics in a Prometheus server, and return the bundle's path.

    The bundle is created in ``runs_dir``. ``start`` and ``end`` give the time range in epoch
    seconds. Raises the same errors as :func:`prometheus.fetch`.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-") as work:
        nodes, selector = prometheus.fetch(server, Path(work), start, end)
        if baseline:
            write_object(Path(work, "references/baseline.json"), baseline)
        return make(runs_dir, Path(work), (start, end), nodes, project=selector)


def from_client_report(clients: Clients, runs_dir: Path) -> Path:
    """Create a bundle in ``runs_dir`` that has only the results of the load generator."""
    nodes = _nodes(clients.addresses[:MOST_NODES] or ["unknown"], {}).values()
    with tempfile.TemporaryDirectory(prefix="wktriage-") as work:
        return make(runs_dir, Path(work), clients.window, nodes, clients=clients)


def from_load_tool(
    folder: Path, runs_dir: Path, clients: Clients | None = None, rate: str | None = None
) -> Path | None:
    """Convert the output folder of a WuKongIM load tool to a bundle in ``runs_dir``.

    If the tool tested several message rates, ``rate`` selects the rate to import.

    Returns the path of the bundle, or None if the folder is not the output of a load tool. Raises
    UsageError if the folder contains several runs or an incomplete run.
    """
    finals = filter(None, map(_FINAL_SCRAPE.match, EvidenceFiles(folder).files))
    roots = sorted({match[1] for match in finals})
    if not roots:
        return None
    if len(roots) > 1:
        raise UsageError(
            f"{folder} contains several runs. Pass one of these subdirectories: "
            f"{', '.join(roots[:9])}"
        )
    files = EvidenceFiles(folder / roots[0])
    names = read_mapping(Path(__file__).with_suffix(".yml"))
    found = [
        (file, match.groupdict(), ours)
        for file in files.files
        for theirs, ours in names.items()
        if (match := re.fullmatch(theirs, file))
        if rate is None or match.groupdict().get("rate") in (None, rate)
    ]
    if len(rates := sorted({named.get("rate") or "" for _, named, _ in found} - {""})) > 1:
        raise UsageError(
            f"{folder} has data for the rates {', '.join(rates[:9])}, but no reports/ directory "
            "with their results. Pass the complete output of the benchmark script."
        )
    if sum(files.size(file) for file, _, _ in found) > SIZE_CAP:
        raise UsageError(f"{folder} is larger than 2 GiB. Remove the logs that you do not need.")
    ids: dict[str, int] = {}
    times: dict[str, float] = {}
    for file, named, ours in found:
        if ours.startswith("metrics/"):
            data = files.read_bytes(file, prom.SCRAPE_CAP) or b""
            scrape = prom.parse(data, (*IDENTIFYING, prom.LAST_GC))
            own = next((point for name in IDENTIFYING for point in scrape.points(name)), None)
            collected = scrape.first(prom.LAST_GC)
            if own and own.labels.get("node_id", "")[:9].isdecimal():
                ids[named["node"]] = int(own.labels["node_id"][:9])
            # Skip truncated scrapes from during the run.
            if not scrape.cut or "{ms}" not in ours:
                times[file] = collected.value if collected else 0.0
    before, after = (
        max((times[file] for file, _, ours in found if ours.endswith(end)), default=0.0)
        for end in ("-before.prom", "{id}.prom")
    )
    scraped_at = sorted({named["node"] for _, named, ours in found if ours.startswith("metrics/")})
    if not ids or not 0 < before < after:
        raise UsageError(
            f"{folder} lacks metrics from before or after the load. Check that the nodes "
            f"({', '.join(scraped_at[:9])}) were up."
        )
    nodes = _nodes(scraped_at, ids)
    with tempfile.TemporaryDirectory(prefix="wktriage-") as work:
        for file, named, ours in found:
            if "{ms}" in ours and file not in times:
                continue
            node = named.get("node", "0")
            in_name = re.findall("[0-9]{1,9}", node) or ["0"]
            number = nodes[node].id if node in nodes else int(in_name[-1])
            scraped = round(1000 * times.get(file, 0.0))
            target = Path(work) / ours.format(**named, id=number, ms=scraped)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(files.root / file, target)
        # The tools leave an empty file if a node does not answer.
        for empty in [f for f in Path(work).glob("metrics/*.prom") if not f.stat().st_size]:
            empty.rename(f"{empty}.err").write_text("the load tool got no answer\n")
        env = plain.env(files)
        # Zero means WuKongIM's default.
        settings = {
            knob.env: env[name]
            for knob in knobs.load().values()
            if env.get(name := knob.env.removeprefix("WK_"), "0") != "0"
        }
        return make(
            runs_dir,
            Path(work),
            (before, after),
            nodes.values(),
            settings=settings,
            clients=clients,
        )


def _nodes(addresses: Sequence[str], ids: Mapping[str, int]) -> dict[str, Node]:
    """Map each address to a node. A node whose id is unknown gets the next unused id."""
    numbered = {
        a: int(match[1]) for a in addresses if (match := re.fullmatch(r"node-(\d{1,9})", a))
    }
    known = {**numbered, **ids}
    unused = (number for number in count(1) if number not in known.values())
    return {
        a: api_node(known.get(a) or next(unused), layout.LOAD_TOOL, a, identified=a in known)
        for a in addresses
    }


def make(
    runs_dir: Path,
    evidence: Path,
    window: tuple[float, float],
    nodes: Iterable[Node],
    *,
    project: str = "",
    settings: Mapping[str, str] | None = None,
    clients: Clients | None = None,
    scenario: scenarios.Scenario | None = None,
    code: tuple[str | None, str | None] = (None, None),
) -> Path:
    """Create a bundle from imported evidence, and return the bundle's path.

    Raises the same errors as :func:`assemble`.

    Args:
        runs_dir: The directory in which to create the bundle.
        evidence: A directory of files in the bundle layout. The files are moved, not copied.
        window: The start and end of the measurement, in epoch seconds.
        nodes: The nodes of the cluster.
        project: The name of the cluster.
        settings: The ``WK_*`` environment variables of the nodes.
        clients: The results of the load generator, if available.
        scenario: The scenario that defines the success criteria. It is ignored if ``clients`` is
            given.
        code: The server's git commit and the hash of its binary.
    """
    scenario = clients.scenario if clients else scenario or scenarios.load(SCENARIO)
    bundle_dir = runs_dir / new_bundle_id(scenario.name)
    cluster = tuple(sorted(nodes, key=lambda node: node.id))
    tool = cluster[0].host
    if clients:
        write_object(evidence / "load.json", clients.load)
    run = {
        "bundle_id": bundle_dir.name,
        "scenario": scenario.name,
        "mode": "attached",
        "definition": scenario.as_dict(),
        "workload": dict(clients.workload) if clients else {},
        "node_env": dict(settings or {}),
        "git_revision": code[0],
        "image_digest": code[1],
        "profile_seconds": 0,
    }
    start, end = window
    write_object(evidence / WINDOW, window_document(end - start, None, iso(start), iso(end)))
    with tempfile.TemporaryDirectory(prefix="wktriage-") as folder:
        work = Path(folder)
        write_object(work / "run", run)
        Topology(ATTACH, project or tool, None, cluster, None).write(work / "topology")
        assemble(bundle_dir, {tool: evidence}, work / "run", work / "topology")
    return bundle_dir

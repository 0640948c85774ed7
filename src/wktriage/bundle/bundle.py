"""Opens a bundle, the directory that contains all evidence from one run.

Two layouts are supported. wktriage writes the full layout, which includes ``manifest.json``.
WuKongIM's own collection script writes the plain layout, which does not record the nodes, workload
or measurement window. These facts are inferred from other files, and ``Bundle.inferred`` lists each
inference.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Container
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

from wktriage.bundle import layout, plain
from wktriage.bundle.files import EXCERPT_CAP, EvidenceFiles
from wktriage.bundle.readers import topology as topologies
from wktriage.bundle.readers.jsonl import number
from wktriage.core.budget import Budget, current
from wktriage.core.commands import is_name
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation, Value
from wktriage.core.times import parse_time

_MARKER_FILES = (
    "status.jsonl",
    "manifest.json",
    "env.txt",
    "metrics",
    "docker-stats.jsonl",
    "logs",
)
_NOT_RUN = ("skipped", "not_applicable")
_DIGITS = re.compile(r"(\d{1,18})$")


def _shortened(text: str) -> str:
    return text if len(text) <= EXCERPT_CAP + 60 else f"{text[:EXCERPT_CAP]}…{text[-55:]}"


def is_bundle(directory: Path) -> bool:
    """Return whether a directory contains a typical bundle file, such as manifest.json."""
    return any((directory / mark).exists() for mark in (*_MARKER_FILES, "topology.json"))


def has_standalone_files(directory: Path) -> bool:
    """Return whether a directory holds standalone files instead of bundles or a case."""
    # Any server may have a "logs" directory. Only in a bundle does it have these subdirectories.
    kinds = (f"logs/{kind}" for kind in ("compose", "app", "error", "warn", "pasted"))
    marks = {*_MARKER_FILES, *kinds, "case.json", "topology.json"} - {"logs", "metrics"}
    ours = any((directory / mark).exists() for mark in marks)
    # WuKongIM's guide has its users save scrapes as metrics/before.prom and metrics/after.prom.
    ours = ours or any(directory.glob("metrics/node[0-9].prom*"))
    return not ours and not any(directory.glob(f"*/{layout.MANIFEST}"))


@dataclass
class Bundle(EvidenceFiles):
    """Read-only access to one bundle. Create it with :meth:`open`.

    ``window`` is (start, end) in epoch seconds, or None if unknown. ``inferred`` lists the facts
    that the bundle does not record and that had to be inferred. ``problems`` describes damaged
    files. ``added`` lists the files that are ignored because they are not in the manifest.
    """

    manifest: dict[str, Any] | None = None
    nodes: tuple[str, ...] = ()
    driver: str = "unknown"
    replay_of: str | None = None
    scenario: str = "unknown"
    workload: dict[str, Any] = field(default_factory=dict)
    window: tuple[float, float] | None = None
    added: tuple[str, ...] = ()

    @classmethod
    def open(cls, path: Path, budget: Budget | None = None) -> Bundle:
        """Open a bundle directory for reading.

        ``budget`` limits the CPU time and memory that reading can use. It defaults to the budget of
        the current command. Raises UsageError if ``path`` is not a bundle directory.
        """
        root = Path(path)
        if not root.is_dir():
            raise UsageError(f"{root} is not a directory. Pass the directory of a bundle.")
        if (root / "case.json").is_file() and not is_bundle(root):
            raise UsageError(
                f"{root} is a case, not a run. Pass one of its runs instead. To share the case, "
                "send its files case.html and evidence/comment.md."
            )
        if not is_bundle(root):
            raise UsageError(
                f"{root} is not a bundle, because it has none of {', '.join(_MARKER_FILES)}. "
                "Pass the directory that contains status.jsonl or manifest.json."
            )
        bundle = cls(root=root, budget=budget or current())
        bundle._load()
        return bundle

    @property
    def is_standalone(self) -> bool:
        """Whether the bundle was made from standalone files, and so has no window or workload."""
        return self.topology.pasted and bool(self.topology.nodes)

    @cached_property
    def texts(self) -> list[str]:
        """The paths of the standalone text files, such as logs or stack dumps, in this bundle.

        The list is empty if the bundle was recorded during a run.
        """
        return [
            f for f in self.files if self.is_standalone and f.startswith(f"{layout.STANDALONE}/")
        ]

    @cached_property
    def execution_traces(self) -> list[str]:
        """The paths of the Go execution traces in this bundle."""
        return [f for f in self.files if f.startswith(f"{layout.TRACES}/") and f.endswith(".trace")]

    @cached_property
    def scrapes(self) -> list[str]:
        """The paths of the Prometheus metrics files that the user passed as standalone files.

        Metrics that were collected during a run are stored in ``metrics/`` and are not listed here.
        """
        return [file for file in self.files if file.startswith(f"{layout.SCRAPES}/")]

    # -- identity and citations ---------------------------------------------------------------

    @cached_property
    def _listed(self) -> dict[str, str]:
        """The manifest's hashes by path."""
        files = [e for e in self.entries("files") if isinstance(e.get("path"), str)]
        return {entry["path"]: str(entry.get("sha256")) for entry in files}

    def entries(self, key: str) -> list[dict[str, Any]]:
        """Return a list from the manifest, such as "files" or "collectors".

        Items that are not JSON objects are skipped. The result is empty if the list is missing.
        """
        entries = (self.manifest or {}).get(key)
        return [e for e in entries if isinstance(e, dict)] if isinstance(entries, list) else []

    @property
    def manifest_sha256(self) -> str | None:
        """The SHA-256 hash of manifest.json, or None if the bundle has no manifest.

        The manifest lists the hash of every evidence file, so this hash identifies all the
        evidence.
        """
        return self.sha256(layout.MANIFEST) or None

    @cached_property
    def altered(self) -> list[str]:
        """The paths of the files that were changed or deleted after the manifest was written.

        The first access can be slow, because it hashes every file.
        """
        listed = (rel for rel in sorted(self._listed) if rel not in self.too_large)
        return [rel for rel in listed if self.sha256(rel) != self._listed[rel]]

    @cached_property
    def mismatches(self) -> list[str]:
        """A message for each difference between the bundle's files and its manifest.

        The first access can be slow, because it hashes every file.
        """
        if self.manifest is None:
            unread = self.exists(layout.MANIFEST)
            return ["manifest.json is unreadable, so no file can be checked"] * unread
        if not self._listed:
            return ["the manifest lists no files, so none can be checked"]
        differences = [f"{rel} is not in the manifest, so it is ignored" for rel in self.added]
        changed = ": checksum mismatch, the file was changed"
        differences += [
            rel + (changed if self.exists(rel) else " is missing") for rel in self.altered
        ]
        return [_shortened(text) for text in differences]

    @cached_property
    def collected(self) -> dict[str, float]:
        """A mapping from each collector name, such as "metrics", to the number of files it wrote.

        Collectors that did not run are omitted. If a collector ran on several hosts, the highest
        count is used.
        """
        ran = (c for c in self.entries("collectors") if c.get("status") not in _NOT_RUN)
        files: dict[str, float] = {}
        for collector in ran:
            name = str(collector.get("name"))
            files[name] = max(files.get(name, 0.0), number(collector.get("files")) or 0.0)
        return files

    @property
    def only_clients(self) -> bool:
        """Whether the bundle has a load generator's report, but no metrics or status samples."""
        return "load" in self.collected and not {"metrics", "status"} & self.collected.keys()

    @property
    def expected_rows(self) -> list[str]:
        """The names of the JSON-lines files that this bundle should contain.

        The names normally come from the manifest. A bundle without a manifest should contain the
        two files that WuKongIM's collection script writes.
        """
        if not self.collected:
            return ["status.jsonl", "docker-stats.jsonl"]
        return [file for file in layout.ROWS if self.collected.get(file.removesuffix(".jsonl"))]

    def lost(self, silent: Container[str] = ()) -> float:
        """Return a score for missing evidence, from 0 (nothing is missing) to 3 (all is missing).

        JSON-lines files, metric scrapes and logs each contribute up to 1 point. For example, the
        score is 0.5 if half of the logs are missing. A file does not count as missing if an
        ``.err`` file explains its absence.

        ``silent`` lists the nodes from which no scrapes are expected.
        """
        if self.is_standalone:
            return 0.0
        collected = self.collected
        keys = [self.metrics_key(node) for node in self.nodes if node not in silent]
        ends = ("",) if self.scraped_once else ("", "-before")
        scrapes = [f"metrics/{key}{when}.prom" for key in keys for when in ends]
        shares = [
            sum(not (self.exists(f) or self.exists(f"{f}.err")) for f in kind) / len(kind)
            for kind in filter(None, (self.expected_rows, scrapes))
        ]
        logs = sum(count for name, count in collected.items() if name.startswith("logs-"))
        left = sum(f.startswith("logs/") for f in self.files)
        return sum(shares) + (max(0.0, 1 - left / logs) if logs else float(not (left or collected)))

    @cached_property
    def scraped_once(self) -> bool:
        """Whether the bundle has only one metrics scrape per node, taken after the measurement.

        WuKongIM's own collection script produces such bundles.
        """
        scrapes = [file for file in self.files if file.startswith("metrics/")]
        earlier = any("-before." in file or "/series/" in file for file in scrapes)
        ours = self.exists(layout.MANIFEST) or self.exists("window.json")
        return bool(scrapes) and not earlier and not ours

    @cached_property
    def bundle_id(self) -> str:
        """The id from the manifest, which is safe to use in a command and as a file name.

        If there is no valid id, the result is ``plain-`` followed by a hash of the files.
        """
        if self.manifest is not None and is_name(self.manifest.get("bundle_id")):
            return str(self.manifest["bundle_id"])
        digest = hashlib.sha256()
        for rel in self.files:
            digest.update(f"{rel}\0{self.sha256(rel)}\n".encode("utf-8", "surrogateescape"))
        return f"plain-{digest.hexdigest()[:12]}"

    def cite(
        self,
        file: str,
        *,
        line: int | None = None,
        pointer: str | None = None,
        series: str | None = None,
        value: Value = None,
        excerpt: str = "",
    ) -> Citation:
        """Return a citation of a place in a file, with secrets redacted.

        Raises ValueError when the file is missing.
        """
        digest = self.sha256(file)
        if not digest:
            raise ValueError(f"cannot cite {file}: it is not in the bundle")
        return Citation(
            file,
            digest,
            line,
            pointer,
            None if series is None else self.redact(series),
            self.redact(value) if isinstance(value, str) else value,
            self.redact(excerpt)[:EXCERPT_CAP],
        )

    def metrics_key(self, node: str) -> str:
        """Return the short name that a node has in file names, such as "node1" for "wk-node1"."""
        return f"node{self._ids[node]}"

    def node_by_id(self, number: object) -> str | None:
        """Return the node name for a numeric WuKongIM node id, or None if the id is unknown."""
        return self._names.get(str(number))

    @cached_property
    def _ids(self) -> dict[str, str]:
        """WuKongIM's node ids: from topology.json, else from the node's name or position."""
        known = {node.name: node.id for node in self.topology.nodes}
        named = {node: digits[1] for node in self.nodes if (digits := _DIGITS.search(node))}
        places = {node: place for place, node in enumerate(self.nodes, 1)}
        return {
            node: str(known.get(node) or named.get(node, place)) for node, place in places.items()
        }

    @cached_property
    def _names(self) -> dict[str, str]:
        return {number: node for node, number in self._ids.items()}

    # -- loading ------------------------------------------------------------------------------

    @cached_property
    def topology(self) -> topologies.RecordedTopology:
        """The valid parts of topology.json, or an empty topology if the file is missing."""
        return topologies.read(self)

    def _load(self) -> None:
        for rel in self.too_large:
            self.problems.append(_shortened(f"{rel} is larger than 2 GiB, so it is ignored"))
        self.manifest = manifest = self.read_json(layout.MANIFEST)
        self._ignore_unlisted_files()
        topology = self.topology
        self.driver = self._text(manifest, "driver") or topology.driver or "unknown"
        self.replay_of = self._text(manifest, "replay_of") or topology.replay_of or None
        self.nodes = self._find_nodes()
        self._load_workload(manifest)
        self._load_window()
        if self.scraped_once:
            self.inferred.append(
                "metrics: there is only one scrape, so the values cover the whole uptime of each "
                "node"
            )

    def _ignore_unlisted_files(self) -> None:
        """Ignore files that the manifest does not list."""
        if not self._listed:
            return
        covered = self._listed.keys() | {layout.MANIFEST}
        others = [rel for rel in self.files if rel not in covered]
        # No warning for hidden files: editors and file managers leave them everywhere.
        self.added = tuple(f for f in others if not any(p[:1] == "." for p in f.split("/")))
        self.keep_only([rel for rel in self.files if rel in covered])

    def _find_nodes(self) -> tuple[str, ...]:
        named = tuple(dict.fromkeys(node.name for node in self.topology.nodes))
        if named:
            return named
        self.inferred.append("nodes: from the names of metrics and log files")
        return plain.nodes(self)

    def _load_workload(self, manifest: dict[str, Any] | None) -> None:
        workload = self.read_json("config/workload.json")
        recorded = self._text(manifest, "scenario") or self._text(workload, "scenario")
        self.scenario = recorded or self.env.get("SCENARIO") or "unknown"
        if workload is not None:
            self.workload = {k: v for k, v in workload.items() if k != "schema_version"}
            return
        self.workload = plain.workload(self, self.env) | {"scenario": self.scenario}
        self.inferred.append("workload: from env.txt and the simulator's status")

    @cached_property
    def env(self) -> dict[str, str]:
        """The KEY=value lines of env.txt."""
        return plain.env(self)

    def _load_window(self) -> None:
        window = self.read_json("window.json")
        if window is not None:
            start, end = parse_time(window.get("start")), parse_time(window.get("end"))
            if start is not None and end is not None and end > start:
                self.window = (start, end)
                return
            # If the measurement never started, a missing start time does not indicate damage.
            if window.get("valid") is not False or window.get("start") is not None:
                self.problems.append("window.json has no valid start and end")
        self.window, why = plain.window(self)
        self.inferred.append(f"window: {why}")

    @staticmethod
    def _text(source: dict[str, Any] | None, key: str) -> str | None:
        value = (source or {}).get(key)
        return value[:EXCERPT_CAP] if isinstance(value, str) and value else None

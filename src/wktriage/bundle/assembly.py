"""Assembles a bundle from the hosts' evidence archives and the controller's own files.

The files are prepared and redacted in a temporary directory, so unredacted files never appear in
the bundle. The manifest is moved into the bundle last. Its presence therefore shows that the
assembly finished.
"""

from __future__ import annotations

import json
import re
import secrets as random
import shutil
import tempfile
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from wkcollect.evidence import Evidence
from wktriage import redaction
from wktriage.bundle import client_events, collected, fingerprint, host_evidence, layout, manifest
from wktriage.bundle import clocks as host_clocks
from wktriage.bundle.host_evidence import HostEvidence
from wktriage.bundle.readers.jsonl import number
from wktriage.bundle.run_record import Checkout, RunRecord
from wktriage.core import evidence_files, private_files
from wktriage.core import topology as topologies
from wktriage.core.declarations import checked, convert
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.json_files import object_text, read_object, write_object
from wktriage.core.times import utc_now
from wktriage.core.topology import Topology
from wktriage.request import workload as workloads

HASH_KEY = ".hash-key"
"""The file with the key for hashing redacted values. It is stored in the runs directory, so that
sharing a bundle never shares the key."""


def assemble(
    bundle_dir: Path,
    tars: Mapping[str, Path],
    run_file: Path,
    topology_file: Path,
    *,
    references: Mapping[str, Path] | None = None,
    clocks: Path | None = None,
    secrets: Iterable[str] = (),
    interrupted: str | None = None,
    left_on_hosts: Sequence[Mapping[str, Any]] = (),
) -> manifest.Manifest:
    """Write the bundle of a run and return its manifest.

    Args:
        bundle_dir: The directory to write.
        tars: The evidence archive of each host. A directory of imported files is also accepted, and
            is moved. A host without evidence is recorded as failed.
        run_file: The path of run.json. The verifying client's files are read from the same
            directory.
        topology_file: The path of topology.json.
        references: Additional files to store as ``references/<name>.json``.
        clocks: The directory that contains the hosts' clock readings and error messages.
        secrets: Values to redact in addition to the secrets in the configuration.
        interrupted: The reason why the run ended early, if it did.
        left_on_hosts: The hosts that still have evidence. If any are listed, the bundle can be
            assembled again later to add their evidence.

    Raises:
        UsageError: The directory already contains a finished bundle.
        InfraError: The topology file is invalid.
        TriageError: A generated file does not match its schema.
    """
    earlier = read_object(bundle_dir / layout.MANIFEST) or {}
    if (bundle_dir / layout.MANIFEST).exists() and not earlier.get(manifest.LEFT):
        raise UsageError(
            f"{bundle_dir} is a finished bundle, and bundles are written once. Use another "
            "directory."
        )
    run, topology = RunRecord.from_document(read_object(run_file)), topologies.load(topology_file)
    recorded = {name: Path(path) for name, path in run.references.items()}
    references = {**recorded, **(references or {})}
    bundle_dir.parent.mkdir(parents=True, exist_ok=True)
    redactor = redaction.Redactor(secrets, hash_key(bundle_dir.parent))
    prefix = scratch_prefix(bundle_dir)
    with tempfile.TemporaryDirectory(prefix=prefix, dir=bundle_dir.parent) as scratch:
        hosts = _hosts(Path(scratch, "hosts"), tars, run, topology, clocks)
        stage = private_files.directory(Path(scratch, "bundle"))
        host_evidence.merge(hosts, stage)
        why = _write_window(stage, hosts, run, topology.lead, interrupted)
        run, own = _with_offered_rate(run, stage), ControllerFiles(str(stage))
        own.add_run(run, topology, references)
        for name in (client_events.PLAN, client_events.HISTORY, client_events.FAULTS):
            if (run_file.parent / name).is_file():
                own.copy("client", name, run_file.parent / name)
        if clocks is not None:
            own.add_clocks(clocks)
        facts = {h.host: h.report["facts"] for h in hosts if h.report.get("facts")}
        replayed = read_object(stage / "fingerprint.json")
        own.document("fingerprint", fingerprint.build(run, topology, stage, facts, replayed))
        own.document("redaction", redaction.redact_tree(stage, redactor=redactor))
        identity = _identity(run, topology, hosts, map(redactor.text, why))
        collectors = [*_collector_rows(stage, hosts), *own.rows()]
        document = manifest.build(stage, redactor.document(identity), redactor.document(collectors))
        # Keep the creation time, or fetching evidence later would make an old baseline look recent.
        document["created"] = earlier.get("created", document["created"])
        if left_on_hosts:
            document[manifest.LEFT] = redactor.document(list(left_on_hosts))
        write_object(stage / layout.MANIFEST, document)
        _move_into_place(stage, bundle_dir)
    return document


def scratch_prefix(bundle_dir: Path) -> str:
    """Return the prefix of the temporary folders in which a bundle is assembled."""
    return f".assemble-{bundle_dir.name}-"


def hash_key(runs: Path) -> bytes:
    """Return the secret key that is used to hash redacted values.

    The key is created on first use and stored in the ``runs`` directory. If the key file cannot be
    read or written, the result is empty, and secrets are redacted without a hash.
    """
    file = runs / HASH_KEY
    with suppress(OSError, TriageError), private_files.locked(runs):
        if not file.exists():
            private_files.write(file, random.token_hex(32).encode())
        return private_files.read(file, 1024) or b""
    return b""


def _hosts(
    inbox: Path, tars: Mapping[str, Path], run: RunRecord, topology: Topology, clocks: Path | None
) -> list[HostEvidence]:
    """Unpack every host's evidence into ``inbox``; the host that watched the simulator is first."""
    if run.refused:
        return []
    hosts = []
    for position, name in enumerate(sorted({*map(str, tars), *topology.hosts})):
        why = host_evidence.known_problem(name, clocks)
        root, lead = inbox / f"host-{position}", name == topology.lead
        hosts.append(host_evidence.read(name, tars.get(name), root, why, lead=lead))
    return sorted(hosts, key=lambda h: not h.lead)


def _write_window(
    stage: Path, hosts: Sequence[HostEvidence], run: RunRecord, lead: str, interrupted: str | None
) -> list[str]:
    """Write window.json, and return the reasons why the run ended early, if it did."""
    refusal = run.refused and f"not started: refused by {run.refused}"
    window = host_evidence.merged_window(stage, hosts, refusal or _why_no_window(hosts, lead))
    if manifest.ENDED_BY["user"] in (interrupted, window["interrupted"]):
        interrupted, window = _attributed_to_user(interrupted), _attributed_to_user(window)
        for host in hosts:
            host.report = _attributed_to_user(host.report)
    write_object(stage / host_evidence.WINDOW, window)
    # An interruption or a lost host comes first, because it made the task fail.
    reasons = (interrupted, run.failed, window["interrupted"])
    return [refusal] if refusal else [str(reason) for reason in reasons if reason]


def _collector_rows(stage: Path, hosts: Sequence[HostEvidence]) -> list[dict[str, Any]]:
    """Return the manifest's rows for all hosts. A collector that wrote invalid rows is partial."""
    present = (stage / name for name in layout.ROWS if (stage / name).is_file())
    broken = {file.name: problem for file in present if (problem := collected.check_rows(file))}
    return [row for host in hosts for row in host_evidence.collector_rows(host, broken)]


def _identity(
    run: RunRecord, topology: Topology, hosts: Sequence[HostEvidence], reasons: Iterable[str]
) -> dict[str, Any]:
    """Return the manifest's fields about the run. The ``reasons`` say why it ended early."""
    interruption = "; ".join(dict.fromkeys(" ".join(reason.split()) for reason in reasons))
    return {
        "bundle_id": run.bundle_id,
        "created": utc_now(),
        "scenario": run.scenario,
        "mode": run.mode_measured or run.mode,
        "driver": topology.driver,
        "purpose": run.purpose or "target",
        "replay_of": topology.replay_of,
        "complete": not interruption and bool(hosts) and all(host.done for host in hosts),
        "interrupted": interruption[:500] or None,
    }


def _with_offered_rate(run: RunRecord, stage: Path) -> RunRecord:
    """Return the run's record with the rate that its capacity steps chose, if it had such steps."""
    rate = number((read_object(stage / "load.json") or {}).get("offered_rate"))
    if not (run.load and run.load.get("steps") and rate and rate > 0):
        return run
    return replace(run, workload={**run.workload, "rate": workloads.rate_for(run.workload, rate)})


def _attributed_to_user(document: Any) -> Any:
    """Return a JSON document that gives the user, not the controller, as the reason for the end.

    After Ctrl-C, collectors only notice that the controller has gone.
    """
    ended_by = manifest.ENDED_BY
    return json.loads(json.dumps(document).replace(ended_by["controller"], ended_by["user"]))


def _why_no_window(hosts: Sequence[HostEvidence], sim_host: str) -> str | None:
    if any(h.lead for h in hosts):
        return None
    # Semicolons separate reasons, so a single reason must not contain any.
    problems = (host.problem for host in hosts if host.host == sim_host and host.problem)
    why = next(problems, "its collector left no evidence").replace(";", ",")
    return f"{sim_host}, where the simulator ran: {why}"


def _move_into_place(stage: Path, bundle_dir: Path) -> None:
    """Move a finished bundle into place, its manifest last."""
    private_files.directory(bundle_dir)
    for outdated in (*evidence_files.DERIVED, layout.MANIFEST):
        (bundle_dir / outdated).unlink(missing_ok=True)
    children = sorted(stage.iterdir(), key=lambda p: (p.name == layout.MANIFEST, p.name))
    for child in children:
        target = bundle_dir / child.name
        # An earlier attempt may have been interrupted here.
        if target.is_dir() and not target.is_symlink():
            shutil.rmtree(target)
        child.replace(target)


# -- what the controller itself adds: request, configuration, topology, references -------------


class ControllerFiles(Evidence):
    """Adds files from the controller machine, such as configuration files, to a bundle.

    The success or failure of each write is recorded for the manifest. :meth:`text` and :meth:`copy`
    never overwrite a file, so a replayed run keeps the files of the original recording.
    """

    def add_run(self, run: RunRecord, topology: Topology, references: Mapping[str, Path]) -> None:
        """Write a run's environment, git state, configuration and topology into the bundle.

        Each file in ``references`` is copied to ``references/<name>.json``. Raises UsageError if a
        reference has an invalid name.
        """
        self.text("env", "env.txt", _env_text(run))
        self.text("git", "git.txt", _git_text(run))
        workload = _workload(run)
        convert(workload, workloads.Document, "config/workload.json")
        self.text("config", "config/workload.json", object_text(workload))
        if layout.COMPOSE_CONFIG not in run.cannot_tell:
            self.copy("config", layout.COMPOSE_CONFIG, run.compose_config)
        configs = run.node_configs
        for node in topology.nodes:
            self.copy("config", f"config/node{node.id}.toml", configs.get(node.name))
        if run.load is None:
            self.copy("config", "config/dev-sim.yaml", run.sim_config)
        self.document("topology", topology.as_dict())
        for name, source in sorted(references.items()):
            if not re.fullmatch(r"[a-z][a-z0-9-]*", name):
                raise UsageError(
                    f"{name!r} is not a valid name for a reference. Use lower-case letters, digits "
                    "and hyphens, and start with a letter."
                )
            self.copy("references", f"references/{name}.json", source)

    def document(self, name: str, document: Mapping[str, Any]) -> None:
        """Write a JSON document into the bundle as ``<name>.json``."""
        self.add_file(name, f"{name}.json", object_text(document).encode())
        self.tally(name).settle("ok")

    def add_clocks(self, folder: Path) -> None:
        """Write clocks.json from the hosts' clock readings in ``folder``, if there are any.

        If a clock jumped during the run, the "clocks" entry in the manifest gets the status
        "partial".
        """
        document = host_clocks.document(folder)
        if document is not None:
            checked(document, host_clocks.Clocks, "clocks.json", TriageError)
            self.document("clocks", document)
            if text := host_clocks.moved(document):
                self.tally("clocks").settle("partial", text)

    def text(self, collector: str, name: str, text: str) -> None:
        """Write a text file into the bundle, unless the file already exists.

        ``collector`` names the manifest entry that records the result.
        """
        self._keep(collector, name, lambda: text.encode(errors="replace"))

    def copy(self, collector: str, name: str, source: str | Path | None) -> None:
        """Copy a file into the bundle, unless the bundle already has a file with that name.

        If the copy fails, the reason is written to ``<name>.err``. ``collector`` names the manifest
        entry that records the result.
        """

        def content() -> bytes:
            if source is None or not Path(source).is_file():
                raise OSError(f"{name}: no such file")
            return Path(source).read_bytes()

        self._keep(collector, name, content)

    def _keep(self, collector: str, name: str, content: Callable[[], bytes]) -> None:
        existing = Path(self.path(name))
        self.store(collector, name, existing.read_bytes if existing.exists() else content)

    def rows(self) -> list[dict[str, Any]]:
        """Return the controller's entries for the ``collectors`` list of the bundle manifest."""
        return [{**tally.row(layout.CONTROLLER), "duration_s": None} for tally in self.tallies()]


def _workload(run: RunRecord) -> dict[str, Any]:
    workload = {"scenario": run.scenario, **run.workload, "connect_rate": run.connect_rate}
    if run.env is not None:
        # A replay has the user ids of the recording.
        workload["uid_prefix"] = run.env.get("WK_SIM_UID_PREFIX")
    return workload


def _env_text(run: RunRecord) -> str:
    options = ("scenario", "mode", "driver", "duration", "profile_seconds")
    asked = {name: getattr(run, name) for name in options}
    lines = [f"{k.upper()}={'unknown' if v is None else v}" for k, v in asked.items()]
    workload = run.workload
    simulator = {k: workload[name] for k, name in workloads.VARIABLES.items() if name in workload}
    variables = {**run.node_env, **(simulator if run.env is None else run.env)}
    lines += [f"{key}={' '.join(str(variables[key]).splitlines())}" for key in sorted(variables)]
    return "\n".join(lines) + "\n"


def _git_text(run: RunRecord) -> str:
    """Return git.txt: branch, revision, and the changed files as git lists them."""
    git = run.git or Checkout()
    branch, revision = git.branch, git.revision or run.git_revision
    return f"{branch or 'unknown'}\n{revision or 'unknown'}\n{git.status or ''}"

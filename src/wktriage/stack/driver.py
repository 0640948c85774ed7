"""Defines the interface for drivers, which provide the WuKongIM cluster for a run.

Code outside this package should use this interface instead of checking for a specific driver.
"""

from __future__ import annotations

import hashlib
import json
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.topology import Node, Sim, Topology, Worker
from wktriage.core.versions import Detected
from wktriage.redaction import Redactor, redact_text
from wktriage.request.code import Code
from wktriage.request.request import MAX_PORT, Request, RequestBuilder
from wktriage.stack.reports import HostReport

NOT_APPLICABLE = "not_applicable"
"""The revision of an existing binary or image, which only its checksum identifies."""
UNDECLARED = (
    "not declared as a benchmark host in the inventory. To allow wktriage to run load and delete "
    "data on this host, set wk_benchmark_host: true"
)


@dataclass(frozen=True)
class Site:
    """The information about hosts and configuration that the playbook passes to a driver.

    Attributes:
        work_dir: The run's working directory on the Ansible controller.
        hosts: The inventory names of the cluster's hosts.
        sim_env: The environment variables of the load simulator.
        reports: The results of the Ansible modules, keyed by host name.
        templates: The text of the user's templates for Compose and for the simulator.
        sources: The paths of the configuration templates, under the keys ``node`` and ``sim``. A
            verdict uses these paths to tell the user which file to fix.
    """

    work_dir: Path
    hosts: tuple[str, ...] = ("localhost",)
    sim_env: Mapping[str, str] = field(default_factory=dict)
    reports: Mapping[str, HostReport] = field(default_factory=dict)
    templates: tuple[str, ...] = ()
    sources: Mapping[str, str] = field(default_factory=dict)

    def config(self, process: str) -> Path:
        """Return the path of the local copy of a node's or simulator's configuration file."""
        return self.work_dir / "config" / process

    def config_sha256(self, settings: Mapping[str, Mapping[str, Any]]) -> str:
        """Return a hash of the node settings and the user's templates.

        ``settings`` maps each node name to its settings. Secrets are left out, because a password
        could be guessed from the hash.
        """
        total = hashlib.sha256()
        for name in sorted(settings):
            text = json.dumps(Redactor().settings(settings[name]), sort_keys=True, default=str)
            total.update(f"{name}\0{text}\n".encode())
        for template in self.templates:
            total.update(redact_text(template).encode())
        return total.hexdigest()


@dataclass
class Findings:
    """Collects the errors and warnings from the checks that precede a run.

    An error prevents the run. A warning is only shown to the user.
    """

    errors: list[TriageError] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    _of_hosts: dict[tuple[type, str], list[str]] = field(default_factory=dict)

    def add(self, host: str, found: TriageError | str) -> None:
        """Record a problem on a host. Pass an exception for an error, or a string for a warning."""
        self._of_hosts.setdefault((type(found), str(found)), []).append(host)

    def settle(self) -> None:
        """Merge the problems from all hosts, and raise an exception if any of them is an error.

        The problems are added to ``errors`` and ``warnings``. Hosts that have the same problem
        share one message. The exception lists all errors.
        """
        for (kind, text), hosts in self._of_hosts.items():
            message = f"{', '.join(hosts)}: {text}"
            if issubclass(kind, TriageError):
                self.errors.append(kind(message))
            else:
                self.warnings.append(message)
        self._of_hosts.clear()
        if self.errors:
            raise type(self.errors[0])("\n".join(str(error) for error in self.errors))


def held_ports(holders: Mapping[str, str]) -> Iterator[str]:
    """Yield a line such as ``ports 1, 2 are held by X`` for each process or container.

    ``holders`` maps each port to a description of what is using it.
    """
    for who in dict.fromkeys(holders.values()):
        ports = [port for port, holder in holders.items() if holder == who]
        are = "port {} is" if len(ports) == 1 else "ports {} are"
        yield f"{are.format(', '.join(ports))} held by {who}"


def shifted(port: int, offset: int) -> int:
    """Add ``offset`` to a port. Raises UsageError if the result exceeds the highest port."""
    if port + offset > MAX_PORT:
        raise UsageError(
            f"port_offset={offset} moves port {port} beyond {MAX_PORT}. Use a smaller offset."
        )
    return port + offset


def write_topology(
    request: Request,
    site: Site,
    nodes: Iterable[Node],
    sim: Sim | None,
    data_root: str | None,
    workers: Iterable[Worker] = (),
    detected: Detected | None = None,
) -> None:
    """Write topology.json, which lists the cluster's processes and how to reach them.

    Pass None as ``data_root`` if wktriage does not manage the nodes' data.
    """
    Topology(
        driver=request.driver,
        project=request.project,
        replay_of=request.incident,
        data_root=data_root,
        nodes=tuple(nodes),
        sim=sim,
        workers=tuple(workers),
        version=detected.version if detected else None,
        capabilities=detected.present if detected else (),
        load_generator=detected.generator.command if detected and detected.generator else (),
    ).write(site.work_dir / "topology.json")


class Driver(ABC):
    """Base class for the ways to provide a cluster, such as Docker Compose or plain processes.

    Driver methods run on the Ansible controller. Changes to the hosts are made by the Ansible tasks
    in ``roles/stack/tasks``, which get their variables from :meth:`place`.
    """

    name: str
    """Its name in ``stack_driver`` of an inventory."""

    cannot_tell: tuple[str, ...] = ()
    """Files of the bundle layout that this driver never has."""

    notice = ""
    """A message to show before the run."""

    attached = False
    """Whether the cluster runs already. Then it can be watched, and full disks are no error."""

    replays = False
    """Whether it serves recordings, so that no setting reaches a server."""

    runs_baselines = True
    """Whether a missing baseline can be run. A replay uses the recorded one, if any."""

    remembers: tuple[str, ...] = ()
    """The variables to save for later runs. If there are any, the inventory is also saved."""

    runs_releases = False
    """Whether it can run the programs of a release."""

    keeps_snapshots = False
    """Whether :meth:`snapshot` can save the data, so that several runs can start from it."""

    @abstractmethod
    def check_request(self, asked: RequestBuilder) -> Request:
        """Validate the user's options and return them as a request.

        Raises UsageError for the first invalid option.
        """

    @abstractmethod
    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the stack's image, revision and node configuration, without starting anything."""

    @abstractmethod
    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Write topology.json after the Ansible tasks have created the cluster.

        Returns the result of :meth:`identify`, plus any details that are only known after creation.
        """

    @abstractmethod
    def remove(self, project: str, runs_dir: Path) -> bool:
        """Stop and remove the cluster on this machine, but keep the nodes' data.

        Returns whether there was a cluster to remove. This method needs no request, so it can also
        clean up after a run that was killed.
        """

    def start(self, request: Request) -> bool:
        """Start the cluster directly, and return whether anything was started.

        The default does nothing, because most drivers start their cluster with Ansible tasks.
        """
        return False

    def describe_code(self, request: Request) -> str | None:
        """Return a phrase that names the WuKongIM build to run, such as "release 3.0.0".

        Returns None if there is no build to name, as with a cluster that is already running.
        """
        code = request.code
        if request.release:
            return f"release {request.release.name}"
        return f"a build of {code.name} from {code.repository}" if code else None

    def ports(self, request: Request) -> list[int]:
        """Return the fixed host ports that the stack will listen on."""
        return []

    def peers(self, request: Request) -> list[str]:
        """Return the ``address:port`` endpoints for testing connectivity between the hosts."""
        return []

    def docker(self, request: Request) -> dict[str, str | None]:
        """Return a dict with the Compose ``project`` and ``image``, or {} if Docker is not used."""
        return {}

    def preflight(  # noqa: B027 (optional)
        self, request: Request, probes: Mapping[str, Mapping[str, Any]], findings: Findings
    ) -> None:
        """Add an error to ``findings`` for each requirement of this driver that is not met.

        ``probes`` maps each reachable host to its result from the ``wk_host_probe`` module. Raises
        InfraError if the checks cannot be performed.
        """

    def inspection(self, request: Request, host: str) -> dict[str, Any] | None:
        """Return the arguments for the ``wk_inspect`` Ansible module, or None to skip the host.

        The arguments list the WuKongIM binaries and data directories to inspect.
        """
        return None

    def detect(self, request: Request, site: Site) -> Detected | None:
        """Return the cluster's WuKongIM version and capabilities, or None if they are unknown."""
        return None

    def place(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the variables that this driver's Ansible tasks need to create the cluster.

        The dict is empty if the driver does not set up anything on the hosts.
        """
        return {}

    def opens_window_at_once(self, request: Request) -> bool:
        """Return whether the measurement starts as soon as the warm-up ends.

        If the result is False, the measurement waits for the load simulator's next counter update,
        which takes up to 10 seconds. The result is False in two cases:

        - The cluster was already running, so there is no warm-up.
        - The run uses the simulator and Go coverage counters. These counters cover a node's whole
          lifetime, so the extra seconds are not wasted.
        """
        return not self.attached and (request.load is not None or not request.counters)

    def recording(self, request: Request) -> Path | None:
        """Return the directory of the recorded run to replay, or None for a real cluster."""
        return None

    def own_baseline(self, request: Request) -> Path | None:
        """Return the directory of a prerecorded baseline run, or None if the driver has none."""
        return None

    def snapshot(self, request: Request, name: str) -> dict[str, Any]:
        """Save a copy of the nodes' data, so that later runs can start from the same state.

        To use the copy, a run sets its ``data_snapshot`` option to ``name``.

        Returns:
            A dict with the snapshot's ``name``, ``sha256`` and size in ``bytes``.

        Raises:
            UsageError: The driver does not support snapshots, the cluster is running, there is no
                data, or the copy does not fit on the disk.
        """
        raise UsageError(
            f"The {self.name} driver doesn't support snapshots of data. Use the compose driver, or "
            "a control run with mode=clean."
        )

    def unbuilt(self, code: Code) -> str | None:
        """Return a message that says why the build cannot run, or None if it is ready."""
        return "this driver can't run builds"

    def recall(self, original: Bundle, inputs: Mapping[str, Any]) -> dict[str, Any]:
        """Return the extra vars that this driver needs to repeat an earlier run.

        ``original`` is the bundle of the earlier run. ``inputs`` contains the settings for the new
        run, which can differ from the original. Raises UsageError if the driver cannot run with
        these settings.
        """
        return {}

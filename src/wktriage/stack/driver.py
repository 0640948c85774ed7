"""The interface of all drivers. Code outside this package never asks which driver is used."""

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
    """Where the stack of a run is, and what is known about its hosts.

    ``work_dir`` is the run's work directory on the controller. ``hosts`` lists inventory names.
    ``sim_env`` contains the simulator's environment variables. ``reports`` maps each host to the
    results of its Ansible modules.

    ``templates`` contains the text of the user's templates for the Compose override and the preset.
    ``sources`` maps ``node`` and ``sim`` to their configuration templates, so that a verdict can
    say which file to correct.
    """

    work_dir: Path
    hosts: tuple[str, ...] = ("localhost",)
    sim_env: Mapping[str, str] = field(default_factory=dict)
    reports: Mapping[str, HostReport] = field(default_factory=dict)
    templates: tuple[str, ...] = ()
    sources: Mapping[str, str] = field(default_factory=dict)

    def config(self, process: str) -> Path:
        """Return the controller's copy of the configuration that a role wrote for a process."""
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
    """Results of the preflight checks: errors stop the run, and warnings are shown."""

    errors: list[TriageError] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    _of_hosts: dict[tuple[type, str], list[str]] = field(default_factory=dict)

    def add(self, host: str, found: TriageError | str) -> None:
        """Add an error or a warning for a host. Identical messages are later merged into a line."""
        self._of_hosts.setdefault((type(found), str(found)), []).append(host)

    def settle(self) -> None:
        """Move the messages of all hosts into ``errors`` and ``warnings``.

        If there are any errors, a single exception is raised that lists all of them.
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
    """Write topology.json; ``data_root`` is None if the harness doesn't manage the data."""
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
    """A way to run a cluster. Methods that aren't abstract have defaults that suit most drivers.

    A driver runs on the controller. Whatever happens to a host is done by its tasks in
    ``roles/stack/tasks``, with the variables from :meth:`place`.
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
        """Return the checked request. Raises UsageError for the first invalid value."""

    @abstractmethod
    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the stack's image, revision and node configuration, without starting anything."""

    @abstractmethod
    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Write topology.json for the stack that the tasks have created; return its facts."""

    @abstractmethod
    def remove(self, project: str, runs_dir: Path) -> bool:
        """Stop and remove what runs on this machine; return whether there was anything.

        Data is kept. Takes no request, since the run may have been killed.
        """

    def start(self, request: Request) -> bool:
        """Start a stack that has no tasks on hosts; return whether anything was started."""
        return False

    def describe_code(self, request: Request) -> str | None:
        """Say which code the nodes will run; None if this driver starts none."""
        code = request.code
        if request.release:
            return f"release {request.release.name}"
        return f"a build of {code.name} from {code.repository}" if code else None

    def ports(self, request: Request) -> list[int]:
        """Return the fixed host ports that the stack will listen on."""
        return []

    def peers(self, request: Request) -> list[str]:
        """Return the ``address:port`` at which hosts must reach each other."""
        return []

    def docker(self, request: Request) -> dict[str, str | None]:
        """Return ``project`` and ``image`` if the hosts need Docker."""
        return {}

    def preflight(  # noqa: B027 (optional)
        self, request: Request, probes: Mapping[str, Mapping[str, Any]], findings: Findings
    ) -> None:
        """Check the requirements of this driver.

        ``probes`` has the result of module wk_host_probe for each host that answered. Raises
        InfraError if no check is possible.
        """

    def inspection(self, request: Request, host: str) -> dict[str, Any] | None:
        """Return the arguments of module wk_inspect for a host; None if it need not be asked."""
        return None

    def detect(self, request: Request, site: Site) -> Detected | None:
        """Return which WuKongIM the stack runs, given wk_inspect's reports; None if unknown."""
        return None

    def place(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the variables for the driver's task file; empty if hosts have nothing to do."""
        return {}

    def opens_window_at_once(self, request: Request) -> bool:
        """Return whether the measurement window opens as soon as the warm-up ends.

        Otherwise, the window opens when the load's message counters first change, which takes the
        simulator 10 s. An attached cluster has no warm-up, so the result is False. It is also False
        for a simulator run with Go coverage counters. They cover the whole life of a node, so these
        10 s are still measured.
        """
        return not self.attached and (request.load is not None or not request.counters)

    def recording(self, request: Request) -> Path | None:
        """Return the bundle that a run would play again; None if it is a real run."""
        return None

    def own_baseline(self, request: Request) -> Path | None:
        """Return the bundle of the baseline that comes with the stack, if any."""
        return None

    def snapshot(self, request: Request, name: str) -> dict[str, Any]:
        """Save a copy of the data under a name; return its ``name``, ``sha256`` and ``bytes``.

        Runs with this name as ``data_snapshot`` start from it. Raises UsageError if the stack
        doesn't support snapshots or is running, or if there is no data or no space for a copy.
        """
        raise UsageError(
            f"driver {self.name} doesn't support snapshots of data: use the compose driver or a "
            "clean control"
        )

    def unbuilt(self, code: Code) -> str | None:
        """Return a message that says why the build cannot run, or None if it is ready."""
        return "this driver can't run builds"

    def recall(self, original: Bundle, inputs: Mapping[str, Any]) -> dict[str, Any]:
        """Return the driver-specific extra vars for a run with these fingerprint inputs.

        ``original`` is the bundle of the run to repeat or vary. Raises UsageError if the stack does
        not support the run.
        """
        return {}

"""Runs the WuKongIM nodes and the load generator as plain processes on one or more hosts."""

from __future__ import annotations

import hashlib
import json
import re
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from wkhost import wk_supervisor
from wktriage.core import versions
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.settings import BINARIES, CHECKOUT, COMMAND
from wktriage.core.topology import Handle, Node, Sim, Worker
from wktriage.core.versions import Detected
from wktriage.request.code import CODE, RELEASE, Code
from wktriage.request.load import check_split
from wktriage.request.request import Request, RequestBuilder
from wktriage.stack import data_root, support
from wktriage.stack.driver import (
    NOT_APPLICABLE,
    UNDECLARED,
    Driver,
    Findings,
    Site,
    held_ports,
    write_topology,
)
from wktriage.stack.host_code import as_our_errors
from wktriage.stack.processes import programs
from wktriage.stack.processes.placement import Place, layout, peers, workers
from wktriage.stack.processes.programs import GENERATOR, SERVER, Programs
from wktriage.stack.reports import HostReport

PROJECT = "wktriage"
"""The same name as for the compose driver, so that the lock keeps both from running at once."""

STOP_SECONDS = 10  # same as for containers


class Layout(Declared, frozen=True):
    """The assignment of a cluster's processes to hosts and ports.

    Attributes:
        places: The host and ports of each node. The last entry is for the load simulator.
        local: The inventory hosts that are the local machine.
        undeclared: The hosts that do not set ``wk_benchmark_host: true`` in the inventory.
        programs: The binaries of the server and the load generator.
        workers: The host and port of each wkbench worker. Workers are started only if the scenario
            uses ``wkbench run``.
    """

    places: tuple[Place, ...]
    local: tuple[str, ...]
    undeclared: tuple[str, ...]
    programs: Programs
    workers: tuple[Place, ...] = ()

    @classmethod
    def from_request(cls, request: Request) -> Layout:
        """Return the layout that was stored when the request was checked."""
        return convert(request.own, cls, "wk_request")

    @property
    def nodes(self) -> tuple[Place, ...]:
        """The host and ports of each WuKongIM node."""
        return self.places[:-1]

    @property
    def hosts(self) -> list[str]:
        """The names of all hosts that are assigned a node, the simulator or a load worker."""
        return list(dict.fromkeys(place.host for place in (*self.places, *self.workers)))

    def listening(self, request: Request) -> tuple[Place, ...]:
        """Return the host and ports of each process that listens for connections in this run."""
        return (*self.places, *(self.workers if request.load else ()))

    def running(self, request: Request) -> tuple[Place, ...]:
        """Return the host and ports of each process to start for this run.

        The nodes come first. They are followed by the wkbench workers if the scenario uses
        ``wkbench run``, and by the load simulator otherwise.
        """
        return (*self.nodes, *self.workers) if request.load else self.places


class ProcessesDriver(Driver):
    """Runs the nodes and the load generator as plain processes, without Docker.

    The ``wk_processes`` Ansible module sets up the processes on each host.
    """

    name = "processes"
    remembers = (CHECKOUT, *BINARIES, COMMAND)
    runs_releases = True
    cannot_tell = ("compose-config.yml", "docker-stats.jsonl")

    def check_request(self, asked: RequestBuilder) -> Request:
        """Validate the options, the hosts and the binaries, and return the request."""
        request = asked.live(driver=self.name, project=PROJECT, checkout=None)
        chosen = asked.values.get(CODE) or asked.values.get(RELEASE)
        if chosen and SERVER in asked.values:
            raise UsageError(
                f"{SERVER} would run in place of the build of {chosen}. Remove that variable from "
                "the command line and from the inventory."
            )
        if request.fault == "partition":
            raise UsageError(
                "fault=partition disconnects a container from its network, so it needs the compose "
                "inventory: use -i compose, or fault=pause"
            )
        if not asked.needs_stack:
            return request
        places = tuple(place.moved(request.port_offset) for place in layout(asked.hosts))
        if request.verification:
            request.verification.targets([place.id for place in places if place.id])
        senders = tuple(place.moved(request.port_offset) for place in workers(asked.hosts))
        if request.load:
            load = replace(request.load, workers=len(senders))
            check_split(load, request.workload)
            request = replace(request, load=load)
        used = {place.host for place in (*places, *senders)}
        needed = [host for host in asked.hosts if host.name in used]
        if left_out := [host.name for host in needed if not host.in_play]:
            raise UsageError(
                f"--limit excludes {', '.join(left_out)}, but the stack needs all of its hosts: "
                "omit --limit, or use an inventory with only the hosts you want"
            )
        undeclared = [h.name for h in needed if h.settings.get("wk_benchmark_host") is not True]
        if undeclared and not asked.only_check:
            raise UsageError(f"{', '.join(undeclared)}: {UNDECLARED}")
        local = [host.name for host in needed if host.local]
        if local:
            data_root.check(request.data_root, wipe=request.mode == "clean")
        named = programs.requested(asked, request.code)
        own = Layout(places, tuple(local), tuple(undeclared), named, senders)
        return replace(request, own=own.as_dict())

    def describe_code(self, request: Request) -> str | None:
        """Return a phrase that tells the user which commit, release or binary will run."""
        if request.code:
            return super().describe_code(request)
        server = Layout.from_request(request).programs[SERVER]
        where = " of their hosts" if server.on_hosts else ""
        return f"the existing binary {server.file}{where}; nothing is built"

    def ports(self, request: Request) -> list[int]:
        """Return the ports of all processes on all hosts."""
        places = Layout.from_request(request).listening(request) if request.own else ()
        return sorted({port for place in places for port in place.ports.values()})

    def peers(self, request: Request) -> list[str]:
        """Return one ``address:port`` per host for the connectivity check.

        Nothing needs to listen there, because a refused connection also proves connectivity.
        """
        return list(peers(Layout.from_request(request).listening(request))) if request.own else []

    def preflight(
        self, request: Request, probes: Mapping[str, Mapping[str, Any]], findings: Findings
    ) -> None:
        """Add an error to ``findings`` for each requirement that a host does not meet.

        Each host must be declared as a benchmark host and must reach the other hosts. Its ports
        must be free, and its data root must be safe for wktriage to use.
        """
        own = Layout.from_request(request)
        for host in own.undeclared:
            findings.add(host, UsageError(UNDECLARED))
        for host, probe in probes.items():
            here = [place for place in own.listening(request) if place.host == host]
            if probe.get("data_root_problem") and any(place.id for place in here):
                findings.add(host, UsageError(probe["data_root_problem"]))
            ports = {str(port) for place in here for port in place.ports.values()}
            taken = {port: who for port, who in probe["taken"].items() if port in ports}
            for line in held_ports(taken):
                remedy = "stop it, or move the stack's ports with --port-offset 1000"
                findings.add(host, InfraError(f"{line}: {remedy}"))
        _check_reachability(peers(own.listening(request)), probes, findings)

    def inspection(self, request: Request, host: str) -> dict[str, Any] | None:
        """Return the arguments of wk_inspect, or None if the host needs no inspection.

        A host is inspected if the run uses binaries or data that are already there. A release also
        requires an inspection, because the download depends on the host's platform.
        """
        own = Layout.from_request(request)
        files = [program.file for program in own.programs.values() if program.on_hosts]
        nodes = own.nodes if request.mode == "accumulated" else ()
        data = [f"{request.data_root}/node{node.id}" for node in nodes if node.host == host]
        if host in own.hosts and (files or data or request.release):
            return {"programs": files, "data_dirs": data}
        return None

    def detect(self, request: Request, site: Site) -> Detected | None:
        """Detect the WuKongIM version from the binaries. Return None if no server is given."""
        main = _main_programs(request, site)
        return _detect(request, main) if SERVER in main else None

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the hosts, binary checksums and node configuration that identify the cluster.

        The ``stack`` role must have written the nodes' configuration files before this call.
        """
        own = Layout.from_request(request)
        settings = {
            node.name: _settings(request, own, site.config(node.name)) for node in own.nodes
        }
        main = _main_programs(request, site)
        generator = versions.load_generator(main[GENERATOR].file, main[GENERATOR].binary)
        named = {versions.SERVER: main[SERVER].binary, generator.program: main[GENERATOR].binary}
        hashes = {name: binary.sha256 for name, binary in named.items() if binary}
        both = "".join(f"{name}\0{value}\n" for name, value in sorted(hashes.items()))
        return {
            "driver": request.driver,
            "project": request.project,
            "hosts": own.hosts,
            "binaries": hashes,
            # One hash for both binaries: if either changes, it is another stack.
            "image": NOT_APPLICABLE,
            "image_digest": "sha256:" + hashlib.sha256(both.encode()).hexdigest(),
            "git_revision": NOT_APPLICABLE,
            "git_diff_sha256": NOT_APPLICABLE,
            **({} if request.code is None else request.code.inputs()),
            "node_env": dict(request.node_env),
            "memprofilerate": request.memprofilerate,
            "node_config_sha256": site.config_sha256(settings),
            "node_configs": {node.name: str(site.config(node.name)) for node in own.nodes},
            "sim_config": str(site.config(own.places[-1].name)),
            "config_sources": {
                place.name: site.sources.get("node" if place.id else "sim") for place in own.places
            },
        }

    def place(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the variables that the Ansible tasks and templates need to create the cluster.

        For example, ``processes`` lists the processes to create on each host, and ``copies`` lists
        the binaries to upload. All variables are documented in docs/how-to/automation.md.

        Raises UsageError if this WuKongIM version cannot read the existing data.
        """
        own = Layout.from_request(request)
        top = _directory(request.host_dir, request.project)
        processes: dict[str, list[dict[str, Any]]] = {host: [] for host in own.hosts}
        copies: dict[str, list[dict[str, str]]] = {}
        by_host = _programs(request, site)
        detected = _detect(request, _main_programs(request, site))
        support.check_data(detected, site.reports)
        generator = detected.generator or versions.WKBENCH
        for place in own.running(request):
            env: Mapping[str, str]
            if place in own.workers:
                name, env, config = generator.program, {}, None
                arguments = [*generator.prefix, "worker", "--listen", place.bound("control")]
            elif place.id is None:
                name, env, config = generator.program, site.sim_env, "dev-sim.yaml"
                arguments = [*generator.prefix, "dev-sim", "--config", "dev-sim.yaml"]
            else:
                name, config = versions.SERVER, "wukongim.toml"
                env = {**detected.node_env, **request.node_env, "GODEBUG": request.godebug()}
                arguments = ["-config", config]
                if request.counters:
                    env = {**env, "GOCOVERDIR": str(top / place.name)}
            program = by_host[place.host][SERVER if place.id else GENERATOR]
            file, sha256 = program.file, program.binary.sha256 if program.binary else None
            if sha256 and not program.on_hosts and place.host not in own.local:
                # The copy is kept for the next run.
                file = str(top.parent / ".binaries" / sha256 / name)
                copy = {"src": program.file, "dest": file}
                if copy not in copies.setdefault(place.host, []):
                    copies[place.host].append(copy)
            processes[place.host].append(
                {
                    "name": place.name,
                    "argv": [file, *arguments],
                    "config_file": config,
                    "sha256": sha256,
                    "env": dict(env),
                    "stop_seconds": STOP_SECONDS,
                }
            )
        *nodes, sim = (
            {
                "name": place.name,
                "id": place.id,
                "host": place.host,
                "directory": str(top / place.name),
                "data_dir": place.id and f"{request.data_root}/node{place.id}",
                "listen": {listener: place.bound(listener) for listener in place.ports},
                "address": {listener: place.at(listener) for listener in place.ports},
            }
            for place in own.places
        )
        return {
            "directory": str(top),
            "nodes": nodes,
            "sim": sim,
            "processes": processes,
            "copies": copies,
        }

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Write topology.json, and return the result of :meth:`identify` plus the data size.

        Raises InfraError if Ansible did not create the processes on every host.
        """
        own = Layout.from_request(request)
        silent = [host for host in own.hosts if not site.reports.get(host, HostReport()).python]
        if silent:
            raise InfraError(f"{', '.join(silent)}: no processes were created")
        _write_topology(request, site, own)
        counts = [site.reports[host].data_bytes_at_start for host in {n.host for n in own.nodes}]
        measured = None if None in counts else sum(filter(None, counts))
        return {
            **self.identify(request, site),
            "data_bytes_at_start": measured,
            "mode_measured": data_root.measured_mode(measured),
        }

    @as_our_errors()
    def remove(self, project: str, runs_dir: Path) -> bool:
        """Stop and remove the cluster's local processes, and return whether the cluster existed.

        Processes on remote hosts are removed by Ansible tasks instead.
        """
        return wk_supervisor.remove(str(_directory(runs_dir, project)))

    def unbuilt(self, code: Code) -> str | None:
        """Return an error message if the build lacks the server or the load generator binary.

        Returns None if both binaries exist.
        """
        for variable, names in programs.FILE_NAMES.items():
            if programs.find(Path(code.directory), variable) is None:
                return f"no executable {' or '.join(names)} in $WK_BUILD_DIRECTORY"
        return None


def _directory(host_dir: str | Path, project: str) -> Path:
    """Return the stack's directory, which is the same on every host."""
    return Path(host_dir) / ".processes" / project


def _programs(request: Request, site: Site) -> dict[str, Programs]:
    own = Layout.from_request(request)
    reports = {host: site.reports.get(host, HostReport()) for host in own.hosts}
    return programs.by_host(own.programs, request.release, reports)


def _main_programs(request: Request, site: Site) -> Programs:
    """Return the first node's server and the simulator's load generator, which identify a stack."""
    own, found = Layout.from_request(request), _programs(request, site)
    hosts = {SERVER: own.places[0].host, GENERATOR: own.places[-1].host}
    return {name: found[host][name] for name, host in hosts.items() if name in found[host]}


def _detect(request: Request, main: Programs) -> Detected:
    server, load = main[SERVER], main.get(GENERATOR)
    source = f"release {request.release.name}" if request.release else f"the binary {server.file}"
    generator = versions.load_generator(load.file, load.binary) if load else None
    return Detected.from_binary(source, server.binary, generator)


def _write_topology(request: Request, site: Site, own: Layout) -> None:
    top, nodes, sim = _directory(request.host_dir, request.project), [], None
    senders = []
    leader = f"http://{own.places[-1].at()}"
    for place in own.running(request):
        directory, python = str(top / place.name), site.reports[place.host].python
        handle = Handle(
            kind="process",
            name=place.name,
            pid_file=f"{directory}/pid",
            log_file=f"{directory}/output.log",
            restarts_file=f"{directory}/restarts",
            ports=place.ports,
        )
        program = str(top / wk_supervisor.PROGRAM)
        verbs = {verb: [python, program, verb, directory] for verb in wk_supervisor.VERBS}
        process: dict[str, Any] = {"name": place.name, "host": place.host, "handle": handle}
        process["verbs"] = verbs
        if place in own.workers:
            # The coordinator goes through wkload, which slows down its polling.
            url, through = f"http://{place.at('control')}", f"{leader}/{place.name}"
            senders.append(Worker(place.name, place.host, url, handle, through))
        if place.id is None:
            sim = sim or Sim(status_url=f"{leader}/status", **process)
        else:
            url, data = f"http://{place.at()}", f"{request.data_root}/node{place.id}"
            logs = f"{data}/logs"
            process["counts_dir"] = directory if request.counters else None
            nodes.append(Node(id=place.id, api_url=url, data_dir=data, log_dir=logs, **process))
    detected = _detect(request, _main_programs(request, site))
    write_topology(request, site, nodes, sim, request.data_root, senders, detected)


def _check_reachability(
    ways: Mapping[str, Place], probes: Mapping[str, Mapping[str, Any]], findings: Findings
) -> None:
    """Add a single error to ``findings`` that lists all failed connections between hosts."""
    failing: dict[tuple[str, str], list[str]] = {}
    for host, probe in probes.items():
        for peer, why in probe["unreached"].items():
            # Hosts that don't answer the controller already have an error.
            if ways[peer].host in probes:
                failing.setdefault((peer, why), []).append(host)
    if failing:
        lines = [f"{peer} from {', '.join(who)} ({why})" for (peer, why), who in failing.items()]
        names = dict.fromkeys(ways[peer].host for peer, _ in failing)
        problem = (
            f"hosts can't reach each other: {'; '.join(lines)}. Set wk_address of "
            f"{', '.join(names)} to an address that the others can reach, and open these ports"
        )
        findings.errors.append(InfraError(problem))


def _settings(request: Request, own: Layout, file: Path) -> dict[str, Any]:
    """Return a node's settings with the data root and the port offset removed.

    Two runs are comparable even if these two values differ. Raises UsageError if the configuration
    is not valid TOML.
    """
    ports = {port for place in own.places for port in place.ports.values()}
    unshifted = {f":{port}": f":{port - request.port_offset}" for port in ports}
    text = re.sub(r":\d+", lambda port: unshifted.get(port[0], port[0]), file.read_text("utf-8"))
    try:
        return tomllib.loads(text.replace(json.dumps(request.data_root)[1:-1] + "/", "/"))
    except tomllib.TOMLDecodeError as exc:
        raise UsageError(
            f"stack_node_template produces invalid TOML for {file.name}: {exc}"
        ) from exc


DRIVER = ProcessesDriver()

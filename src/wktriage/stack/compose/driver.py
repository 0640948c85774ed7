"""Runs a cluster with the docker-compose.yml of a WuKongIM checkout.

wktriage uses its own Compose project name and puts its changes in a separate override file. The
checkout is never modified, and containers that the user started from it are not affected.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec.structs import replace

from wkhost import wk_data_root, wk_docker, wk_supervisor
from wktriage.core import versions
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.git import changed_at, git_state, strings_in_code
from wktriage.core.json_files import read_object, write_object
from wktriage.core.settings import CHECKOUT, COMMAND
from wktriage.core.topology import Worker
from wktriage.core.versions import IMAGE_PROGRAMS, Binary, Detected
from wktriage.redaction import Redactor
from wktriage.request.code import Code, digest
from wktriage.request.request import Request, RequestBuilder
from wktriage.stack import data_root, snapshots, support
from wktriage.stack.compose.checkout import (
    COMPOSE_FILE,
    SIM_SERVICE,
    NodeConfig,
    host_ports,
    image_of,
    mounted_from,
    numbers,
    port_mappings,
    port_of,
    read_services,
    sim_settings,
    variable_of,
)
from wktriage.stack.driver import (
    NOT_APPLICABLE,
    UNDECLARED,
    Driver,
    Findings,
    Site,
    held_ports,
    shifted,
    write_topology,
)
from wktriage.stack.host_code import as_our_errors
from wktriage.stack.reports import Container, DockerProbe, HostReport

PROJECT = "wktriage"
STATUS_PORT = 21000
NO_CHECKOUT = (
    "There is no WuKongIM checkout to run. Add --wukongim-checkout DIR, which is saved for later "
    "runs (with ansible-playbook: -e wukongim_checkout=DIR). You can also run a release with "
    "--wukongim-release VERSION, or replay a recorded incident with -i inventory/replay."
)
NO_SNAPSHOTS = "snapshots of data only work with Docker on this machine: use mode=clean"
KNOWN_PROGRAMS = f".image-binaries-{digest(str(versions.QUERY))}.json"
"""File in the directory of runs that describes the binaries in images, for the current markers."""


class Project(Declared, frozen=True):
    """The Compose-specific part of a request.

    ``nodes`` lists the service names of the nodes. ``remote`` is true if the stack runs on another
    machine.
    """

    nodes: list[str] = msgspec.field(default_factory=list)
    remote: bool = False

    @classmethod
    def from_request(cls, request: Request) -> Project:
        """Read the Compose-specific settings from a validated request."""
        return convert(request.own, cls, "wk_request")


class ComposeDriver(Driver):
    """Runs the nodes and the load generator with Docker Compose on a single host."""

    name = "compose"
    remembers = (CHECKOUT, COMMAND)
    keeps_snapshots = True

    def check_request(self, asked: RequestBuilder) -> Request:
        """Validate the options, the checkout and the data root, and return the request."""
        request = asked.live(driver=self.name, project=PROJECT, checkout=None)
        if not asked.needs_stack:
            return request
        hosts = [host for host in asked.hosts if host.in_play]
        if len(hosts) > 1:
            names = ", ".join(host.name for host in hosts)
            raise UsageError(
                f"a Compose stack runs on one host: choose one of {names} with --limit"
            )
        remote = any(not host.local for host in hosts)
        if remote:
            _check_remote(request, asked)
        else:
            data_root.check(request.data_root, wipe=request.mode == "clean")
        if "wukongim_checkout" not in asked.values:
            if asked.only_check:
                return request
            raise UsageError(NO_CHECKOUT)
        checkout = asked.path("wukongim_checkout", Path()).resolve()
        if versions.is_v2(checkout):
            raise UsageError(f"{checkout} {versions.V2}")
        if not (checkout / COMPOSE_FILE).is_file():
            raise UsageError(f"wukongim_checkout {checkout} has no {COMPOSE_FILE}")
        services = read_services(checkout)
        sim_settings(services, checkout)
        if request.verification:
            request.verification.targets(numbers(services).values())
        own = Project(list(numbers(services)), remote)
        return replace(request, checkout=str(checkout), own=own.as_dict())

    def describe_code(self, request: Request) -> str | None:
        """Return a phrase that tells the user which commit, working tree or image will run."""
        if request.code:
            return super().describe_code(request)
        image, build = _image(request), _build_policy(request)
        if build == "always":
            return f"a build of the working tree of {request.checkout}"
        if build == "auto":
            return f"the image {image}, which is built from {request.checkout} if it is out of date"
        return f"the existing image {image}; nothing is built"

    def ports(self, request: Request) -> list[int]:
        """Return the published host ports, plus the status port if ``wkbench run`` is used."""
        published = host_ports(_services(request), request.port_offset) if request.checkout else []
        return [*published, *([_status_port(request)] if request.load else [])]

    def docker(self, request: Request) -> dict[str, str | None]:
        """Return the Compose project and the image that the preflight checks look for.

        The image is None for a git ref, because that image is checked when it is built.
        """
        image = _image(request) if request.checkout and not request.code else None
        return {"project": request.project, "image": image}

    def preflight(
        self, request: Request, probes: Mapping[str, Mapping[str, Any]], findings: Findings
    ) -> None:
        """Add an error to ``findings`` for each problem that would prevent the run.

        The checks cover the WuKongIM checkout, the data directory, Docker, the image and the ports.
        ``probes`` maps each host to its result from the ``wk_host_probe`` module.
        """
        if request.checkout is None:
            findings.errors.append(UsageError(NO_CHECKOUT))
        for host, probe in probes.items():
            engine = convert(probe["docker"], DockerProbe, "wk_host_probe")
            if probe.get("data_root_problem"):
                findings.add(host, UsageError(probe["data_root_problem"]))
            if engine.problem:
                findings.add(host, InfraError(engine.problem))
            if engine.image_missing:
                _missing_image(request, host, findings)
            _check_ports(probe["taken"], engine, request.project, findings)

    def inspection(self, request: Request, host: str) -> dict[str, Any] | None:
        """Return the arguments for the ``wk_inspect`` Ansible module.

        The arguments list the binaries in the image and any data directories that the run reuses.
        """
        root = Path(request.data_root)
        if request.data_snapshot is not None:
            root = snapshots.directory(root) / request.data_snapshot
        names = _data_names(request) if request.mode == "accumulated" else []
        # The image says nothing about a binary that the compose file mounts over it.
        services, checkout = _services(request).values(), Path(str(request.checkout))
        paths = [
            path
            for path in IMAGE_PROGRAMS.values()
            if not any(mounted_from(service, path, checkout) for service in services)
        ]
        return {
            "image": _image(request),
            "programs": paths,
            "known_programs": read_object(Path(request.runs_dir) / KNOWN_PROGRAMS) or {},
            "data_dirs": [str(root / name) for name in names],
        }

    def detect(self, request: Request, site: Site) -> Detected | None:
        """Detect the WuKongIM version from the image, or from the checkout if no image exists."""
        if site.reports[site.hosts[0]].programs:
            return _detect_in_image(request, site)
        checkout = Path(str(request.checkout))
        revision = git_state(checkout).revision
        markers = strings_in_code(checkout, versions.SERVER_MARKERS)
        server = Binary("", markers, revision and f"commit {revision[:12]}")
        generator = versions.generator_in_source(checkout)
        return Detected.from_binary(f"the source code in {checkout}", server, generator)

    def place(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the variables that the Ansible tasks and templates need to create the cluster.

        The variables are documented in docs/how-to/automation.md. Raises UsageError if this
        WuKongIM version cannot read the existing data.
        """
        detected = _detect_in_image(request, site)
        support.check_data(detected, site.reports)
        checkout, services = Path(str(request.checkout)), _services(request)
        top = _directory(request.host_dir, request.project)
        remote = Project.from_request(request).remote
        copies = [{"src": str(checkout / COMPOSE_FILE), "dest": str(top / COMPOSE_FILE)}]
        nodes = []
        for name, config in _configs(request).items():
            copy = str(top / f"{name}.toml") if remote and config.path else None
            if copy:
                copies.append({"src": str(config.path), "dest": copy})
            nodes.append(
                {
                    "name": name,
                    "host": site.hosts[0],
                    "data_dir": str(_data_dir(request, name)),
                    "data_target": config.data_dir,
                    "config_copy": copy,
                    "counts_dir": _counts_dir(request, name),
                    "godebug": request.godebug(variable_of(services[name], "GODEBUG")),
                    "ports": port_mappings(services[name], request.port_offset),
                }
            )
        settings = sim_settings(services, checkout)
        source = None if request.code else git_state(checkout).mark
        return {
            "directory": str(top),
            "compose_file": str((top if remote else checkout) / COMPOSE_FILE),
            "copies": copies if remote else [],
            "image": _image(request),
            "build": _build_policy(request),
            "source": source or "",
            "source_changed_at": changed_at(checkout) if source else 0,
            "query": versions.QUERY,
            "node_env": detected.node_env,
            # With a prefix, since Compose is a Go program and would obey GOMEMLIMIT itself.
            "env": {f"NODE_{name}": value for name, value in request.node_env.items()},
            "nodes": nodes,
            "sim": {
                "name": SIM_SERVICE,
                "host": site.hosts[0],
                "directory": str(top / SIM_SERVICE),
                "entrypoint": _other_entrypoint(services[SIM_SERVICE], detected),
                "config_target": versions.SIM_CONFIG_TARGET,
                "data_target": versions.SIM_DATA_TARGET,
                "env": dict(site.sim_env),
                "ports": port_mappings(services[SIM_SERVICE], request.port_offset),
                "settings": settings,
                "has_secrets": Redactor().settings(settings) != settings,
            },
        }

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the image, source revision and node configuration that identify the cluster."""
        configs = _configs(request)
        settings = {name: config.settings for name, config in configs.items()}
        complete = all(config.path for config in configs.values())
        report = site.reports[site.hosts[0]]
        return {
            "driver": self.name,
            "project": request.project,
            "hosts": [site.hosts[0]],
            "image": _image(request),
            "image_digest": report.image_id,
            "image_built": report.image_built,
            **_revision(request, report),
            "node_env": dict(request.node_env),
            "memprofilerate": request.memprofilerate,
            "node_config_sha256": site.config_sha256(settings) if complete else None,
            "node_configs": {n: str(c.path) if c.path else None for n, c in configs.items()},
            "sim_config": str(site.config(SIM_SERVICE)),
            "config_sources": {
                **{name: str(c.path) for name, c in configs.items() if c.path},
                SIM_SERVICE: site.sources.get("sim"),
            },
        }

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Finish setting up the cluster after Ansible has created its containers.

        This method restores a data snapshot if one was requested, and writes topology.json. It
        returns the result of :meth:`identify`, plus the binaries' checksums and the data size.
        """
        facts, report = self.identify(request, site), site.reports[site.hosts[0]]
        measured = report.data_bytes_at_start
        if request.data_snapshot is not None:
            root, names = Path(request.data_root), _data_names(request)
            as_root = partial(wk_docker.remove_as_root, facts["image"])
            restored = snapshots.restore(root, names, request.data_snapshot, as_root=as_root)
            wk_data_root.prepare(str(root), names, project=request.project)
            facts["data_snapshot"], measured = restored, wk_data_root.data_bytes(str(root), names)
        _write_topology(request, site, {each.service: each for each in report.containers})
        # Secrets are removed when it is added to the bundle.
        config = site.work_dir / "compose-config.yml"
        config.write_text(report.compose_config)
        if report.known_programs:
            Path(request.runs_dir).mkdir(parents=True, exist_ok=True)
            known = msgspec.to_builtins(report.known_programs)
            write_object(Path(request.runs_dir) / KNOWN_PROGRAMS, known)
        hashes = {Path(path).name: each.sha256 for path, each in report.entrypoints.items() if each}
        return {
            **facts,
            "binaries": hashes if versions.SERVER in hashes and len(hashes) > 1 else {},
            "compose_config": str(config),
            "data_bytes_at_start": measured,
            "mode_measured": data_root.measured_mode(measured),
        }

    @as_our_errors()
    def remove(self, project: str, runs_dir: Path) -> bool:
        """Remove the Compose project from this machine.

        On a remote host, Ansible tasks remove the project instead.
        """
        directory = _directory(runs_dir, project)
        if directory.is_dir():
            wk_docker.down(project)
        return wk_supervisor.remove(str(directory))

    @as_our_errors()
    def snapshot(self, request: Request, name: str) -> dict[str, Any]:
        """Save a named copy of the nodes' data, and return its name, checksum and size.

        Raises UsageError if the cluster is still running or is on a remote host.
        """
        if Project.from_request(request).remote:
            raise UsageError(NO_SNAPSHOTS)
        if wk_docker.containers(request.project, running_only=True):
            raise UsageError(
                f"The stack {request.project} is running, so its data cannot be copied safely. "
                "Stop the stack with wktriage teardown first."
            )
        return snapshots.take(Path(request.data_root), _data_names(request), name)

    @as_our_errors()
    def unbuilt(self, code: Code) -> str | None:
        """Return an error message if the build's image is not on this machine, otherwise None."""
        if wk_docker.image(code.image) is not None:
            return None
        return f"image {code.image} ($WK_BUILD_IMAGE) does not exist"


def _services(request: Request) -> dict[str, Any]:
    return read_services(Path(str(request.checkout)))


def _configs(request: Request) -> dict[str, NodeConfig]:
    services, checkout = _services(request), Path(str(request.checkout))
    return {name: NodeConfig(services[name], checkout) for name in numbers(services)}


def _image(request: Request) -> str:
    return request.code.image if request.code else image_of(_services(request))


def _build_policy(request: Request) -> str:
    """Return the requested build policy, or "never" if Compose cannot build this run's image."""
    own = Project.from_request(request)
    if own.remote or request.code or not _services(request)[own.nodes[0]].get("build"):
        return "never"
    return request.stack_build


def _revision(request: Request, report: HostReport) -> Mapping[str, str | None]:
    """Return the facts that identify the source code of the image."""
    if request.code:
        return request.code.inputs()
    if request.stack_build == "never" and report.image_was_outdated:
        # The image is not a build of the checkout, whose state is also dropped from git.txt.
        return {"git_revision": NOT_APPLICABLE, "git_diff_sha256": NOT_APPLICABLE, "git": None}
    source = git_state(Path(str(request.checkout)))
    return {"git_revision": source.revision, "git_diff_sha256": source.diff_sha256}


def _detect_in_image(request: Request, site: Site) -> Detected:
    """Return what the host has reported of the binaries so far."""
    report = site.reports.get(site.hosts[0], HostReport())
    by_path = {**report.programs, **report.entrypoints}
    binaries = {Path(path).name: binary for path, binary in by_path.items() if binary}
    generator = next((each for each in versions.LOAD_GENERATORS if each.program in binaries), None)
    return Detected.from_binary(
        f"the image {_image(request)}", binaries.get(versions.SERVER), generator
    )


def _other_entrypoint(simulator: Mapping[str, Any], detected: Detected) -> list[str]:
    """Return an entrypoint that starts the load generator in the image.

    The list is empty unless the compose file names a different load generator.
    """
    generator, written = detected.generator, str(simulator.get("entrypoint"))
    named = [
        each for each in versions.LOAD_GENERATORS if re.search(rf"{each.program}(?!/)", written)
    ]
    if generator is None or not named or generator in named:
        return []
    return [IMAGE_PROGRAMS[generator.program], *generator.prefix]


def _directory(host_dir: str | Path, project: str) -> Path:
    return Path(host_dir) / ".compose" / project


def _data_dir(request: Request, service: str) -> Path:
    return Path(request.data_root) / service.removeprefix("wk-")


def _counts_dir(request: Request, service: str) -> str | None:
    top = _directory(request.host_dir, request.project)
    return str(top / service) if request.counters else None


def _data_names(request: Request) -> list[str]:
    return [_data_dir(request, service).name for service in Project.from_request(request).nodes]


def _check_remote(request: Request, asked: RequestBuilder) -> None:
    """Raise UsageError if the request is not allowed or not supported on a remote host."""
    if not asked.benchmark_host:
        raise UsageError(f"the host is {UNDECLARED}")
    if request.data_snapshot is not None:
        raise UsageError(NO_SNAPSHOTS)
    if request.stack_build == "always":
        raise UsageError(
            "stack_build=always does not work on a remote host. Build the image here, and "
            "load it on that host with docker load."
        )


def _missing_image(request: Request, host: str, findings: Findings) -> None:
    image, own = _image(request), Project.from_request(request)
    missing = f"image {image} is not present"
    if own.remote:
        remedy = f"build it, and copy it there with `docker save {image} | ssh {host} docker load`"
        findings.add(host, UsageError(f"{missing}: {remedy}"))
    elif request.stack_build == "never":
        remedy = f"run docker compose build in {request.checkout}, or add --stack-build auto"
        findings.errors.append(UsageError(f"{missing} and stack_build=never: {remedy}"))
    elif not _services(request)[own.nodes[0]].get("build"):
        findings.errors.append(
            UsageError(
                f"{missing} and the compose file can't build it. Pull or load the image first."
            )
        )


def _check_ports(
    taken: Mapping[str, str], engine: DockerProbe, project: str, findings: Findings
) -> None:
    """Add an error for each port that something other than our stack uses."""
    by_port = {published.port: each for each in engine.running for published in each.ports}
    holders, move = {}, "or move the stack's ports with --port-offset 1000"
    for port, process in taken.items():
        container = by_port.get(port)
        if container is None:
            holders[port] = f"{process}: end it, {move}"
        elif container.project != project or not container.ours:
            owner, name = container.project, container.name
            stop = f"docker compose -p {owner} stop" if owner else f"docker stop {name}"
            holders[port] = f"container {name}: stop it with `{stop}`, {move}"
    findings.errors += [InfraError(line) for line in held_ports(holders)]


def _write_topology(request: Request, site: Site, containers: Mapping[str, Container]) -> None:
    host, nodes, configs = site.hosts[0], [], _configs(request)
    for name, number in numbers(configs).items():
        config, data = configs[name], _data_dir(request, name)
        url = _url(containers[name], config.api_port)
        node = containers[name].as_node(number, host, url, str(data), config.log_dir(data))
        nodes.append(replace(node, counts_dir=_counts_dir(request, name)))
    try:
        status = dict(yaml.safe_load(site.config(SIM_SERVICE).read_text("utf-8"))).get("status")
    except (TypeError, ValueError, yaml.YAMLError) as exc:
        raise UsageError("stack_preset_template must produce a YAML mapping.") from exc
    port = port_of((status or {}).get("listen"), 19091)
    url = _url(containers[SIM_SERVICE], port)
    status_at = f"http://127.0.0.1:{_status_port(request)}" if request.load else url
    sim = containers[SIM_SERVICE].as_sim(host, status_at)
    # Its coordinator runs in the same container.
    worker = Worker(sim.name, host, url, sim.handle, f"http://127.0.0.1:{port}")
    workers, detected = [worker] if request.load else [], _detect_in_image(request, site)
    if detected.generator is None:  # it is mounted, or elsewhere in the image
        in_source = versions.generator_in_source(Path(str(request.checkout)))
        detected = replace(detected, generator=in_source or versions.WKBENCH)
    write_topology(request, site, nodes, sim, request.data_root, workers, detected)


def _status_port(request: Request) -> int:
    """Return the host port that serves the status of a ``wkbench run`` load."""
    return shifted(STATUS_PORT, request.port_offset)


def _url(container: Container, port: int) -> str:
    if url := container.url(port):
        return url
    raise UsageError(
        f"The compose file publishes no host port for container port {port}. Add that port to the "
        "ports section of the service."
    )


DRIVER = ComposeDriver()

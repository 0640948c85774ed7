"""The attach driver: observes a running cluster without changing it."""

from __future__ import annotations

import re
import secrets
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path
from typing import Any

import msgspec

from wkcollect import http, limits
from wkhost import wk_docker
from wktriage.core import private_files
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import UsageError
from wktriage.core.topology import Node, api_node
from wktriage.core.versions import CAPABILITIES, SIM_CONFIG_TARGET, Detected
from wktriage.redaction import CONFIG_CAP
from wktriage.request.request import NODE_ENV, SIMULATOR_RATE, Request, RequestBuilder
from wktriage.request.scenarios import CUSTOM
from wktriage.request.workload import INTEGERS, KEYS, VARIABLES
from wktriage.stack.compose.checkout import (
    NODE_CONFIG_TARGET,
    SIM_SERVICE,
    numbers,
)
from wktriage.stack.driver import Driver, Site, write_topology
from wktriage.stack.host_code import as_our_errors
from wktriage.stack.reports import Container

AT_GATEWAYS = "attached"
"""The scenario for clusters without a simulator."""

FIXED = {
    "scenario",
    "mode",
    "code",
    "node_env",
    "connect_rate",
    "start_at_once",
    "data_snapshot",
    *KEYS,
}
"""Extra vars that only apply to clusters that the harness starts."""

DATA_TARGET = "/var/lib/wukongim"
API_PORT, STATUS_PORT = 5001, 19091

PROBE_SECONDS = 2.0
"""The timeout in seconds for detecting a node's version. A slower node is still observed."""

_PEER = re.compile(rb'^addr *= *"wk-node(\d{1,9}):', re.MULTILINE)

Inspected = Mapping[str, Any]


class Cluster(Declared, frozen=True):
    """The location of an existing cluster that wktriage observes.

    Attributes:
        project: The name of the cluster's Compose project. It is used only if ``nodes`` is empty.
        nodes: A mapping from node ID to a (host name, API URL) pair.
    """

    project: str
    nodes: dict[str, tuple[str, str]]

    @classmethod
    def from_request(cls, request: Request) -> Cluster:
        """Read the location of the running cluster from a validated request."""
        return convert(request.own, cls, "wk_request")


class AttachDriver(Driver):
    """Observes an existing cluster without starting, changing or stopping it.

    The user identifies the cluster with one of two variables. ``stack_project`` names a local
    Compose project. Alternatively, the host variable ``wk_api_urls`` maps node IDs to API URLs.
    """

    name = "attach"
    notice = "Attached to a running cluster: nothing in it is started, changed or stopped."
    cannot_tell = ("compose-config.yml",)
    runs_baselines = False
    attached = True

    def check_request(self, asked: RequestBuilder) -> Request:
        """Validate the user's options for observing a running cluster, and return the request.

        If the cluster has a load simulator, the workload is read from the simulator's environment.
        Raises UsageError for options that would change the cluster, such as ``fault``.
        """
        if "fault" in asked.values:
            raise UsageError(
                "Faults are only injected into a cluster that wktriage has started itself. "
                "Remove --fault, or run without --attach."
            )
        at_gateways = asked.values.get("scenario") == AT_GATEWAYS
        fixed = FIXED - {"scenario"} if at_gateways else FIXED
        if given := sorted(fixed & asked.values.keys()):
            raise UsageError(
                f"{', '.join(given)} can't be set for a cluster that is already running."
            )
        values = dict(asked.values)
        project, workload = str(values.pop("stack_project", "")), {}
        urls = [host for host in asked.hosts if host.settings.get("wk_api_urls")]
        if asked.needs_stack:
            here = [host.settings["wk_api_urls"] for host in urls if host.local]
            _refuse_v2(str(url).rstrip("/") for by_id in here for url in by_id.values())
        if asked.needs_stack and not urls and not at_gateways:
            env = _environment(self._containers(project, CUSTOM).get(SIM_SERVICE, {}))
            named = {key: env[name] for name, key in VARIABLES.items() if name in env}
            workload = {key: value for key, value in named.items() if key in KEYS}
        # Each run has its own name, so that its lock doesn't block other runs.
        name = f"attached-{secrets.token_hex(4)}"
        values |= {"mode": "accumulated", "data_root": f"/tmp/wktriage-{name}", **workload}  # noqa: S108
        values["connect_rate"] = SIMULATOR_RATE
        values["scenario"] = CUSTOM if workload else AT_GATEWAYS
        request = replace(asked, values=values).live(driver=self.name, project=name, checkout=None)
        nodes = {
            str(number): [host.name, str(url).rstrip("/")]
            # The first node's host opens the window, so it must be one that answers.
            for host in sorted(urls, key=lambda host: host.down or not host.in_play)
            for number, url in host.settings["wk_api_urls"].items()
        }
        return msgspec.structs.replace(request, own={"project": project, "nodes": nodes})

    def detect(self, request: Request, site: Site) -> Detected | None:
        """Detect the server's capabilities from its metrics. Return None if no node answers."""
        cluster = Cluster.from_request(request)
        # The URL of a node on another host may only be valid there.
        urls = [url for host, url in cluster.nodes.values() if host == "localhost"]
        if not cluster.nodes:
            found = self._containers(cluster.project, request.scenario)
            urls = [_url(found[name], API_PORT) for name in numbers(found)]
        for url in urls:
            with suppress(http.RequestError):
                _, scrape = http.get(url, "/metrics", limits.METRICS_TIMEOUT, limits.FILE_BYTES)
                families = set(re.findall(r"^\w+", scrape.decode(errors="replace"), re.MULTILINE))
                present = {c.name: True for c in CAPABILITIES if c.is_present(families=families)}
                return Detected("the metrics of the running cluster", None, None, present)
        return None

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the image, configuration and workload of the running cluster.

        These details come from Docker, so they are missing if the user gave only the nodes' URLs.
        """
        facts = {"driver": self.name, "project": request.project, "mode": "attached"}
        if Cluster.from_request(request).nodes:
            return {**facts, "workload": {}}
        found = self._containers(Cluster.from_request(request).project, request.scenario)
        nodes = numbers(found)
        first, sim = found[next(iter(nodes))], found.get(SIM_SERVICE)
        env = _environment(first)
        load = {key: _environment(sim or {}).get(name) for name, key in VARIABLES.items()}
        return {
            **facts,
            "image": (first.get("Config") or {}).get("Image"),
            "image_digest": first.get("Image"),
            "node_env": {name: env[name] for name in env if NODE_ENV.match(name)},
            "node_configs": {name: _mounted(found[name], NODE_CONFIG_TARGET) for name in nodes},
            "sim_config": _mounted(sim or {}, f"{SIM_CONFIG_TARGET}/dev-sim.yaml"),
            "workload": {k: int(v) if v and k in INTEGERS else v for k, v in load.items()},
        }

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Write the running nodes to topology.json and return the result of :meth:`identify`."""
        sim = None
        if urls := Cluster.from_request(request).nodes:
            nodes = [api_node(int(number), host, url) for number, (host, url) in urls.items()]
        else:
            found = self._containers(Cluster.from_request(request).project, request.scenario)
            nodes = []
            for name, number in numbers(found).items():
                url, data = _url(found[name], API_PORT), _mounted(found[name], DATA_TARGET)
                logs = data and f"{data}/logs"
                nodes.append(_summary(found[name]).as_node(number, site.hosts[0], url, data, logs))
            nodes += _without_container(found, site.hosts[0])
            if load := found.get(SIM_SERVICE):
                sim = _summary(load).as_sim(site.hosts[0], _url(load, STATUS_PORT))
        write_topology(request, site, nodes, sim, None)
        return self.identify(request, site)

    def remove(self, project: str, runs_dir: Path) -> bool:
        """Do nothing and return False, because wktriage did not start this cluster."""
        return False

    def _containers(self, project: str, scenario: str) -> dict[str, dict[str, Any]]:
        """Return a mapping from service name to container for a Compose project.

        Stopped nodes are included. The simulator is included only if it is running and the scenario
        uses it. Raises UsageError if the project has no nodes.
        """
        with as_our_errors():
            found = wk_docker.services(project) if project else {}
        if not numbers(found):
            # The Compose files of v2 call their nodes wukongim, or wukongim1 and so on.
            _refuse_v2(_url(found[name], API_PORT) for name in found if "wukongim" in name)
            raise UsageError(
                f"There is no Compose project {project!r} with services wk-node<N>. Pass --attach "
                "the name of the project (see docker compose ls), or the API URLs of the nodes."
            )
        runs = (found.get(SIM_SERVICE, {}).get("State") or {}).get("Running")
        if not runs or scenario == AT_GATEWAYS:
            found.pop(SIM_SERVICE, None)
        return found


def _refuse_v2(urls: Iterable[str]) -> None:
    """Raise UsageError if the cluster runs WuKongIM v2.

    A v2 node serves /varz but not /healthz. Without this check, healthy v2 nodes would be reported
    as down.
    """
    for url in urls:
        with suppress(http.RequestError):
            if http.get(url, "/healthz", PROBE_SECONDS)[0] != HTTPStatus.NOT_FOUND:
                return
            if "server_id" in http.get_object(url, "/varz", PROBE_SECONDS):
                raise UsageError(
                    "This cluster runs WuKongIM v2, which lacks the health checks and metrics "
                    "that a verdict needs. You can analyze a node's log instead, and the output "
                    "explains how to add profiles: wktriage classify FILE"
                )


def _without_container(found: Mapping[str, Inspected], host: str) -> list[Node]:
    """Return the nodes that are configured as peers but have no container in the project."""
    present = numbers(found)
    peers: set[int] = set()
    for file in filter(None, (_mounted(found[name], NODE_CONFIG_TARGET) for name in present)):
        # The file may be another user's.
        with suppress(OSError):
            peers.update(map(int, _PEER.findall(private_files.read(Path(file), CONFIG_CAP) or b"")))
    absent = peers - set(present.values())
    return [api_node(number, host, f"wk-node{number}:{API_PORT}") for number in sorted(absent)]


def _summary(container: Inspected) -> Container:
    return convert(wk_docker.summary(container), Container, "docker inspect")


def _environment(container: Inspected) -> dict[str, str]:
    entries = (container.get("Config") or {}).get("Env") or []
    return {name: value for name, _, value in (str(entry).partition("=") for entry in entries)}


def _mounted(container: Inspected, target: str) -> str | None:
    """Return the host path that is mounted at a path of the container, or None."""
    for mount in container.get("Mounts") or []:
        if Path(target).is_relative_to(mount["Destination"]):
            return str(Path(mount["Source"]) / Path(target).relative_to(mount["Destination"]))
    return None


def _url(container: Inspected, port: int) -> str:
    """Return the URL of a container's port: the published one, else that of the container."""
    networks = (container.get("NetworkSettings") or {}).get("Networks") or {}
    addresses = (each.get("IPAddress") for each in networks.values())
    direct = next(filter(None, addresses), "127.0.0.1")
    return _summary(container).url(port) or f"http://{direct}:{port}"


DRIVER = AttachDriver()

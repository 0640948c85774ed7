"""Reads the compose file of a WuKongIM checkout, and the TOML configuration of its nodes."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from wktriage.core.errors import UsageError
from wktriage.core.versions import SIM_CONFIG_TARGET
from wktriage.core.yaml_files import SAFE_LOADER
from wktriage.stack.driver import shifted

COMPOSE_FILE = "docker-compose.yml"
NODE_SERVICE = re.compile(r"wk-node(\d+)\Z")
SIM_SERVICE = "wk-sim"
NODE_CONFIG_TARGET = "/etc/wukongim/wukongim.toml"


def read_services(checkout: Path) -> dict[str, Any]:
    """Return the ``services`` section of a WuKongIM checkout's docker-compose.yml.

    The file must define ``wk-sim`` and at least one ``wk-node<N>`` service. Raises UsageError if
    these services are missing or the file cannot be parsed.
    """
    compose_file = checkout / COMPOSE_FILE
    try:
        doc = yaml.load(compose_file.read_text("utf-8"), SAFE_LOADER)  # noqa: S506 (safe)
    except (OSError, UnicodeDecodeError, yaml.YAMLError) as exc:
        reason = str(exc).splitlines()[0]
        raise UsageError(f"{compose_file} cannot be read as a compose file: {reason}") from exc
    services = doc.get("services") if isinstance(doc, dict) else None
    if not isinstance(services, dict) or not numbers(services) or SIM_SERVICE not in services:
        raise UsageError(
            f"{compose_file} has no services wk-node<N> and {SIM_SERVICE}: "
            "point wukongim_checkout at a WuKongIM checkout"
        )
    return services


def numbers(services: Mapping[str, Any]) -> dict[str, int]:
    """Return a mapping from service name to node number, sorted by node number."""
    found = {name: int(match[1]) for name in services if (match := NODE_SERVICE.match(name))}
    return dict(sorted(found.items(), key=lambda item: item[1]))


def image_of(services: Mapping[str, Any]) -> str:
    """Return the name of the Docker image that all node services use.

    Raises UsageError if a node has no image or the nodes use different images.
    """
    names = {str(services[name].get("image", "")) for name in numbers(services)}
    if len(names) != 1 or "" in names:
        raise UsageError(f"the nodes in {COMPOSE_FILE} must all have the same image")
    return names.pop()


def port_mappings(service: Mapping[str, Any], offset: int) -> list[dict[str, Any]]:
    """Return a service's ports in Compose's long syntax, adding ``offset`` to each host port.

    Raises UsageError if the offset cannot be added, for example because a host port is a range.
    """
    mappings = []
    for entry in service.get("ports") or []:
        mapping = dict(entry) if isinstance(entry, dict) else _long_syntax(str(entry))
        published = str(mapping.get("published") or "")
        if published.isdecimal():
            mapping["published"] = str(shifted(int(published), offset))
        elif published and offset:
            raise UsageError(
                f"port_offset can't move the port mapping {entry} in {COMPOSE_FILE}. Change its "
                "host port to a single number."
            )
        mappings.append(mapping)
    return mappings


def _long_syntax(entry: str) -> dict[str, Any]:
    """Parse ``[[ip:]host:]container[/protocol]``; without host, Docker chooses the host port."""
    ports, _, protocol = entry.partition("/")
    address, published, target = ["", "", *ports.rsplit(":", 2)][-3:]
    parts = {
        "host_ip": address.strip("[]"),
        "published": published,
        "target": int(target) if target.isdecimal() else target,
        "protocol": protocol,
    }
    return {name: value for name, value in parts.items() if value}


def host_ports(services: Mapping[str, Any], offset: int) -> list[int]:
    """Return the sorted host ports of the nodes and the simulator, with ``offset`` added."""
    published = {
        str(mapping.get("published"))
        for name in (*numbers(services), SIM_SERVICE)
        for mapping in port_mappings(services[name], offset)
    }
    return sorted(int(port) for port in published if port.isdecimal())


def mounted_from(service: Mapping[str, Any], target: str, checkout: Path) -> Path | None:
    """Return the host path that a Compose service mounts at the container path ``target``.

    Returns None if there is no such mount or its host path contains a variable.
    """
    for volume in service.get("volumes") or []:
        if isinstance(volume, dict):
            source, where = volume.get("source"), volume.get("target")
        else:
            source, where = [*str(volume).split(":"), None][:2]
        if where == target and source and "$" not in str(source):
            return (checkout / str(source)).resolve()
    return None


class NodeConfig:
    """The settings from the TOML file that a node's Compose service mounts.

    ``api_port`` and ``data_dir`` are the port and the path inside the container. They have default
    values if the file does not set them. The constructor raises UsageError if the file is
    unreadable or invalid.
    """

    def __init__(self, service: Mapping[str, Any], checkout: Path) -> None:
        self.path = mounted_from(service, NODE_CONFIG_TARGET, checkout)
        self.settings: dict[str, Any] = {}
        try:
            if self.path:
                self.settings = tomllib.loads(self.path.read_text(encoding="utf-8"))
        except (OSError, UnicodeDecodeError, tomllib.TOMLDecodeError) as exc:
            raise UsageError(f"node configuration {self.path} cannot be read: {exc}") from exc
        self.api_port = port_of(self.settings.get("api", {}).get("listen_addr"), 5001)
        self.data_dir = str(self.settings.get("node", {}).get("data_dir", "/var/lib/wukongim"))

    def log_dir(self, mounted: Path) -> str | None:
        """Return the host path of the node's log directory.

        ``mounted`` is the host path of the node's data directory. Returns None if the node writes
        its logs outside that directory.
        """
        logs = Path(self.settings.get("log", {}).get("dir") or "/")
        if not logs.is_relative_to(self.data_dir):
            return None
        return str(mounted / logs.relative_to(self.data_dir))


def sim_settings(services: Mapping[str, Any], checkout: Path) -> dict[str, Any]:
    """Read the load simulator's settings from dev-sim.yaml in a WuKongIM checkout.

    Raises UsageError if the file is missing or invalid.
    """
    folder = mounted_from(services[SIM_SERVICE], SIM_CONFIG_TARGET, checkout)
    if folder is None:
        raise UsageError(
            f"{SIM_SERVICE} in {checkout / COMPOSE_FILE} must mount the directory of its "
            f"dev-sim.yaml at {SIM_CONFIG_TARGET}"
        )
    file = folder / "dev-sim.yaml"
    try:
        return dict(yaml.safe_load(file.read_text(encoding="utf-8")))
    except (OSError, TypeError, ValueError, yaml.YAMLError) as exc:
        raise UsageError(f"{file} cannot be read: {str(exc).splitlines()[0]}") from exc


def variable_of(service: Mapping[str, Any], name: str) -> str:
    """Return the value of an environment variable of a Compose service, or "" if it is unset.

    References such as ``${NAME}`` are not expanded.
    """
    variables = service.get("environment") or {}
    if not isinstance(variables, Mapping):
        variables = dict(str(entry).partition("=")[::2] for entry in variables)
    return str(variables.get(name) or "")


def port_of(address: Any, default: int) -> int:
    """Return the port of an address such as ``0.0.0.0:5001``, or the default."""
    tail = str(address or "").rpartition(":")[2]
    return int(tail) if tail.isdigit() else default

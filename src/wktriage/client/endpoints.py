"""Connects to each node's HTTP API and gateway, either directly or through an SSH tunnel."""

from __future__ import annotations

import asyncio
import ipaddress
import json
import socket
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any
from urllib.parse import urlsplit

from wkcollect import http, limits
from wktriage.client.wkproto import Session
from wktriage.core.topology import Node

REQUEST_SECONDS = 5.0
PROBE_SECONDS = 1.0
"""If a direct connection takes longer than this, the client uses a tunnel."""

_UNIX = "unix:"


@dataclass(frozen=True)
class Endpoint:
    """The addresses of a node's HTTP API and gateway.

    An address is a URL for a direct connection, or ``unix:PATH`` for an SSH tunnel.
    """

    name: str
    id: int
    api: str
    gateway: str

    async def post(self, path: str, document: Mapping[str, Any]) -> bytes:
        """Post a JSON document to the node's HTTP API, and return the response body.

        Raises:
            http.RequestError: The request failed, or the response status was not 200.
        """
        request = json.dumps(document).encode()
        status, body = await asyncio.to_thread(
            http.get, self.api, path, REQUEST_SECONDS, limits.FILE_BYTES, post=request
        )
        if status != HTTPStatus.OK:
            raise http.RequestError(f"HTTP {status}: {body[:300].decode(errors='replace')}")
        return body

    async def connect(self) -> Session:
        """Open a connection to the node's gateway, or raise OSError if that fails."""
        if self.gateway.startswith(_UNIX):
            return Session(*await asyncio.open_unix_connection(self.gateway.removeprefix(_UNIX)))
        return Session(*await asyncio.open_connection(*_host_and_port(self.gateway)))


def locate(node: Node, gateway: str | None, ssh: Sequence[str], tunnels: ExitStack) -> Endpoint:
    """Find the addresses of a node's API and gateway, and open SSH tunnels if necessary.

    Args:
        node: The node to connect to.
        gateway: The gateway address as ``host:port``, or None to detect it.
        ssh: The SSH command that logs in to the node's host. It is empty for the local machine.
        tunnels: The exit stack that will close the tunnels.

    Raises:
        http.RequestError: The request for the gateway address failed.
        OSError: A tunnel could not be opened.
        ValueError: The node has no valid gateway address.
    """
    api = _reach(node.api_url, ssh, tunnels)
    gateway = gateway or _gateway_of(node, api)
    return Endpoint(node.name, node.id, api, _reach(f"tcp://{gateway}", ssh, tunnels))


def _gateway_of(node: Node, api: str) -> str:
    """Return the gateway in the topology, or else the one that the node advertises to apps."""
    api_host, _ = _host_and_port(node.api_url)
    if port := (node.handle.ports or {}).get("gateway"):
        return _address(api_host, port)
    advertised = http.get_object(api, "/route", REQUEST_SECONDS).get("tcp_addr")
    if not advertised:
        raise ValueError("it advertises no TCP gateway, so set verifying_client_gateways")
    host, port = _host_and_port(f"tcp://{str(advertised).removeprefix('tcp://')}")
    return _address(api_host if _is_local(host) else host, port)


def _reach(url: str, ssh: Sequence[str], tunnels: ExitStack) -> str:
    if not ssh:
        return url
    host, port = _host_and_port(url)
    # On the controller, another host's loopback address would lead to the wrong server.
    if not _is_local(host):
        with suppress(OSError), socket.create_connection((host, port), PROBE_SECONDS):
            return url
    # Unlike a port, a socket in a private directory is closed to the controller's other users.
    path = tunnels.enter_context(tempfile.TemporaryDirectory(prefix="wktriage-")) + "/socket"
    forward = ["-T", "-o", "ExitOnForwardFailure=yes", "-L", f"{path}:{_address(host, port)}"]
    # The remote command ends with its input, so the tunnel ends even if this process is killed.
    command = [ssh[0], *forward, *ssh[1:], "echo; cat"]
    tunnel = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    tunnels.enter_context(tunnel)
    tunnels.callback(tunnel.terminate)
    if not (tunnel.stdout and tunnel.stdout.readline()):
        raise ConnectionError(f"port {port} is not reachable directly or through SSH")
    return _UNIX + path


def _host_and_port(url: str) -> tuple[str, int]:
    parts = urlsplit(url)
    return parts.hostname or "localhost", parts.port or 80


def _address(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def _is_local(host: str) -> bool:
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return host == "localhost"
    return address.is_loopback or address.is_unspecified

"""A small HTTP client with one deadline for the whole request, and a size limit.

It uses HTTP/1.0 to avoid chunked responses: decoding them costs more CPU than reading the content.
"""

from __future__ import annotations

import json
import os
import re
import socket
import time
from base64 import b64encode
from collections.abc import Callable
from contextlib import suppress
from typing import Any
from urllib.parse import unquote, urlsplit

from wkcollect.limits import SMALL_BODY

NOT_RECORDED = "not recorded"
TOKEN_VARIABLE = "WK_BENCH_API_TOKEN"
"""If this variable is set on a node, its /debug/ endpoints require the value as a bearer token."""
_PIECE = 1 << 16


class RequestError(Exception):
    """A request without a valid response; ``timeout`` is true if it timed out."""

    def __init__(self, text: str, timeout: bool = False) -> None:
        super().__init__(text)
        self.timeout = timeout


def get(
    server: str,
    path: str,
    timeout: float,
    limit: int = SMALL_BODY,
    sink: Callable[[bytes], Any] | None = None,
    authorization: str = "",
    enough: int = 0,
    post: bytes = b"",
) -> tuple[int, bytes]:
    """GET a path, or POST the JSON in ``post`` to it; return (status, body). Raises RequestError.

    ``server`` is http[s]://[user:password@]host:port[/prefix] or unix:/path/to/socket. ``timeout``
    covers the whole request, in seconds. ``limit`` is the maximum body size in bytes. If ``sink``
    is given and the status is 200, the body is passed to it in chunks and is not returned.

    ``authorization`` sets the Authorization header, unless ``server`` contains credentials. For
    /debug/ paths, it defaults to the token in TOKEN_VARIABLE.

    If ``enough`` is set, the sending side of the connection is closed after that many body bytes.
    Go then cancels the request, which ends an execution trace early but still sends a valid file.
    """
    token = os.environ.get(TOKEN_VARIABLE, "").strip()
    if token and token.isprintable() and path.startswith("/debug/"):
        authorization = authorization or f"Bearer {token}"
    deadline = time.monotonic() + timeout
    try:
        # The path of a Unix socket is not part of the request.
        parts = urlsplit("" if server.startswith("unix:") else server)
        wanted = parts.path.rstrip("/") + path or "/"
        with _connect(server, timeout) as sock:
            user, _, host = parts.netloc.rpartition("@")
            method = "POST" if post else "GET"
            head = f"{method} {wanted} HTTP/1.0\r\nHost: {host or 'localhost'}\r\n"
            if user:
                authorization = f"Basic {b64encode(unquote(user).encode()).decode()}"
            if authorization:
                head += f"Authorization: {authorization}\r\n"
            if post:
                head += f"Content-Type: application/json\r\nContent-Length: {len(post)}\r\n"
            sock.sendall(head.encode() + b"\r\n" + post)
            return _read(sock, deadline, limit, sink, enough)
    except socket.timeout:
        raise RequestError(f"no answer within {timeout:.1f} s", timeout=True) from None
    except (OSError, ValueError) as error:
        raise RequestError(describe(error)) from None


def _connect(server: str, timeout: float) -> socket.socket:
    if not server.startswith("unix:"):
        parts = urlsplit(server)
        secure = parts.scheme == "https"
        # Neither error may quote the address: it can have a password.
        try:
            address = parts.hostname, parts.port or (443 if secure else 80)
        except ValueError:
            raise ValueError("not an http address: its port is invalid") from None
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError("not an http address")
        plain = socket.create_connection(address, timeout)
        if not secure:
            return plain
        import ssl  # Only needed here: the collector itself never uses https.

        return ssl.create_default_context().wrap_socket(plain, server_hostname=parts.hostname)
    sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    sock.settimeout(timeout)
    try:
        sock.connect(server[5:])
    except OSError:
        sock.close()
        raise
    return sock


def _read(
    sock: socket.socket,
    deadline: float,
    limit: int,
    sink: Callable[[bytes], Any] | None,
    enough: int,
) -> tuple[int, bytes]:
    def receive() -> bytes:
        left = deadline - time.monotonic()
        if left <= 0:
            raise socket.timeout
        sock.settimeout(left)
        return sock.recv(_PIECE)

    head = piece = b""
    while b"\r\n\r\n" not in head:
        piece = receive()
        if not piece or len(head) > _PIECE:
            raise ValueError("closed connection without an answer")
        head += piece
    head, _, piece = head.partition(b"\r\n\r\n")
    status = re.match(rb"HTTP/1\.\d (\d{3})\b", head)
    if not status:
        raise ValueError("the answer is not HTTP")
    length = re.search(rb"\r\ncontent-length: *(\d+)", head, re.I)
    pieces: list[bytes] = []
    take = sink if sink and status[1] == b"200" else pieces.append
    size = 0
    while not length or size < int(length[1]):
        piece = piece or receive()
        if not piece:
            break
        size += len(piece)
        if size > limit:
            raise ValueError(f"answer larger than {limit} bytes")
        if size - len(piece) < enough <= size:
            with suppress(OSError):  # The server may have finished already.
                sock.shutdown(socket.SHUT_WR)
        take(piece)
        piece = b""
    if length and size < int(length[1]):
        raise ValueError("incomplete answer")
    return int(status[1]), b"".join(pieces)


def get_body(
    server: str, path: str, timeout: float, limit: int = SMALL_BODY, enough: int = 0
) -> bytes:
    """GET a path and return the body. Raises RequestError, also for any status but 200."""
    code, body = get(server, path, timeout, limit, enough=enough)
    if code == 501:
        raise RequestError(NOT_RECORDED)  # Only a replay returns this status.
    if code != 200:
        raise RequestError(f"HTTP {code} {body[:100].decode('utf-8', 'replace')}".rstrip())
    return body


def get_object(server: str, path: str, timeout: float, limit: int = SMALL_BODY) -> dict[str, Any]:
    """GET a path and return its JSON object. Raises RequestError."""
    body = get_body(server, path, timeout, limit)
    try:
        document = parse_json(body)
    except ValueError as error:
        raise RequestError(f"the answer is not JSON: {describe(error)}") from None
    if not isinstance(document, dict):
        raise RequestError("the answer is not a JSON object")
    return document


def parse_json(body: bytes) -> Any:
    """Parse JSON. Raises ValueError, also if it is nested too deep."""
    try:
        return json.loads(body.decode("utf-8", "replace"))
    except RecursionError as error:
        raise ValueError(describe(error)) from None


def describe(error: BaseException) -> str:
    """Return an exception's message as one short line."""
    return " ".join((str(error) or error.__class__.__name__).split())[:300]

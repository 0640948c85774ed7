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
    """Raised when an HTTP request fails. The ``timeout`` attribute is true if it timed out."""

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
    """Send an HTTP request and return the status code and the response body.

    Args:
        server: Either ``http[s]://[user:password@]host:port[/prefix]`` or ``unix:/path/to/socket``.
        path: The request path, including any query string.
        timeout: The time limit for the whole request, in seconds.
        limit: The maximum size of the response body, in bytes.
        sink: A callback that receives the body of a 200 response in chunks. The returned body is
            then empty.
        authorization: The Authorization header. Credentials in the server URL take precedence. For
            /debug/ paths, the default is the bearer token in $WK_BENCH_API_TOKEN.
        enough: If not 0, half-close the connection after receiving this many bytes. A Go server
            then ends its execution trace early, but still sends a valid file.
        post: A JSON request body. If it is given, the request is a POST instead of a GET.

    Raises:
        RequestError: The request failed, timed out or exceeded the size limit.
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
    """Send a GET request and return the response body. See :func:`get` for the arguments.

    Raises RequestError if the request fails or the status is not 200.
    """
    code, body = get(server, path, timeout, limit, enough=enough)
    if code == 501:
        raise RequestError(NOT_RECORDED)  # Only a replay returns this status.
    if code != 200:
        raise RequestError(f"HTTP {code} {body[:100].decode('utf-8', 'replace')}".rstrip())
    return body


def get_object(server: str, path: str, timeout: float, limit: int = SMALL_BODY) -> dict[str, Any]:
    """Send a GET request and return the JSON response as a dict.

    Raises RequestError if the request fails, the status is not 200, or the body is not a JSON
    object.
    """
    body = get_body(server, path, timeout, limit)
    try:
        document = parse_json(body)
    except ValueError as error:
        raise RequestError(f"the answer is not JSON: {describe(error)}") from None
    if not isinstance(document, dict):
        raise RequestError("the answer is not a JSON object")
    return document


def parse_json(body: bytes) -> Any:
    """Parse a JSON document. Raises ValueError if it is invalid or too deeply nested."""
    try:
        return json.loads(body.decode("utf-8", "replace"))
    except RecursionError as error:
        raise ValueError(describe(error)) from None


def describe(error: BaseException) -> str:
    """Return an exception's message as one short line."""
    return " ".join((str(error) or error.__class__.__name__).split())[:300]

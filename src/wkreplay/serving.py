"""Serves recorded HTTP responses and reproduces recorded failures, such as connection resets."""

from __future__ import annotations

import contextlib
import select
import socket
import struct
import threading
import time
from http.server import BaseHTTPRequestHandler
from typing import Any

from wkreplay.recording import CLOSED, HANG, REFUSED, RESET, UP
from wkreplay.surfaces import Answer, Surface


def bind(address: tuple[str, int]) -> socket.socket:
    """Reserve an address by binding a TCP socket to it, and return the socket.

    Connections are refused until the caller calls ``listen()``.
    """
    sock = socket.socket()
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    sock.bind(address)
    return sock


class Listener(threading.Thread):
    """A server thread that imitates one recorded node or load simulator.

    The server responds, hangs or refuses connections at the same times as the original process did.
    """

    def __init__(self, surface: Surface, incident: str, sock: socket.socket) -> None:
        super().__init__(name=f"replay-{surface.name}", daemon=True)
        self.surface = surface
        self.incident = incident
        self._sock, self._address = sock, sock.getsockname()
        self._open = False

    def run(self) -> None:
        """Serve connections until the replay ends.

        If the real process refused connections at some point of the recording, the replay also
        refuses them at that point.
        """
        while True:
            state = self.surface.reachable(self.surface.clock.moment())
            if self._open and state == REFUSED:
                # Bind the port without listening: connections are refused, and it stays reserved.
                self._sock.close()
                self._sock = bind(self._address)
            elif not self._open and state != REFUSED:
                self._sock.listen(128)
            self._open = state != REFUSED
            if not self._open:
                time.sleep(0.05)
            elif select.select([self._sock], [], [], 0.05)[0]:
                with contextlib.suppress(OSError):
                    connection = self._sock.accept()
                    threading.Thread(target=self._serve, args=connection, daemon=True).start()

    def _serve(self, connection: socket.socket, peer: Any) -> None:
        with contextlib.suppress(OSError), connection:
            Handler(connection, peer, self)

    def wait_while_mute(self, connection: socket.socket, since: int) -> bool:
        """Block a request for as long as the recorded process was unresponsive.

        ``since`` is the time in the recording at which the wait began. Returns True when the
        process responds again, or False if the client disconnects first.
        """
        while self.surface.mute(since, self.surface.clock.moment()):
            if select.select([connection], [], [], 0.1)[0] and not connection.recv(4096):
                return False
        return True


class Handler(BaseHTTPRequestHandler):
    """Handles one HTTP request to a replayed process."""

    timeout = 30

    def __init__(self, connection: socket.socket, peer: Any, listener: Listener) -> None:
        self.listener = listener
        super().__init__(connection, peer, listener)  # type: ignore[arg-type]

    def do_GET(self) -> None:
        """Send the recorded response, or fail as the recorded request did."""
        surface = self.listener.surface
        path, _, query = self.path.partition("?")
        since = surface.clock.moment()
        answer = surface.answer(path, query, since)
        if answer.state == HANG and surface.reachable(since) == HANG:
            if not self.listener.wait_while_mute(self.connection, since):
                return
            answer = surface.answer(path, query, surface.clock.moment())
        time.sleep(answer.delay_s)
        if answer.long:
            since = surface.clock.moment()
            state = surface.reachable(since)
            if state == HANG and not self.listener.wait_while_mute(self.connection, since):
                return
            if state in (RESET, CLOSED, REFUSED):
                answer = Answer(state=state)
        if answer.state == HANG:
            # Only this path hung: let the client wait until it times out.
            time.sleep(60)
        elif answer.state in (RESET, REFUSED):
            linger = struct.pack("ii", 1, 0)
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
            self.connection.close()
        elif answer.state == UP:
            self._send(answer)

    def _send(self, answer: Answer) -> None:
        self.send_response(answer.code)
        self.send_header("Content-Length", str(len(answer.body)))
        self.send_header("X-Replay-Of", self.listener.incident)
        self.end_headers()
        self.wfile.write(answer.body)

    def log_message(self, format: str, *args: Any) -> None:
        """Do not log requests, because nobody reads this process's output."""

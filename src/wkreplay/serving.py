"""Runs the replay servers of one host, one for each recorded process."""

from __future__ import annotations

import argparse
import contextlib
import os
import re
import select
import signal
import socket
import struct
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

from wkreplay import process
from wkreplay.errors import ReplayError
from wkreplay.files import Row, read_object, write_object
from wkreplay.recording import CLOSED, HANG, REFUSED, RESET, UP, Recording
from wkreplay.surfaces import (
    LOG_KINDS,
    Answer,
    Clock,
    ControlSurface,
    NodeSurface,
    SimSurface,
    Surface,
)

CONTROL = "control"


class Port:
    """A TCP port that stays reserved while the replay runs, even when nothing listens on it.

    The socket needs SO_REUSEADDR to bind the port again after connections were closed. But then
    another replay could bind the same port while nobody listens. To prevent that, this also binds
    the UDP port of the same number, which the kernel frees when the process ends.
    """

    def __init__(self, place: str, *, or_another: bool = False) -> None:
        """Reserve ADDRESS:PORT (0: any port).

        Raises ReplayError if that is invalid, or the port is in use and ``or_another`` is false.
        """
        match = re.fullmatch(r"([\w.-]+):(\d{1,5})", place)
        if not match or int(match[2]) > 65535:
            raise ReplayError(f"{place!r}: expected ADDRESS:PORT")
        preferred = int(match[2])
        # A port that is free for TCP may be in use for UDP: try several.
        for number in [preferred, *([0] * 20 if or_another or preferred == 0 else [])]:
            try:
                with self._bind(socket.SOCK_STREAM, (match[1], number)) as sock:
                    self.address = (match[1], int(sock.getsockname()[1]))
                    self._claim = self._bind(socket.SOCK_DGRAM, self.address)
                    # Keep the socket open, so that the kernel cannot reassign the port.
                    self._bound = [sock.dup()]
                return
            except OSError as caught:
                error = caught
        raise ReplayError(
            f"cannot listen on {place}: {error.strerror}; stop the program that uses the port, or "
            "choose another one"
        ) from error

    @staticmethod
    def _bind(kind: int, address: tuple[str, int]) -> socket.socket:
        sock = socket.socket(socket.AF_INET, kind)
        try:
            if kind == socket.SOCK_STREAM:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.bind(address)
        except OSError:
            sock.close()
            raise
        return sock

    def bind(self) -> socket.socket:
        """Return a TCP socket that is bound to the port, but does not listen yet."""
        return self._bound.pop() if self._bound else self._bind(socket.SOCK_STREAM, self.address)


class Listener(threading.Thread):
    """Replays one process: its port is open, closed or hangs as it did in the recording."""

    def __init__(self, surface: Surface, incident: str, port: Port) -> None:
        super().__init__(name=f"replay-{surface.name}", daemon=True)
        self.surface = surface
        self.incident = incident
        self._port = port
        self._sock = port.bind()
        self._open = False

    def run(self) -> None:
        """Accept connections for ever."""
        while True:
            state = self.surface.reachable(self.surface.clock.moment())
            if self._open and state == REFUSED:
                # Bind the port without listening: connections are refused, and it stays reserved.
                self._sock.close()
                self._sock = self._port.bind()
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
        """Delay a request while the process hangs; return False if the client disconnects."""
        while self.surface.mute(since, self.surface.clock.moment()):
            if select.select([connection], [], [], 0.1)[0] and not connection.recv(4096):
                return False
        return True


class Handler(BaseHTTPRequestHandler):
    """Handles one HTTP request to a replayed process."""

    protocol_version = "HTTP/1.1"
    server_version = "wktriage-replay"
    timeout = 30

    def __init__(self, connection: socket.socket, peer: Any, listener: Listener) -> None:
        self.listener = listener
        super().__init__(connection, peer, listener)  # type: ignore[arg-type]

    def do_GET(self) -> None:
        """Send the recorded response, or fail as the recorded request did."""
        self.close_connection = True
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
        surface = self.listener.surface
        self.send_response(answer.code)
        self.send_header("Content-Type", answer.kind)
        self.send_header("Content-Length", str(len(answer.body)))
        self.send_header("Connection", "close")
        self.send_header("X-Replay-Of", self.listener.incident)
        if surface.clock.moment() > surface.recording.end:
            self.send_header("X-Replay", "recording ended")
        self.end_headers()
        self.wfile.write(answer.body)

    def log_message(self, format: str, *args: Any) -> None:
        """Do nothing: the output of the process is the recorded log."""


def write_logs(surface: Surface, directory: Path | None, to_stdout: bool) -> None:
    """Write each line of the recorded logs when it is due, to the files of the real process."""
    kinds = [*LOG_KINDS[: int(to_stdout)], *(LOG_KINDS[1:] if directory else ())]
    written = dict.fromkeys(kinds, 0)
    while True:
        for kind, number in written.items():
            lines = surface.log_until(kind, surface.clock.moment()) or []
            written[kind] = len(lines)
            if kind == LOG_KINDS[0]:
                sys.stdout.buffer.write(b"".join(lines[number:]))
                sys.stdout.buffer.flush()
            elif directory:
                with (directory / f"{kind}.log").open("ab") as file:
                    file.writelines(lines[number:])
        time.sleep(0.5)


def serve(options: argparse.Namespace) -> None:
    """Replay the given processes until SIGTERM or SIGINT.

    With a pidfile, this runs in the background and waits for `begin`. The pidfile lists the ports
    and, after `begin`, the shift of the clock. If it is deleted or belongs to another process, the
    replay ends, as nobody could stop it any more. Raises ReplayError when the recording, a name or
    a port is invalid.
    """
    recording, pidfile = Recording(options.bundle, options.from_window), options.pidfile
    if pidfile and process.running(pidfile):
        raise ReplayError(f"a replay is running already ({pidfile}); stop it first")
    ports = _claim(options, recording)
    done = threading.Event()
    if pidfile:
        process.forget(pidfile)
        process.detach(pidfile)
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: done.set())
    state: Row = {"pid": os.getpid(), "ports": {n: p.address[1] for n, p in ports.items()}}

    def keep_running(seconds: float) -> bool:
        """Wait; return False if the replay was stopped or has lost its pidfile."""
        stopped = done.wait(seconds)
        return not stopped and (not pidfile or read_object(pidfile).get("pid") == os.getpid())

    start_at = time.time()
    if pidfile:
        write_object(pidfile, state)
        begin_file = process.begin_file(pidfile)
        while not begin_file.exists():
            if not keep_running(0.05):
                return
        start_at = read_object(begin_file)["start_at"]
    clock = Clock(recording, start_at)
    surfaces: list[Surface] = []
    for name, port in ports.items():
        if name == CONTROL:
            Listener(ControlSurface(surfaces, recording, clock), options.incident, port).start()
            continue
        simulates = name == recording.sim_name
        surfaces.append((SimSurface if simulates else NodeSurface)(name, recording, clock))
        Listener(surfaces[-1], options.incident, port).start()
        directory = None if simulates else options.log_dir
        if directory:
            directory.mkdir(parents=True, exist_ok=True)
        logs = (surfaces[-1], directory, options.log_stdout)
        threading.Thread(target=write_logs, args=logs, daemon=True).start()
    if pidfile:
        write_object(pidfile, {**state, "shift_ms": clock.shift_ms})
    while keep_running(1.0):
        pass
    # Does not wait for threads, which may still be in a request.
    os._exit(0)


def _claim(options: argparse.Namespace, recording: Recording) -> dict[str, Port]:
    """Reserve a port for each requested process, and for the control API."""
    ports: dict[str, Port] = {}
    recorded = [*recording.numbers, recording.sim_name]
    for text in options.listen:
        match = re.fullmatch(r"([\w-]+)=(.+)", text)
        if not match:
            raise ReplayError(f"--listen {text!r}: expected NAME=ADDRESS:PORT")
        if match[1] not in recorded:
            names = ", ".join(recorded)
            raise ReplayError(f"not recorded: {match[1]}; incident {options.incident} has {names}")
        ports[match[1]] = Port(match[2], or_another=options.any_port)
    if options.control:
        ports[CONTROL] = Port(options.control, or_another=options.any_port)
    return ports

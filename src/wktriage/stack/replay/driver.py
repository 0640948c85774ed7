"""Replays a recorded incident on the local machine instead of starting a real cluster.

The driver stores two paths in ``Request.own``. ``bundle_dir`` is the unpacked recording of the
incident, and ``baseline_dir`` is the unpacked recording of its baseline run.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wkreplay.surfaces import CONTROL
from wktriage.bundle.bundle import Bundle
from wktriage.core import private_files
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import parse_object, read_object, write_object
from wktriage.core.paths import PROJECT
from wktriage.core.topology import Handle, Node, Sim
from wktriage.incidents import library
from wktriage.request import verification
from wktriage.request.code import Code
from wktriage.request.load import P99
from wktriage.request.request import MAX_DURATION, MIN_DURATION, Request, RequestBuilder
from wktriage.stack.driver import Driver, Site, write_topology

STACK_NAME = "wktriage-replay"
"""A separate name, so that a replay and a real cluster don't wait for each other's lock."""

PLAYED = "incident"
"""The file of a build that has the id of the incident to replay."""


class ReplayDriver(Driver):
    """Imitates a cluster by replaying a recorded run.

    The user's options, such as the scenario, must match the settings of the recorded run.
    """

    name = "replay"
    replays = True
    runs_baselines = False

    def check_request(self, asked: RequestBuilder) -> Request:
        """Find the recording that matches the user's options, and return a request to replay it.

        Raises UsageError if no recording matches.
        """
        if asked.needs_stack and any(host.in_play and not host.local for host in asked.hosts):
            raise UsageError(
                "A replay runs on this machine. Use -i replay, or an inventory whose host has "
                "ansible_connection: local."
            )
        as_typed = {"scenario", "mode", "incident", *verification.OPTIONS}
        wishes = {k: v for k, v in asked.values.items() if k in as_typed}
        wishes |= asked.workload() | {"counters": asked.boolean("counters")}
        code = asked.code()
        if code is not None and (why := self.unbuilt(code)) is not None:
            raise UsageError(f"{code.name} is not built: {why}")
        if code is not None:
            wishes["incident"] = _played(code)
        if "duration" in asked.values:
            wishes["duration"] = asked.integer("duration", 0, MIN_DURATION, MAX_DURATION)
        if "node_env" in asked.values:
            wishes["node_env"] = asked.node_env()
        if "connect_rate" in asked.values:
            wishes["connect_rate"] = asked.connect_rate()
        if "steps_up_to" in asked.values:
            wishes["steps"] = {
                "max_rate": asked.values["steps_up_to"],
                "p99": asked.limits().get(P99),
                "confirm": asked.boolean("steps_confirm"),
            }
            # The recorded steps chose the rate.
            wishes.pop("rate", None)
        recorded = library.replay_request(PROJECT, wishes)
        own = {name: recorded.pop(name) for name in ("bundle_dir", "baseline_dir")}
        return Request(
            **recorded,
            driver=self.name,
            stack_build="never",
            checkout=None,
            own=own,
            **asked.shared(recorded["scenario"], project=STACK_NAME),
        )

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the image and configuration that identify the recorded cluster.

        The driver, project and host names are replaced with those of the replay.
        """
        recording = _recording(request)
        return {
            **recording.stack,
            "driver": self.name,
            "project": request.project,
            "hosts": [site.hosts[0]],
            "mode_measured": recording.mode,
            **({} if request.code is None else request.code.inputs()),
        }

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Launch the replay server, write topology.json, and return the cluster's details.

        The server does not accept connections until :meth:`start` is called.
        """
        recording, nodes, sim = _recording(request), [], None
        host, ports = site.hosts[0], _launch_server(request)
        for name, number in (*recording.node_ids.items(), (recording.sim, None)):
            base = f"http://127.0.0.1:{ports[CONTROL]}/_replay/{name}"
            handle = Handle(
                kind="http",
                resource_url=f"{base}/resource",
                logs_url=f"{base}/logs",
                host_url=f"{base}/host",
                events_url=f"{base}/events",
                bundle_url=f"{base}/bundle/",
            )
            process: dict[str, Any] = {"name": name, "host": host, "handle": handle}
            url = f"http://127.0.0.1:{ports[name]}"
            if number is None:
                sim = Sim(status_url=f"{url}/status", **process)
            else:
                nodes.append(Node(id=number, api_url=url, data_dir=None, log_dir=None, **process))
        write_topology(request, site, nodes, sim, None)
        return self.identify(request, site)

    def start(self, request: Request) -> bool:
        """Start playing the recording. Return False if it is already playing.

        Raises InfraError if :meth:`create` has not been called.
        """
        pidfile = _pidfile(Path(request.runs_dir), request.project)
        state = read_object(pidfile)
        if state is None:
            raise InfraError("There is no replay server to start. Create the stack first.")
        write_object(pidfile, {"start_at": time.time(), **state})
        return "start_at" not in state

    def remove(self, project: str, runs_dir: Path) -> bool:
        """Remove the pidfile, which makes the replay server exit."""
        pidfile = _pidfile(runs_dir, project)
        existed = pidfile.exists()
        pidfile.unlink(missing_ok=True)
        return existed

    def opens_window_at_once(self, request: Request) -> bool:
        """Return whether the recorded window opened right after the warm-up."""
        window = read_object(Path(request.own["bundle_dir"], "window.json")) or {}
        return window.get("opened_at_once") is True

    def recording(self, request: Request) -> Path | None:
        """Return the directory that contains the unpacked recording."""
        return Path(request.own["bundle_dir"])

    def own_baseline(self, request: Request) -> Path | None:
        """Return the directory of the baseline run that was recorded with the incident, or None.

        Unlike the baseline of a real cluster, a recorded baseline never expires.
        """
        baseline = request.own["baseline_dir"]
        return None if baseline is None else Path(baseline)

    def unbuilt(self, code: Code) -> str | None:
        """Return an error message if a build cannot be replayed, otherwise None.

        With the replay driver, the build command does not compile anything. It must instead write
        the ID of a recorded incident to a file named ``incident``.
        """
        name = _played(code)
        if name is None:
            return f"no file {PLAYED} in $WK_BUILD_DIRECTORY"
        try:
            library.find_incident(PROJECT / "incidents", name)
        except UsageError as exc:
            return str(exc)
        return None

    def recall(self, original: Bundle, inputs: Mapping[str, Any]) -> dict[str, Any]:
        """Return ``{"incident": ...}`` to select the recording whose settings match ``inputs``.

        The candidates are the original incident and the experiments that were recorded for it.
        """
        return {"incident": library.recording_for(PROJECT, original, inputs).bundle}


def _pidfile(runs_dir: Path, project: str) -> Path:
    return runs_dir / ".replay" / f"{project}.pid"


def _launch_server(request: Request) -> dict[str, int]:
    """Run wkreplay in the background, and return its ports by process name. Raises InfraError."""
    pidfile = _pidfile(Path(request.runs_dir), request.project)
    private_files.directory(pidfile.parent)
    arguments = [request.own["bundle_dir"], str(request.incident), pidfile]
    server = subprocess.Popen(
        # Without -P, Python would import from the current directory, which may be a stranger's.
        [sys.executable, "-P", "-m", "wkreplay", *arguments],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        start_new_session=True,
        text=True,
    )
    line = "no output"
    for line in server.stdout or ():
        if ports := parse_object(line):
            return ports
    raise InfraError(f"The replay server did not start: {line.strip()}")


def _recording(request: Request) -> library.Recorded:
    return library.recorded(Path(request.own["bundle_dir"]))


def _played(code: Code) -> str | None:
    path = Path(code.directory) / PLAYED
    try:
        return path.read_text(encoding="utf-8")[:200].strip() or None
    except (OSError, UnicodeDecodeError):
        return None


DRIVER = ReplayDriver()

"""The replay driver: serves a recorded incident again."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core import zipapps
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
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

STOP_SECONDS = 30
PREFERRED_NODE_PORT, PREFERRED_SIM_PORT, PREFERRED_CONTROL_PORT = 26001, 29091, 26100
PLAYED = "incident"
"""The file of a build that has the id of the incident to replay."""


class RecordingFiles(Declared, frozen=True):
    """The driver's own part of a request: where the recording is on the controller."""

    archive: str
    bundle_dir: str
    baseline_dir: str | None

    @classmethod
    def from_request(cls, request: Request) -> RecordingFiles:
        """Return the paths of the recording, as stored in a checked request."""
        return convert(request.own, cls, "wk_request")


class ReplayDriver(Driver):
    """Serves a recording. Requests must match what was recorded."""

    name = "replay"
    replays = True
    runs_baselines = False
    applies_settings = False

    def check_request(self, asked: RequestBuilder) -> Request:
        """Return the recording's request. Raises UsageError if it doesn't match this request."""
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
        own = {name: recorded.pop(name) for name in ("archive", "bundle_dir", "baseline_dir")}
        return Request(
            **recorded,
            driver=self.name,
            stack_build="never",
            checkout=None,
            own=own,
            **asked.shared(recorded["scenario"], project=STACK_NAME),
        )

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the facts of the recorded stack, and the hosts of the replay."""
        recording = _recording(request)
        return {
            **recording.stack,
            "driver": self.name,
            "project": request.project,
            "hosts": sorted(site.hosts[: len(recording.node_ids) or 1]),
            "mode_measured": recording.mode,
            **({} if request.code is None else request.code.inputs()),
        }

    def place(self, request: Request, site: Site) -> dict[str, Any]:
        """Return the variables for the driver's task file.

        ``program`` is the server, ``archive`` the recording, and ``hosts`` has the server's
        arguments on each host, with preferred ports. Nodes are spread over the hosts; the simulator
        is on the first. "control" serves what Docker and files provide on a real stack.
        """
        recording = _recording(request)
        listen: dict[str, list[str]] = {}
        for index, node in enumerate(recording.node_ids):
            place = f"{node}={site.address}:{PREFERRED_NODE_PORT + index}"
            listen.setdefault(site.hosts[index % len(site.hosts)], []).append(f"--listen={place}")
        simulator = f"--listen={recording.sim}={site.address}:{PREFERRED_SIM_PORT}"
        listen.setdefault(site.hosts[0], []).append(simulator)
        # Several inventory hosts may be one machine, so each prefers another port.
        for index, arguments in enumerate(listen.values()):
            arguments.append(f"--control={site.address}:{PREFERRED_CONTROL_PORT + index}")
        program = str(zipapps.build("wkreplay"))
        return {
            "program": program,
            "archive": RecordingFiles.from_request(request).archive,
            "hosts": listen,
        }

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Write the topology of the replay servers, which are listening by now."""
        recording, nodes, sim = _recording(request), [], None
        for name, number in (*recording.node_ids.items(), (recording.sim, None)):
            host, ports = next(item for item in site.held_ports.items() if name in item[1])
            base = f"http://{site.address}:{ports['control']}/_replay/{name}"
            handle = Handle(
                kind="http",
                resource_url=f"{base}/resource",
                logs_url=f"{base}/logs",
                host_url=f"{base}/host",
                events_url=f"{base}/events",
                bundle_url=f"{base}/bundle/",
            )
            process: dict[str, Any] = {"name": name, "host": host, "handle": handle}
            url = f"http://{site.address}:{ports[name]}"
            if number is None:
                sim = Sim(status_url=f"{url}/status", **process)
            else:
                nodes.append(Node(id=number, api_url=url, data_dir=None, log_dir=None, **process))
        write_topology(request, site, nodes, sim, None)
        return self.identify(request, site)

    def remove(self, project: str, runs_dir: Path) -> bool:
        """Stop the replay servers on this machine. The task file stops those on other hosts."""
        folder = runs_dir / ".replay" / project
        if not folder.is_dir():
            return False
        remove = [sys.executable, str(zipapps.build("wkreplay")), "remove", "--dir", str(folder)]
        done = subprocess.run(
            remove, capture_output=True, text=True, check=False, timeout=STOP_SECONDS
        )
        return "removed" in done.stdout

    def opens_window_at_once(self, request: Request) -> bool:
        """Return whether the recorded window began right after the warm-up; a replay must agree."""
        window = (
            read_object(Path(RecordingFiles.from_request(request).bundle_dir, "window.json")) or {}
        )
        return window.get("opened_at_once") is True

    def recording(self, request: Request) -> Path | None:
        """Return the unpacked incident."""
        return Path(RecordingFiles.from_request(request).bundle_dir)

    def own_baseline(self, request: Request) -> Path | None:
        """Return the recorded baseline, whatever its age."""
        baseline = RecordingFiles.from_request(request).baseline_dir
        return None if baseline is None else Path(baseline)

    def unbuilt(self, code: Code) -> str | None:
        """Check that the build has the id of an incident, which is what a replay "builds"."""
        name = _played(code)
        if name is None:
            return f"no file {PLAYED} in $WK_BUILD_DIRECTORY"
        try:
            library.find_incident(PROJECT / "incidents", name)
        except UsageError as exc:
            return str(exc)
        return None

    def recall(self, original: Bundle, inputs: Mapping[str, Any]) -> dict[str, Any]:
        """Return the incident to play: that of the original, or one of its treatments."""
        return {"incident": library.recording_for(PROJECT, original, inputs).bundle}


def _recording(request: Request) -> library.Recorded:
    return library.recorded(Path(RecordingFiles.from_request(request).bundle_dir))


def _played(code: Code) -> str | None:
    path = Path(code.directory) / PLAYED
    try:
        return path.read_text(encoding="utf-8")[:200].strip() or None
    except (OSError, UnicodeDecodeError):
        return None


DRIVER = ReplayDriver()

"""Loads the samples of a recorded run into timelines that the replay server can query."""

from __future__ import annotations

import contextlib
import re
from pathlib import Path

from wkreplay.errors import ReplayError
from wkreplay.files import Event, Row, Timeline, read_object, read_rows
from wkreplay.times import parse_time

LEAD_S = 5.0
"""A replay starts this long before the simulator was `running`, to skip its connect phase."""

STALE_S = 15.0
"""How long after a successful scrape a node counts as up, if there are no health checks: one and a
half scrape intervals of 10 s."""

UP, UNKNOWN, REFUSED, RESET, CLOSED, HANG = "up", "unknown", "refused", "reset", "closed", "hang"
"""The states of a replayed process, which determine how it responds to a request."""

# Parts of error messages of HTTP clients: Python, Go, curl and the collector.
_ERRORS = {
    HANG: ("timed out", "timeout", "deadline", "no answer within"),
    RESET: ("reset", "errno 104", "broken pipe"),
    CLOSED: ("closed connection", "empty reply", "eof", "incomplete"),
    # A replay cannot simulate an unreachable host. A refused connection is the closest match,
    # because it also fails immediately.
    REFUSED: ("refused", "errno 111", "errno 61", "unreachable", "no route", "no such host"),
}


def classify_error(text: str | None) -> str:
    """Classify an HTTP client's error as "refused", "reset", "closed", "hang" or "unknown"."""
    low = (text or "").lower()
    return next(
        (state for state, words in _ERRORS.items() if any(w in low for w in words)), UNKNOWN
    )


class Recording:
    """The samples of a recorded run, loaded from its bundle directory.

    Only status.jsonl is required. If another sample file is missing, its timeline is empty.
    """

    def __init__(self, root: Path) -> None:
        """Load the bundle at ``root``. Raises ReplayError if status.jsonl has no valid rows."""
        self.root = root
        self.topology = read_object(root / "topology.json")
        self.status = read_rows(root / "status.jsonl")
        if not self.status.events:
            raise ReplayError(f"{root.name} has no readable status.jsonl")
        self.sim_name = str((self.topology.get("sim") or {}).get("name") or "wk-sim")
        self.numbers = self._numbers()
        self.window = self._window()
        self.begin = self._begin()
        self.health = _split(read_rows(root / "health.jsonl"), "node", "probe")
        self.cluster = _split(read_rows(root / "cluster.jsonl"), "node")
        self.resources = _split(read_rows(root / "resources.jsonl"), "name")
        self.host = _split(read_rows(root / "host.jsonl"), "host")
        self.events = read_rows(root / "events.jsonl", "time")
        table = read_rows(root / "docker-stats.jsonl").events
        self.docker_stats = {}
        for name in (*self.numbers, self.sim_name):
            # Finds a container ("wk-wk-node2-1") by the name of its service.
            mine = re.compile(rf"(?:^|[-_]){re.escape(name)}(?:[-_]\d+)?$")
            self.docker_stats[name] = Timeline(
                [event for event in table if mine.search(str(event.row.get("Name")))]
            )
        self.metrics = {node: self._metrics(node) for node in self.numbers}
        self.reach = {node: self._reach(node) for node in self.numbers}

    def _numbers(self) -> dict[str, str]:
        """Map each node's name to the number that is used in its file names."""
        numbers = {}
        for node in self.topology.get("nodes") or ():
            if isinstance(node, dict):
                name = str(node.get("name"))
                numbers[name] = str(node.get("id") or re.sub(r"\D", "", name))
        if numbers:
            return numbers
        names = " ".join(path.name for path in self.root.glob("metrics/node*"))
        found = sorted(map(int, set(re.findall(r"node(\d+)", names))))
        return {f"wk-node{number}": str(number) for number in found}

    def _window(self) -> tuple[int, int]:
        """Return the measured window.

        In a plain bundle, it starts at the first counted message and has the requested length.
        """
        recorded = read_object(self.root / "window.json")
        with contextlib.suppress(ValueError):
            return parse_time(str(recorded.get("start"))), parse_time(str(recorded.get("end")))
        events = self.status.events
        first, last = events[0].at, events[-1].at
        moved = [e.at for e in events if (e.row.get("status") or {}).get("messages_sent")]
        length, environment = last - first, self.root / "env.txt"
        if environment.is_file():
            asked = re.search(
                r"^DURATION=(\d{1,6})$", environment.read_text("utf-8", "replace"), re.M
            )
            length = min(int(asked[1]) * 10**9, length) if asked else length
        start = moved[0] if moved else last - length
        return start, min(start + length, last)

    def _begin(self) -> int:
        """Return where to start: LEAD_S before the simulator ran, else at the first sample."""
        first = self.status.events[0].at
        for event in self.status.events:
            status = event.row.get("status") or {}
            if status.get("state") == "running":
                running = event.at
                with contextlib.suppress(ValueError):
                    running = min(running, parse_time(str(status.get("last_transition_at"))))
                return max(first, running - int(LEAD_S * 1e9))
        return first

    def _metrics(self, node: str) -> Timeline:
        """Return the scrapes of a node: rows {"path": ...} or {"error": ...}."""
        number, metrics = self.numbers[node], self.root / "metrics"
        scrapes = {
            metrics / f"node{number}-before.prom": self.window[0],
            metrics / f"node{number}.prom": self.window[1],
        }
        for path in (metrics / "series" / f"node{number}").glob("*.prom*"):
            stamp = re.match(r"\d+(?=\.prom(\.gz)?(\.err)?$)", path.name)
            if stamp:
                scrapes[path.with_name(path.name.removesuffix(".err"))] = int(stamp[0]) * 10**6
        events = []
        for path, at in scrapes.items():
            error = path.with_name(path.name + ".err")
            if path.is_file():
                events.append(Event(at, {"path": path}))
            if error.is_file():
                events.append(Event(at, {"error": error.read_text("utf-8", "replace")[:200]}))
        return Timeline(events)

    def _reach(self, node: str) -> Timeline:
        """Return the node's state over time: rows {"state": up|unknown|refused|...}."""
        probes = self.health.get((node, "healthz"))
        if probes:
            return Timeline([Event(e.at, {"state": _probe_state(e.row)}) for e in probes.events])
        # In a plain bundle, only scrapes show the state. Between them it is unknown, unless
        # `docker stats` shows when the container was frozen.
        states = [Event(0, {"state": UNKNOWN})]
        before: Event | None = None
        for scrape in self.metrics[node].events:
            state = UP if "path" in scrape.row else classify_error(scrape.row["error"])
            at = scrape.at
            if before is None:
                at = 0
            else:
                if state == HANG:
                    at = max(self._frozen_since(node, at) or at, before.at + 1)
                stale = before.at + int(STALE_S * 1e9)
                if states[-1].row["state"] == UP and stale < at:
                    states.append(Event(stale, {"state": UNKNOWN}))
            states.append(Event(at, {"state": state}))
            before = scrape
        return Timeline(states)

    def _frozen_since(self, node: str, moment: int) -> int | None:
        """Return since when the container has used no CPU at all until ``moment``, or None."""
        since = None
        for event in reversed(self.docker_stats[node].until(moment)):
            if str(event.row.get("CPUPerc")).strip() != "0.00%":
                break
            since = event.at
        return since


def _probe_state(row: Row) -> str:
    if row.get("http_status") or row.get("ok"):
        return UP
    state = classify_error(row.get("error"))
    # It did not answer, for an unknown reason.
    return CLOSED if state == UNKNOWN else state


def _split(timeline: Timeline, *keys: str) -> dict[object, Timeline]:
    """Split a timeline by the value of a column, or of several."""
    events: dict[object, list[Event]] = {}
    for event in timeline.events:
        values = tuple(str(event.row.get(key)) for key in keys)
        events.setdefault(values if len(keys) > 1 else values[0], []).append(event)
    return {name: Timeline(mine) for name, mine in events.items()}

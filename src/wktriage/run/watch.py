"""Monitors a running cluster continuously, and writes a bundle when a problem occurs.

This process samples the cluster and stores the samples in a ring buffer on disk. The buffer has one
directory per minute. When a problem occurs, the newest directories are combined into a bundle.
"""

from __future__ import annotations

import gzip
import os
import shutil
import subprocess
import threading
import time
import zlib
from collections import deque
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager, redirect_stderr, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple, Self

import msgspec

from wkcollect import command, samplers
from wkcollect.clock import Clock
from wkcollect.collector import Collector
from wkcollect.evidence import PARTIAL, Evidence
from wkcollect.http import RequestError
from wkcollect.limits import PPROF_TIMEOUT
from wkcollect.run import Run, Target
from wktriage.bundle import layout
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.prom import Histogram, Scrape
from wktriage.core import evidence_files, topology
from wktriage.core.errors import InfraError, TriageError
from wktriage.core.json_files import write_object
from wktriage.core.private_files import PRIVATE_DIRECTORY, directory
from wktriage.core.times import iso, parse_time
from wktriage.core.versions import PRESENCE_RECOVERY
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.signals import (
    accounting,
    catalogue,
    families,
    growth,
    message_counts,
    presence,
)
from wktriage.diagnosis.signals.catalogue import sources
from wktriage.diagnosis.signals.message_counts import Cut, NodeCounts
from wktriage.diagnosis.signals.metrics import (
    ACTIVE,
    ADMISSIONS,
    MOST_FILES,
    NEEDLES,
    SEND,
    SENDACKS,
    is_refused_send,
)
from wktriage.diagnosis.signals.plain import figure
from wktriage.diagnosis.signals.servers import SENDS
from wktriage.diagnosis.text import join, show
from wktriage.profiles import pprof
from wktriage.profiles.stacks import Profile
from wktriage.request import scenarios
from wktriage.request.request import Request, new_bundle_id
from wktriage.run import collector, planning, record, recovery
from wktriage.run.record import RunPaths
from wktriage.stack import drivers
from wktriage.stack.driver import Site
from wktriage.verdict.wording.templates import say

MINUTE, HOUR, DAY = 60.0, 3600.0, 86_400.0

SETTINGS = {
    "interval": 3,
    "series_interval": 10,
    "ready_timeout": 1,
    "docker_socket": "/var/run/docker.sock",
}
"""Settings of the collector. Samples are less frequent than in a triage."""

PROFILE_SECONDS = 3

CLOCK_STEP = 1.0
"""A clock jump of more than this many seconds restarts the sampling.

A node's reported start time moves with the clock, so a jump would look like a restart of the node.
Gradual NTP corrections do not count.
"""

ERRORS, DELIVERIES = "sendack_errors", "deliveries"
TIMED = {"mean": "send_server_latency_mean", "p99": "send_server_latency_p99"}
FAILED = sources()[ERRORS].takes
SEND_WAIT = sources()[TIMED["mean"]].behind

FAMILIES = (
    *(ACTIVE, MOST_FILES, SEND, SENDACKS, SEND_WAIT),
    *message_counts.FAMILIES,
    *(quantity.family for quantity in growth.QUANTITIES),
)

EVENTS = {
    "pause": "was paused",
    "die": "went down",
    "start": "was started",
    "oom": "ran out of memory",
}
"""Texts for container events, most of which arrive within a second."""

KNOWN_MINUTES = 10
"""Minutes to observe before limits are learned from them."""

LIMIT_FACTOR, MIN_LIMIT_SHARE = 5.0, 0.5
"""A learned limit is LIMIT_FACTOR times the first quartile of the per-minute values.

It is at least MIN_LIMIT_SHARE times the scenario's limit, because users do not notice less.
"""


class Step(NamedTuple):
    """A node's activity between two metrics scrapes.

    If the node does not export a metric, the field is None or an empty histogram.
    """

    time: float
    sends: float | None
    errors: float | None
    took: Histogram
    waited: Histogram
    connections: float | None


class RecentDeliveries:
    """Detects delivery problems by comparing the recent message counters of all nodes.

    The ``seconds`` argument sets how much history is compared. The ``trouble`` attribute describes
    the current problem, or is None if no problem was detected.
    """

    def __init__(self, nodes: int, seconds: float) -> None:
        self._nodes, self._seconds = nodes, seconds
        self._round: dict[str, NodeCounts] = {}
        self._cuts: list[Cut] = []
        self._lock = threading.Lock()
        self._last_found: str | None = None
        self.trouble: str | None = None

    def add(self, node: str, counts: NodeCounts) -> None:
        """Add the message counts from one node's scrape.

        The counts are compared once all nodes have been scraped within a second of each other.
        """
        with self._lock:
            self._round = {n: c for n, c in self._round.items() if abs(counts.time - c.time) < 1}
            self._round[node] = counts
            if len(self._round) < self._nodes:
                return
            since = counts.time - self._seconds
            kept = [cut for cut in self._cuts[:-1] if message_counts.time_of(cut) >= since]
            self._cuts, self._round = [*kept, *self._cuts[-1:], self._round], {}
            found = self._find()
            # A single slow scrape can cause a mismatch, so report only two in a row.
            self.trouble, self._last_found = self._last_found and found, found

    def _find(self) -> str | None:
        if len(self._cuts) < 2:
            return None
        outage = presence.find_outage(self._cuts[-2:])
        if outage and outage.back is None and outage.share > presence.STRAY_SHARE:
            return say("unrouted_users", outage=outage)
        account = accounting.account_for(self._cuts, None, accounting.Delays())
        miscounts = account.miscounts if account else ()
        return next((say("miscount", miscount=each) for each in miscounts), None)


class Ring(Evidence):
    """An on-disk ring buffer that stores evidence in one directory per minute.

    The oldest directories are deleted when the buffer exceeds its size limit in bytes. Write errors
    are not raised, so that monitoring continues when the disk is full.

    Attributes:
        latest: A mapping from ``(collector, name)`` to the newest sample.
        failure: The first write error in the current minute, or None.
    """

    def __init__(self, root: Path, limit: int, scraped: Callable[[str, bytes], None]) -> None:
        self._root, self._limit, self._scraped = root, limit, scraped
        self._sizes: deque[tuple[Path, int]] = deque()
        self.latest: dict[tuple[str, str], dict[str, Any]] = {}
        self.failure: OSError | None = None
        self._clock = Clock()
        super().__init__(self._folder())

    @contextmanager
    def _writing(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            # Later errors follow from the first: a folder that could not be made is missing.
            self.failure = self.failure or error

    def _folder(self) -> str:
        folder = self._root / str(int(self._clock.wall() * 1e6))
        with self._writing():
            folder.mkdir(mode=PRIVATE_DIRECTORY, parents=True)
        return str(folder)

    def turn(self) -> None:
        """Start a new folder and delete the oldest folders that exceed the size limit.

        After a write error, only the newest completed folder is kept, to free disk space.
        """
        limit, self.failure = 0 if self.failure else self._limit, None
        full, self._directory = Path(self._directory), self._folder()
        self.close()
        self._sizes.append((full, sum(size for _, size in evidence_files.walk(full))))
        while len(self._sizes) > 1 and sum(size for _, size in self._sizes) > limit:
            shutil.rmtree(self._sizes.popleft()[0], ignore_errors=True)
        for tally in self.tallies():
            tally.files.clear()

    def close(self) -> None:
        """Close all files, even if their last rows can't be written."""
        with self._lock:
            while self._rows:
                with self._writing():
                    self._rows.popitem()[1].close()

    def add_row(self, collector: str, row: dict[str, Any]) -> None:
        """Append a sample to the collector's file, and also store the sample in ``latest``."""
        with self._writing():
            super().add_row(collector, row)
        self.latest[collector, str(row.get("name", ""))] = row

    def add_file(self, collector: str, name: str, content: bytes) -> None:
        """Write a file to the buffer. Metrics scrapes also go to the ``scraped`` callback."""
        with self._writing():
            super().add_file(collector, name, content)
        if name.endswith(".prom.gz"):
            self._scraped(name, content)

    def bring(self, since: float, evidence: Evidence) -> float:
        """Copy the recent contents of the ring buffer into ``evidence``.

        ``since`` is the Unix time at which the copy should start. Only whole directories are
        copied, so the actual start can differ. Returns the actual start as a Unix time.
        """
        self.turn()
        folders = [folder for folder, _ in self._sizes]
        late = [f for f in folders if int(f.name) / 1e6 > since]
        chosen = folders[-len(late) - 1 :]
        for folder in chosen:
            for name, _ in sorted(evidence_files.walk(folder)):
                if name.endswith(PARTIAL):
                    continue
                target = Path(evidence.path(name))
                if name in layout.ROWS:
                    with target.open("ab") as rows, (folder / name).open("rb") as source:
                        shutil.copyfileobj(source, rows)
                else:
                    os.link(folder / name, target)
                kind = name.removesuffix(".jsonl") if name in layout.ROWS else "metrics-series"
                tally = evidence.tally(kind)
                tally.files.add(name)
                tally.note(time.monotonic())
        for series in (Path(evidence.path("metrics")) / "series").glob("*"):
            for first in sorted(series.glob("*.gz"))[:1]:
                text = gzip.decompress(first.read_bytes())
                evidence.add_file("metrics-before", f"metrics/{series.name}-before.prom", text)
                evidence.tally("metrics-before").note(time.monotonic())
        return int(chosen[0].name) / 1e6


class Watch:
    """A context manager that monitors a running cluster.

    Call :meth:`news` once per second inside the ``with`` block. ``ring_bytes`` is the maximum size
    of the on-disk sample buffer. ``an_hour`` is the maximum number of bundles to write per hour.
    """

    def __init__(self, request: Request, ring_bytes: int, an_hour: int) -> None:
        self._request, self._an_hour = request, an_hour
        driver = drivers.named(request.driver)
        work = directory(RunPaths.from_request(request).work.parent)
        for left in work.glob("watch-*"):  # left by a killed process
            if record.process_start(int(left.name.split("-")[1])) is None:
                shutil.rmtree(left, ignore_errors=True)
        # Removed together with this object, even after an error.
        self._folder = TemporaryDirectory(
            prefix=f"watch-{os.getpid()}-", dir=work, ignore_cleanup_errors=True
        )
        self._home = Path(self._folder.name)
        stack = driver.create(request, Site(self._home))
        write_object(self._home / "stack.json", {**stack, "cannot_tell": [*driver.cannot_tell]})
        found = topology.load(self._home / "topology.json")
        self._spec = collector.spec(request, found, found.lead, None, SETTINGS)
        self._spec |= {"slow_interval": MINUTE, "profile_seconds": PROFILE_SECONDS}
        self._ring_bytes = ring_bytes
        self._reset()
        self._names = {f"node{node['id']}": node["name"] for node in self._run.nodes}
        scenario = scenarios.limited(scenarios.load(request.scenario), request.limits)
        self._limits_asked = {leaf["signal"]: leaf["value"] for leaf in scenario.success["all"]}
        self._limits = self._limits_asked
        self._missing: dict[str, set[str]] = {}
        self._series: dict[str, prom.Point] = {}
        self._heaps: dict[str, Profile | None] = {}
        self._minutes: deque[dict[str, float]] = deque(maxlen=int(DAY / MINUTE))
        self._turned = time.monotonic()
        self._problems = Problems()
        self._waiting: dict[str, str] = {}
        self._disk_warned = -HOUR
        self._reported_at: dict[tuple[str, str], float] = {}
        self._written: deque[float] = deque(maxlen=an_hour)
        self._writer: threading.Thread | None = None
        self._news: deque[str] = deque()
        self._exits = ExitStack()

    def _reset(self) -> None:
        """Create all that depends on the clock."""
        self._run = Run({**self._spec, "stack_started_at": iso(time.time())})
        self._ring = Ring(self._home / "ring", self._ring_bytes, self._take)
        self._run.evidence = self._ring
        self._scrapes: dict[str, tuple[float, Scrape]] = {}
        self._deliveries = RecentDeliveries(len(self._run.nodes), self._request.duration)
        self._recent: dict[str, deque[Step]] = {}
        # These signals cover the same period as a bundle, so that alerts and verdicts agree.
        self._seen: dict[str, float] = {}
        self._history: dict[str, dict[growth.Quantity, deque[tuple[float, float]]]] = {}

    def __enter__(self) -> Self:
        log = self._exits.enter_context(Path(os.devnull).open("w"))
        self._exits.enter_context(redirect_stderr(log))
        samplers.start(self._run)
        self._heaps = {node["name"]: self._heap(node) for node in self._run.nodes}
        return self

    def __exit__(self, *_: object) -> None:
        """Finish the bundle that is being written, then stop and remove everything else."""
        self._stop()
        self._exits.close()
        self._folder.cleanup()

    def _stop(self) -> None:
        self._run.sampling_over.set()
        self._run.over.set()
        if self._writer is not None:
            self._writer.join()
        # Samplers may still be writing.
        shutil.rmtree(self._home / "ring", ignore_errors=True)
        self._ring.close()

    # -- status ----------------------------------------------------------------------------------

    def line(self) -> str:
        """Return the cluster's current status as one line."""
        steps = self._latest()
        if not steps:
            return "no measurements yet, or the nodes do not answer"
        seen = _signals(steps.values())
        times = [f"{name} {show(seen[s], 's')}" for name, s in TIMED.items() if s in seen]

        def total(what: str, values: list[float | None]) -> str:
            known = [value for value in values if value is not None]
            return f"{show(sum(known))} {what}" if known == values else f"{what}: unknown"

        return "  ".join(
            [
                total("msg/s", [step.sends for step in steps.values()]),
                *times,
                total("failed", [step.errors for step in steps.values()]),
                total("connections", [step.connections for step in steps.values()]),
            ]
        )

    def news(self) -> list[str]:
        """Check the cluster for problems, and return the messages to print since the last call.

        The messages include alerts, warnings about growing resource usage, and one status line per
        minute. If a new problem is found, a bundle is written in the background.
        """
        if abs(step := time.time() - self._run.clock.wall()) > CLOCK_STEP:
            self._stop()
            self._reset()
            samplers.start(self._run)
            self._news.append(f"The clock jumped by {step:+.0f} s. Earlier samples are dropped.")
        now, troubles = time.monotonic(), dict(self._troubles())
        if (failure := self._ring.failure) and now - self._disk_warned >= HOUR:
            self._disk_warned = now
            self._news.append(
                f"Samples can't be stored in {self._request.runs_dir}: {failure.strerror}. "
                "Problems are still reported, but bundles need free space."
            )
        if now - self._turned >= MINUTE:
            self._turned = now
            self._ring.turn()
            self._news += [self.line(), *self._growing()]
            if not troubles and self._seen:
                self._minutes.append(self._seen)
                self._limits = self._learned()
        if new := self._problems.new(troubles, now):
            self._waiting |= {subject: troubles[subject] for subject in new}
        # A new problem waits for the bundle that is being written.
        if self._waiting and not (self._writer is not None and self._writer.is_alive()):
            text, worst = ". ".join(self._waiting.values()), max(self._waiting, key=severity)
            self._news.append(f"{text}. {self._begin_bundle(worst, text)}")
            self._waiting.clear()
        return [self._news.popleft() for _ in range(len(self._news))]

    def _begin_bundle(self, subject: str, text: str) -> str:
        """Start to write a bundle, unless there are too many; return what is done."""
        now = time.monotonic()
        written = sum(now - then < HOUR for then in self._written)
        # Latency alerts may use only half of the hourly limit. The rest is reserved for failures.
        if written >= (self._an_hour if severity(subject) else max(1, self._an_hour // 2)):
            return (
                f"No bundle is written because the hourly limit is reached ({written} in the "
                "last hour)."
            )
        self._written.append(now)
        self._writer = self._run.spawn("bundle", self._write, text)
        return "Writing a bundle."

    def _latest(self) -> dict[str, Step]:
        """Return the latest step of each node that still answers."""
        since = time.time() - 3 * float(self._spec["series_interval"])
        latest = {self._names[node]: steps[-1] for node, steps in dict(self._recent).items()}
        return {name: step for name, step in latest.items() if step.time > since}

    def _troubles(self) -> Iterator[tuple[str, str]]:
        """Yield each problem as (node or signal, description), the most serious first."""
        for node in self._run.nodes:
            name = node["name"]
            state, event = self._run.states.get(name), self._ring.latest.get(("events", name), {})
            since = time.time() - (parse_time(event.get("time")) or 0.0)
            if since < MINUTE and event["action"] in EVENTS:
                yield name, f"{name} {EVENTS[event['action']]}"
            elif state not in (None, "running"):
                yield name, f"{name} is not running ({state})"
            elif self._run.silent(node):
                yield name, f"{name} does not answer"
        for signal, value in self._seen.items():
            if value > self._limits[signal]:
                entry = catalogue()[signal]
                shown, limit = (show(v, entry["unit"]) for v in (value, self._limits[signal]))
                yield signal, f"{entry['title'].capitalize()}: {shown} (limit: {limit})"
        if text := self._deliveries.trouble:
            yield DELIVERIES, text

    def _learned(self) -> dict[str, float]:
        """Return the alert limit for each signal.

        Limits that the user did not set are derived from earlier minutes without problems.
        """
        limits = dict(self._limits_asked)
        for signal in limits.keys() - self._request.limits.keys():
            values = sorted(minute.get(signal, 0.0) for minute in self._minutes)
            if len(values) >= KNOWN_MINUTES:
                limits[signal] = max(
                    LIMIT_FACTOR * values[len(values) // 4], MIN_LIMIT_SHARE * limits[signal]
                )
        return limits

    # -- scrapes ---------------------------------------------------------------------------------

    def _take(self, name: str, packed: bytes) -> None:
        """Evaluate a node's scrape after it was stored."""
        node, file = name.split("/")[2:]
        moment, text = int(file.split(".")[0]) / 1000, gzip.decompress(packed)
        scrape = prom.parse(
            text, (*FAMILIES, ADMISSIONS, *PRESENCE_RECOVERY.families), name, NEEDLES, self._series
        )
        then, before = self._scrapes.get(node, (moment, scrape))
        missing = families.missing(FAMILIES, scrape, text, before)
        # One scrape alone may have caught a first message halfway.
        lasting = {what for family, what in missing.items() if family in before.damaged}
        if new := sorted(lasting - self._missing.setdefault(node, set())):
            self._missing[node].update(new)
            self._news.append(
                f"{self._names[node]} does not export {join(new)}, so related problems cannot be "
                "detected. The node may run another version of WuKongIM."
            )
        scrape.damaged.update(missing)
        self._scrapes[node] = moment, scrape
        self._deliveries.add(self._names[node], message_counts.read_counts(moment, scrape))
        if moment <= then:
            return
        seconds = moment - then
        sends, errors = (prom.increase(before, scrape, SENDACKS, where) for where in (None, FAILED))
        refused, _ = prom.increase(before, scrape, ADMISSIONS, is_refused_send) or (0.0, [])
        took = prom.histogram(before, scrape, SEND, SENDS)
        waited = prom.histogram(before, scrape, SEND_WAIT, {})
        step = Step(
            moment,
            sends[0] / seconds if sends else None,
            errors[0] + refused if errors else None,
            # Without the wait, a send would look fast.
            took if took and waited else prom.EMPTY,
            waited or prom.EMPTY,
            sum(point.value for point in scrape.points(ACTIVE)) if scrape.known(ACTIVE) else None,
        )
        kept = 1 + int(self._request.duration / self._spec["series_interval"])
        self._recent.setdefault(node, deque(maxlen=kept)).append(step)
        since = moment - self._request.duration
        recent = [each for steps in dict(self._recent).values() for each in list(steps)]
        self._seen = _signals([each for each in recent if each.time > since])
        history = self._history.setdefault(node, {})
        for quantity, value in growth.readings(before, scrape, seconds).items():
            points = history.setdefault(quantity, deque(maxlen=int(DAY / MINUTE)))
            # Keep the lowest value of each minute, so that bursts don't look like growth.
            same = points and moment - points[-1][0] < MINUTE
            began, least = points.pop() if same else (moment, value)
            points.append((began, min(least, value)))

    def _growing(self) -> list[str]:
        """Return a message for each resource whose usage keeps growing on a node.

        Each resource is reported at most once a day per node.
        """
        found = []
        for node in self._run.nodes:
            key, name = f"node{node['id']}", node["name"]
            now, scrape = self._scrapes.get(key, (0.0, Scrape("")))
            latest = self._ring.latest
            usage, host = latest.get(("resources", name), {}), latest.get(("host", ""), {})
            used, limit = usage.get("memory_bytes"), usage.get("memory_limit_bytes")
            memory = limit - used if limit and used else None
            room = growth.room(scrape, memory, host.get("disks"))
            for span in (DAY, 2 * HOUR):
                recent = {
                    quantity: [point for point in list(points) if point[0] > now - span]
                    for quantity, points in dict(self._history.get(key, {})).items()
                }
                for signal, forecast in growth.forecasts(recent, room).items():
                    if now - self._reported_at.get((name, signal), 0.0) >= DAY:
                        self._reported_at[name, signal] = now
                        text = say("forecast", **forecast._asdict())
                        holder = self._holder(node, signal)
                        found.append(say("growth", node=name, forecast=text, holder=holder))
        return found

    def _heap(self, node: Target) -> Profile | None:
        """Return a node's live heap; None if it does not answer."""
        with suppress(RequestError, OSError, EOFError, zlib.error):
            data = gzip.decompress(self._run.ask(node, "/debug/pprof/heap", PPROF_TIMEOUT))
            return pprof.decode(data, [pprof.LIVE]).get(pprof.LIVE)
        return None

    def _holder(self, node: Target, signal: str) -> str:
        """If memory grows, return the functions that hold most of the new memory."""
        if signal != growth.MEMORY.signal:
            return ""
        return growth.holder(self._heaps.get(node["name"]), self._heap(node))

    # -- bundles ---------------------------------------------------------------------------------

    def _write(self, trouble: str) -> None:
        """Write a bundle of the last minutes, and report its verdict."""
        asked, host = self._request, self._run.host
        limits = {s: v for s, v in self._limits.items() if v != self._limits_asked[s]}
        request = msgspec.structs.replace(
            asked, bundle_id=new_bundle_id(asked.scenario), limits=asked.limits | limits
        )
        paths = RunPaths.from_request(request)
        try:
            document = planning.run_document(request, purpose="target", boot_id=None)
            record.begin(paths, document, pid=os.getpid())
            for name in ("topology.json", "stack.json"):
                shutil.copyfile(self._home / name, paths.work / name)
            out, clock = collector.directory(request, host), self._run.clock
            since = clock.wall() - request.duration
            Path(out, "evidence").mkdir(parents=True)
            cut = Collector({**self._spec, "stack_started_at": iso(since - MINUTE), "out_dir": out})
            cut.run.follow(self._run)
            cut.conclude(trouble, lambda: clock.mono(self._ring.bring(since, cut.run.evidence)))
            directory(paths.packed)
            command.pack(out, str(paths.archive(host)), trouble)
            # In another process, since this one would keep the memory that the diagnosis needs.
            finish = recovery.command_line(paths)
            done = subprocess.run(
                finish, capture_output=True, text=True, check=False, start_new_session=True
            )
            verdict = verdict_files.stored(paths.bundle)
            if verdict is None:
                raise InfraError(done.stderr.strip()[-300:])
            self._news.append(f"{verdict['headline']} See {paths.bundle}")
        except (TriageError, OSError, command.CommandError) as exc:
            record.end(paths)
            self._news.append(f"The bundle could not be written: {exc}")


def severity(subject: str) -> int:
    """Return the severity of a problem.

    A node failure has severity 2, failed sends or deliveries have 1, and high latency has 0.
    """
    return {ERRORS: 1, DELIVERIES: 1, **dict.fromkeys(TIMED.values(), 0)}.get(subject, 2)


class Problems:
    """Distinguishes new problems from ongoing ones and from the consequences of other problems."""

    def __init__(self) -> None:
        # When each was first and last seen.
        self._times: dict[str, tuple[float, float]] = {}

    def new(self, subjects: Collection[str], now: float) -> list[str]:
        """Record the current problems, and return the problems that need a new alert.

        ``subjects`` names the nodes and signals that currently have a problem. ``now`` is the
        current time in seconds. A problem is reported again only after it has been absent for a
        minute.

        A problem is not reported if it is probably a consequence of another problem that began
        within the last minute. See :func:`is_new`.
        """
        self._times = {s: times for s, times in self._times.items() if now - times[1] < MINUTE}
        new = []
        for subject in subjects:
            lately = [s for s, (first, _) in self._times.items() if now - first < MINUTE]
            if subject not in self._times and is_new(subject, lately):
                new.append(subject)
            self._times[subject] = self._times.get(subject, (now, now))[0], now
        return new


def is_new(subject: str, lately: Collection[str]) -> bool:
    """Return whether a problem with a node or signal deserves its own alert.

    ``lately`` lists the problems that began in the last minute. The failure of another node always
    counts as new. Failed or slow messages can be a consequence of an earlier problem, so they count
    only if they are more severe than every problem in ``lately``.
    """
    worst = max(map(severity, lately), default=-1)
    return subject not in lately and (severity(subject) == 2 or severity(subject) > worst)


def _signals(steps: Collection[Step]) -> dict[str, float]:
    """Return the error count and the send latencies across ``steps``, omitting unknown values."""
    took = sum((step.took for step in steps), prom.EMPTY)
    waited = sum((step.waited for step in steps), prom.EMPTY)
    seen = {signal: figure(name, took, waited) for name, signal in TIMED.items()}
    known = {signal: value for signal, value in seen.items() if value is not None}
    errors = [step.errors for step in steps if step.errors is not None]
    return {ERRORS: sum(errors), **known} if errors else known

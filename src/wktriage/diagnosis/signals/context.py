"""Registers the functions that compute signals, and gives them access to the evidence.

To register a function, decorate it with the names of its signals::

    @of_nodes("node_gc_cpu_share", cluster="max", why="no CPU profile")
    def _collecting(ctx: Context, node: str) -> Found: ...

Signals are computed on first use, so a function can read other signals regardless of the order of
registration.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property, partial
from math import ceil, isfinite
from typing import Any, NamedTuple, TypeVar

from wktriage.bundle import logs
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.logs import Template
from wktriage.bundle.readers import gate, health, host_cpu, jsonl, status, usage
from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.bundle.readers.usage import UsageSample
from wktriage.core.model import Citation, Signal, SignalSet, Value
from wktriage.core.times import iso
from wktriage.diagnosis.signals.catalogue import catalogue
from wktriage.diagnosis.signals.metrics import Metrics

CITE_MAX = 6
"""The maximum number of citations that are kept for one signal."""

MISSING = "the evidence is missing"
_DAMAGE = (ValueError, KeyError, IndexError, TypeError, ArithmeticError, AttributeError, OSError)


class CitedValue(NamedTuple):
    """The value of a signal, and the citations that support it.

    Attributes:
        value: The measured value, or None if it is unknown.
        cites: References to the evidence. A value without citations is treated as unknown.
        since: For an event, the time at which it was first observed, in epoch seconds.
        not_before: For an event, its earliest possible start, in epoch seconds.
        fact: Structured details for the report, such as a forecast.
    """

    value: Value
    cites: Sequence[Citation] = ()
    since: float | None = None
    not_before: float | None = None
    fact: object = None

    @property
    def amount(self) -> float:
        """The value of a numeric signal, or 0 if it is unknown."""
        return float(self.value or 0)


Found = CitedValue | str | Mapping[str, CitedValue | str]
"""The result of a signal function: one value for all its signals, or values by signal name. A
string is the reason why a value is unknown."""


F = TypeVar("F", bound=Callable[..., Found])


class _Reader(NamedTuple):
    names: tuple[str, ...]
    read: Callable[[Context, str], Found]
    why: str


_OF_RUN: dict[str, _Reader] = {}
_OF_NODES: dict[str, _Reader] = {}
_OF_GATE: dict[str, _Reader] = {}


def of_run(*names: str, why: str = MISSING) -> Callable[[F], F]:
    """Return a decorator that registers a function for computing cluster-wide signals.

    The function is called as ``f(ctx)``.

    Args:
        *names: The names of the signals that the function computes.
        why: The explanation to show if the function finds no value.
    """

    def register(read: F) -> F:
        reader = _Reader(names, lambda ctx, _: read(ctx), why)
        _OF_RUN.update(dict.fromkeys(names, reader))
        return read

    return register


def of_nodes(*names: str, cluster: str = "", why: str = MISSING) -> Callable[[F], F]:
    """Return a decorator that registers a function for computing per-node signals.

    The function is called as ``f(ctx, node)``.

    Args:
        *names: The names of the signals that the function computes.
        cluster: Pass "sum", "max" or "min" to also combine the nodes' values into a cluster value.
        why: The explanation to show if the function finds no value.
    """

    def register(read: F) -> F:
        _OF_NODES.update(dict.fromkeys(names, _Reader(names, read, why)))
        for name in names if cluster else ():
            of_run(name, why=why)(partial(of_known, name=name, how=cluster))
        return read

    return register


def of_gate(*names: str, why: str = MISSING) -> Callable[[F], F]:
    """Return a decorator that registers a signal function for WuKongIM's CI load test (the gate).

    When a gate run is analyzed, the function replaces the usual implementation of the named
    signals. It is called as ``f(ctx, gate_run, node)``. For a cluster-wide signal, ``node`` is an
    empty string.
    """

    def register(read: F) -> F:
        reader = _Reader(names, lambda ctx, node: read(ctx, gate.read(ctx.bundle), node), why)
        _OF_GATE.update(dict.fromkeys(names, reader))
        return read

    return register


def of_known(ctx: Context, name: str, how: str) -> CitedValue | str:
    """Combine the nodes' values of a signal into their sum, maximum or minimum.

    Nodes with unknown values are skipped, so that one failed node does not hide the others. A sum
    can therefore be too low. If no node has a value, the result is a text that gives the reason.
    """
    signals = [ctx.signal(name, node) for node in ctx.nodes]
    known = [ctx.seen(name, s.node) for s in signals if s.value is not None]
    if not known:
        return next((s.why_unknown for s in signals if s.why_unknown), MISSING)
    known.sort(key=lambda seen: -seen.amount)
    numbers = [seen.amount for seen in known]
    if how == "min":
        return CitedValue(numbers[-1], known[-1].cites)
    cites = [c for seen in known for c in seen.cites[:2]]
    since = min((seen.since for seen in known if seen.since is not None), default=None)
    return CitedValue(exact_sum(numbers) if how == "sum" else numbers[0], cites, since)


class Context:
    """Gives access to the evidence and the signals of a bundle, and caches both."""

    def __init__(self, bundle: Bundle, *, strict: bool = False) -> None:
        """Create a context that reads evidence from the bundle on demand.

        If ``strict`` is true, damaged evidence raises an exception instead of making a signal
        unknown.
        """
        self.bundle = bundle
        self.nodes = bundle.nodes
        self.window = bundle.window
        self.signals = SignalSet(names=catalogue(), nodes=bundle.nodes)
        self.found: dict[tuple[str, str | None], CitedValue] = {}
        self._strict = strict

    # -- evidence -----------------------------------------------------------------------------

    @cached_property
    def samples(self) -> list[status.Sample]:
        """The timestamped samples of the load generator's status, including failed requests."""
        return status.samples(self.bundle)

    @cached_property
    def answered(self) -> list[status.Sample]:
        """The samples of the load generator's status, excluding failed requests."""
        return [s for s in self.samples if s.state is not None]

    @cached_property
    def metrics(self) -> Metrics:
        """The Prometheus metrics that were scraped before, during and after the measurement."""
        return Metrics.from_bundle(self.bundle)

    @cached_property
    def usage(self) -> dict[str, usage.Usage]:
        """The CPU usage, memory usage and process state of each node and load generator."""
        return usage.read(self.bundle, self.bundle.nodes)

    @cached_property
    def senders(self) -> tuple[str, ...]:
        """The names of the load generator's processes."""
        return usage.senders(self.bundle)

    @cached_property
    def hosts(self) -> list[host_cpu.HostSamples]:
        """The resource usage samples of each host."""
        return host_cpu.read(self.bundle, self.span)

    @cached_property
    def health(self) -> dict[str, list[health.Probe]]:
        """The results of each node's health probes."""
        return health.read(self.bundle)

    def usage_of(self, entity: str) -> list[UsageSample]:
        """Return the resource usage samples of a node or load generator for the entire run."""
        return self.usage[entity].samples if entity in self.usage else []

    def events(self, node: str) -> list[jsonl.Row]:
        """Return a node's container events, such as exits, that occurred during the measurement.

        If the run has no measurement window, the whole recording is used.
        """
        rows = usage.events(self.bundle, self.nodes).get(node, [])
        return [row for row in rows if within(self.span, row.time)]

    def log_starts(self, node: str) -> list[tuple[float, str, int]]:
        """Return the time (epoch seconds), file and line of a node's start-up messages."""
        offset = self._utc_offset(node)
        return [(time - offset, file, line) for time, file, line in self._local_starts[node]]

    @cached_property
    def _local_starts(self) -> dict[str, list[tuple[float, str, int]]]:
        return {node: logs.starts(self.bundle, node) for node in self.nodes}

    def _utc_offset(self, node: str) -> float:
        """Return how many seconds a node's log times are ahead of UTC, or 0 if that is unknown.

        This compares the start-up message in the log with the start of the process. The difference
        is rounded to 15 minutes, as time zones are, which removes the time for starting up.
        """
        logged = self._local_starts.get(node)
        if not logged or not (started := self.metrics.start_times(node)):
            return 0.0
        offset = round((logged[-1][0] - started[-1]) / 900.0) * 900.0
        return offset if abs(offset) <= 14 * 3600 else 0.0

    def _scan_logs(self) -> dict[str, logs.NodeLogs]:
        return {
            name: logs.scan(self.bundle, name, self.window, self._utc_offset(name))
            for name in (*self.nodes, usage.SIM)
        }

    @cached_property
    def logs(self) -> dict[str, logs.NodeLogs]:
        """The log messages of each node and of the load generator, grouped by message template."""
        return self.bundle.once("logs", self._scan_logs)

    @cached_property
    def config(self) -> dict[str, Any]:
        """The workload settings that the load generator reported, or ``{}`` if it reported none."""
        return next((s.config for s in self.samples if s.config), {})

    def asked(self, field: str, key: str = "") -> Any:
        """Return the value of a workload setting.

        The value comes from the load generator's status if possible, and otherwise from the
        workload that the user requested.

        Args:
            field: The name of the setting in the load generator's status.
            key: The name of the setting in the requested workload, if that name is different.
        """
        return self.config.get(field, self.bundle.workload.get(key or field))

    @property
    def channels(self) -> float:
        """The number of person and group channels in the workload, or 0 if it is unknown."""
        counts = map(self.asked, ("person_channels", "group_channels"))
        return exact_sum(jsonl.number(count) or 0.0 for count in counts)

    @cached_property
    def span(self) -> tuple[float, float] | None:
        """The start and end of the window, or of the whole recording if there is no window."""
        if self.window is not None:
            return self.window
        times = [s.time for s in self.samples]
        return (times[0], times[-1]) if len(times) > 1 else None

    # -- signals ------------------------------------------------------------------------------

    def signal(self, name: str, node: str | None = None) -> Signal:
        """Return a signal. Raises UnknownSignalError for a name that is not in the catalogue."""
        signal = self.signals.get(name, node)
        if signal is None:
            self._read(name, node)
            signal = self.signals.get(name, node)
        if signal is None:
            raise RecursionError(f"{name} depends on itself")
        return signal

    def seen(self, name: str, node: str | None = None) -> CitedValue:
        """Return the unrounded value of a signal, together with all of its citations."""
        self.signal(name, node)
        return self.found[name, node]

    def everywhere(self, name: str) -> list[Signal]:
        """Return the cluster-wide value of a signal, followed by its value on each node.

        Some signals exist only for the cluster or only for nodes. The list then contains only those
        values.
        """
        scope = catalogue()[name]["scope"]
        scopes: list[str | None] = [None] if scope in ("cluster", "both") else []
        scopes += self.nodes if scope in ("node", "both") else ()
        return [self.signal(name, node) for node in scopes]

    def _read(self, name: str, node: str | None) -> None:
        """Call the function for a signal, and store all signals that it returns."""
        replaced = _OF_GATE if gate.read(self.bundle) else {}
        readers = replaced if name in replaced else _OF_RUN if node is None else _OF_NODES
        names, read, why = readers.get(name, _Reader((name,), lambda ctx, node: MISSING, MISSING))
        try:
            found = read(self, node or "")
        except _DAMAGE as error:
            if self._strict:
                raise
            found = f"the evidence could not be read ({type(error).__name__})"
        for each in (each for each in names if readers is replaced or each not in replaced):
            one = found.get(each, why) if isinstance(found, Mapping) else found
            self._state(each, node, one, why)

    def _state(self, name: str, node: str | None, found: CitedValue | str, why: str) -> None:
        unit = catalogue()[name]["unit"]
        seen = CitedValue(None) if isinstance(found, str) else found
        value, cites = tidy(seen.value), tuple(dict.fromkeys(seen.cites))[:CITE_MAX]
        self.found[name, node] = seen
        if value is None or not cites:
            lacks = found if isinstance(found, str) else why
            self.signals.add(Signal(name, unit, None, node, why_unknown=lacks))
            return
        times = iso(seen.since), iso(seen.not_before)
        self.signals.add(Signal(name, unit, value, node, cites, *times, fact=seen.fact))

    def value(self, name: str, node: str | None = None) -> Any:
        """Return the value of a signal, or None if the value is unknown."""
        return self.signal(name, node).value

    def number(self, name: str, node: str | None = None) -> float | None:
        """Return the value of a signal if it is a number, else None."""
        return jsonl.number(self.value(name, node))

    def cites(self, name: str, node: str | None = None) -> tuple[Citation, ...]:
        """Return the citations of a signal."""
        return self.signal(name, node).citations

    # -- citing -------------------------------------------------------------------------------

    def cite_status(self, field: str, *samples: status.Sample) -> list[Citation]:
        """Return citations that point to one field in each of the given status samples.

        If a status request failed, its citation points to the error message instead.
        """
        cites = []
        for sample in samples:
            pointer = f"/status/{field}" if sample.state is not None else "/error"
            cites.append(self.cite_row("status.jsonl", sample.row, pointer))
        return cites

    def cite_row(self, file: str, row: jsonl.Row, pointer: str) -> Citation:
        """Return a citation of one value in a row of a JSONL file.

        ``pointer`` is the JSON pointer to the value, such as "/status/state". If the value is
        missing or is not a scalar, the whole row is cited.
        """
        value = pointed(row.data, pointer)
        if not isinstance(value, bool | int | float | str):
            return self.bundle.cite(file, line=row.line)
        return self.bundle.cite(file, line=row.line, pointer=pointer, value=value)

    def document(self, file: str, pointer: str) -> tuple[Any, list[Citation]]:
        """Read a value from a JSON file in the bundle, and return ``(value, citations)``.

        The result is ``(None, [])`` unless the JSON pointer leads to a string, number or boolean.
        """
        content = self.bundle.once(f"json {file}", lambda: self.bundle.read_json(file))
        value = pointed(content, pointer)
        if not isinstance(value, bool | int | float | str):
            return None, []
        return value, [self.bundle.cite(file, pointer=pointer, value=value)]

    def cite_templates(
        self, templates: Iterable[Template], *, window: bool = False
    ) -> list[Citation]:
        """Return a citation of the first log line that matches each template.

        If ``window`` is true, only lines in the measurement window are considered.
        """
        return [
            self.bundle.cite(t.file, line=t.window_line, excerpt=t.window_excerpt)
            if window
            else self.bundle.cite(t.file, line=t.line, excerpt=t.excerpt)
            for t in templates
        ]

    def cite_usage(
        self, entity: str, samples: Sequence[UsageSample], field: str = ""
    ) -> list[Citation]:
        """Return citations for the resource usage samples of a node or load generator.

        By default, only the first and the last sample are cited. If you pass a field name, that
        field is cited in every sample.
        """
        if entity not in self.usage or not samples:
            return []
        file = self.usage[entity].file
        if field:
            named = [(s.line, getattr(s, field)) for s in samples]
            return [self.bundle.cite(file, line=n, pointer=f"/{field}", value=v) for n, v in named]
        ends = dict.fromkeys((samples[0].line, samples[-1].line))
        return [self.bundle.cite(file, line=line) for line in ends]


def highest(readings: Iterable[CitedValue]) -> CitedValue:
    """Return the reading with the highest value, or ``CitedValue(None)`` if no value is known."""
    known = (reading for reading in readings if reading.value is not None)
    return max(known, key=lambda reading: reading.amount, default=CitedValue(None))


def pointed(document: object, pointer: str) -> Any:
    """Look up a JSON pointer, such as "/run/sent", in nested dictionaries.

    The result is None if the path does not exist. List indexes are not supported.
    """
    for token in pointer.strip("/").split("/"):
        document = document.get(token) if isinstance(document, dict) else None
    return document


def within(span: tuple[float, float] | None, time: float | None) -> bool:
    """Return whether a time lies within a ``(start, end)`` interval, including both ends.

    The result is False if either argument is None.
    """
    return span is not None and time is not None and span[0] <= time <= span[1]


def tidy(value: Value) -> Value:
    """Round or shorten a signal value for output.

    A float is rounded to six significant digits, and a whole number such as 3.0 becomes an integer.
    NaN and infinity become None. A string is truncated to 200 characters.
    """
    if isinstance(value, float):
        if not isfinite(value):
            return None
        rounded = float(f"{value:.6g}")
        return int(rounded) if rounded == int(rounded) and abs(rounded) < 1e15 else rounded
    return value[:200] if isinstance(value, str) else value


def ratio(part: float | None, whole: float | None) -> float | None:
    """Return ``part / whole``, or None if an argument is None or the divisor is 0."""
    return part / whole if part is not None and whole else None


def peer_values(values: Mapping[str, float], *, best: bool = False) -> dict[str, float]:
    """Map each node to the median value of all other nodes.

    With ``best=True``, the minimum is used instead of the median. The minimum is the better
    baseline for latencies, because it stays low even if two out of three nodes are slow.
    """
    ordered, middle = sorted(values.values()), (len(values) - 2) // 2
    found = {}
    for name, mine in values.items() if len(values) > 1 else ():
        own = bisect_left(ordered, mine)
        places = (0, 0) if best else (middle, (len(values) - 1) // 2)
        low, high = (ordered[place + (place >= own)] for place in places)
        found[name] = (low + high) / 2
    return found


def quantile(values: Sequence[float], q: float) -> float | None:
    """Return the quantile ``q`` using the nearest-rank method, or None if there are no values."""
    rank = ceil(round(q * len(values), 6))
    return sorted(values)[max(rank, 1) - 1] if values else None

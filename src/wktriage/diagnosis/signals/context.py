"""The context in which signals are computed: shared evidence, and a registry of functions.

A function is registered for the signals that it computes::

    @of_nodes("node_gc_cpu_share", cluster="max", why="no CPU profile")
    def _collecting(ctx: Context, node: str) -> Found: ...

It runs when one of them is first needed, so that signals can be computed from other signals.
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


class Seen(NamedTuple):
    """The value of a signal, and the citations that support it.

    The value counts as unknown if it is None or has no citations. If the signal describes an event,
    the event started between ``not_before`` and ``since`` (epoch seconds). ``fact`` holds
    structured details for messages, such as a forecast.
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


Found = Seen | str | Mapping[str, Seen | str]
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
    """Register a function ``f(ctx)`` that computes these cluster-wide signals.

    ``why`` is the reason to show if it finds no value.
    """

    def register(read: F) -> F:
        reader = _Reader(names, lambda ctx, _: read(ctx), why)
        _OF_RUN.update(dict.fromkeys(names, reader))
        return read

    return register


def of_nodes(*names: str, cluster: str = "", why: str = MISSING) -> Callable[[F], F]:
    """Register a function ``f(ctx, node)`` that computes these per-node signals.

    ``cluster`` says how to combine the nodes' values for the cluster: sum, max, min or "" (never).
    """

    def register(read: F) -> F:
        _OF_NODES.update(dict.fromkeys(names, _Reader(names, read, why)))
        for name in names if cluster else ():
            of_run(name, why=why)(partial(of_known, name=name, how=cluster))
        return read

    return register


def of_gate(*names: str, why: str = MISSING) -> Callable[[F], F]:
    """Register a function that overrides these signals for runs of WuKongIM's gate.

    The function receives the context, the ``GateRun``, and a node's name ("" for the cluster).
    """

    def register(read: F) -> F:
        reader = _Reader(names, lambda ctx, node: read(ctx, gate.read(ctx.bundle), node), why)
        _OF_GATE.update(dict.fromkeys(names, reader))
        return read

    return register


def of_known(ctx: Context, name: str, how: str) -> Seen | str:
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
        return Seen(numbers[-1], known[-1].cites)
    cites = [c for seen in known for c in seen.cites[:2]]
    since = min((seen.since for seen in known if seen.since is not None), default=None)
    return Seen(exact_sum(numbers) if how == "sum" else numbers[0], cites, since)


class Context:
    """Gives access to the evidence and the signals of a bundle, and caches both."""

    def __init__(self, bundle: Bundle, *, strict: bool = False) -> None:
        """Keep the bundle; nothing is read yet. ``strict`` raises errors from damaged evidence."""
        self.bundle = bundle
        self.nodes = bundle.nodes
        self.window = bundle.window
        self.signals = SignalSet(names=catalogue(), nodes=bundle.nodes)
        self.found: dict[tuple[str, str | None], Seen] = {}
        self._strict = strict

    # -- evidence -----------------------------------------------------------------------------

    @cached_property
    def samples(self) -> list[status.Sample]:
        """All status samples that have a time."""
        return status.samples(self.bundle)

    @cached_property
    def answered(self) -> list[status.Sample]:
        """The samples for which the simulator answered."""
        return [s for s in self.samples if s.state is not None]

    @cached_property
    def metrics(self) -> Metrics:
        """Scrapes before, during and after the window."""
        return Metrics.from_bundle(self.bundle)

    @cached_property
    def usage(self) -> dict[str, usage.Usage]:
        """CPU, memory and state by node and wk-sim."""
        return usage.read(self.bundle, self.bundle.nodes)

    @cached_property
    def senders(self) -> tuple[str, ...]:
        """The processes of the load generator."""
        return usage.senders(self.bundle)

    @cached_property
    def hosts(self) -> list[host_cpu.HostSamples]:
        """The samples of each host."""
        return host_cpu.read(self.bundle, self.span)

    @cached_property
    def health(self) -> dict[str, list[health.Probe]]:
        """Probes by node."""
        return health.read(self.bundle)

    def usage_of(self, entity: str) -> list[UsageSample]:
        """Return all resource samples of a node or a load generator, also outside the window."""
        return self.usage[entity].samples if entity in self.usage else []

    def events(self, node: str) -> list[jsonl.Row]:
        """Return the events of a node's container in the window (or the recording)."""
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
        """Log templates by node and wk-sim."""
        return self.bundle.once("logs", self._scan_logs)

    @cached_property
    def config(self) -> dict[str, Any]:
        """The workload that the simulator reports, {} if it never did."""
        return next((s.config for s in self.samples if s.config), {})

    def asked(self, field: str, key: str = "") -> Any:
        """Return the value that the simulator reports for a field of the workload.

        If the simulator does not report the field, the requested value is returned. Pass ``key`` if
        the field has a different name in the requested workload.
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

    def seen(self, name: str, node: str | None = None) -> Seen:
        """Return a signal before rounding, with all citations and times."""
        self.signal(name, node)
        return self.found[name, node]

    def everywhere(self, name: str) -> list[Signal]:
        """Return a signal for the run and for each node, depending on its scope."""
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

    def _state(self, name: str, node: str | None, found: Seen | str, why: str) -> None:
        unit = catalogue()[name]["unit"]
        seen = Seen(None) if isinstance(found, str) else found
        value, cites = tidy(seen.value), tuple(dict.fromkeys(seen.cites))[:CITE_MAX]
        self.found[name, node] = seen
        if value is None or not cites:
            lacks = found if isinstance(found, str) else why
            self.signals.add(Signal(name, unit, None, node, why_unknown=lacks))
            return
        times = iso(seen.since), iso(seen.not_before)
        self.signals.add(Signal(name, unit, value, node, cites, *times, fact=seen.fact))

    def value(self, name: str, node: str | None = None) -> Any:
        """Return the value of a signal, None if unknown."""
        return self.signal(name, node).value

    def number(self, name: str, node: str | None = None) -> float | None:
        """Return the value of a signal if it is a number, else None."""
        return jsonl.number(self.value(name, node))

    def cites(self, name: str, node: str | None = None) -> tuple[Citation, ...]:
        """Return the citations of a signal."""
        return self.signal(name, node).citations

    # -- citing -------------------------------------------------------------------------------

    def cite_status(self, field: str, *samples: status.Sample) -> list[Citation]:
        """Return a citation of ``field`` for each sample, or of the error if the sample failed."""
        cites = []
        for sample in samples:
            pointer = f"/status/{field}" if sample.state is not None else "/error"
            cites.append(self.cite_row("status.jsonl", sample.row, pointer))
        return cites

    def cite_row(self, file: str, row: jsonl.Row, pointer: str) -> Citation:
        """Return a citation of the value that a JSON pointer selects in a row of a JSONL file."""
        value = pointed(row.data, pointer)
        if not isinstance(value, bool | int | float | str):
            return self.bundle.cite(file, line=row.line)
        return self.bundle.cite(file, line=row.line, pointer=pointer, value=value)

    def document(self, file: str, pointer: str) -> tuple[Any, list[Citation]]:
        """Return a value from a JSON file with its citation; (None, []) if there is none."""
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
        """Return citations of the first and the last resource sample in ``samples``.

        If ``field`` is given, the value of that field is cited for every sample instead.
        """
        if entity not in self.usage or not samples:
            return []
        file = self.usage[entity].file
        if field:
            named = [(s.line, getattr(s, field)) for s in samples]
            return [self.bundle.cite(file, line=n, pointer=f"/{field}", value=v) for n, v in named]
        ends = dict.fromkeys((samples[0].line, samples[-1].line))
        return [self.bundle.cite(file, line=line) for line in ends]


def highest(readings: Iterable[Seen]) -> Seen:
    """Return the first reading with the highest known value. It is unknown if all values are."""
    known = (reading for reading in readings if reading.value is not None)
    return max(known, key=lambda reading: reading.amount, default=Seen(None))


def pointed(document: object, pointer: str) -> Any:
    """Return the value at a JSON pointer (objects only), None if there is none."""
    for token in pointer.strip("/").split("/"):
        document = document.get(token) if isinstance(document, dict) else None
    return document


def within(span: tuple[float, float] | None, time: float | None) -> bool:
    """Return whether a time is in a span; False if either is unknown."""
    return span is not None and time is not None and span[0] <= time <= span[1]


def tidy(value: Value) -> Value:
    """Round floats to six significant digits, and convert whole ones to integers."""
    if isinstance(value, float):
        if not isfinite(value):
            return None
        rounded = float(f"{value:.6g}")
        return int(rounded) if rounded == int(rounded) and abs(rounded) < 1e15 else rounded
    return value[:200] if isinstance(value, str) else value


def ratio(part: float | None, whole: float | None) -> float | None:
    """Return part / whole, None if one is unknown or the whole is 0."""
    return part / whole if part is not None and whole else None


def peer_values(values: Mapping[str, float], *, best: bool = False) -> dict[str, float]:
    """Map each node to the median value of all other nodes.

    If ``best`` is true, the lowest value of the other nodes is used instead. Use ``best`` for
    service times, because two slow nodes out of three also raise the median.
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
    """Return the nearest-rank quantile, None without values."""
    rank = ceil(round(q * len(values), 6))
    return sorted(values)[max(rank, 1) - 1] if values else None

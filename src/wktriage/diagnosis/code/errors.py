"""Finds the errors that account for failed messages, and the lines that panicked."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import logs
from wktriage.bundle.readers.logs import Template
from wktriage.core.model import SignalSet
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import Load, Location, Proof, named
from wktriage.diagnosis.signals import Context
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.diagnosis.symptom import number
from wktriage.diagnosis.text import clean, counted, join
from wktriage.profiles.stacks import Frame, owner

FEW = 5
"""Least number of equal errors that prove anything."""

RETRIES = 2
"""How often one call site may log the error of a single message."""

PROMINENCE = 6.0
"""An error that accounts for all failures ranks like a line with 90 % of a message's time."""

_CONSEQUENCE = re.compile(
    r"(?i)deadline|time ?out|timed out|cancel|connection|dial|EOF|broken pipe|closed|stopped"
    r"|busy|backpressur|\bfull\b|too many|not ready|unavailable|leader|quorum|stale|expire"
)
"""Errors that report a delay, an overload or a missing peer. What caused that is not in them."""


def find(bundle: Bundle, signals: SignalSet) -> Iterator[Location]:
    """Yield the panics, and the errors grouped by their text."""
    yield from _panics(bundle)
    context = Context(bundle)
    counts = (number(signals, name) for name in ("send_errors", "sendack_errors", "recv_errors"))
    failures = max((count for count in counts if count), default=None)
    # If messages fail without any wait, their error is the best lead, whatever it says.
    send = number(signals, "send_server_latency_mean")
    refused = failures and send is not None and send <= SLOW_S
    # Servers that are starved of CPU fail with errors of all kinds, whatever they are called.
    load = Load.of(signals)
    proof = Proof.WEAK if load.host_busy and send is not None and send > SLOW_S else Proof.FIRM

    def lines(template: Template) -> int:
        return template.in_window if bundle.window else template.count

    groups: dict[str, dict[str, dict[str, Template]]] = defaultdict(lambda: defaultdict(dict))
    for node in bundle.nodes:
        for key, template in context.logs[node].errors.items():
            site, _, error = key.partition("\t")
            if error and lines(template) and bundle.sha256(template.file):
                groups[error][site][node] = template
    logged = sum(lines(t) for sites in groups.values() for s in sites.values() for t in s.values())
    for error, sites in groups.items():
        # Several layers may log one failure, so only the busiest call site counts.
        count, site = max((sum(map(lines, by.values())), site) for site, by in sites.items())
        file, _, line = site.rpartition(":")
        times = count / (failures or logged)
        # An error that is logged far more often than messages fail comes from something else.
        share, error = min(1.0, times, RETRIES / times), clean(bundle.shown(error), 200)
        explains = not _CONSEQUENCE.search(error) and (failures or not bundle.window)
        text = f'The error "{error}" was logged {counted(count, "time")}' + (
            f" at {site}" if file else ""
        )
        cited = list(sites[site].values())[: location.CITED]
        yield Location(
            "error",
            Frame("", file, int(line), True),
            share,
            f"{text}, while {counted(failures, 'message')} failed." if failures else f"{text}.",
            tuple(context.cite_templates(cited, window=bool(bundle.window))),
            share * (PROMINENCE if explains or refused else 0.2),
            proof if explains and share >= 0.5 and count >= FEW else Proof.NONE,
            nodes=location.affected(bundle, {n: lines(t) for n, t in sites[site].items()}),
            error=error,
        )


def _panics(bundle: Bundle) -> Iterator[Location]:
    by_line: dict[Frame, dict[str, logs.Panic]] = defaultdict(dict)
    for node in bundle.nodes:
        panic = logs.panic(bundle, node)
        if panic and bundle.sha256(panic.file):
            by_line[owner(panic.frames) or Frame("", "", 0, False)][node] = panic
    for frame, by_node in by_line.items():
        panics = list(by_node.values())[: location.CITED]
        message = clean(bundle.shown(panics[0].message), 200)
        where = f" in {named(frame)}" if frame.own else ""
        yield Location(
            "panic",
            frame,
            1.0,
            f"{join(by_node)} panicked{where}" + (f': "{message}".' if message else "."),
            tuple(bundle.cite(panic.file, line=panic.line) for panic in panics),
            2 * PROMINENCE,
            Proof.FIRM if frame.own else Proof.NONE,
            nodes=location.affected(bundle, dict.fromkeys(by_node, 1.0)),
            frames=panics[0].frames,
            error=message or None,
        )

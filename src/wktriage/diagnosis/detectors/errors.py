"""Finds logged errors that explain failed messages, and problems in standalone log files."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator

from wktriage.bundle import log_messages, logs, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.logs import Template
from wktriage.diagnosis.findings.evidence import MAX_CITATIONS, Evidence
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain, Proof
from wktriage.diagnosis.signals import Context
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.diagnosis.text import clean
from wktriage.profiles import stacks
from wktriage.profiles.stacks import Frame

LEAST_ERRORS = 5
"""The minimum number of identical errors that count as proof."""

MAX_LOGS_PER_FAILURE = 2
"""How often one call site may log the error of a single message."""

MOST_ERRORS = 30
"""The maximum number of messages from standalone logs that become findings."""

_CONSEQUENCE = re.compile(
    r"(?i)deadline|time ?out|timed out|cancel|connection|dial|EOF|broken pipe|closed|stopped"
    r"|busy|backpressur|\bfull\b|too many|not ready|unavailable|leader|quorum|stale|expire"
)
"""Errors that report a delay, an overload or a missing peer, but do not name its cause."""


class Logged(Fact, frozen=True):
    """The error was logged ``count`` times. ``failures`` is the number of failed messages."""

    count: int
    failures: float | None


class Occurs(Fact, frozen=True):
    """A problem message that appears in a standalone log file.

    The message is not necessarily the cause of the user's problem.
    """

    message: log_messages.Message


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield the errors in node logs and standalone logs, grouped by their text."""
    yield from _by_failures(evidence)
    yield from _in_standalone_logs(evidence.bundle)


def _by_failures(evidence: Evidence) -> Iterator[Finding]:
    """Yield each error in the nodes' logs, rated by how well its count matches failed messages."""
    bundle, context = evidence.bundle, Context(evidence.bundle)
    counts = map(evidence.signals.number, ("send_errors", "sendack_errors", "recv_errors"))
    failures = max((count for count in counts if count), default=None)
    # If messages fail without waiting, any error is relevant, regardless of its text.
    send = evidence.send
    refused = failures and send is not None and send <= SLOW_S
    # Servers that lack CPU fail with all kinds of errors, so an error proves less there.
    proof = Proof.WEAK if evidence.host_busy and send is not None and send > SLOW_S else Proof.FIRM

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
        share = min(1.0, times, MAX_LOGS_PER_FAILURE / times)
        error = clean(bundle.redact(error), 200)
        explains = not _CONSEQUENCE.search(error) and (failures or not bundle.window)
        cited = list(sites[site].values())[:MAX_CITATIONS]
        yield Finding(
            "error",
            Frame("", file, int(line), True),
            share,
            (Logged(count, failures),),
            tuple(context.cite_templates(cited, window=bool(bundle.window))),
            proof if explains and share >= 0.5 and count >= LEAST_ERRORS else Proof.NONE,
            nodes=evidence.affected({n: lines(t) for n, t in sites[site].items()}),
            error=error,
            gain=Gain("failures", share, samples=count) if explains or refused else None,
        )


def _in_standalone_logs(bundle: Bundle) -> Iterator[Finding]:
    """Yield findings for the messages in standalone logs that report a problem.

    A finding's share is relative to all problem lines with the same log level. Only the first
    message can have a gain, and only if it has a known remedy. Ranking by gain therefore preserves
    the order of the messages.
    """
    messages = [message for message in log_messages.distinct(bundle) if message.is_problem]
    lines: Counter[str] = Counter()
    for message in messages:
        lines[message.entry.level] += message.count
    for message in messages[:MOST_ERRORS]:
        if not bundle.sha256(message.file):
            continue
        site, _, error = logs.error_of(message.entry).partition("\t")
        file, _, line = site.rpartition(":")
        frames = stacks.blamed(traces.read(bundle, message.file).logged.get(message.line, ()), "")
        leads = message.remedy and message is messages[0]
        yield Finding(
            "error",
            frames[0] if frames and not file else Frame("", file, int(line), True),
            message.count / lines[message.entry.level],
            (Occurs(message),),
            (bundle.cite(message.file, line=message.line, excerpt=message.excerpt),),
            Proof.WEAK if message.remedy else Proof.NONE,
            frames=frames,
            error=clean(error if message.entry.error else message.entry.words, 200),
            gain=Gain("failures", 1.0) if leads else None,
            remedy=message.remedy,
        )

"""Finds the errors that account for failed messages, or that stand out in a pasted log."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator

from wktriage.bundle import logs, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.logs import Repeats, Template
from wktriage.bundle.readers import log_entries
from wktriage.diagnosis.findings.evidence import (
    MAX_CITATIONS,
    Evidence,
)
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain, Proof
from wktriage.diagnosis.signals import Context
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.diagnosis.text import clean
from wktriage.profiles import stacks
from wktriage.profiles.stacks import Frame

LEAST_ERRORS = 5
"""Least number of equal errors that prove anything."""

MAX_LOGS_PER_FAILURE = 2
"""How often one call site may log the error of a single message."""

WEIGHTS = {"WARN": 0.3, log_entries.GUESSED: 0.3}
"""The weight of an entry of a pasted log; one of level ERROR has 1."""

CONSEQUENCE_WEIGHT = 0.03
"""The weight of a pasted error that only reports a delay or an overload: less than any wait."""

MOST_ERRORS = 30
"""Most errors of a pasted log that are looked at."""

_CONSEQUENCE = re.compile(
    r"(?i)deadline|time ?out|timed out|cancel|connection|dial|EOF|broken pipe|closed|stopped"
    r"|busy|backpressur|\bfull\b|too many|not ready|unavailable|leader|quorum|stale|expire"
)
"""Errors that report a delay, an overload or a missing peer. What caused that is not in them."""


class Logged(Fact, frozen=True):
    """The error was logged ``count`` times in a run with so many ``failures``, if any."""

    count: int
    failures: float | None


class Occurs(Fact, frozen=True):
    """A pasted log has ``count`` such entries, from the time ``first`` to ``last``.

    ``words`` are those of the first entry, ``shared`` the values that all have, and ``only_first``
    its others. With ``has_error``, they are grouped by a field for the error, and their messages
    may differ. ``details`` are the other fields that all have. ``survived``: it was only logged
    during a start that succeeded.
    """

    level: str
    count: int
    words: str
    has_error: bool
    first: str
    last: str
    shared: tuple[str, ...]
    only_first: tuple[str, ...]
    details: tuple[str, ...] = ()
    survived: bool = False


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield the errors grouped by their text: those in the logs of nodes, and in loose texts."""
    yield from _by_failures(evidence)
    yield from _by_gravity(evidence.bundle)


def _by_failures(evidence: Evidence) -> Iterator[Finding]:
    """Yield each error in the nodes' logs, rated by how well its count matches failed messages."""
    bundle, context = evidence.bundle, Context(evidence.bundle)
    counts = map(evidence.signals.number, ("send_errors", "sendack_errors", "recv_errors"))
    failures = max((count for count in counts if count), default=None)
    # If messages fail without any wait, their error is the best lead, whatever it says.
    send = evidence.send
    refused = failures and send is not None and send <= SLOW_S
    # Servers that are starved of CPU fail with errors of all kinds, whatever they are called.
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
        share, error = (
            min(1.0, times, MAX_LOGS_PER_FAILURE / times),
            clean(bundle.shown(error), 200),
        )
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


def _by_gravity(bundle: Bundle) -> Iterator[Finding]:
    """Yield the errors of pasted logs, the gravest first.

    That is what was logged just before the process ended, then errors of the operating system, then
    the most frequent ones. Those that a successful start followed come last.
    """
    crashed = (crash for node in bundle.nodes for crash in traces.crashes(bundle, node))
    crashes = {(crash.file, crash.line): crash.message for crash in crashed}
    messages = " ".join(set(crashes.values()))
    errors = [
        (template, template.repeats)
        for template in logs.errors_in_texts(bundle)
        if template.repeats
        and (template.file, template.line) not in crashes
        and template.repeats.entry.words not in messages
    ]
    logged = sum(template.count for template, _ in errors)
    weighed = [
        (_weigh(template, repeats, logged), template, repeats) for template, repeats in errors
    ]
    weighed.sort(key=lambda row: -row[0][0])
    for (weight, remedy), template, repeats in weighed[:MOST_ERRORS]:
        if not bundle.sha256(template.file):
            continue
        site, _, error = template.key.partition("\t")
        error = clean(bundle.shown(error) if repeats.entry.error else repeats.entry.words, 200)
        file, _, line = site.rpartition(":")
        frames = stacks.blamed(traces.read(bundle, template.file).logged.get(template.line, ()), "")
        frame = frames[0] if frames and not file else Frame("", file, int(line), True)
        yield Finding(
            "error",
            frame,
            template.count / logged,
            (_occurs(template, repeats),),
            (bundle.cite(template.file, line=template.line, excerpt=template.excerpt),),
            Proof.WEAK if remedy else Proof.NONE,
            frames=frames,
            error=error,
            gain=Gain("failures", min(1.0, weight)),
            remedy=log_entries.remedy(repeats.entry.words) or remedy,
        )


def _weigh(template: Template, repeats: Repeats, logged: int) -> tuple[float, str]:
    """Return how much of the trouble a pasted error explains, and its remedy if it has one.

    What ended the process has more than 1, so that it comes first.
    """
    share, words = template.count / logged, repeats.entry.words
    remedy = log_entries.os_error(words.encode(errors="replace"))
    ended = repeats.last_words and log_entries.ENDS.search(repeats.entry.message)
    if template.level in ("PANIC", "FATAL") or ended:
        return 1.5 + share / 4, remedy or "gave_up"
    if repeats.last_words:
        return 0.75 + share / 2, remedy
    if _is_harmless(template, repeats):
        return 0.0, ""
    if remedy:
        return 0.5 * WEIGHTS.get(template.level, 1.0) + share, remedy
    weight = WEIGHTS.get(template.level, 1.0) * min(1.0, template.count / LEAST_ERRORS)
    if _CONSEQUENCE.search(template.key) or log_entries.EXITED.search(repeats.entry.message):
        return CONSEQUENCE_WEIGHT * share * weight, ""
    return max(share * weight, CONSEQUENCE_WEIGHT * (template.level == "ERROR") * (1 + share)), ""


def _is_harmless(template: Template, repeats: Repeats) -> bool:
    """Return whether a rare error without a known remedy was followed by a successful start."""
    grave = template.level in ("PANIC", "FATAL") or log_entries.remedy(repeats.entry.words)
    return repeats.survived and template.count < LEAST_ERRORS and not grave


def _occurs(template: Template, repeats: Repeats) -> Occurs:
    first, last = (stamp[:19].decode(errors="replace") for stamp in (repeats.first, repeats.last))
    words, has_error = clean(repeats.entry.words, 300), bool(repeats.entry.error)
    shared = tuple(dict.fromkeys(repeats.shared.values()))
    own = tuple(
        v for v in Repeats.starting_with(repeats.entry, b"").shared.values() if v not in shared
    )
    details, survived = tuple(repeats.details.values()), _is_harmless(template, repeats)
    return Occurs(
        template.level,
        template.count,
        words,
        has_error,
        first,
        last,
        shared,
        own,
        details,
        survived,
    )

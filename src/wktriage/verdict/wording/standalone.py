"""Writes the text of a verdict for standalone files, such as logs, dumps and profiles."""

from __future__ import annotations

import re
from collections.abc import Sequence

from wktriage.bundle import log_messages, profiles, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.bundle.readers.log_entries import SEVERE
from wktriage.core.model import Citation
from wktriage.diagnosis.detectors import crashes
from wktriage.diagnosis.detectors.contention import Contended, DelayInTable
from wktriage.diagnosis.detectors.costs import SAMPLE_TYPES
from wktriage.diagnosis.detectors.leaks import CROWD_GOROUTINES
from wktriage.diagnosis.detectors.waits import MayHoldItself
from wktriage.diagnosis.document import NextExperiment, Reason
from wktriage.diagnosis.findings.finding import WAITS, Finding, named
from wktriage.diagnosis.findings.ranking import LISTED_PER_KIND, stands_out
from wktriage.diagnosis.reading import Reading
from wktriage.diagnosis.scrapes import from_standalone_files
from wktriage.diagnosis.standalone import (
    BENCHMARK,
    TABLE,
    UNKNOWN,
    is_on_path,
    lines_read,
    only_searched,
    profile_count,
    program_of,
)
from wktriage.diagnosis.text import TEXT_CAP, clean, counted, show
from wktriage.profiles import stacks, waiting
from wktriage.profiles.stacks import Stack
from wktriage.verdict.wording import critical_path, explanation, findings, scrapes
from wktriage.verdict.wording.evidence_summary import evidence_lines
from wktriage.verdict.wording.templates import say

UNDERSTOOD = 0.8
"""Least share of the lines that must be understood to say that they show nothing. The rest of a
real log is its banner."""

EXCERPT = 10
"""A dump with no more different stacks than this is a part that somebody has picked."""

JUST_BEFORE = 2
"""Maximum number of lines between an error and a crash that it may have caused."""

MOST_QUOTES, QUOTES_CHARACTERS = 5, 300
"""A headline quotes three messages, or up to five if they fit into three lines of the terminal."""

_BLOCKED = {
    **dict.fromkeys(("lock", "stuck"), "find_holder"),
    "full_channel": "find_receiver",
    "goroutine_leak": "find_leak",
}
"""What to look for at a line where goroutines are, before more evidence is collected."""

_MISUSE = {
    "unguarded": re.compile(r"concurrent (?:map|read|write|use|access)"),
    "closed_channel": re.compile(r"(?:send on|close of) closed channel"),
}
"""Panics for which the line that crashed is only one of two that are involved."""

_CONSUMERS = {
    "heap": "holder",
    **dict.fromkeys(("cpu", "allocated_bytes", "allocations"), "consumer"),
}
"""The step for what a profile shows: whoever gave one is not asked for it."""

_DELAY = re.compile(
    r"(?i)deadline|time ?out|timed out|\bslow|took too long|busy|backpressur|\bfull\b|too many"
    r"|overload|exhausted|blocked|超时"
)
"""Errors that say that something was too slow. Only for these can profiles show the reason."""
_NO_CONNECTION = re.compile(
    r"(?i)\b(?:dial|link|route|conn|connect\w*|(?:un)?reach\w*|offline|forward\w*)\b"
    r"|(?:node|peer|member) (?:is |does )?not (?:found|exist|online)|连接|节点不"
)
_PEER_FIELD = re.compile(
    r"(?i)(?:to|(?:to|target|remote|leader|peer|dest)?[_-]?(?:node|peer|member|leader|target))"
    r"[_-]?(?:id)?=([\w.:-]{1,60})"
)
"""A field that names another node, as "name=value". The value is safe to show in a step."""


def answer(reading: Reading, proposed: NextExperiment) -> explanation.Wording:
    """Return the headline, reasons, next step and evidence summary for standalone files.

    Standalone files are logs, dumps or profiles that the user supplied instead of a complete run.
    """
    decision = reading.decision
    bundle, listed, read = decision.bundle, decision.listed, _how_read(decision.bundle)
    of_runs = evidence_lines(bundle, decision.observed.signals, listed)
    scraped = from_standalone_files(bundle)
    first = next(iter(decision.worth_fixing or listed), None)
    if reading.paths and (first is None or is_on_path(first)):
        headline, action = critical_path.answer(reading.paths, first)
        step = _by_hand(proposed, action)
    elif bundle.scrapes and first is None:
        headline, action = scrapes.answer(scraped)
        step = _by_hand(proposed, action)
    elif (results := lines_read(bundle)[BENCHMARK]) and (not first or first.kind == "error"):
        headline = say(
            "standalone_benchmarks", results=results, error=first and findings.text(first)
        )
        step = _by_hand(proposed, say("benchstat"))
    else:
        headline, step = _headline(bundle, listed), _next_step(bundle, listed, proposed)
    reasons = _reasons(bundle, listed, headline) + scrapes.stages(scraped) + scrapes.queues(scraped)
    kind = "app_logs" if bundle.texts else "metrics" if bundle.scrapes else "pprof"
    evidence = dict.fromkeys(of_runs, "none") | {"read": read, kind: read}
    return explanation.Wording(headline, reasons, step, evidence)


def _how_read(bundle: Bundle) -> str:
    """Say how many lines were read as what, and what was left out."""
    lines, binary = lines_read(bundle), profile_count(bundle)
    parts = [counted(binary, "profile")] if binary else []
    if bundle.execution_traces:
        found = traced(bundle)
        messages = {journey: costs.messages for journey, costs in found.costs.items()}
        parts.append(say("path_read", read=found.files, unread=found.unread, messages=messages))
    if bundle.scrapes:
        parts.append(say("scraped_read", times=from_standalone_files(bundle)))
    if lines:
        files = f" in {len(bundle.texts)} files" if bundle.texts[1:] else ""
        kinds = ", ".join(f"{show(number)} {kind}" for kind, number in lines.items())
        parts.append(f"{counted(lines.total(), 'line')}{files}: {kinds}")
    if only_searched(bundle):
        parts.append(
            f"after line {traces.MAX_PARSED_LINES}, only stacks and errors were searched for"
        )
    unread = bundle.topology.unread
    parts += [clean(note, 200) for note in unread[:LISTED_PER_KIND]]
    if more := len(unread[LISTED_PER_KIND:]):
        parts.append(f"{counted(more, 'more file')} left out")
    return "; ".join([*parts, *bundle.budget.statements()]) or "nothing"


def _headline(bundle: Bundle, listed: Sequence[Finding]) -> str:
    """Return what stacks and profiles show, and then the log's messages unless there is a crash."""
    first, messages = next(iter(listed), None), log_messages.distinct(bundle)
    if first and first.kind == "error":
        return _quoted(bundle, messages, TEXT_CAP)
    summary = _summary(bundle, listed)
    if first:
        messages = [each for each in messages if each.is_problem and first.kind != "panic"]
    return f"{summary} {_quoted(bundle, messages, TEXT_CAP - len(summary) - 1)}".strip()


def _quoted(bundle: Bundle, messages: Sequence[log_messages.Message], room: int) -> str:
    """List the first messages with their counts and times, in at most ``room`` characters."""
    text, quotes, lines = "", list[str](), lines_read(bundle)
    read_until = traces.MAX_PARSED_LINES if messages and only_searched(bundle) else None
    # Lines that were not read, or not understood, may have any level.
    understood = lines[UNKNOWN] <= (1 - UNDERSTOOD) * lines.total()
    all_read = understood and not (bundle.budget.left_out or bundle.topology.unread)
    for message in messages[:MOST_QUOTES]:
        day = f"{messages[0].first.rpartition(' ')[0]} " if quotes else ""
        quotes.append(
            say("standalone_message", message=message, detailed=not quotes, known_day=day)
        )
        longer = say(
            "standalone_messages",
            quotes=quotes,
            total=len(messages),
            no_error_level=all_read and not any(m.entry.level in SEVERE[1:] for m in messages),
            read_until=read_until,
        )
        if text and len(longer) > (room if len(quotes) <= LISTED_PER_KIND else QUOTES_CHARACTERS):
            break
        text = longer
    return text


def _summary(bundle: Bundle, listed: Sequence[Finding]) -> str:
    """Describe the most notable result in the files.

    The text claims that nothing was found only if most of the input was understood.
    """
    lines, node = lines_read(bundle), profiles.read(bundle)[bundle.nodes[0]]
    seen = [stack for sample in node.samples[-1:] for stack in sample.profile.stacks]
    goroutines = sum(stack.value for stack in seen)
    if listed:
        first = listed[0]
        whole_dump = len(seen) > EXCERPT or goroutines > CROWD_GOROUTINES
        minor = whole_dump and first.kind in WAITS and not stands_out(first)
        text, before = findings.text(first), _error_before(first, listed[1:])
        # The longest wait in a block profile is usually idle, but it may be an exhausted pool.
        longest = max(listed, key=_blocked_seconds)
        if (seconds := _blocked_seconds(longest)) > _blocked_seconds(first) > 0:
            text += f" {say('standalone_longer_wait', frame=longest.frame, seconds=seconds)}"
        return say(
            "standalone_finding",
            minor=minor,
            goroutines=goroutines,
            text=text,
            before=before and before.error,
        )
    logged = [
        frames for file in bundle.texts for frames in traces.read(bundle, file).logged.values()
    ]
    picked = sorted(seen, key=lambda stack: -stack.value) if len(seen) <= EXCERPT else []
    groups = [
        (stack.value, frame, waiting.activity(stack.frames, stack.state))
        for stack in (picked if seen else [Stack(frames, 1) for frames in logged[:EXCERPT]])
        for frame in stacks.blamed(stack.frames, "")[:1]
    ]
    if blocked := _longest_blocked(bundle):
        frame = stacks.blamed(blocked.frames, "")[0]
        return say("standalone_long_wait", stack=blocked, frame=frame, goroutines=goroutines)
    if groups:
        return say("standalone_stack", groups=groups[:2], goroutines=goroutines)
    tables = (profiles.table(bundle, file) for file in bundle.texts)
    if other := [table.kind for table in tables if table.rows and table.kind not in SAMPLE_TYPES]:
        return say("standalone_table", kind=other[0])
    if _has_only_empty_delays(bundle):
        return say("standalone_no_delays")
    if bundle.budget.left_out or bundle.topology.unread:
        return say("standalone_unread")
    if lines[UNKNOWN] > (1 - UNDERSTOOD) * lines.total():
        return say("standalone_unknown", unknown=lines[UNKNOWN], lines=lines.total())
    if seen and not any(stacks.owner(stack.frames) for stack in seen):
        return say("standalone_no_own_code")
    return say(
        "standalone_nothing",
        log=log_messages.distinct(bundle),
        goroutines=goroutines if seen else None,
        profile=lines[TABLE] or node.cpu or node.heaps or node.delays,
    )


def _blocked_seconds(finding: Finding) -> float:
    return sum(f.seconds for f in finding.facts if isinstance(f, Contended) and not f.holds)


def _reasons(bundle: Bundle, listed: Sequence[Finding], headline: str) -> list[Reason]:
    """Return what was found, with its citations."""
    cited: dict[str, tuple[Citation, ...]] = {}
    for finding in listed:
        cited.setdefault(findings.text(finding), finding.citations)
    if not cited:
        files = [file for file in bundle.files if file.startswith("pprof/") or file in bundle.texts]
        files = [*bundle.execution_traces, *bundle.scrapes, *files][:LISTED_PER_KIND]
        cited[headline] = tuple(bundle.cite(file) for file in files if bundle.sha256(file))
    return [
        Reason(
            rule="profiles" if position else "code",
            text=say("worth_a_look", text=text) if position else text,
            citations=[citation.as_dict() for citation in cited[text]],
        )
        for position, text in enumerate(list(cited)[: LISTED_PER_KIND + 1])
    ]


def _next_step(
    bundle: Bundle, listed: Sequence[Finding], proposed: NextExperiment
) -> NextExperiment:
    """Return a step that this program allows: only WuKongIM's main branch can be attached to."""
    program, first = program_of(bundle, listed), next(iter(listed), None)
    line = explanation.step_words(bundle, (), named(first.frame) if first else "", "")["call_site"]
    if name := _step_for(first, listed[1:]) if first else _step_without_finding(bundle):
        old_release = name == "panic" and program == "v2"
        return _by_hand(proposed, say(name, line=line) + f" {say('report_v2')}" * old_release)
    steps = []
    if first and first.kind in _BLOCKED:
        steps.append(say(_BLOCKED[first.kind], line=line))
    elif (first is None or first.kind == "error") and (messages := log_messages.distinct(bundle)):
        message = messages[0]
        stderr = [] if message.entry.level in SEVERE[1:] else [say("stderr")]
        if step := _connection_step(message):
            return _by_hand(proposed, step)
        is_delay = message.is_problem and _DELAY.search(message.entry.words)
        if any(message.severity) and message.entry.level not in ("DEBUG", "INFO") and not is_delay:
            return _by_hand(proposed, " ".join([say("unknown_error"), *stderr]))
        steps = [say("delay")] if is_delay else stderr
    if program == "main":  # Its hypothesis has the step and the command.
        return {**proposed, "action": " ".join([*steps, proposed["action"] or ""])}
    return _by_hand(proposed, " ".join([*steps, say(f"profiles_{program}")]))


def _step_for(first: Finding, others: Sequence[Finding]) -> str:
    """Name the step that a finding decides by itself; "" if more evidence is needed."""
    if first.remedy:
        return first.remedy
    if first.error == crashes.RACE and first.kind == "panic":
        return "race"
    if first.kind == "panic" and first.frames:
        return next(
            (step for step, words in _MISUSE.items() if words.search(first.error or "")), "panic"
        )
    if first.kind == "panic":
        before = _error_before(first, others)
        return (before and before.remedy) or "no_stack"
    for fact in first.facts:
        if isinstance(fact, MayHoldItself):
            return "locks_twice"
        if isinstance(fact, Contended) and fact.holds:
            return "shorten_lock"
        if isinstance(fact, Contended | DelayInTable):
            return _BLOCKED.get(first.kind, "check_wait")
    return _CONSUMERS.get(first.kind, "")


def _step_without_finding(bundle: Bundle) -> str:
    if _lone_running(bundle):
        return "no_message"
    if _longest_blocked(bundle):
        return "second_dump"
    return "enable_delays" if _has_only_empty_delays(bundle) else ""


def _has_only_empty_delays(bundle: Bundle) -> bool:
    delays = profiles.read(bundle)[bundle.nodes[0]].delays
    return bool(delays) and not any(source.profile.stacks for source in delays)


def _by_hand(proposed: NextExperiment, action: str) -> NextExperiment:
    return {**proposed, "action": action, "command": None, "check": None, "experiment": None}


def _connection_step(message: log_messages.Message) -> str:
    """Return what to do about a message that reports a failed connection; "" for any other."""
    fields = map(_PEER_FIELD.fullmatch, (*message.shared.values(), *message.only_first))
    # A field that is just called "node" may be the one that wrote the log, so others come first.
    peers = sorted(filter(None, fields), key=lambda field: field[0].lower().startswith("node"))
    if peers and message.is_problem and _NO_CONNECTION.search(message.entry.words):
        return say("peer_unreachable", peer=peers[0][1])
    return say("unreachable") if crashes.UNREACHABLE.search(message.entry.words) else ""


def _longest_blocked(bundle: Bundle) -> Stack | None:
    """Return the largest group of a dump's excerpt, if Go says for how long it has been blocked.

    A whole dump always has such goroutines, which idle. In an excerpt, somebody has picked them.
    """
    samples = profiles.read(bundle)[bundle.nodes[0]].samples
    seen = [stack for sample in samples[-1:] for stack in sample.profile.stacks]
    own = [stack for stack in seen if len(seen) <= EXCERPT and stacks.blamed(stack.frames, "")]
    largest = max(own, key=lambda stack: (stack.value, stack.minutes), default=None)
    return largest if largest and largest.minutes else None


def _error_before(crash: Finding, others: Sequence[Finding]) -> Finding | None:
    """Return the error that was logged just before a crash: code often goes on after one."""
    at = crash.citations[0]
    for other in others if crash.kind == "panic" and not crash.remedy else ():
        cited = other.citations[0]
        near = cited.file == at.file and 0 < (at.line or 0) - (cited.line or 0) <= JUST_BEFORE
        if near and other.kind == "error":
            return other
    return None


def _lone_running(bundle: Bundle) -> bool:
    """Return whether the only dump is one running goroutine, as Go prints it below a panic."""
    samples = profiles.read(bundle)[bundle.nodes[0]].samples
    return [stack.state for sample in samples for stack in sample.profile.stacks] == ["running"]

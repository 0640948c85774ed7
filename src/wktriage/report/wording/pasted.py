"""What is said about loose logs, dumps and profiles: how they were read, and what to do next."""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.bundle import layout, profiles, traces
from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.decision.result import Decision
from wktriage.diagnosis.detectors import crashes
from wktriage.diagnosis.detectors.errors import Occurs
from wktriage.diagnosis.detectors.leaks import CROWD
from wktriage.diagnosis.detectors.waits import MayHoldItself
from wktriage.diagnosis.document import NextExperiment, Reason
from wktriage.diagnosis.findings.finding import WAITS, Finding, named
from wktriage.diagnosis.findings.ranking import LISTED, stands_out
from wktriage.diagnosis.pasted import (
    LOG,
    TABLE,
    UNKNOWN,
    lines_read,
    only_searched,
    profile_count,
    program_of,
)
from wktriage.diagnosis.text import clean, counted, show
from wktriage.profiles import stacks
from wktriage.report.wording import explanation, findings
from wktriage.report.wording.evidence_summary import evidence_lines
from wktriage.report.wording.templates import say

UNDERSTOOD = 0.8
"""Least share of the lines that must be understood to say that they show nothing. The rest of a
real log is its banner."""

EXCERPT = 10
"""A dump with no more different stacks than this is a part that somebody has picked."""

_CONSUMERS = {
    "heap": "holder",
    **dict.fromkeys(("cpu", "allocated_bytes", "allocations"), "consumer"),
}
"""The step for what a profile shows: whoever gave one is not asked for it."""


def answer(decision: Decision, proposed: NextExperiment) -> explanation.Wording:
    """Return what is said about pasted files."""
    bundle, listed = decision.bundle, decision.listed
    return explanation.Wording(
        _headline(bundle, listed),
        _reasons(bundle, listed),
        _next_step(bundle, listed, proposed),
        evidence_lines(bundle, decision.signals, listed) | {"read": _how_read(bundle)},
    )


def _how_read(bundle: Bundle) -> str:
    """Say how many lines were read as what, and what was left out."""
    lines, binary = lines_read(bundle), profile_count(bundle)
    parts = [counted(binary, "profile")] if binary else []
    if lines:
        files = f" in {len(bundle.texts)} files" if bundle.texts[1:] else ""
        kinds = ", ".join(f"{show(number)} {kind}" for kind, number in lines.items())
        parts.append(f"{counted(lines.total(), 'line')}{files}: {kinds}")
    if only_searched(bundle):
        parts.append(f"after line {traces.IN_FULL}, only stacks and errors were searched for")
    unread = bundle.topology.unread
    more = [f"{counted(len(unread) - LISTED, 'more file')} left out"] * (len(unread) > LISTED)
    notes = [clean(note, 200) for note in unread[:LISTED]]
    return "; ".join([*parts, *notes, *more, *bundle.budget.statements()]) or "nothing"


def _headline(bundle: Bundle, listed: Sequence[Finding]) -> str:
    """Return what stands out most. It only says that nothing does if nearly all was understood."""
    lines, node = lines_read(bundle), profiles.read(bundle)[bundle.nodes[0]]
    seen = [stack for sample in node.samples[-1:] for stack in sample.profile.stacks]
    goroutines = sum(stack.value for stack in seen)
    if listed:
        first = listed[0]
        minor = (
            first.kind in WAITS
            and not stands_out(first)
            and (len(seen) > EXCERPT or goroutines > CROWD)
        )
        return say("pasted_finding", minor=minor, goroutines=goroutines, text=findings.text(first))
    logged = [
        frames for file in bundle.texts for frames in traces.read(bundle, file).logged.values()
    ]
    picked = sorted(seen, key=lambda stack: -stack.value) if len(seen) <= EXCERPT else []
    for frames in [stack.frames for stack in picked] if seen else logged:
        for frame in stacks.blamed(frames, "")[:1]:
            return say("pasted_stack", frame=frame)
    if bundle.budget.left_out or bundle.topology.unread:
        return say("pasted_unread")
    if lines[UNKNOWN] > (1 - UNDERSTOOD) * lines.total():
        return say("pasted_unknown", unknown=lines[UNKNOWN], lines=lines.total())
    if seen and not any(stacks.owner(stack.frames) for stack in seen):
        return say("pasted_foreign")
    return say(
        "pasted_nothing",
        log=lines[LOG],
        # An error without a level is only recognised in the lines that are read one by one.
        read_until=traces.IN_FULL if only_searched(bundle) else None,
        goroutines=goroutines if seen else None,
        profile=lines[TABLE] or node.cpu or node.heaps,
    )


def _reasons(bundle: Bundle, listed: Sequence[Finding]) -> list[Reason]:
    """Return what was found, with its citations."""
    cited: dict[str, tuple[Citation, ...]] = {}
    for finding in listed:
        cited.setdefault(findings.text(finding), finding.citations)
    texts = list(cited)
    if not texts:
        files = [file for file in bundle.files if layout.is_evidence(file) or file in bundle.texts]
        texts = [_headline(bundle, listed)]
        cited[texts[0]] = tuple(bundle.cite(file) for file in files[:LISTED] if bundle.sha256(file))
    return [
        Reason(
            rule="profiles" if position else "code",
            text=say("worth_a_look", text=text) if position else text,
            citations=[citation.as_dict() for citation in cited[text]],
        )
        for position, text in enumerate(texts[: LISTED + 1])
    ]


def _next_step(
    bundle: Bundle, listed: Sequence[Finding], proposed: NextExperiment
) -> NextExperiment:
    """Return a step that this program allows: only WuKongIM's main branch can be attached to."""
    program, first = program_of(bundle, listed), next(iter(listed), None)
    if first and first.remedy:
        name = first.remedy
    elif first and first.kind == "panic":
        name = "race" if first.error == crashes.RACE else "panic" if first.frames else "no_stack"
        name = "shared_map" if "concurrent map" in (first.error or "") else name
    elif first and first.kind in _CONSUMERS:
        name = _CONSUMERS[first.kind]
    elif first and any(isinstance(fact, MayHoldItself) for fact in first.facts):
        name = "locks_twice"
    elif first is None and _lone_running(bundle):
        name = "no_message"
    else:
        name = f"profiles_{program}"
    words = explanation.step_words(bundle, (), named(first.frame) if first else "", "")
    # For the main branch, the hypothesis has the step and its command.
    attach = name == "profiles_main"
    action = (proposed["action"] or "") if attach else say(name, line=words["call_site"])
    if first is None and lines_read(bundle)[LOG]:
        action = f"{say('stderr')} {action}"
    elif first and first.kind == "error" and not first.remedy:
        warns = any(isinstance(fact, Occurs) and fact.level == "WARN" for fact in first.facts)
        action = f"{say('warning' if warns else 'error')} {action}"
    elif name == "panic" and program == "v2":
        action += f" {say('report_v2')}"
    if attach:
        return {**proposed, "action": action}
    return {**proposed, "action": action, "command": None, "check": None, "experiment": None}


def _lone_running(bundle: Bundle) -> bool:
    """Return whether the only dump is one running goroutine, as Go prints it below a panic."""
    samples = profiles.read(bundle)[bundle.nodes[0]].samples
    return [stack.state for sample in samples for stack in sample.profile.stacks] == ["running"]

"""What is said about loose logs, dumps and profiles: how they were read, and what to do next.

They have no window, no load and no metrics, and may come from any Go program.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from functools import cache
from itertools import islice
from pathlib import Path

from wktriage.bundle import layout, profiles, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.pasted import KINDS
from wktriage.bundle.readers import log_entries
from wktriage.core.errors import UsageError
from wktriage.core.unwrap import unwrap
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis import explanation
from wktriage.diagnosis.code import crashes
from wktriage.diagnosis.code.location import LISTED, WAITS, Location, named
from wktriage.diagnosis.code.ranking import stands_out
from wktriage.diagnosis.document import Experiment, Reason
from wktriage.diagnosis.text import clean, counted, join, show
from wktriage.profiles import stacks

UNDERSTOOD = 0.8
"""Least share of the lines that must be understood to say that they show nothing. The rest of a
real log is its banner."""

EXCERPT = 10
"""A dump with no more different stacks than this is a part that somebody has picked."""

_LOG, _STACK, _TABLE, _UNKNOWN = "as log", "as stacks", "as pprof's table", "not understood"
_START = 256 * 1024
_PROGRAMS = {
    "main": re.compile(
        r'"event\\?": ?\\?"(?:internal\.|raft\.log)|WuKongIM · '
        r"|WuKongIM/(?:pkg/(?:gateway|workqueue|transport|db)"
        r"|internal/(?:app|access|usecase|runtime|infra))\b"
    ),
    "v2": re.compile(
        r"【\w[^】\n]{0,80}】|Starting WuKongIM Server|/pkg/wk(?:db|net|server|http|store)\b"
        r"|WuKongIM/(?:pkg/raft|internal/(?:server|api|user|channel|eventbus|pusher|manager))\b"
    ),
}
"""What only the logs and packages of WuKongIM's main branch have, and those of its releases."""


@cache
def _steps() -> dict[str, str]:
    return dict(read_mapping(Path(__file__).with_suffix(".yml")))


def lines_read(bundle: Bundle) -> Counter[str]:
    """Count the lines that were read one by one, by what they were read as; blank ones are not."""

    def count() -> Counter[str]:
        kinds = Counter(dict.fromkeys((_LOG, _STACK, _TABLE, _UNKNOWN), 0))
        for file in bundle.texts:
            in_stacks, in_table = (
                traces.read(bundle, file).lines,
                profiles.table(bundle, file).lines,
            )
            for number, line in islice(bundle.lines(file), traces.IN_FULL):
                if number in in_stacks or number in in_table:
                    kinds[_STACK if number in in_stacks else _TABLE] += 1
                elif text := unwrap(line).text.strip(b" \t\r`"):
                    entry = log_entries.parse(text)
                    kinds[_LOG if entry.level or entry.stamp else _UNKNOWN] += 1
        return +kinds

    return bundle.once("lines read", count)


def require_understood(bundle: Bundle, locations: Sequence[Location]) -> None:
    """Raise UsageError if there is no profile, and no line that was understood."""
    lines = lines_read(bundle)
    nothing = lines.total() == lines[_UNKNOWN] and not (locations or _profiles(bundle))
    if nothing and not bundle.budget.left_out:
        raise UsageError(f"{counted(lines.total(), 'line')} read, none understood: give {KINDS}")


def how_read(bundle: Bundle) -> str:
    """Say how many lines were read as what, and what was left out."""
    lines, binary = lines_read(bundle), _profiles(bundle)
    parts = [counted(binary, "profile")] if binary else []
    if lines:
        files = f" in {len(bundle.texts)} files" if bundle.texts[1:] else ""
        kinds = ", ".join(f"{show(number)} {kind}" for kind, number in lines.items())
        parts.append(f"{counted(lines.total(), 'line')}{files}: {kinds}")
    if _only_searched(bundle):
        parts.append(f"after line {traces.IN_FULL}, only stacks and errors were searched for")
    unread = bundle.topology.unread
    more = [f"{counted(len(unread) - LISTED, 'more file')} left out"] * (len(unread) > LISTED)
    notes = [clean(note, 200) for note in unread[:LISTED]]
    return "; ".join([*parts, *notes, *more, *bundle.budget.statements()]) or "nothing"


def headline(bundle: Bundle, locations: Sequence[Location]) -> str:
    """Return what stands out most. It only says that nothing does if nearly all was understood."""
    lines, node = lines_read(bundle), profiles.read(bundle)[bundle.nodes[0]]
    seen = [stack for sample in node.samples[-1:] for stack in sample.profile.stacks]
    goroutines = counted(sum(stack.value for stack in seen), "goroutine")
    if locations:
        first = locations[0]
        minor = first.kind in WAITS and not stands_out(first) and len(seen) > EXCERPT
        return f"No large pile of work is among {goroutines}. " * minor + first.text
    logged = [
        frames for file in bundle.texts for frames in traces.read(bundle, file).logged.values()
    ]
    picked = sorted(seen, key=lambda stack: -stack.value) if len(seen) <= EXCERPT else []
    for frames in [stack.frames for stack in picked] if seen else logged:
        for frame in stacks.blamed(frames, "")[:1]:
            return f"There is a stack in {named(frame)}, but no message, and no lock is waited for."
    if bundle.budget.left_out or bundle.topology.unread:
        return "Not all of it could be read, so a problem may have been missed."
    if lines[_UNKNOWN] > (1 - UNDERSTOOD) * lines.total():
        return (
            f"{show(lines[_UNKNOWN])} of {counted(lines.total(), 'line')} were not understood, "
            "so a problem may have been missed."
        )
    if seen and not any(stacks.owner(stack.frames) for stack in seen):
        return "No goroutine is in the program's own code, so where it waits is unknown."
    # An error without a level is only recognised in the lines that are read one by one.
    log = "in the log"
    if _only_searched(bundle):
        log = f"in the first {traces.IN_FULL} lines of the log, nor a later entry of such a level"
    absent = {
        f"error or panic {log}": lines[_LOG],
        f"waiting work among {goroutines}": seen,
        "large function of the program in the profile": lines[_TABLE] or node.cpu or node.heaps,
    }
    found = join(f"no {what}" for what, looked in absent.items() if looked)
    return f"There is {found}." if found else "Its stacks are cut off too early to say anything."


def reasons(bundle: Bundle, locations: Sequence[Location]) -> list[Reason]:
    """Return what was found, with its citations."""
    cited = {place.text: place.citations for place in reversed(locations)}
    texts = list(dict.fromkeys(place.text for place in locations))
    if not texts:
        files = [file for file in bundle.files if layout.is_evidence(file) or file in bundle.texts]
        texts = [headline(bundle, locations)]
        cited[texts[0]] = tuple(bundle.cite(file) for file in files[:LISTED] if bundle.sha256(file))
    return [
        Reason(
            rule="profiles" if position else "code",
            text=f"Worth a look: {text}" if position else text,
            citations=[citation.as_dict() for citation in cited[text]],
        )
        for position, text in enumerate(texts[: LISTED + 1])
    ]


def next_step(bundle: Bundle, locations: Sequence[Location], proposed: Experiment) -> Experiment:
    """Return a step that this program allows: only WuKongIM's main branch can be attached to."""
    program, first = _program(bundle, locations), next(iter(locations), None)
    if first and first.remedy:
        name = first.remedy
    elif first and first.kind == "panic":
        name = "race" if first.error == crashes.RACE else "panic" if first.frames else "no_stack"
    else:
        name = f"profiles_{program}"
    words = explanation.step_words(bundle, (), named(first.frame) if first else "", "")
    # For the main branch, the hypothesis has the step and its command.
    action = _steps().get(name, proposed["action"] or "").replace("{place}", words["place"])
    if first is None and lines_read(bundle)[_LOG]:
        action = f"{_steps()['stderr']} {action}"
    elif first and first.kind == "error" and not first.remedy:
        action = f"{_steps()['error']} {action}"
    elif name == "panic" and program == "v2":
        action += f" {_steps()['report_v2']}"
    if name == "profiles_main":
        return {**proposed, "action": action}
    return {**proposed, "action": action, "command": None, "check": None, "experiment": None}


def _only_searched(bundle: Bundle) -> bool:
    """Return whether a text has more lines than are read one by one."""
    return any(any(islice(bundle.lines(file), traces.IN_FULL, None)) for file in bundle.texts)


def _profiles(bundle: Bundle) -> int:
    return sum(file.startswith("pprof/") for file in bundle.files)


def _program(bundle: Bundle, locations: Sequence[Location]) -> str:
    functions = " ".join(frame.function for place in locations for frame in place.frames)
    texts = [functions, *(bundle.read_text(file, _START) or "" for file in bundle.texts[:20])]
    known = (name for name, signs in _PROGRAMS.items() if any(map(signs.search, texts)))
    return next(known, "other")

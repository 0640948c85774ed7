"""Analyzes standalone logs, goroutine dumps and profiles, which may come from any Go program."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from itertools import islice

import msgspec

from wktriage.bundle import profiles, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import log_entries
from wktriage.core.categories import ABSTAIN
from wktriage.core.errors import UsageError
from wktriage.core.unwrap import unwrap
from wktriage.diagnosis.decision import rules, worth_fixing
from wktriage.diagnosis.decision.drilldown import Diagnosis, Observations
from wktriage.diagnosis.decision.result import Decision, conclude
from wktriage.diagnosis.detectors.critical_path import OnPath
from wktriage.diagnosis.document import StandaloneHypothesis
from wktriage.diagnosis.findings.finding import Finding, Proof
from wktriage.diagnosis.findings.ranking import ranked
from wktriage.diagnosis.text import counted
from wktriage.importers.standalone import KINDS
from wktriage.profiles.stacks import MODULE

LOG, STACK, TABLE, UNKNOWN = "as log", "as stacks", "as pprof's table", "not understood"
BENCHMARK = "as benchmark results"

_BENCHMARK_RESULT = re.compile(rb"(?:Benchmark\S*+\s++)?\d++\s++[\d.]++ ns/op")
"""A result of ``go test -bench``. If the benchmark logs, its name is in an earlier line."""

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
"""Patterns in logs and package names that identify WuKongIM's main branch or its v2 releases."""

_PATHS = {
    "delivery_path": re.compile(r"(?i)deliver|push|recv"),
    "send_path": re.compile(r"(?i)send|append"),
}
"""Words in WuKongIM's function names that indicate the delivery path or the send path."""


def decide(bundle: Bundle, observed: Observations, *, has_traces: bool) -> Decision:
    """Diagnose logs, dumps or profiles that were supplied without a complete run.

    If the files include execution traces and show no crash, the suggested fixes are the waits that
    delay messages in those traces.
    """
    diagnosis = _classified(rules.decide(observed))
    if has_traces and not any(finding.kind == "panic" for finding in observed.findings):
        on_path = filter(is_on_path, observed.findings)
        to_fix = [*observed.changes, *on_path][: worth_fixing.MOST_FINDINGS]
    else:
        to_fix = worth_fixing.select(diagnosis, [*observed.changes, *observed.findings])
    return conclude(bundle, observed, diagnosis, to_fix)


def choose_hypothesis(decision: Decision) -> str:
    """Return the ID of the hypothesis to report for standalone files.

    The ID is "pasted_crash" if the top finding is a crash. Otherwise, it is "collect_more", which
    asks the user for more evidence.
    """
    crashed = any(finding.kind == "panic" for finding in decision.listed[:1])
    return (StandaloneHypothesis.CRASH if crashed else StandaloneHypothesis.COLLECT_MORE).value


def _classified(diagnosis: Diagnosis) -> Diagnosis:
    """Derive the category from the function names in the stack, because there is no symptom."""
    if diagnosis.code is None:
        return diagnosis
    ours = [frame.function for frame in diagnosis.code.frames if frame.function.startswith(MODULE)]
    shown = (name for function in ours for name, words in _PATHS.items() if words.search(function))
    component = diagnosis.component if ours else "none"
    return replace(diagnosis, category=next(shown, ABSTAIN), component=component)


def understood(bundle: Bundle, findings: Sequence[Finding]) -> list[Finding]:
    """Return the findings from standalone files, sorted by relevance.

    Raises:
        UsageError: None of the files contains data in a known format.
    """
    lines = lines_read(bundle)
    nothing = lines.total() == lines[UNKNOWN] and not (findings or profile_count(bundle))
    if nothing and not (bundle.budget.left_out or bundle.execution_traces or bundle.scrapes):
        raise UsageError(
            f"The input has {counted(lines.total(), 'line')}, but none in a known format. Pass "
            f"{KINDS}."
        )
    findings = [_of_one_process(f) if f.kind == "panic" else f for f in findings]
    # A user who provides a heap profile usually wants to see live memory before allocations.
    return ranked(findings, lead=next((f for f in findings if f.kind == "heap"), None))


def is_on_path(finding: Finding) -> bool:
    """Return whether a finding describes a wait that was measured in an execution trace."""
    return any(isinstance(fact, OnPath) for fact in finding.facts)


def _of_one_process(crash: Finding) -> Finding:
    """Remove the nodes from a crash, and make it the cause if it is in the program's own code."""
    facts = msgspec.structs.replace(crash.facts[0], nodes=()), *crash.facts[1:]
    return replace(crash, facts=facts, proof=Proof.FIRM if crash.frame.own else Proof.NONE)


def lines_read(bundle: Bundle) -> Counter[str]:
    """Count how many input lines have each format, such as log entry or stack trace.

    Blank lines are not counted.
    """

    def count() -> Counter[str]:
        kinds = Counter(dict.fromkeys((LOG, STACK, TABLE, BENCHMARK, UNKNOWN), 0))
        for file in bundle.texts:
            in_stacks = traces.read(bundle, file).lines
            in_table = profiles.table(bundle, file).lines
            for number, line in islice(bundle.lines(file), traces.MAX_PARSED_LINES):
                if number in in_stacks or number in in_table:
                    kinds[STACK if number in in_stacks else TABLE] += 1
                elif text := unwrap(line).text.strip(b" \t\r`"):
                    entry = log_entries.parse(text)
                    kind = LOG if entry.level or entry.stamp else UNKNOWN
                    kinds[BENCHMARK if _BENCHMARK_RESULT.match(text) else kind] += 1
        return +kinds

    return bundle.once("lines read", count)


def only_searched(bundle: Bundle) -> bool:
    """Return whether any text file is too long to be parsed completely.

    Lines beyond ``MAX_PARSED_LINES`` are only searched for known patterns.
    """
    return any(
        any(islice(bundle.lines(file), traces.MAX_PARSED_LINES, None)) for file in bundle.texts
    )


def profile_count(bundle: Bundle) -> int:
    """Return the number of binary profiles."""
    return sum(file.startswith("pprof/") for file in bundle.files)


def program_of(bundle: Bundle, findings: Sequence[Finding]) -> str:
    """Return the program that wrote the files: WuKongIM "main", WuKongIM "v2", or "other"."""
    functions = " ".join(frame.function for finding in findings for frame in finding.frames)
    texts = [functions, *(bundle.read_text(file, _START) or "" for file in bundle.texts[:20])]
    known = (name for name, signs in _PROGRAMS.items() if any(map(signs.search, texts)))
    return next(known, "other")

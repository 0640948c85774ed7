"""Compares the cost per message of two revisions of the servers.

Their runs alternate, so that other load on the machine affects both alike. Only costs decide, since
they vary little between runs; latency and rate are shown, too.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from statistics import mean
from typing import Any, Literal

import msgspec
from msgspec.structs import replace

from wktriage.bundle.readers.jsonl import number
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.core.model import SignalSet
from wktriage.diagnosis import signals
from wktriage.diagnosis.code import costs
from wktriage.diagnosis.document import Kind
from wktriage.diagnosis.text import show
from wktriage.experiment.bench import Bench
from wktriage.experiment.case import Answer, Case, Run, find_or_create
from wktriage.experiment.evaluation import Comparison, compare, known
from wktriage.experiment.options import Options
from wktriage.experiment.registration import MinEffect
from wktriage.experiment.runner import Due
from wktriage.profiles.stacks import MODULE
from wktriage.report import rendering
from wktriage.request import code as codes

ANSWER = "regress.json"
REPEATS, MOST_REPEATS = 3, 5
"""Runs per side, and the maximum if these don't decide."""
ALPHA = 0.101
"""Significance level at which three runs per side can decide: 1 of 10 results may be chance."""
COST_EFFECT, CPU_EFFECT, TIME_EFFECT = 0.02, 0.03, 0.1
"""Smallest changes that count. Between equal runs, allocations and bytes sent vary by 1 %, CPU time
by 4 %, and other times by far more."""
WINDOW = {"scenario": "smoke-default", "duration": 30, "connect_rate": 100, "mode": "clean"}

FULL = 0.95
"""CPU utilisation above which a host counts as full. Batches grow then, which lowers the cost per
message by up to a quarter."""

DECIDING = ("cost_cpu", "cost_allocations", "cost_allocated", "cost_calls", "cost_sent")
WEAK = ("cost_written", "cost_commits", "cost_collections")
"""Costs that fall on a busy machine because batches grow. They are shown, but don't decide."""
TIMES = ("send_server_latency_mean", "sent_rate")
CPU = "cost_cpu"
PROFILES: Mapping[str, Kind] = {
    CPU: "cpu",
    "cost_allocations": "allocations",
    "cost_allocated": "allocated_bytes",
}
"""The profile that attributes a cost to functions, and its sample type."""
FUNCTIONS = 3
CERTAIN = 5.0
"""Smallest change of a function's share of the CPU time that counts, in standard errors. The
largest among the 1000 functions of equal runs was 4."""
SAMPLE_NS = 10_000_000
"""CPU time that one sample of a Go profile stands for."""

Change = Literal["worse", "better", "same", "unclear"]
MOVED: tuple[Change, ...] = ("worse", "better")
Runs = list[tuple[Run, SignalSet]]
"""Runs with their signals."""


class Row(msgspec.Struct, frozen=True):
    """One signal of both revisions, with the functions that contributed most to the change.

    ``least`` is the smallest change in the confidence interval, as a share.
    """

    signal: str
    title: str
    change: Change
    base: str
    head: str
    difference: str
    interval: str
    least: float = 0.0
    functions: tuple[str, ...] = ()


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Find or create the case of a comparison; ``dry`` creates none. Raises UsageError."""
    if options.base is None or options.head is None:
        raise UsageError("give the revisions to compare: -e base=<ref> -e head=<ref>")
    base, head = bench.code(options.base), bench.code(options.head)
    request = {
        "program": "regress",
        "base": base.commit,
        "head": head.commit,
        "build": codes.digest(head.command),
        "run": {**WINDOW, **options.load},
    }
    question = f"Is {options.head} worse than {options.base}?"
    return find_or_create(Path(options.cases_dir), options.case, request, question, dry=dry)


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next run, or the result. Raises BuildError."""
    base, head = (str(case.document.request[side]) for side in ("base", "head"))
    if not git.code_differs(Path(bench.code(head).repository), base, head):
        return Answer("same", "Only documentation differs, so nothing was run.")
    if not case.document.runs:
        for ref in (base, head):
            case.keep(*bench.build(ref))
    runs = counted(case, bench)
    sides = {side: runs[side] for side in ("base", "head")}
    repeats = options.repeats or REPEATS
    done = {side: len(runs) for side, runs in sides.items()}
    if min(done.values()) >= repeats:
        rows = [row for name in (*DECIDING, *WEAK, *TIMES) if (row := _row(name, sides, bench))]
        answer = _answer(rows)
        if answer.outcome != "unclear" or min(done.values()) >= max(repeats, MOST_REPEATS):
            return _kept(case, rows, answer)
    if len(case.document.runs) >= 3 * max(repeats, MOST_REPEATS):
        why = "Too many runs can't be used: the host had no CPU left, or costs were not measured."
        return Answer("unclear", why)
    # Alternate which side runs first, so that a drift of the machine affects both alike.
    order = ("base", "head") if min(done.values()) % 2 == 0 else ("head", "base")
    side = min(order, key=lambda name: done[name])
    ref = {"base": base, "head": head}[side]
    values = {**WINDOW, **options.run, codes.CODE: ref}
    tried = sum(run.what.startswith(side) for run in case.document.runs)
    last = next((run for run in reversed(case.document.runs) if run.what.startswith(side)), None)
    unused = last is not None and last not in [run for run, _ in runs[side]]
    why = " (replaces one on a full host or without costs)" if unused else ""
    return Due(f"{side} run {tried + 1}, {ref[:12]}{why}", bench.named(values))


def counted(case: Case, bench: Bench) -> Mapping[str, Runs]:
    """Return the usable runs with their signals, by the first word of their purpose.

    Runs on a host that was full, or may have been, are used only if there are no others.
    """
    seen = [(run, signals.compute(run.bundle.open(bench.runs_dir))) for run in case.document.runs]
    costs = [(run, found) for run, found in seen if found.value("cost_cpu") is not None]
    free = [(run, found) for run, found in costs if full(found) is False]
    sides: defaultdict[str, Runs] = defaultdict(list)
    for run, found in free or costs:
        sides[run.what.split()[0]].append((run, found))
    return sides


def full(seen: SignalSet) -> bool | None:
    """Return whether a run's host had no CPU left; None if that was not measured."""
    busy = number(seen.value("host_cpu_busy"))
    return None if busy is None else busy > FULL


def least_effect(name: str) -> float:
    """Return the smallest change of a signal that matters, as a share."""
    return TIME_EFFECT if name in TIMES else CPU_EFFECT if name == CPU else COST_EFFECT


def changed(
    name: str, base: Sequence[float], head: Sequence[float], least: float | None = None
) -> tuple[Comparison, Change]:
    """Compare one signal of both revisions, with one value per run.

    ``least`` is the smallest change that counts, as a share; by default that of the signal.
    """
    effect = MinEffect(least or least_effect(name), relative=True)
    compared = compare(name, base, head, effect, ALPHA)
    worse, better = ("less", "more") if name == "sent_rate" else ("more", "less")
    changes: Mapping[str, Change] = {worse: "worse", better: "better", "same": "same"}
    return compared, changes.get(compared.change(), "unclear")


def outcome_of(changes: Collection[Change]) -> Change:
    """Return the result for several costs. One that got worse outweighs those that got better."""
    if set(changes) == {"same"}:
        return "same"
    return next((change for change in MOVED if change in changes), "unclear")


def _row(name: str, sides: Mapping[str, Runs], bench: Bench) -> Row | None:
    base, head = (known([number(seen.value(name)) for _, seen in runs]) for runs in sides.values())
    if not base or not head:
        return None
    compared, change = changed(name, base, head)
    entry = signals.catalogue()[name]
    title = entry["title"]
    if name == CPU and change not in MOVED:
        profiles = [[_samples(run, CPU, bench) for run, _ in runs] for runs in sides.values()]
        relative = at_equal_speed(*profiles)
        even = [[mean(base) * value for value in side] for side in relative or ()]
        # A function that takes less may have left its work to many others, so only more counts.
        if even and changed(name, even[0], even[1], COST_EFFECT)[1] == "worse":
            base, head = even
            compared, change = changed(name, base, head, COST_EFFECT)
            title = f"{title}, at the same speed of the machine"
    before, after = (show(mean(side), entry["unit"]) for side in (base, head))
    low, high = compared.low, compared.high
    between = "unknown" if low is None else f"{compared.amount(low)} to {compared.amount(high)}"
    least = min(abs(low or 0.0), abs(high or 0.0)) if change in MOVED else 0.0
    functions = _functions(name, sides, bench) if change in MOVED and name in PROFILES else ()
    return Row(
        name,
        title,
        change,
        before,
        after,
        compared.amount(compared.shift),
        between,
        least,
        functions,
    )


def at_equal_speed(
    base: Sequence[Counter[str]], head: Sequence[Counter[str]]
) -> list[list[float]] | None:
    """Return the CPU time of each run relative to functions that didn't change.

    Each run is given as its samples by function. The CPU time of equal runs differs by up to 5 %,
    because programs on neighbouring cores slow each other down. That affects all functions alike,
    so their shares of it differ far less. None if no function changed, or if most did.
    """
    before, after = (sum(side, Counter[str]()) for side in (base, head))
    if not all(run.total() for run in (*base, *head)):
        return None

    def moved(function: str) -> bool:
        shares = [[run[function] / run.total() for run in side] for side in (base, head)]
        apart = max(shares[0]) < min(shares[1]) or max(shares[1]) < min(shares[0])
        whole = (before[function] + after[function]) / (before.total() + after.total())
        error = math.sqrt(whole * (1 / before.total() + 1 / after.total()))
        change = before[function] / before.total() - after[function] / after.total()
        return apart and abs(change) > CERTAIN * error

    changing = [f for f in before | after if f.startswith(MODULE) and moved(f)]
    same = [[1 - sum(run[f] for f in changing) / run.total() for run in s] for s in (base, head)]
    if not changing or min(map(min, same)) < 0.5:
        return None
    return [[mean(same[0]) / share for share in side] for side in same]


def _functions(name: str, sides: Mapping[str, Runs], bench: Bench) -> tuple[str, ...]:
    """Return the functions whose cost per message changed most, each with its change."""
    grown: defaultdict[str, float] = defaultdict(float)
    for side, sign in (("head", 1), ("base", -1)):
        costs = [(run, number(seen.value(name))) for run, seen in sides[side]]
        measured = [(run, cost) for run, cost in costs if cost is not None]
        for run, cost in measured:
            samples = _samples(run, name, bench)
            for function, weight in samples.items():
                grown[function] += sign * weight / samples.total() * cost / len(measured)
    unit = signals.catalogue()[name]["unit"]
    top = sorted(grown, key=lambda f: (-abs(grown[f]), f))[:FUNCTIONS]
    return tuple(
        f"{f.removeprefix(MODULE)} {'+' * (grown[f] > 0)}{show(grown[f], unit)}" for f in top
    )


def _samples(run: Run, cost: str, bench: Bench) -> Counter[str]:
    """Return what the profiles of all nodes of a run attribute to each function."""
    profiles = costs.read(run.bundle.open(bench.runs_dir))[PROFILES[cost]]
    used = {name: consumer.value for name, consumer in profiles.functions.items()}
    used["runtime and libraries"] = sum(profiles.totals.values()) - sum(used.values())
    return +Counter({f: round(v / (SAMPLE_NS if cost == CPU else 1)) for f, v in used.items()})


def _answer(rows: Sequence[Row]) -> Answer:
    """Return the answer. Costs decide it; latency and rate only add to its text."""
    outcome = outcome_of([row.change for row in rows if row.signal in DECIDING])
    moved = "; ".join(f"{row.title} {row.difference}" for row in rows if row.change == outcome)
    why = {
        "worse": f"Head costs more: {moved}.",
        "better": f"Head costs less: {moved}.",
        "same": f"No cost changed by {COST_EFFECT:.0%} or more (CPU time: {CPU_EFFECT:.0%}).",
        "unclear": "These runs are too noisy to tell.",
    }
    return Answer(outcome, why[outcome])


def _kept(case: Case, rows: Sequence[Row], answer: Answer) -> Answer:
    """Write the answer to regress.json, and to comment.md for a pull request."""
    document: dict[str, Any] = {"schema_version": 1, **case.document.request, "rows": rows}
    document |= {"outcome": answer.outcome, "why": answer.why}
    case.keep(ANSWER, msgspec.json.format(msgspec.json.encode(document), indent=2))
    base, head = (str(case.document.request[side])[:12] for side in ("base", "head"))
    comment = (
        rendering.templates("md")
        .get_template("comment.md.j2")
        .render(
            answer=answer, rows=rows, weak=WEAK, base=base, head=head, runs=len(case.document.runs)
        )
    )
    case.keep("comment.md", comment.encode())
    return replace(answer, next=(f"comment: {case.evidence('comment.md')}",))

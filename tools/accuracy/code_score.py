"""Measures how often a verdict names the right function.

    python -m tools.accuracy.code_score FOLDER  # with labels.jsonl, and BUNDLE.tar.xz for each row

docs/measurements/code_score.md has its results, and says how to get those recordings from git.

In a label, ``functions`` lists the functions that contain the defect or were changed by its fix. If
the list is empty, the verdict must not blame any code. The column "place" is their rank in
``code_locations``, and "finding" is their rank among the cause and the findings. The exit code is 1
if that rank exceeds the label's optional ``within``. For comparison, the table shows the function
that ``go tool pprof -top`` lists first.

If the labels name a ``reference``, each run is compared with it, as ``classify --reference`` does.
The first changed function must then be in ``functions``. If that list is empty, no function may
have changed. With ``within``, which is used for real commits, any of that many changed functions or
their direct caller may match. For comparison, the table shows what a simple two-proportion test
finds in CPU time and bytes. A run can also be a directory, given by its path relative to FOLDER.
"""

from __future__ import annotations

import math
import time
from collections import Counter, defaultdict
from collections.abc import Sequence
from itertools import chain, pairwise
from pathlib import Path
from statistics import NormalDist, median

import click
import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.document import CodeLocation, Verdict
from wktriage.diagnosis.findings import summary
from wktriage.diagnosis.findings.evidence import ProfileKind, usage
from wktriage.diagnosis.text import LIKELY, confidence_word
from wktriage.importers.archive import opened
from wktriage.incidents import labels
from wktriage.profiles.changes import ALPHA, Sampled
from wktriage.profiles.stacks import frame
from wktriage.verdict import queries
from wktriage.verdict.changes import short
from wktriage.verdict.classification import analyze


class Answer(msgspec.Struct, frozen=True):
    """What is needed of a label. That of a planted ``defect`` may have no category."""

    bundle: str
    label: str | None = None
    also_ok: tuple[str, ...] = ()
    title: str | None = None
    defect: str | None = None
    functions: tuple[str, ...] = ()
    error: str | None = None
    within: int | None = None
    reference: str | None = None


def answered(verdict: Verdict) -> list[CodeLocation]:
    """Return the cause in the code, if there is one, and then the findings."""
    places = verdict["code_locations"]
    found = [places[n] for n in queries.by_position(verdict)]
    return [p for p in places if p["is_cause"]] + [p for p in found if not p["is_cause"]]


def rank(places: Sequence[CodeLocation], label: labels.Label | Answer) -> int | None:
    """Return the position (from 1) of the first place that the label has, or None."""
    wanted = {frame(name, "", 0).declaration for name in label.functions}
    for position, place in enumerate(places, 1):
        if frame(place["function"], "", 0).declaration in wanted:
            return position
        if label.error and label.error in (place["error"] or ""):
            return position
    return None


def pprof_top(bundle: Bundle) -> str:
    """Return the function with most CPU time of its own on all nodes, or "-"."""
    flat: Counter[str] = Counter()
    sources = usage(bundle)["cpu"].sources.values()
    for stack in (stack for source in sources for stack in source.profile.stacks):
        flat.update({innermost.name: round(stack.value) for innermost in stack.frames[:1]})
    return next((name for name, _ in flat.most_common(1)), "-")


def plain_test(before: Bundle, now: Bundle) -> list[str]:
    """Return the functions whose share of the samples differs, with Bonferroni's correction.

    The largest z comes first, and of equal ones the deepest function.
    """
    found: list[tuple[float, int, str]] = []
    kinds: tuple[ProfileKind, ...] = ("cpu", "allocated_bytes")
    for kind in kinds:
        sides = [
            summary.summarize(run).profiles.get(kind, Sampled((), 1)).costs for run in (before, now)
        ]
        if not all(sides):
            continue
        unit = median(cost.variance / cost.value for cost in chain(*sides) if cost.value)
        counts: dict[str, list[float]] = defaultdict(lambda: [0.0, 0.0])
        depths: dict[str, int] = {}
        for side, costs in enumerate(sides):
            for cost in costs:
                for depth, function in enumerate(cost.calls[:-1]):
                    counts[function][side] += cost.value / unit
                    depths[function] = depth
        one, other = (sum(cost.value for cost in costs) / unit for costs in sides)
        least = NormalDist().inv_cdf(1 - ALPHA / 2 / len(counts))
        for function, (a, b) in counts.items():
            share = (a + b) / (one + other)
            error = math.sqrt(share * (1 - share) * (1 / one + 1 / other))
            if error and (z := abs(b / other - a / one) / error) > least:
                found.append((z, depths[function], function))
    return list(dict.fromkeys(function for _, _, function in sorted(found, reverse=True)))


def callees_of(*runs: Bundle) -> dict[str, set[str]]:
    """Return the functions that each function calls directly in the profiles of these runs."""
    callees = defaultdict(set)
    for run in runs:
        for cost in chain(*(profile.costs for profile in summary.summarize(run).profiles.values())):
            for caller, callee in pairwise(cost.calls):
                callees[caller].add(callee)
    return callees


def score_pairs(directory: Path, answers: Sequence[Answer]) -> bool:
    """Print a row for each run beside its reference; return whether all got their answers."""
    right: Counter[str] = Counter()
    print("| run | reference | what | ours: first | place | plain test: first | place |")
    print("| --- " * 7 + "|")
    for label in answers:
        runs = (_run(directory, name) for name in (label.reference or "", label.bundle))
        with opened(next(runs)) as one, opened(next(runs)) as other:
            before, now = Bundle.open(one), Bundle.open(other)
            verdict, plain = analyze(now, before), plain_test(before, now)
            callees = callees_of(before, now)
        ours = list(dict.fromkeys(each["function"] for each in verdict["changes"]["functions"]))
        wanted = {frame(name, "", 0).declaration for name in label.functions}
        if label.within:
            wanted |= {callee for name in wanted for callee in callees[name]}
        cells = [label.bundle, label.reference or "", label.defect or "equal builds"]
        for method, named in (("ours", ours), ("the plain test", plain)):
            place = next((n for n, name in enumerate(named, 1) if name in wanted), None)
            right[method] += (place or math.inf) <= (label.within or 1) if wanted else not named
            cells += [f"`{short(named[0])}`" if named else "-", f"{place or '-'} of {len(named)}"]
        print(f"| {' | '.join(cells)} |")
    print(f"\nRight, of {len(answers)}: " + "; ".join(f"{who} {n}" for who, n in right.items()))
    return right["ours"] == len(answers)


def _run(directory: Path, name: str) -> Path:
    return directory / (name if (directory / name).exists() else f"{name}.tar.xz")


@click.command(help=__doc__)
@click.argument("directory", type=click.Path(exists=True, file_okay=False, path_type=Path))
def main(directory: Path) -> None:
    """Print a row for each run, and the totals."""
    answers = msgspec.json.Decoder(Answer).decode_lines((directory / labels.LABELS).read_bytes())
    if any(label.reference for label in answers):
        raise click.exceptions.Exit(0 if score_pairs(directory, answers) else 1)
    totals: Counter[str] = Counter()
    slowest = 0.0
    print("| run | what | host CPU | verdict | named | place | finding | pprof -top |")
    print("| --- " * 8 + "|")
    for label in answers:
        with opened(_run(directory, label.bundle)) as folder:
            began, bundle = time.process_time(), Bundle.open(folder)
            verdict = analyze(bundle)
            slowest, top = max(slowest, time.process_time() - began), pprof_top(bundle)
        places, busy = verdict["code_locations"], verdict["signals"]["host_cpu_busy"]["value"]
        position, accused = rank(places, label), any(place["is_cause"] for place in places)
        found, category = rank(answered(verdict), label), verdict["category"]
        cause = "code" if accused else category
        right = (
            position == 1
            if accused
            else cause in ("healthy", *label.also_ok) or not label.functions
        )
        totals.update(
            {
                "runs": 1,
                "first": int(position == 1),
                "among the first three": int(position in (1, 2, 3)),
                "among the first three of its kind": int(position is not None),
                "the cause or the first finding": int(found == 1),
                "among the first three findings": int(found in (1, 2, 3)),
                "not within its label's limit": int(
                    label.within is not None and (found is None or found > label.within)
                ),
                "findings": len(verdict["findings"]),
                "another category than labelled": int(
                    bool(label.label) and category not in (label.label, *label.also_ok)
                ),
                "code accused": int(accused),
                "code accused without a defect": int(
                    accused and not (label.functions or label.error)
                ),
                "another cause called likely": int(not right and verdict["confidence"] >= LIKELY),
            }
        )
        named = [
            f"`{p['function'].rpartition('/')[2] or p['error']}`, {p['kind'].replace('_', ' ')}"
            for p in places
        ]
        print(
            f"| {label.bundle} | {label.title or label.defect} "
            f"| {f'{busy:.0%}' if busy else 'unknown'} "
            f"| {cause.replace('_', ' ')}, {confidence_word(verdict['confidence'])} "
            f"| {named[position - 1] if position else '-'} | {position or '-'} "
            f"| {found or '-'} of {len(verdict['findings'])} | `{top}` |"
        )
    print("\n" + "; ".join(f"{what}: {count}" for what, count in totals.items()))
    print(f"The slowest verdict took {slowest:.1f} s of CPU time.")
    if totals["not within its label's limit"]:
        raise click.exceptions.Exit(1)


if __name__ == "__main__":
    main()

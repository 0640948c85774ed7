"""Writes the reports of a case (case.html and case.md), and links run reports to the case.

The results of an experiment stay hidden until all its runs have finished.
"""

from __future__ import annotations

import math
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from statistics import median
from typing import Any

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.case import capacity, history
from wktriage.case.document import LIMITS, WEAK, Answer, experiment_series
from wktriage.case.registration import BundleRef, Registration, Side
from wktriage.case.results import Effect, known
from wktriage.case.store import Case, readable
from wktriage.core import commands, json_files, private_files
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.decision.breakdown import STAGES
from wktriage.diagnosis.signals import catalogue, title
from wktriage.diagnosis.text import show
from wktriage.report import CaseLink, rendering, write_all, written_here
from wktriage.report.cases import comment, growth
from wktriage.report.cases.case_text import (
    MEANS,
    UNTRUSTED_WARNING,
    experiment_status,
    method,
    next_steps,
    state,
    status,
    steps,
)
from wktriage.verdict.classification import analyze

MARGIN_PERCENT = 6.0
"""Free space at each end of a scale in percent, so that no point touches the edge."""

GOOD = ("supported", "verified", "same", "better", "as_expected", "healthy", "maximum_carried")
BAD = ("refuted", "not_verified", "worse", "grows", "isolated", "named", "nothing_carried")
TONES = dict.fromkeys(GOOD, "supported") | dict.fromkeys(BAD, "bad")
"""The CSS classes of the outcomes that are green and red. All others are amber."""


def write(case: Case) -> Path:
    """Write case.html and case.md to the case's directory, and return the path of case.html."""
    style, style_hash = rendering.assets("report.css", "case.css")
    answer = _answer(case)
    shown = {
        "c": case.document,
        "status": status(case),
        "answer": answer,
        "state": state(answer.outcome),
        "tone": TONES.get(answer.outcome, "open"),
        "means": MEANS,
        "foreign": UNTRUSTED_WARNING,
        "median": median,
        "show": show,
        "experiments": [_drawn(case, number + 1) for number in range(len(case.experiments))],
        "runs": steps(case.document),
        "method": lambda comparison: method(case.document, comparison),
        "Side": Side,
        "href": lambda run: _href(case, run.bundle),
        "difference": comment.PAGE if written_here(case.evidence(comment.PAGE)) else None,
        "g": growth.variables(case),
        "style": style,
        "style_hash": style_hash,
        "capacity": _capacity(case),
        **_revisions(case),
    }
    for kind in ("html", "md"):
        text = rendering.templates(kind).get_template(f"case.{kind}.j2").render(shown)
        path = case.directory / f"case.{kind}"
        case.write(path, text.encode("utf-8", "backslashreplace"))
    return case.directory / "case.html"


def _answer(case: Case) -> Answer:
    """Return the newest answer of a case with a next step, or else the case's progress."""
    document = case.document
    answer = document.verification or document.answer or _of_experiments(case)
    eligible = document.eligibility and all(each.met for each in document.eligibility)
    if eligible and not document.verification:
        verify = commands.line("wktriage", "verify-fix", case=case.id)
        return replace(answer, next=("Fix the code. Then verify the fix:",), command=verify)
    done = answer.outcome in ("same", "better", "as_expected", "healthy")
    return replace(answer, next=next_steps(answer) or ("No action is needed.",) * done)


def _of_experiments(case: Case) -> Answer:
    """Build a case's answer from the last experiment that supported its hypothesis.

    If no hypothesis was supported, the most recent experiment is used.
    """
    numbered = [(experiment_status(case, n), each) for n, each in enumerate(case.experiments, 1)]
    if not numbered:
        return Answer(status(case), "There is no answer yet.")
    outcome, last = ([each for each in numbered if each[0] == "supported"] or numbered)[-1]
    why = last.stopped or (last.final_evaluation.why if last.final_evaluation else "")
    means = MEANS.get(outcome, "There is no answer yet.")
    return Answer(outcome, f"{means} It tested {last.registration.variable}. {why}")


def _drawn(case: Case, number: int) -> dict[str, Any]:
    """Return the template variables of an experiment."""
    experiment = case.experiments[number - 1]
    evaluation = experiment.final_evaluation
    comparisons = evaluation.comparisons if evaluation else ()
    values = {side: zip(*(getattr(c, side) for c in comparisons), strict=True) for side in Side}
    return {
        "number": number,
        "experiment": experiment,
        "outcome": experiment_status(case, number),
        "runs": [
            (trial, side, run, () if trial.excluded else next(values[side], ()))
            for trial in case.document.series(experiment_series(number)).trials
            for side, run in trial.by_side
        ],
        "plots": [_plot(experiment.registration, each) for each in comparisons],
    }


@dataclass(frozen=True)
class EffectAxis:
    """An axis that maps values to a percentage of the plot's width."""

    low: float
    high: float

    @classmethod
    def covering(cls, values: Sequence[float]) -> EffectAxis:
        """Create an axis that spans from the smallest to the largest of ``values``.

        If all values are equal, the axis is widened so that its length is not zero.
        """
        low, high = min(values), max(values)
        room = 0.0 if low < high else abs(low) * 0.1 or 1.0
        return cls(low - room, high + room)

    def at(self, value: float) -> float:
        """Return the position of a value as a percentage of the plot's width."""
        share = (value - self.low) / (self.high - self.low)
        return round(MARGIN_PERCENT + share * (100 - 2 * MARGIN_PERCENT), 2)

    def ticks(self, most: int = 5) -> list[float]:
        """Return evenly spaced round numbers to label the axis, such as ``[0, 20, 40, 60]``.

        ``most`` is the maximum number of intervals between the labels.
        """
        least = (self.high - self.low) / most
        power = 10.0 ** math.floor(math.log10(least))
        step = next(power * n for n in (1, 2, 5, 10) if power * n >= least)
        first, last = math.ceil(self.low / step - 1e-9), math.floor(self.high / step + 1e-9)
        return [n * step for n in range(first, last + 1)]


def _plot(registration: Registration, comparison: Effect) -> dict[str, Any]:
    """Return the plot of a signal: the values of both sides, and the interval of the change."""
    signal = re.escape(comparison.signal)
    named = re.search(rf"\b{signal}\s*[<>]=?\s*(-?\d[\d.eE+-]*)", registration.expected)
    expected = [float(named[1])] if named else []
    sides = {side: known(getattr(comparison, side)) for side in Side}
    values = [value for side in sides.values() for value in side]
    low, high, percent = comparison.low, comparison.high, 100 if comparison.relative else 1
    room = 1.6 * max(comparison.min_effect, comparison.noise_floor or 0.0)
    return {
        "c": comparison,
        "title": title(comparison.signal),
        "sides": sides,
        "expected": expected,
        "values": EffectAxis.covering([*values, *expected]) if values else None,
        "percent": percent,
        "changes": None
        if low is None or high is None
        else EffectAxis.covering([percent * size for size in (low, high, -room, room, 0.0)]),
    }


def _revisions(case: Case) -> dict[str, Any]:
    """Return the template variables of a history: its rows, and a plot for each signal."""
    kept = history.read(case)
    bundles = {bundle.bundle_id: bundle for bundle in case.bundles()}
    places = {row.commit: place for place, row in enumerate(kept.rows)}
    courses = []
    for name in (*LIMITS, *WEAK):
        values = [row.values.get(name) for row in kept.rows]
        if not known(values):
            continue
        jumps = {places[c.commit]: c.share for c in kept.changes if c.signal == name}
        levels = [
            (begin, end, median(known(values[begin:end])), jumps.get(begin))
            for begin, end in pairwise([0, *jumps, len(values)])
        ]
        courses.append(
            {
                "signal": name,
                "title": title(name),
                "weak": name in WEAK,
                "values": values,
                "levels": levels,
                "unit": catalogue()[name]["unit"],
                # At least 5 % each way, so that noise does not look like a change.
                "up": EffectAxis.covering(
                    [*known(values), *(levels[0][2] * n for n in (0.95, 1.05))]
                ),
            }
        )
    return {
        "revisions": [(r, r.bundle and _href(case, bundles[r.bundle])) for r in kept.rows],
        "across": EffectAxis(-0.5, len(kept.rows) - 0.5),
        "courses": courses,
    }


def _capacity(case: Case) -> dict[str, Any] | None:
    """Return the template variables of a capacity search. Latencies are on a logarithmic scale."""
    found = case.read_evidence(capacity.NAME, capacity.Capacity)
    if found is None or not found.points:
        return None
    points = sorted(found.points, key=lambda point: (point.rate, point.clean))
    across, limit = EffectAxis.covering([0.0, points[-1].rate]), math.log10(found.p99)
    latencies = [math.log10(p.p99) if p.p99 and p.p99 > 0 else None for p in points]
    up = EffectAxis.covering([limit - 0.3, limit + 0.3, *known(latencies)])
    round_times = (n * 10.0**power for power in range(-4, 3) for n in (1, 2, 5))
    return {
        "found": found,
        "points": points,
        "across": across,
        "rate_ticks": [(rate, show(rate, "1/s")) for rate in across.ticks(4)],
        "up": up,
        "limit": limit,
        "latencies": latencies,
        "latency_ticks": [
            (math.log10(t), show(t, "s")) for t in round_times if up.low <= math.log10(t) <= up.high
        ],
        "stages": STAGES,
        "longest": max(sum(point.stages.values()) for point in points),
        "links": {bundle.bundle_id: _href(case, bundle) for bundle in case.bundles()},
    }


def _href(case: Case, bundle: BundleRef) -> str | None:
    page = Path(bundle.path, "report.html")
    return os.path.relpath(page, case.directory.resolve()) if written_here(page) else None


# -- links from a bundle's report to its cases ----------------------------------------------------


def links(bundle: Path, runs_dir: Path, cases_dir: Path | None = None) -> list[CaseLink]:
    """Return links to the cases that use a bundle. The newest case comes first.

    The cases are read from ``cases_dir``, which defaults to the ``cases`` directory next to
    ``runs_dir``. A case is skipped if it is unreadable or if its HTML report was created elsewhere.

    A bundle outside ``runs_dir`` is not one of the user's own runs, so it gets no links.
    """
    if not verdict_files.is_ours(bundle, runs_dir):
        return []
    found = []
    for case in readable(cases_dir or runs_dir.resolve().parent / "cases"):
        uses = bundle.name in {b.bundle_id for b in case.bundles()}
        if uses and written_here(case.directory / "case.html"):
            page = os.path.relpath(case.directory.resolve() / "case.html", bundle.resolve())
            found.append(CaseLink(case.id, page, status(case), case.document.question))
    return found


def link(case: Case, bundle: Path, runs_dir: Path) -> None:
    """Regenerate the reports of a run so that they link to the cases that use the run.

    The function does nothing if the run is outside ``runs_dir`` or has no HTML report. It also does
    nothing if the stored verdict is outdated, because the new reports would then disagree with
    verdict.json.
    """
    if not verdict_files.is_ours(bundle, runs_dir) or not (bundle / "report.html").is_file():
        return
    opened = Bundle.open(bundle)
    verdict = analyze(opened)
    written = private_files.read(bundle / verdict_files.NAME, json_files.CAP)
    if written == verdict_files.dump(verdict):
        write_all(opened, verdict, bundle, links(bundle, runs_dir, case.directory.parent))

"""Measures how the costs of a build grow with the workload size, such as the number of users.

The build runs at several sizes, and a growth curve is fitted to each cost. A later run at a larger
size tests whether the curve predicts the cost correctly.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from wktriage.bundle import counts
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.case.document import SHORT, UNSEEN_SERIES, Answer, Growth, GrowthTest, Rules, Run
from wktriage.case.registration import Side
from wktriage.case.results import Outcome
from wktriage.case.store import Case
from wktriage.core.categories import ABSTAIN
from wktriage.core.errors import UsageError
from wktriage.core.times import utc_now
from wktriage.diagnosis import scaling
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.scaling.document import Fit, GrowthEntry, amount
from wktriage.diagnosis.scaling.fit import EXCESS_EXPONENT, Runs
from wktriage.diagnosis.signals.hosts import FULL_CPU_SHARE
from wktriage.diagnosis.text import join, show
from wktriage.request import code as codes
from wktriage.request import workload
from wktriage.request.dimensions import DIMENSIONS, TEST_SIZE_FACTOR, Dimension, run_of
from wktriage.run import baseline
from wktriage.run.bench import Bench
from wktriage.run.verdicts import cached_verdict
from wktriage.trials import validity
from wktriage.trials.engine import Plan

MIN_SIZES = 3
"""The minimum number of sizes for a fit, because any two points lie on a line."""
MIN_SIZE_RATIO = 2
"""The minimum ratio of consecutive sizes. With closer sizes, noise would dominate the exponent."""

UNCLEAR = "unclear"

Values = Callable[[dict[str, Any]], dict[str, Any]]
"""Completes the extra vars of one size with those of the stack and the build."""


@dataclass(frozen=True)
class Ladder:
    """Plans a sequence of runs at increasing workload sizes, to measure how costs grow.

    Attributes:
        case: The case that records the runs.
        bench: The environment in which the runs take place.
        name: The prefix of the ids under which the case records the runs.
        along: The quantity to increase, such as "users".
        planned: The sizes to run. If the cluster fails at one size, smaller sizes may be tried.
        values: A function that adds the stack and build options to the extra vars of a run.
        exactly: Sizes that replace the planned sizes. If set, no other size is ever tried.
        together: Whether the two smallest sizes run in parallel.
    """

    case: Case
    bench: Bench
    name: str
    along: str
    planned: Sequence[int]
    values: Values
    exactly: Sequence[int] = ()
    together: bool = False

    def _series(self, size: int, *, short: bool = False) -> str:
        return f"{self.name}/{size}{SHORT if short else ''}"

    @property
    def _pair(self) -> str:
        return f"{self.name}/together"

    def run(self, size: int, *, short: bool = False) -> Run | None:
        """Return the run with the given workload size, or None if no such run has finished.

        Pass ``short=True`` to get the additional run that has a shorter measurement window.
        """
        series = self.case.document.series
        paired = dict(zip(self.planned, series(self._pair).runs, strict=False))
        if size in paired and not short:
            return paired[size]
        return next(iter(series(self._series(size, short=short)).runs), None)

    def fitted(self, sizes: Sequence[int]) -> list[Run]:
        """Return the finished runs for the given workload sizes.

        If the largest size also had a run with a short window, that run is appended to the list.
        """
        return list(filter(None, (*map(self.run, sizes), self.run(sizes[-1], short=True))))

    def _open(self, run: Run) -> Bundle:
        return run.bundle.unchanged(self.bench.runs_dir)

    def step(self) -> Plan | Answer | tuple[Runs, list[str]]:
        """Plan the run at the next workload size, or return the results if all runs are done.

        Returns:
            A ``Plan`` if another run is needed, or an ``Answer`` if too few runs are usable.
                Otherwise, a tuple of the usable runs and a list of messages that explain why other
                sizes failed.

        Raises:
            TamperedError: The files of an earlier run were replaced or edited.
        """
        if self.together and (plan := self._side_by_side()):
            return plan
        dimension = DIMENSIONS[self.along]
        carried: dict[int, Run] = {}
        failed: dict[int, str] = {}
        while size := self._next(sorted(carried), sorted(failed)):
            if (run := self.run(size)) is None:
                return self._plan(size, list(carried.values()))
            if why := why_unusable(self._open(run)):
                failed[size] = f"With {size} {dimension.items}, {why}"
            else:
                carried[size] = run
        sizes = sorted(carried)
        if len(sizes) < (len(self.exactly) or MIN_SIZES):
            why = f"The cluster sustained the load at too few sizes. {failed[min(failed)]}"
            return self._unclear(self._series(min(failed)), why)
        short = None
        if dimension.has_short_run:
            if (run := self.run(sizes[-1], short=True)) is None:
                return self._plan(sizes[-1], list(carried.values()), short=True)
            short = self._open(run)
            if why := why_unusable(short):
                series = self._series(sizes[-1], short=True)
                return self._unclear(series, f"In the short run, {why}")
        bundles = [self._open(carried[size]) for size in sizes]
        runs = Runs(dimension, sizes, bundles, short, jumps=_had_room(bundles[-1]))
        return runs, list(failed.values())

    def _side_by_side(self) -> Plan | None:
        """Plan to run the two smallest sizes at the same time; None if that was tried already.

        If that trial failed, it is marked as excluded, so that each size gets a run of its own.
        """
        dimension, pair = DIMENSIONS[self.along], self.case.document.series(self._pair)
        if pair.trials or self.run(self.planned[0]):
            if why := next(filter(None, (why_unusable(self._open(r)) for r in pair.runs)), None):
                self.case.amend(pair.counted[0], excluded=f"side by side, {why}")
            return None
        smallest, second = self.planned[:2]
        sides = {Side.CONTROL: smallest, Side.TREATMENT: second}
        left = len(self.planned) - 1 + dimension.has_short_run
        return Plan(
            self._pair,
            f"runs with {smallest} and {second} {dimension.items}, side by side",
            {side: self._values(size) for side, size in sides.items()},
            Rules(varied=dimension.varied),
            left=(left, left),
            purpose=baseline.SCALE,
            reported=False,
        )

    def _values(self, size: int, *, short: bool = False) -> dict[str, Any]:
        return self.values(run_of(self.along, size, self.planned[-1], short=short))

    def _unclear(self, series: str, why: str) -> Answer:
        """Return the answer "unclear", and exclude the failed run so that resuming repeats it."""
        self.case.amend(self.case.document.series(series).counted[0], excluded=why)
        return Answer(UNCLEAR, why)

    def _next(self, carried: Sequence[int], failed: Sequence[int]) -> int | None:
        """Return the next size to run, or None if no size is left.

        ``carried`` lists the sizes that sustained their load, and ``failed`` lists the sizes that
        did not. The planned sizes are used until a size fails. After a failure, smaller sizes are
        tried if the fit still needs more points.
        """
        if not failed:
            return next(iter((self.exactly or self.planned)[len(carried) :]), None)
        if self.exactly or not carried or len(carried) >= MIN_SIZES or failed[0] < carried[-1]:
            return None
        between, below = failed[0] // MIN_SIZE_RATIO, carried[0] // MIN_SIZE_RATIO
        if between >= MIN_SIZE_RATIO * carried[-1]:
            return between
        return below if below >= DIMENSIONS[self.along].least else None

    def _plan(self, size: int, earlier: Sequence[Run], *, short: bool = False) -> Plan:
        dimension = DIMENSIONS[self.along]
        left = 1 if short else max(1, len(self.planned) - len(earlier)) + dimension.has_short_run
        without = counts.read(self._open(earlier[0])) if len(earlier) == MIN_SIZES - 1 else None
        note = f"statement counts are missing, so only profiles are analyzed ({without})"
        return Plan(
            self._series(size, short=short),
            f"run {'the fix ' * bool(self.exactly)}with {size} {dimension.items}"
            + " (a short run without a verdict)" * short,
            {Side.TREATMENT: self._values(size, short=short)},
            Rules(earlier[0].bundle, varied=dimension.varied) if earlier else Rules(),
            left=(left, left),
            purpose=baseline.SCALE,
            introduction=[note] if isinstance(without, str) else (),
            reported=len(earlier) >= MIN_SIZES - 1 and not short,
        )


def why_unusable(bundle: Bundle) -> str | None:
    """Return the reason why a run cannot be used to fit a growth curve, or None if it can.

    The reason is the second half of a sentence. The caller adds a prefix such as "With 1000
    users,".
    """
    verdict = cached_verdict(bundle.root)
    if (short := scaling.shortfall(bundle) or _undelivered(bundle, verdict)) is None:
        invalid_reason = validity.why_invalid(verdict)
        return f"run {bundle.bundle_id} {invalid_reason.text}." if invalid_reason else None
    why = f"{short} ({bundle.bundle_id})."
    # The headline would only say that evidence is missing, which does not explain the shortfall.
    if verdict["category"] == ABSTAIN:
        busy = validity.value(verdict, "host_cpu_busy")
        return why if busy is None else f"{why} The host was {show(busy, 'share')} busy."
    return f"{why} {verdict['headline']}"


def _undelivered(bundle: Bundle, verdict: Verdict) -> str | None:
    """Return a phrase if messages reached under 80 % of their receivers, or else None.

    The verdict can't be asked, since it counts deliveries that are still queued as merely late.
    """
    load = workload.valid(bundle.workload)
    delivered = validity.value(verdict, "deliveries_per_message")
    if delivered is None or len(load) < len(workload.KEYS):
        return None
    persons, groups = load["person_channels"], load["group_channels"]
    due = (persons + groups * (load["group_members"] - 1)) / max(1, persons + groups)
    if delivered >= scaling.MIN_CARRIED_SHARE * due:
        return None
    return f"a message reached {delivered:.3g} of its {due:.3g} receivers"


def _had_room(bundle: Bundle) -> bool:
    """Return whether the host is known to have had CPU left."""
    verdict = cached_verdict(bundle.root)
    busy = validity.value(verdict, "host_cpu_busy")
    return busy is not None and busy < FULL_CPU_SHARE and verdict["category"] != "local_capacity"


def like_control(growth: Growth, bench: Bench, changed: Mapping[str, Any] | None = None) -> Values:
    """Return a function that configures new runs to match an earlier growth measurement.

    The function takes the extra vars for one workload size. It adds the other settings of the
    earlier runs, so that the results are comparable. Use ``changed`` to override some of those
    settings, such as the git revision.
    """
    control = growth.control.unchanged(bench.runs_dir)
    inputs = {**fingerprint_of(control)["inputs"], **(changed or {})}
    return lambda size: {**bench.request(control, inputs, size["duration"]), **size}


def finding(growth: Growth, function: str | None) -> GrowthEntry:
    """Select one of the costs that were found to grow too fast.

    Returns the first finding whose function name or label contains the text in ``function``. If
    ``function`` is None, any finding matches. Raises UsageError if there is no match.
    """
    findings = growth.fit.findings
    for cost in findings:
        if (function or "") in cost.function + cost.label:
            return cost
    names = join([cost.name for cost in findings]) or "none"
    raise UsageError(
        f"This case has no finding {function or 'to test'}. Its findings are: {names}."
    )


def digest(bench: Bench, run: Mapping[str, Any], along: str, planned: Sequence[int]) -> str:
    """Return one hash that covers the inputs of the runs at all planned workload sizes.

    Raises UsageError if the options are invalid for any of the sizes.
    """
    built = not {codes.CODE, codes.COMMAND} & set(run)
    runs = ({**run, **run_of(along, size, planned[-1])} for size in planned)
    return codes.digest("".join(bench.digest(values, built=built) for values in runs))


def test(case: Case, growth: Growth, function: str | None, bench: Bench) -> Plan | GrowthTest:
    """Test whether a cost keeps growing at four times the largest size measured so far.

    The first call saves the predicted cost in the case and returns the ``Plan`` of the test run.
    Call the function again after that run to get the ``GrowthTest`` with the outcome.

    ``function`` selects the finding to test, and defaults to the first finding. Raises UsageError
    if there is no such finding.
    """
    registered, dimension = case.document.growth_test, DIMENSIONS[growth.along]
    if registered is None or (function and finding(growth, function) != registered.finding):
        cost, size = finding(growth, function), TEST_SIZE_FACTOR * growth.fit.sizes[-1]
        registered = GrowthTest(cost, size, dimension.items, cost.at(TEST_SIZE_FACTOR), utc_now())
        case.save(growth_test=registered, eligibility=(), verification=None)
    # The fit alone decides a prediction, so one run can test all its findings.
    if not (trials := case.document.series(UNSEEN_SERIES).counted):
        size_values = run_of(growth.along, registered.size, growth.planned[-1])
        return Plan(
            UNSEEN_SERIES,
            f"run with {registered.size} {registered.items} to test the prediction",
            {Side.TREATMENT: like_control(growth, bench)(size_values)},
            Rules(growth.control, varied=dimension.varied),
            purpose=baseline.SCALE,
            introduction=[registered.expectation],
        )
    registered = _evaluated(registered, trials[0].runs[0], dimension, bench)
    case.save(growth_test=registered)
    if registered.outcome is Outcome.INCONCLUSIVE:  # the next command tries again
        case.amend(trials[0], excluded=registered.why)
    return registered


def _evaluated(test: GrowthTest, run: Run, dimension: Dimension, bench: Bench) -> GrowthTest:
    cost, bundle = test.finding, run.bundle.unchanged(bench.runs_dir)
    why = why_unusable(bundle)
    measured = None if why else scaling.value_of(cost, bundle, dimension)
    if measured is None:
        why = why or f"the run has no evidence of {cost.name}."
        why = f"With {test.size} {test.items}, {why}"
        return replace(test, measured=None, outcome=Outcome.INCONCLUSIVE, why=why)
    exponent = math.log(measured / cost.values[-1], TEST_SIZE_FACTOR) if measured > 0 else 0.0
    grows = exponent >= cost.expected_exponent + EXCESS_EXPONENT
    why = (
        f"{cost.name} {'keeps growing' if grows else 'has stopped growing too fast'}: with "
        f"{test.size} {test.items}, {amount(test.predicted, cost.unit)} were predicted and "
        f"{amount(measured, cost.unit)} measured. The growth exponent since the previous size is "
        f"{exponent:.2f}; the expected exponent is {cost.expected_exponent}."
    )
    outcome = Outcome.SUPPORTED if grows else Outcome.REFUTED
    return replace(test, measured=measured, outcome=outcome, why=why)


def still_grows(before: Growth, cost: GrowthEntry, after: Fit, value: float) -> str | None:
    """Return the reason why a fix did not stop a cost from growing, or None if the fix worked.

    A fix also fails if the growth moved to another function, or if the new runs lack evidence that
    the old runs had. A cost that comes from a sampled profile must also be clearly lower than
    before.

    Args:
        before: The growth that was measured without the fix.
        cost: The finding that the fix is meant to remove.
        after: The growth curves that were measured with the fix.
        value: The finding's cost in the largest run with the fix.
    """
    if unseen := [text for text in after.unknown if text not in before.fit.unknown]:
        return unseen[0]
    known = {(each.function, each.label) for each in before.fit.findings}
    known |= {
        (helper, "") for each in before.fit.findings if each != cost for helper in each.helpers
    }
    for each in after.findings:
        if (each.function, each.label) == (cost.function, cost.label):
            return (
                f"Its growth exponent is {each.exponent} with the fix, and was "
                f"{cost.exponent} before. {each.text}"
            )
        if cost.function in each.helpers:
            return f"It still grows, together with {each.name}. {each.text}"
        # A tenth of the weight detects the same loop under a new name, but ignores small findings
        # that are due to noise.
        if (each.function, each.label) not in known and each.weight >= cost.weight / 10:
            return f"The growth has moved to other code. {each.text}"
    # Samples are noisy, so their fit can miss what it found before. Without the growth of the last
    # step, the cost would have fallen.
    smaller, larger = before.fit.sizes[-2:]
    limit = cost.values[-1] * (smaller / larger) ** (EXCESS_EXPONENT / 2)
    if cost.kind != "statements" and value > limit:
        now, then = (amount(each, cost.unit) for each in (value, cost.values[-1]))
        return (
            f"At the largest size, {cost.name} costs {now} with the fix, compared with {then} "
            "before."
        )
    return None

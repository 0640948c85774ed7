"""Verifies that a code change fixes the problem of a case.

The regression test must pass with the fix. The fixed build is then compared with the unfixed build.
Finally, the fixed build must be healthy in up to three scenarios.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Annotated, Any

import msgspec
from msgspec.structs import replace

from wktriage.bundle.comparability import fingerprint_of
from wktriage.case import gotest
from wktriage.case.document import Answer, Growth, Run, comparison_series
from wktriage.case.eligibility import (
    ALWAYS,
    BASE_TEST,
    expected_failure,
    no_failure,
    semantics_problem,
)
from wktriage.case.gotest import Result, TestRun
from wktriage.case.registration import Side, parse
from wktriage.case.store import Case
from wktriage.core import categories, commands, git, settings
from wktriage.core.errors import UsageError
from wktriage.diagnosis import scaling
from wktriage.diagnosis.findings.finding import LEAKS
from wktriage.diagnosis.text import clean, join
from wktriage.report import written_here
from wktriage.request import code as codes
from wktriage.request.options import RECORDED, described
from wktriage.run.bench import window_of
from wktriage.trials.decisions import costs
from wktriage.trials.designs import commits, sizes
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search
from wktriage.verdict.wording import growth as growth_words

FIX_TEST = "regression-fix.json"
VERIFIED = "verified"
NEW_CASE = "Then investigate a new run in a new case."
OWN_SERIES = ("commits/", "fixed/", "scenario/")
"""The id prefixes of the series that verify a fix."""
UNUSABLE = ("local_capacity", categories.ABSTAIN)
"""Verdict categories that say nothing about the fix. The next command repeats such runs."""


class Options(commits.Options, frozen=True):
    """The options of ``verify-fix``."""

    FIXED = RECORDED

    fix_ref: Annotated[
        str | None, described("The revision with the fix. Default: the working tree.")
    ] = None
    base: Annotated[
        str | None,
        described(
            "The revision without the fix. Default: the one on which the regression test failed."
        ),
    ] = None
    expect: Annotated[
        str | None,
        described(
            "A condition that only runs with the fix meet. Default: the experiment's expectation."
        ),
    ] = None
    because: Annotated[str, described("Text that the output of the failing test must contain.")] = (
        ""
    )


class VerifyFix(Search[Options]):
    """Check whether a fix solves the problem of a case.

    The command requires --case ID, --stack-build-command and --wukongim-checkout DIR.

    With the fix, the regression test must pass and the case's scenario must improve by more than
    the noise. That scenario, smoke-default and sampled-correctness must also be healthy. For a
    finding of scale, the growth exponent must fall instead.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The fix passed all checks.
      2  An argument is invalid, or a requirement is not met.
      3  The fix did not pass all checks.
      4  The result is inconclusive. For example, a latency was not measured.
    """

    OPTIONS = Options
    PLAYBOOK = "verify.yml"
    EXIT_CODES = {VERIFIED: 0, "not_verified": 3}

    def begin(self, *, dry: bool) -> Case | None:
        if self.options.case is None:
            raise UsageError(
                "verify-fix needs a case. Add --case <id>. The fix is taken from --fix-ref "
                "<ref>, or by default from the working tree."
            )
        if self.options.expect is not None:
            parse(self.options.expect, "expect")
        case = Case.load(self.options.cases, self.options.case)
        with case.guarded():
            before, _, fix = self._refs(case)
        gotest.command_words(before.command)
        if dry:
            return None
        # Here, node_env may also name settings to leave out.
        inputs = self.bench.digest(self.bench.stack) + codes.digest(repr(self.bench.node_env))
        if inputs != case.document.verified_with:
            for trial in case.document.counted.trials:
                if trial.series.startswith(OWN_SERIES):
                    case.amend(trial, excluded="it used a different stack or build command")
            case.save(comparisons=(), verified_with=inputs)
        for trial in case.document.counted.trials:
            single = trial.series.startswith(_series(fix, ""))
            if single and any(map(_is_inconclusive, trial.runs)):
                case.amend(trial, excluded="it does not show whether the fix is healthy")
        return case

    def step(self, case: Case) -> Plan | Answer:
        """Return a ``Plan`` if the verification needs more runs, or the ``Answer`` if it is done.

        The verification ends as soon as a check fails. Raises BuildError if a revision does not
        build.
        """
        before, base, fix = self._refs(case)
        if problem := self._test(case, before, base, fix):
            return _no(problem)
        control = case.control.open(self.bench.runs_dir)
        inputs = {**fingerprint_of(control)["inputs"], **self.bench.code(fix).inputs()}
        target = self.bench.request(control, inputs, window_of(control))
        if case.experiments and (snapshot := case.experiments[0].registration.snapshot):
            target["data_snapshot"] = snapshot.name
        growth = case.document.growth
        improved = (
            self._fit(case, growth, fix) if growth else self._compare(case, (base, fix), target)
        )
        if isinstance(improved, Plan) or improved.outcome != VERIFIED:
            return improved
        shared = {**self.bench.stack, codes.CODE: fix, "connect_rate": inputs.get("connect_rate")}
        # smoke-default comes first, since it is the baseline of the others.
        planned = {name: {**shared, "scenario": name} for name in ALWAYS}
        if growth is None:
            name = case.verdict["scenario"]["name"]
            # A run with a fault tolerates errors, so it cannot replace the run without one.
            planned[f"{name}+{target['fault']}" if "fault" in target else name] = target
        for position, (scenario, values) in enumerate(planned.items(), 1):
            runs = case.document.series(_series(fix, scenario)).runs
            if not runs:
                title = f"run {scenario} on {fix[:12]} ({position} of {len(planned)} scenarios)"
                return Plan.single(_series(fix, scenario), title, values)
            if runs[0].category != categories.HEALTHY or runs[0].flaw:
                return _unhealthy(runs[0])
        if self.options.expect is None and (unmeasured := _unmeasured(case, base, fix)):
            return unmeasured
        checkout = self.bench.code(fix).repository
        record = commands.play(
            "record.yml",
            case=case.id,
            cases_dir=self.options.cases_dir,
            wukongim_checkout=None if checkout == settings.checkout() else checkout,
        )
        why = f"{improved.why} {join(planned)} are healthy with the fix."
        then = "Commit the fix with its test. To record the finding in your checkout, run:"
        return replace(improved, why=why, next=(then,), command=record)

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs of the fixed build, which must be valid for the fix to be accepted.

        The runs of the unfixed build are allowed to fail.
        """
        fix = self._refs(case)[2]
        compared = {each.series for each in case.document.comparisons}
        return (
            run
            for trial in case.document.counted.trials
            for side, run in trial.by_side
            if fix in trial.series and (side is Side.TREATMENT or trial.series not in compared)
        )

    def keep(self, case: Case, answer: Answer | None) -> None:
        """Save the verification result in the case, separately from the investigation's result."""
        case.save(verification=answer)

    def _refs(self, case: Case) -> tuple[TestRun, str, str]:
        """Return the regression test on the base, and the commits of base and fix."""
        before = case.read_evidence(BASE_TEST, TestRun)
        if before is None:
            raise UsageError(
                f"case {case.id}: no regression test has been run on the base yet. See wktriage "
                "case eligible --help"
            )
        fix = self.bench.code(self.options.fix_ref or git.WORKING_TREE).commit
        return before, self.bench.code(self.options.base or before.commit).commit, fix

    def _test(self, case: Case, before: TestRun, base: str, fix: str) -> str | None:
        """Run the regression test on the fix, and inspect the fix's diff.

        Returns a description of the first problem, or None if there is no problem.
        """
        repository = Path(self.bench.code(fix).repository)
        after = (
            case.read_evidence(FIX_TEST, TestRun) if written_here(case.evidence(FIX_TEST)) else None
        )
        wanted = fix, before.command, before.limit
        if after is None or (after.commit, after.command, after.limit) != wanted:
            self.bench.say(f"Testing the fix with: {clean(before.command)}")
            after = gotest.run(repository, fix, before.command, None, before.limit)
            case.write_evidence(FIX_TEST, msgspec.json.encode(after))
        if problem := no_failure(before, expected_failure(case, self.options.because)):
            return problem
        if after.result is not Result.PASSED:
            return f"The regression test on {after.ref[:12]}: {after.result}."
        if missing := sorted(set(before.tests) - set(after.tests)):
            return f"{missing[0]} failed before, and did not run on the fix."
        diff = git.run(repository, "diff", base, fix).stdout
        return semantics_problem(diff.decode("utf-8", "replace"))

    def _fit(self, case: Case, growth: Growth, fix: str) -> Plan | Answer:
        """Return the next run of the fix at the sizes that ``scale`` used, or the answer.

        The fix passes if the finding is gone and the growth has not moved to other code.
        """
        test = case.document.growth_test
        if test is None or case.document.proven is None:
            return _no(
                "No finding has been confirmed at a larger size. Run wktriage investigate on "
                "this case first."
            )
        values = sizes.like_control(
            growth, self.bench, self.bench.code(fix, counters=True).inputs()
        )
        name, along = f"fixed/{fix}", growth.along
        ladder = sizes.Ladder(
            case, self.bench, name, along, growth.planned, values, growth.fit.sizes
        )
        found = ladder.step()
        if isinstance(found, Plan | Answer):
            return found
        runs, cost = found[0], test.finding
        largest = ladder.run(runs.sizes[-1])
        was_healthy = case.verdict["category"] == categories.HEALTHY
        if was_healthy and largest and largest.category not in (categories.HEALTHY, *UNUSABLE):
            return _unhealthy(largest)
        measured = [
            scaling.value_of(cost, run, runs.dimension, same_build=False) for run in runs.bundles
        ]
        fixed = [value for value in measured if value is not None]
        if len(fixed) < len(measured):
            return Answer("not_measured", f"{cost.name} was not measured in all runs of the fix.")
        case.save(growth_test=replace(test, fixed=tuple(fixed)))
        followed = dataclasses.replace(runs, followed=(cost.label, cost.function))
        if problem := sizes.still_grows(growth, cost, growth_words.fit(followed), fixed[-1]):
            return _no(f"The fix is not an improvement. {problem}")
        exponent = runs.exponent(fixed)
        now = "it no longer runs" if exponent is None else f"now it is {exponent:.2f}"
        why = f"{cost.name} no longer grows too fast: its exponent was {cost.exponent}, and {now}."
        return Answer(VERIFIED, why)

    def _compare(
        self, case: Case, refs: tuple[str, str], target: Mapping[str, Any]
    ) -> Plan | Answer:
        """Compare base and fix by what the case has shown: a cost per message, or a failure."""
        site, expect = case.document.proven and case.document.call_site, self.options.expect
        if site is None and expect is None:
            if not case.experiments:
                return _no(
                    "This case has no confirmed call site and no experiment. Run wktriage "
                    "investigate first, or add --expect."
                )
            expect = case.experiments[0].registration.expected
        own = () if expect else ("duration", "profile", "profile_seconds")
        run = {name: value for name, value in target.items() if name not in own}
        compared = commits.step(case, refs, commits.Question(run, expect), self.options, self.bench)
        if isinstance(compared, Plan):
            return compared
        fixed = case.document.series(compared.series).counted_runs(Side.TREATMENT)
        has_failed = any(run.flaw and not run.lacks_evidence for run in fixed)
        if compared.result.outcome == "not_measured" and not has_failed:
            return replace(compared.result, next=("Fix that problem.", NEW_CASE))
        if compared.result.outcome == costs.UNCLEAR:
            return replace(compared.result, why=f"The fix is not verified. {compared.result.why}")
        # Fixing a leak or a rare error need not lower the cost in a short window. The later run of
        # the case's own scenario verifies such a fix.
        cause = site.location["kind"] if site and site.location["is_cause"] else None
        free = expect is None and cause in (*LEAKS, "error", "panic")
        if compared.result.outcome not in (("better", "same") if free else ("better",)):
            return _no(f"The fix is not an improvement. {compared.result.why}")
        if bad := [run for run in fixed if run.category not in (categories.HEALTHY, *UNUSABLE)]:
            return _unhealthy(bad[0])
        return Answer(VERIFIED, compared.result.why, details=compared.findings)


def _unmeasured(case: Case, base: str, fix: str) -> Answer | None:
    """Return a "not measured" answer if the p99 or the delivery time was not compared.

    Returns None if nothing is missing, or if the message rate is too low to measure these
    latencies.
    """
    if (compared := case.compared(comparison_series(base, fix, None))) is None:
        return None
    pairs = case.document.series(compared.series).pairs
    rate = pairs[-1][0].values.get("offered_rate")
    if rate and rate / compared.share < costs.MIN_LATENCY_RATE:
        return None
    answer = costs.require_latencies(compared.result, pairs)
    if answer.outcome != "not_measured":
        return None
    return replace(answer, next=(*answer.next, NEW_CASE))


def _series(fix: str, scenario: str) -> str:
    return f"scenario/{fix}/{scenario}"


def _is_inconclusive(run: Run) -> bool:
    """Return whether a run says nothing about the fix, so that it should be repeated."""
    return run.category in UNUSABLE or run.lacks_evidence


def _unhealthy(run: Run) -> Answer:
    why = run.failure or (
        f"It {run.flaw.text}." if run.flaw else f"{run.category.replace('_', ' ')}."
    )
    if _is_inconclusive(run):
        why = f"Run {run.bundle.bundle_id} does not show whether the fix is healthy: {why}"
        return Answer(costs.UNCLEAR, why, ("Fix that problem, and run wktriage verify-fix again.",))
    return _no(f"{run.bundle.bundle_id} is not healthy with the fix: {why}")


def _no(why: str) -> Answer:
    return Answer("not_verified", why)


SEARCH = VerifyFix

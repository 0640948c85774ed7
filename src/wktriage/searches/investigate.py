"""Finds the cause of a failure by reproducing the failure and then running experiments.

If the verdict blames a call site, that call site is tested first. All progress is stored in the
case, so an interrupted investigation can be resumed.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import Annotated, Any

import msgspec
from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.case import store
from wktriage.case.document import (
    UNSEEN_SERIES,
    Answer,
    CallSiteTest,
    GrowthTest,
    Run,
    Subject,
    experiment_series,
)
from wktriage.case.registration import REPEATS
from wktriage.case.store import Case
from wktriage.core import commands
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import require_known
from wktriage.diagnosis.text import counted
from wktriage.redaction import HIDDEN
from wktriage.report.text import verdict_text
from wktriage.request import code as codes
from wktriage.request import knobs
from wktriage.request.options import RECORDED, described
from wktriage.run.bench import Bench, window_of
from wktriage.trials import engine, search
from wktriage.trials.designs import call_site, experiment, hypothesis, sizes
from wktriage.trials.engine import Plan
from wktriage.trials.proposals import Part, Proposal, parts, proposals
from wktriage.trials.search import Search
from wktriage.verdict.classification import analyze

FIRST, REPEAT = "first", "repeat"
"""The series of the run that is investigated, and of the same run again."""
SETTINGS, WORKLOAD, CONFIGURATION = "settings", "workload", "configuration"
MAY_CHANGE = (SETTINGS, WORKLOAD, CONFIGURATION)
"""What an investigation may change, in this order. ``settings`` resets settings to defaults."""
BUDGET = "45m"
MIN_PROBABILITY = 0.03
"""Causes that the verdict finds less likely than this are not tried."""
OUT_OF_TIME = "budget"
"""The outcome when the time is used up: the same command continues."""


class Options(search.ComparisonOptions, frozen=True):
    """The options of ``investigate``."""

    bundle: Annotated[str | None, described("The run that shows the problem.")] = None
    function: Annotated[
        str | None,
        described("The function to investigate: a finding, or one you want to optimize."),
    ] = None
    budget: Annotated[str, described("The time limit, such as 45m.")] = BUDGET
    may_change: Annotated[
        str, described("What experiments may change: any of settings, workload, configuration.")
    ] = f"{SETTINGS},{WORKLOAD}"
    seed: hypothesis.Seed = None

    @property
    def seconds(self) -> float:
        """The budget in seconds. Raises UsageError if it is not a valid duration."""
        seconds = parse_duration(self.budget)
        if seconds is None or not 60 <= seconds <= 86_400:
            raise UsageError(
                f"budget={self.budget} is invalid. It must be a time such as 45m, from 1m to 24h."
            )
        return seconds

    @property
    def changes(self) -> tuple[str, ...]:
        """The kinds of change that ``--may-change`` allows, in the order in which they are tried.

        Raises UsageError if the option contains an unknown name.
        """
        names = [name.strip() for name in self.may_change.split(",") if name.strip()]
        for name in names:
            require_known(name, MAY_CHANGE, "may_change does not accept")
        return tuple(name for name in MAY_CHANGE if name in names)

    def stored(self) -> dict[str, Any]:
        """Return the options to save in a case.

        The case's id, the cases directory, the time budget and all secrets are left out.
        """
        kept = replace(self, run=self.public_run, budget=BUDGET, case=None, cases_dir=None)
        document: dict[str, Any] = msgspec.to_builtins(kept)
        return document

    def after(self, earlier: Mapping[str, Any]) -> Options:
        """Merge a case's saved options with the options of the current command.

        ``earlier`` holds the saved options, as returned by :meth:`stored`. The current options take
        precedence. A case does not save secret values, so the user must pass them again. Raises
        UsageError if such a value is missing.
        """
        now: dict[str, Any] = msgspec.to_builtins(self)
        run = {**earlier.get("run", {}), **self.run}
        if hidden := [name for name, value in run.items() if HIDDEN in str(value)]:
            raise UsageError(
                f"Pass {' and '.join(hidden)} again with -e. A case does not store values that "
                "may contain a secret."
            )
        return msgspec.convert({**earlier, **now, "run": run}, Options)


class Investigate(Search[Options]):
    """Run experiments until the cause is confirmed.

    Start with --scenario NAME or --bundle BUNDLE. Use --case CASE to continue an investigation or
    to confirm a finding of scale. --budget limits the time, and --may-change limits what the
    experiments may change.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The cause was confirmed, or the cluster is healthy.
      2  An argument is invalid, or a requirement is not met.
      3  No cause was confirmed, and no experiment is left to try.
      4  The time ran out, or the result is inconclusive.
    """

    OPTIONS = Options
    PLAYBOOK = "investigate.yml"
    EXIT_CODES = {"isolated": 0, "healthy": 0, "nothing_left": 3, "refuted": 3}

    def __init__(self, options: Options, *rest: Any) -> None:
        """Merge in the saved options if a case is resumed. Raises UsageError for a bad option."""
        if options.case is not None:
            options = options.after(Case.load(options.cases, options.case).document.request.asked)
        super().__init__(options, *rest)
        self._left = options.seconds - self.elapsed
        self._may_change = options.changes

    def begin(self, *, dry: bool) -> Case | None:
        options = self.options
        if options.case is not None:
            case = Case.load(options.cases, options.case)
            earlier = case.document.request
            if earlier.program == "scale" and case.document.growth is None:
                raise UsageError(
                    f"Case {case.id} has no growth measurements yet. Finish wktriage scale first."
                )
            # An imported case comes from another machine, so its inputs are expected to differ.
            if earlier.program in ("scale", "investigate") and not case.document.foreign:
                case.require_same(earlier.inputs, self._inputs(earlier))
            return case
        if options.bundle is None and not {"scenario", "incident"} & set(options.run):
            raise UsageError(
                "There is nothing to investigate. Add --scenario <name> or --bundle <failed "
                "run>, or continue an investigation with --case <id>."
            )
        subject = Subject("investigate", asked=options.stored())
        subject = replace(subject, inputs=self._inputs(subject))
        found = store.newest(options.cases, subject)
        answer = found.document.answer if found else None
        if found and (answer is None or answer.outcome in (OUT_OF_TIME, engine.DISTURBED)):
            return found
        question = options.function and f"Is {options.function} worth a fix?"
        if options.bundle is None:
            question = question or f"Why does {_name(options)} fail?"
            return None if dry else Case.create(options.cases, question, subject)
        options.refuse(RECORDED - {"duration"})
        bundle = experiment.open_bundle(options.bundle, self.bench.runs_dir)
        verdict = analyze(bundle)
        call_site.suspect(verdict, options.function)
        if dry:
            return None
        title = "the first run" if verdict["category"] == HEALTHY else "the run that failed"
        # The question becomes the case's id, which has no room for the run's timestamp.
        name = re.sub(r"^\d{8}T\d{6}Z-", "", bundle.bundle_id)
        case = Case.create(options.cases, question or f"Why did {name} fail?", subject)
        engine.adopt(case, FIRST, title, bundle, verdict)
        return case

    def _inputs(self, subject: Subject) -> str:
        """Return the hash of the runs' inputs, computed as by the search that began the case."""
        run = self.options.run
        if subject.program == "scale":
            return sizes.digest(self.bench, run, subject.run["along"], subject.run["sizes"])
        if self.options.bundle is not None:
            return self.bench.digest(self.bench.stack)
        return self.bench.digest(run, built=codes.CODE not in run)

    def step(self, case: Case) -> Plan | Answer:
        bench = self.bench
        if growth := case.document.growth:
            test = sizes.test(case, growth, self.options.function, bench)
            if isinstance(test, Plan):
                return test
            supported = test.outcome == "supported"
            return _isolated(case, test) if supported else Answer(str(test.outcome), test.why)
        first, repeat = (_run(case, series) for series in (FIRST, REPEAT))
        if first is None:
            return Plan.single(FIRST, f"run {_name(self.options)}", self.options.run)
        control = _control(case, bench)
        if control and not repeat and (in_code := self._in_code(case, control, first)):
            return self._in_time(case, control, in_code)
        if first.category == HEALTHY:
            hint = "To investigate one of the most expensive functions, add --function NAME."
            return Answer(
                "healthy", "The run is healthy: there is nothing to investigate.", (hint,)
            )
        if control is None:
            then = verdict_text.next_step(analyze(first.bundle.open(bench.runs_dir))).change
            return Answer("unclassified", "The run has no measured window.", (then,))
        if repeat is None:
            window = _longer(control, self._window(control))
            run = bench.request(control, fingerprint_of(control)["inputs"], window)
            title = f"the same run again, for {window} s"
            return self._in_time(case, control, Plan.single(REPEAT, title, run))
        if repeat.category == HEALTHY and first.category == ABSTAIN:
            return Answer(
                "healthy", "The first run lacked evidence, and the repeated run is healthy."
            )
        if repeat.category == HEALTHY:
            return Answer(
                "not_again",
                "The failure did not recur when the run was repeated, so experiments can't find "
                "its cause.",
                ("Repeat the run until it fails again, then pass the failed run with --bundle.",),
            )
        if first.category == repeat.category == ABSTAIN:
            return Answer("unclassified", "Neither the run nor its repeat could be classified.")
        return self._in_time(case, control, self._experiment(case, control))

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs that the answer is based on, so that their validity can be checked."""
        document = case.document
        if answer.outcome == "healthy":
            return document.series(REPEAT).runs or document.series(FIRST).runs
        if document.growth:
            return document.series(UNSEEN_SERIES).runs
        if case.experiments and case.experiments[-1].outcome == "supported":
            return experiment.supporting(document.series(experiment_series(len(case.experiments))))
        return call_site.supporting(case)

    def _window(self, control: Bundle) -> int:
        return self.options.duration or window_of(control)

    def _seconds(self, case: Case, control: Bundle, trials: int = 1) -> float:
        run = self.bench.request(control, fingerprint_of(control)["inputs"], self._window(control))
        return trials * engine.trial_seconds(case, self.bench, run)

    def _in_time(self, case: Case, control: Bundle, found: Plan | Answer) -> Plan | Answer:
        if isinstance(found, Plan) and (seconds := self._seconds(case, control)) > self._left:
            return _late(self._left, seconds)
        return found

    def _in_code(self, case: Case, control: Bundle, first: Run) -> Plan | Answer | None:
        """Test the call site that the verdict names; None if other causes must be tried."""
        if case.document.call_site is None:
            verdict = analyze(control)
            if location := call_site.suspect(verdict, self.options.function):
                call_site.register(case, control, verdict, location, self.bench)
        if case.document.call_site is None:
            return None
        test = call_site.step(case, case.document.call_site, self.bench)
        if isinstance(test, Plan):
            return test
        if test.outcome != "supported":
            return None if first.category != HEALTHY else Answer(str(test.outcome), test.why)
        if case.document.open_settings:
            following = self._experiment(case, control, only=test.settings)
            if isinstance(following, Plan) or case.document.open_settings:
                return following
        return _isolated(case, test)

    def _experiment(self, case: Case, control: Bundle, only: Collection[str] = ()) -> Plan | Answer:
        """Continue the last experiment, or start an experiment for the next possible cause.

        If ``only`` is not empty, a new experiment must change one of the variables in ``only``.
        """
        repeats = self.options.repeats or REPEATS
        while number := len(case.experiments):
            last = experiment.step(case, number, self.bench)
            if isinstance(last, Plan):
                return last
            if last.outcome == "supported":
                cause = last.registration
                return Answer("isolated", f"The cause is {cause.variable}. {cause.statement}")
            pairs = last.final_evaluation.more_pairs if last.final_evaluation else None
            # Don't extend it if the user asked for too few runs to decide anything.
            if repeats < REPEATS or not pairs:
                break
            if self._seconds(case, control, 2 * pairs) > self._left:
                break
            case.extend(number, pairs)
        return self._next_cause(case, control, only, repeats)

    def _next_cause(
        self, case: Case, control: Bundle, only: Collection[str], repeats: int
    ) -> Plan | Answer:
        extend = commands.line("wktriage", "experiment", extend=case.id)
        undecided = [
            f"{counted(each.final_evaluation.more_pairs, 'more pair')} of runs "
            f"would decide experiment {number}."
            for number, each in enumerate(case.experiments, 1)
            if each.final_evaluation and each.final_evaluation.more_pairs
        ]
        left_out = []
        for kind, _, found in _candidates(control):
            variable = None if isinstance(found, Part) else found.experiment["variable"]
            if _tried(case, found) or (only and variable not in only):
                continue
            change = f"{found.name} alone" if isinstance(found, Part) else _change(found)
            if kind not in self._may_change:
                allowed = ",".join(n for n in MAY_CHANGE if n in self._may_change or n == kind)
                left_out.append(f"{change}, with --may-change {allowed}" if kind else change)
                continue
            try:
                if isinstance(found, Part):
                    inputs = dict(fingerprint_of(control)["inputs"])
                    inputs |= {"workload": found.workload, "scenario": found.scenario}
                    run = self.bench.request(control, inputs, self._window(control))
                    return Plan.single(_part_series(found), change, run)
                asked = _asked(found, self.options, case, control, repeats)
                if (needed := self._seconds(case, control, 2 * repeats)) > self._left:
                    experiment.validated(asked, self.bench)
                    return _late(self._left, needed)
                changed, number = experiment.register(asked, self.bench)
            except UsageError as exc:
                left_out.append(f"{change}: {exc}")
                continue
            # The same change may have been tested already, for another hypothesis.
            if isinstance(plan := experiment.step(changed, number, self.bench), Plan):
                return plan
        why = (
            "More runs are needed to decide."
            if undecided
            else "There are no more experiments to try."
        )
        return Answer(
            "nothing_left", why, (*left_out, *undecided), command=extend if undecided else ""
        )


def _isolated(case: Case, test: CallSiteTest | GrowthTest) -> Answer:
    command = commands.line(
        *("wktriage", "case", "eligible", case.id),
        regression_test="go test ./PACKAGE -run TEST",
        semantics="WHY_THE_FIX_IS_SAFE",
    )
    then = f"Write a Go test or benchmark that fails because of {test.name}. Then register it with:"
    if isinstance(test, CallSiteTest) and test.location["kind"] == "sleep":
        then = f"First check that this wait is not intentional, as in batching. {then}"
    return Answer("isolated", test.why, (then,), command=command)


def _name(options: Options) -> str:
    if not (name := options.run.get("scenario") or options.run.get("incident")):
        raise UsageError("This case has no run yet. Add --scenario <name>.")
    return str(name)


def _run(case: Case, series: str) -> Run | None:
    return next(iter(case.document.series(series).runs), None)


def _part_series(part: Part) -> str:
    return f"part/{part.name}"


def _tried(case: Case, candidate: Proposal | Part) -> bool:
    if isinstance(candidate, Part):
        return _run(case, _part_series(candidate)) is not None
    return any(each.registration.cause == candidate.cause for each in case.experiments)


def _candidates(control: Bundle) -> list[tuple[str | None, float, Proposal | Part]]:
    """Return the changes to try, as sorted (kind, likelihood, change) tuples.

    The kinds are sorted as in ``MAY_CHANGE``. Changes that only a person can make have the kind
    None and come last. Within a kind, the likeliest cause comes first. Running each part of mixed
    traffic alone comes before other workload changes.
    """
    found: list[tuple[str | None, float, Proposal | Part]]
    found = [(WORKLOAD, 1.0, part) for part in parts(control)]
    for proposal in proposals(control):
        proposed = proposal.experiment
        if proposal.share < MIN_PROBABILITY:
            continue
        if proposed["by"] == "person":
            found.append((None, proposal.share, proposal))
        elif proposed["knob"] is not None and proposed["expect"] is not None:
            kind = WORKLOAD if proposed["kind"] == "workload" else CONFIGURATION
            kind = SETTINGS if proposed["to"] == "not set" else kind
            found.append((kind, proposal.share, proposal))
    order = (*MAY_CHANGE, None)
    return sorted(found, key=lambda item: (order.index(item[0]), -item[1]))


def _asked(
    proposal: Proposal, options: Options, case: Case, control: Bundle, repeats: int
) -> hypothesis.Options:
    return hypothesis.Options(
        run=options.run,
        case=case.id,
        cases_dir=options.cases_dir,
        repeats=repeats,
        schedule=options.schedule,
        foreign_load=options.foreign_load,
        seed=options.seed,
        control=str(control.root),
        variable=proposal.experiment["knob"],
        value=str(proposal.experiment["to"]),
        expect=proposal.experiment["expect"],
        cause=proposal.cause,
        statement=proposal.hypothesis["statement"],
        question=case.document.question,
    )


def _control(case: Case, bench: Bench) -> Bundle | None:
    """Return the control for experiments: the last failed run of the case.

    If that run never started because its baseline was unhealthy, return the baseline.
    """
    for trial in reversed(case.document.steps):
        run = trial.runs[0]
        if run.category in (HEALTHY, ABSTAIN) and trial.series != FIRST:
            continue
        bundle = run.bundle.open(bench.runs_dir)
        if bundle.window is not None:
            return bundle
        baseline = bundle.read_json("references/baseline.json") or {}
        name = baseline.get("bundle") or baseline.get("bundle_id")
        if isinstance(name, str) and (bench.runs_dir / name).is_dir():
            return Bundle.open(bench.runs_dir / name)
    return None


def _longer(control: Bundle, window: int) -> int:
    """Return the longer window that the verdict proposes for an unclassified run, if any."""
    name = analyze(control)["hypothesis"]["id"]
    plan = knobs.hypotheses()[name].experiment if name in knobs.hypotheses() else None
    longer = plan.duration if isinstance(plan, knobs.StateChange) else None
    return longer or window


def _change(proposal: Proposal) -> str:
    proposed: Mapping[str, Any] = proposal.experiment
    if proposed["by"] == "person":
        shown = proposed["check"]
        return f"{proposed['expected_result']} To verify, check {shown} in the next run."
    before = "not set" if proposed["from"] is None else proposed["from"]
    return f"{proposed['variable']}: {before} -> {proposed['to']}"


def _late(left: float, needed: float) -> Answer:
    minutes, needs = max(0, round(left / 60)), max(1, round(needed / 60))
    why = f"The time budget has {minutes} min left, but the next step takes {needs} min."
    return Answer(OUT_OF_TIME, why, ("Run the same command again to continue.",))


SEARCH = Investigate

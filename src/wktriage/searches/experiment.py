"""Tests one hypothesis, which is either defined by the user or proposed by a verdict."""

from __future__ import annotations

from collections.abc import Iterable

from wktriage.case.document import Answer, Run, experiment_series
from wktriage.case.store import Case
from wktriage.core.errors import UsageError
from wktriage.report.cases import case_page, case_text
from wktriage.report.text.terminal_output import Row
from wktriage.trials.designs import experiment
from wktriage.trials.designs.hypothesis import Options
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search


class ExperimentSearch(Search[Options]):
    """Test one change: run both sides several times.

    Pass the run to start from with --control BUNDLE. Then define the change with --variable,
    --value and --expect, or use --proposal 1 to test what the verdict proposes. To add runs to an
    inconclusive experiment, use --extend CASE.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The runs support the hypothesis.
      2  An argument is invalid, or a requirement is not met.
      3  The runs refute the hypothesis.
      4  The result is inconclusive.
      5  The experiment was stopped early.
    """

    OPTIONS = Options
    PLAYBOOK = "experiment.yml"
    EXIT_CODES = {"supported": 0, "refuted": 3, "stopped": 5, "disturbed": 5}

    _number = 0
    """The number of the current experiment within its case, starting at 1."""

    def begin(self, *, dry: bool) -> Case | None:
        """Register or extend the experiment, and return its case.

        If ``dry`` is true, nothing is saved and None is returned. Raises UsageError if the
        experiment is not allowed, and BuildError if the code under test does not build.
        """
        if self.options.extend is not None:
            return None if dry else self._extended(self.options.extend)
        if dry:
            experiment.validated(self.options, self.bench)
            return None
        case, self._number = experiment.register(self.options, self.bench)
        return case

    def step(self, case: Case) -> Plan | Answer:
        found = experiment.step(case, self._current(case), self.bench)
        return found if isinstance(found, Plan) else found.answer

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        return experiment.supporting(case.document.series(experiment_series(self._current(case))))

    def keep(self, case: Case, answer: Answer | None) -> None:
        """Update the control run's HTML report so that it links to this case.

        Nothing happens while the experiment is still running (``answer`` is None).
        """
        if answer is not None:
            control = case.experiments[self._current(case) - 1].registration.control
            case_page.link(case, control.open(self.bench.runs_dir).root, self.bench.runs_dir)

    def lines(self, case: Case, answer: Answer) -> list[Row]:
        return case_text.experiment_lines(case, self._current(case), answer)

    def _current(self, case: Case) -> int:
        numbers = {experiment_series(n): n for n in range(1, len(case.experiments) + 1)}
        return numbers[self.last.series] if self.last else self._number

    def _extended(self, case_id: str) -> Case:
        case = Case.load(self.options.cases, case_id)
        self._number = number = len(case.experiments)
        last = case.experiments[-1] if number else None
        if last is None or last.stopped:
            raise UsageError(f"case {case_id} has no experiment to extend")
        case.require_same(
            last.registration.inputs, experiment.digest(last.registration, self.bench)
        )
        if (evaluation := last.final_evaluation) is not None:
            if evaluation.outcome != "inconclusive":
                raise UsageError(
                    f"The result of experiment {number} is {evaluation.outcome}, so it cannot be "
                    "extended. Start a new experiment."
                )
            pairs = self.options.repeats or evaluation.more_pairs
            if pairs is None:
                raise UsageError(
                    "The number of additional runs cannot be estimated. Add --repeats <pairs>."
                )
            case.extend(number, pairs)
        return case


SEARCH = ExperimentSearch

"""The base class and the common options of all searches."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Annotated, Any, ClassVar, Generic, TypeVar

from msgspec import Meta

from wktriage.case import store
from wktriage.case.document import Answer, Run, Subject, Trial
from wktriage.case.registration import BACKGROUND_LOAD
from wktriage.case.store import Case
from wktriage.core.paths import work_dir
from wktriage.redaction import HIDDEN, Redactor, redact_text
from wktriage.report.cases import case_text
from wktriage.report.text.terminal_output import Row
from wktriage.request import code as codes
from wktriage.request.options import LOAD, RunOptions, described
from wktriage.run.bench import Bench
from wktriage.trials.duet import Schedule
from wktriage.trials.engine import Plan

BackgroundLoad = Annotated[
    float,
    Meta(gt=0, lt=1),
    described("The share of the CPU that other programs may use when runs are sequential."),
]


class Options(RunOptions, frozen=True):
    """The options of every search."""

    case: Annotated[str | None, described("The case to continue.")] = None
    cases_dir: Annotated[str | None, described("The directory of cases. Default: cases/.")] = None

    @property
    def cases(self) -> Path:
        """The directory of cases."""
        return Path.cwd() / Path(self.cases_dir or work_dir() / "cases").expanduser()

    @property
    def public_run(self) -> dict[str, Any]:
        """The extra vars of a run as a case may store them: without secrets."""
        run = dict(self.run)
        if codes.COMMAND in run:
            run[codes.COMMAND] = f"{HIDDEN}-{codes.digest(str(run[codes.COMMAND]))}"
        if codes.RELEASE_URL in run:
            run[codes.RELEASE_URL] = redact_text(str(run[codes.RELEASE_URL]))
        if "node_env" in run:
            run["node_env"] = Redactor().settings(run["node_env"])
        return run


class ComparisonOptions(Options, frozen=True):
    """The options of a search that compares two sides."""

    repeats: Annotated[
        Annotated[int, Meta(ge=1, le=100)] | None, described("The number of runs on each side.")
    ] = None
    schedule: Annotated[Schedule, described("Whether both sides run at the same time.")] = "auto"
    foreign_load: BackgroundLoad = BACKGROUND_LOAD

    def subject(
        self, bench: Bench, search: str, base: str = "", head: str = "", expect: str | None = None
    ) -> Subject:
        """Return what identifies a search over these commits, without secrets.

        Raises UsageError for invalid variables of a run.
        """
        run = {name: value for name, value in self.public_run.items() if name in LOAD}
        build = codes.digest(str(self.run.get(codes.COMMAND)))
        inputs = bench.digest(self.run)
        return Subject(search, (base, head), build, self.schedule, expect, run, inputs=inputs)


OptionsT = TypeVar("OptionsT", bound=Options)


class Search(ABC, Generic[OptionsT]):
    """The base of commands that answer a question with a series of runs, such as ``regress``.

    The docstring of a subclass is the help text of its command.

    A new object is created for every step, so state must be stored in the case. The exceptions are
    ``last``, the trial that has just finished, and ``elapsed``, the command's run time in seconds.
    """

    OPTIONS: type[OptionsT]
    PLAYBOOK: ClassVar[str]
    EXIT_CODES: ClassVar[Mapping[str, int]]
    """The exit code of each outcome. Other outcomes are inconclusive and exit with 4."""

    def __init__(
        self, options: OptionsT, bench: Bench, last: Trial | None = None, elapsed: float = 0.0
    ) -> None:
        """Store the options, and apply their stack variables to ``bench``."""
        self.options = options
        self.bench = bench.with_options(options)
        self.last = last
        self.elapsed = elapsed

    @abstractmethod
    def begin(self, *, dry: bool) -> Case | None:
        """Validate the options, and find or create the case.

        If ``dry`` is true, nothing is written. Raises UsageError.
        """

    def open_case(
        self, subject: Subject, question: str, *, dry: bool, reuse_answer: bool = True
    ) -> Case | None:
        """Return the case that ``--case`` names, the newest case for the subject, or a new case.

        If ``reuse_answer`` is false, a finished case is only returned if the user names it. If
        ``dry`` is true, None is returned instead of a new case. Raises UsageError if the named case
        has another subject.
        """
        cases, case_id = self.options.cases, self.options.case
        case = store.find(cases, case_id) if case_id else store.newest(cases, subject)
        if case and (case_id or reuse_answer or not case.document.answer):
            case.require_same(case.document.request, subject)
            return case
        return None if dry else Case.create(cases, question, subject, case_id)

    @abstractmethod
    def step(self, case: Case) -> Plan | Answer:
        """Return the next trial, or the answer."""

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs that must be valid for an answer with exit code 0.

        The default is every run that was not excluded. A subclass should only omit runs whose
        failure is part of the answer.
        """
        return case.document.counted.runs

    def keep(self, case: Case, answer: Answer | None) -> None:
        """Save the answer in the case. ``answer`` is None while the search needs more trials."""
        case.save(answer=answer)

    def exit_code(self, answer: Answer) -> int | None:
        """Return the exit code of an answer; None if it is inconclusive."""
        return self.EXIT_CODES.get(answer.outcome)

    def lines(self, case: Case, answer: Answer) -> list[Row]:
        """Return the result as rows of terminal output."""
        return case_text.answer_lines(case, answer)

    def figures(self, case: Case) -> dict[str, Any]:
        """Return what ``--json`` prints besides the answer."""
        return {}

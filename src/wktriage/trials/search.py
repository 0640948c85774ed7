"""Defines the base class and the common options of searches.

A search is a command that repeats runs until it has an answer, such as ``bisect``.
"""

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
        """The absolute path of the directory in which cases are stored."""
        return Path.cwd() / Path(self.cases_dir or work_dir() / "cases").expanduser()

    @property
    def public_run(self) -> dict[str, Any]:
        """A copy of the Ansible extra vars with secrets redacted, which is safe to save."""
        run = dict(self.run)
        if codes.COMMAND in run:
            run[codes.COMMAND] = f"{HIDDEN}-{codes.digest(str(run[codes.COMMAND]))}"
        if codes.RELEASE_URL in run:
            run[codes.RELEASE_URL] = redact_text(str(run[codes.RELEASE_URL]))
        if "node_env" in run:
            run["node_env"] = Redactor().settings(run["node_env"])
        return run


class ComparisonOptions(Options, frozen=True):
    """The options of commands that compare two builds or two configurations."""

    repeats: Annotated[
        Annotated[int, Meta(ge=1, le=100)] | None, described("The number of runs on each side.")
    ] = None
    schedule: Annotated[Schedule, described("Whether both sides run at the same time.")] = "auto"
    foreign_load: BackgroundLoad = BACKGROUND_LOAD

    def subject(
        self, bench: Bench, search: str, base: str = "", head: str = "", expect: str | None = None
    ) -> Subject:
        """Return the key that is used to find an earlier case for the same comparison.

        The key covers the command name (``search``), the commits and the run options. It contains
        no secrets. Raises UsageError if a run option is invalid.
        """
        run = {name: value for name, value in self.public_run.items() if name in LOAD}
        build = codes.digest(str(self.run.get(codes.COMMAND)))
        inputs = bench.digest(self.run)
        return Subject(search, (base, head), build, self.schedule, expect, run, inputs=inputs)


OptionsT = TypeVar("OptionsT", bound=Options)


class Search(ABC, Generic[OptionsT]):
    """The base class of commands that answer a question with several runs, such as ``regress``.

    The docstring of a subclass becomes the help text of its command. Subclasses must store their
    state in the case, because a new instance is created for every step.

    Attributes:
        last: The trial that has just finished, or None before the first trial.
        elapsed: The number of seconds since the command started.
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
        """Validate the options, and find or create the case that records this search.

        If ``dry`` is true, nothing is written and the result can be None. Raises UsageError if the
        options are invalid.
        """

    def open_case(
        self, subject: Subject, question: str, *, dry: bool, reuse_answer: bool = True
    ) -> Case | None:
        """Return an existing case to continue, or create a new case.

        If the user passed ``--case``, that case is used. Otherwise, the newest case with the same
        subject is used.

        Args:
            subject: The command and the inputs that the case must match.
            question: The title for a new case.
            dry: If true, return None instead of creating a case.
            reuse_answer: If false, ignore a finished case unless the user named it.

        Raises:
            UsageError: The case that the user named has a different subject.
        """
        cases, case_id = self.options.cases, self.options.case
        case = store.find(cases, case_id) if case_id else store.newest(cases, subject)
        if case and (case_id or reuse_answer or not case.document.answer):
            case.require_same(case.document.request, subject)
            return case
        return None if dry else Case.create(cases, question, subject, case_id)

    @abstractmethod
    def step(self, case: Case) -> Plan | Answer:
        """Return a ``Plan`` if more runs are needed, or the ``Answer`` if the search is done."""

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs that must be valid before the command may report success.

        By default, all runs are returned except those that the case has excluded. Override this
        method if some runs are expected to fail, such as the runs of a bad commit in a bisection.
        """
        return case.document.counted.runs

    def keep(self, case: Case, answer: Answer | None) -> None:
        """Save the answer in the case. ``answer`` is None while the search needs more trials."""
        case.save(answer=answer)

    def exit_code(self, answer: Answer) -> int | None:
        """Return the exit code for an answer, or None if the answer is inconclusive."""
        return self.EXIT_CODES.get(answer.outcome)

    def lines(self, case: Case, answer: Answer) -> list[Row]:
        """Return the result as rows of terminal output."""
        return case_text.answer_lines(case, answer)

    def figures(self, case: Case) -> dict[str, Any]:
        """Return additional fields for the command's ``--json`` output."""
        return {}

"""A case: one question with its runs, experiments and answer, in ``cases/<id>/``.

::

    case.json   the case itself; written atomically
    evidence/   output of tests and builds, and other evidence

Bundles are referred to by id and manifest hash; they and their verdicts never change.
"""

from __future__ import annotations

import re
from pathlib import Path
from statistics import fmean
from typing import Any, Literal, TypeVar

import msgspec

from wktriage.core import private_files
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.times import utc_now
from wktriage.diagnosis import signals
from wktriage.diagnosis.code.location import named
from wktriage.diagnosis.document import CodeLocation
from wktriage.diagnosis.text import show
from wktriage.experiment.evaluation import Comparison, Evaluation, Outcome, known
from wktriage.experiment.registration import BundleRef, Registration, Side, TamperedError, Variable
from wktriage.profiles.stacks import Frame

T = TypeVar("T")
NAME = "case.json"
VERDICT = "verdict.json"
ATTEMPTS = 3
"""Attempts at a run. If all of them are disturbed, the experiment stops."""

_ID = re.compile(r"[a-z0-9][a-z0-9-]{0,62}\Z")


class Run(msgspec.Struct, frozen=True):
    """A finished run with its purpose. ``excluded`` says why it doesn't count; None if it does.

    ``failure`` is the verdict's headline if it didn't carry its load. ``values`` are signals,
    ``idle`` the costs per second without load, ``stops`` the texts of hard stops by their ids.
    """

    bundle: BundleRef
    what: str
    category: str
    excluded: str | None = None
    failure: str | None = None
    values: dict[str, float] = {}
    idle: dict[str, float] = {}
    stops: dict[str, str] = {}


class Answer(msgspec.Struct, frozen=True):
    """The result of a search: a code, the reason, possible next steps, and what else it found."""

    outcome: str
    why: str
    next: tuple[str, ...] = ()
    details: tuple[str, ...] = ()


Change = Literal["worse", "better", "same", "unclear"]


class Row(msgspec.Struct, frozen=True):
    """One signal of base and head, with its ``idle`` part and the functions behind a change."""

    comparison: Comparison
    change: Change
    idle: tuple[float | None, float | None] = (None, None)
    functions: tuple[str, ...] = ()

    @property
    def signal(self) -> str:
        """The signal's name."""
        return self.comparison.signal

    @property
    def title(self) -> str:
        """The signal's name in a sentence."""
        return signals.title(self.signal)

    @property
    def means(self) -> list[str]:
        """The values of base and head, with their unit."""
        sides = map(known, (self.comparison.control, self.comparison.treatment))
        return [self._shown(fmean(side) if side else None) for side in sides]

    @property
    def difference(self) -> str:
        """The change in percent."""
        return self.comparison.amount(self.comparison.shift)

    @property
    def interval(self) -> str:
        """The confidence interval of the change."""
        ends = self.comparison.low, self.comparison.high
        return "unknown" if None in ends else " to ".join(map(self.comparison.amount, ends))

    @property
    def idle_parts(self) -> str:
        """The idle parts with their unit; empty if they were not measured."""
        return ", ".join(map(self._shown, self.idle)) if any(self.idle) else ""

    def _shown(self, value: float | None) -> str:
        return show(value, signals.catalogue()[self.signal]["unit"])


class CommitComparison(msgspec.Struct, frozen=True):
    """Two commits, run ``together`` or in turn at a ``share`` of their scenario's load.

    ``runs`` are in the order base, head, head, base. ``probes`` had a load that did not fit; if it
    was only too high, they are among the ``runs`` as well, without their latency.
    """

    base: str
    head: str
    together: bool
    share: float
    runs: tuple[Run, ...] = ()
    probes: tuple[Run, ...] = ()
    rows: tuple[Row, ...] = ()
    answer: Answer | None = None

    @property
    def pairs(self) -> int:
        """How many pairs of runs have finished."""
        return len(self.runs) // 2

    @property
    def sides(self) -> tuple[list[Run], list[Run]]:
        """The runs of base and those of head."""
        base = [run for place, run in enumerate(self.runs) if place % 4 in (0, 3)]
        return base, [run for run in self.runs if run not in base]

    @property
    def result(self) -> Answer:
        """Its answer, also before it has one."""
        return self.answer or Answer("unclear", "The comparison has not finished.")


class PlaceTest(msgspec.Struct, frozen=True):
    """The test of a place in the code, registered before its first run.

    With ``variable`` changed, each run must show the place with ``least_share`` or more.
    ``settings`` may govern the place, so they have to be ruled out, too.
    """

    control: BundleRef
    location: CodeLocation
    variable: Variable
    least_share: float
    settings: tuple[str, ...]
    registered_at: str
    runs: tuple[Run, ...] = ()
    shares: tuple[float | None, ...] = ()
    outcome: Outcome | None = None
    why: str = ""

    @property
    def name(self) -> str:
        """Function and line, for a sentence."""
        place = self.location
        return named(Frame(place["function"], place["file"], place["line"], own=True)).strip()

    @property
    def expectation(self) -> str:
        """What is changed and expected, as a sentence."""
        share = show(self.least_share, "share")
        return f"With {self.variable}, {self.name} must keep a share of {share}."


class Subject(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a case is about. A command with the same subject continues the case.

    ``build`` stands for the build command, ``run`` has the extra vars that define a run, and
    ``asked`` all options of an investigation.
    """

    program: str = "experiment"
    commits: tuple[str, str] = ("", "")
    build: str = ""
    schedule: str = ""
    expect: str | None = None
    min_effect: str | None = None
    run: dict[str, Any] = {}
    asked: dict[str, Any] = {}


class Experiment(msgspec.Struct, frozen=True):
    """One experiment: its registration, and the registration's hash from before the first run.

    ``repeats`` grows when the experiment is extended. ``stopped`` says why it ended early.
    ``outcomes`` has one evaluation for the planned runs and one for each extension.
    """

    registration: Registration
    sha256: str
    repeats: int
    runs: tuple[Run, ...] = ()
    stopped: str | None = None
    outcomes: tuple[Evaluation, ...] = ()

    @property
    def counted(self) -> int:
        """How many runs count."""
        return sum(run.excluded is None for run in self.runs)

    @property
    def due(self) -> bool:
        """Whether runs are left to do."""
        return self.stopped is None and self.counted < 2 * self.repeats

    @property
    def judged(self) -> Evaluation | None:
        """The evaluation of all runs; None while runs are left, or if the experiment stopped."""
        last = self.outcomes[-1] if self.outcomes else None
        seen = len(last.held.control) + len(last.held.treatment) if last else -1
        return None if self.due or self.stopped or seen < self.counted else last

    @property
    def outcome(self) -> Outcome | None:
        """Its outcome; None while it is under way, or if it stopped early."""
        return self.judged.outcome if self.judged else None

    @property
    def answer(self) -> Answer:
        """Its outcome with the reason, once no run is left."""
        if self.judged is None:
            return Answer("stopped", str(self.stopped))
        return Answer(str(self.judged.outcome), self.judged.why)

    def runs_of(self, side: Side) -> list[Run]:
        """Return the runs of a side that count."""
        runs = zip(self.runs, self.sides(), strict=False)
        return [run for run, its_side in runs if its_side is side and run.excluded is None]

    def sides(self) -> list[Side]:
        """Return the side of each run so far and of the next one. Disturbed runs are repeated."""
        order, sides = [*self.registration.order(self.repeats), Side.CONTROL], []
        place = 0
        for position, run in enumerate(self.runs):
            # Side by side, both runs of a pair are excluded.
            second = self.registration.together and run.excluded and position % 2
            sides.append(order[place + bool(second)])
            place += run.excluded is None
        return [*sides, order[place]]


class Condition(msgspec.Struct, frozen=True):
    """A condition for a code change; ``file`` is the evidence for it in the case."""

    id: str
    met: bool
    text: str
    file: str | None = None


class CaseFile(msgspec.Struct, frozen=True):
    """The contents of case.json."""

    id: str
    question: str
    created_at: str
    request: Subject = Subject()
    runs: tuple[Run, ...] = ()
    experiments: tuple[Experiment, ...] = ()
    place: PlaceTest | None = None
    comparisons: tuple[CommitComparison, ...] = ()
    answer: Answer | None = None
    eligibility: tuple[Condition, ...] = ()
    verification: Answer | None = None
    finding: str | None = None


class Case:
    """A case on disk. Every change is written before the method returns."""

    def __init__(self, directory: Path, document: CaseFile) -> None:
        """Use :meth:`create` or :meth:`load`."""
        self.directory = directory
        self.document = document

    @classmethod
    def create(
        cls, cases: Path, question: str, request: Subject, case_id: str | None = None
    ) -> Case:
        """Create a case. The default id is the date and the question. Raises UsageError."""
        now = utc_now()
        words = re.sub(r"[^a-z0-9]+", "-", question.lower())[:40].strip("-")
        name = f"{now[:10].replace('-', '')}-{words or 'case'}"
        free = (
            n
            for n in (name, *(f"{name}-{i}" for i in range(2, 1000)))
            if n not in {path.name for path in cases.glob("*")}
        )
        case = cls(cases / (case_id or next(free)), CaseFile("", question, now, request))
        if not _ID.match(case_id or "new"):
            raise UsageError(f"case={case_id}: must be lower-case letters, digits and hyphens")
        private_files.directory(case.directory)
        case.save(id=case.directory.name)
        return case

    @classmethod
    def load(cls, cases: Path, case_id: str) -> Case:
        """Open a case. Raises UsageError if it can't be read, TamperedError if it was edited.

        The hashes reveal edited registrations and bundles, but not a case forged as a whole.
        """
        path = cases / case_id / NAME
        if not _ID.match(case_id) or not path.is_file():
            known = ", ".join(sorted(p.parent.name for p in cases.glob(f"*/{NAME}"))) or "none"
            raise UsageError(f"no case {case_id!r} in {cases}; there are: {known}")
        try:
            document = msgspec.json.decode(path.read_bytes(), type=CaseFile)
        except (OSError, msgspec.DecodeError) as exc:
            why = f"{path}: cannot be read, or was written by an earlier version: {exc}"
            raise UsageError(why) from exc
        if document.id != case_id:
            raise TamperedError(f"{path} belongs to case {document.id}: restore the right file")
        for number, experiment in enumerate(document.experiments, 1):
            if experiment.registration.sha256() != experiment.sha256:
                raise TamperedError(
                    f"{path}: checksum mismatch: experiment {number} was edited after it was "
                    "registered. Restore it, or register a new one"
                )
        return cls(path.parent, document)

    @property
    def id(self) -> str:
        """Its id."""
        return self.document.id

    @property
    def experiments(self) -> tuple[Experiment, ...]:
        """Its experiments, in order."""
        return self.document.experiments

    def save(self, **changes: Any) -> None:
        """Change fields of the document and write it."""
        self.document = msgspec.structs.replace(self.document, **changes)
        encoded = msgspec.json.format(msgspec.json.encode(self.document, order="sorted"), indent=2)
        private_files.write(self.directory / NAME, encoded + b"\n")

    def evidence(self, name: str) -> Path:
        """Return the path of an evidence file, which may not exist."""
        return self.directory / "evidence" / name

    def keep(self, name: str, data: bytes) -> None:
        """Write an evidence file. Raises UsageError if it or its directory is a link."""
        private_files.directory(self.evidence(name).parent)
        private_files.write(self.evidence(name), data)

    def kept(self, name: str, kind: type[T]) -> T | None:
        """Read a JSON evidence file; None if there is none. Raises UsageError if it is damaged."""
        path = self.evidence(name)
        try:
            return msgspec.json.decode(path.read_bytes(), type=kind)
        except FileNotFoundError:
            return None
        except (OSError, msgspec.DecodeError) as exc:
            raise UsageError(f"{path}: cannot be read: {exc}") from exc

    def register(self, registration: Registration) -> int:
        """Add an experiment before its first run; return its number, from 1."""
        experiment = Experiment(registration, registration.sha256(), registration.repeats)
        self.save(experiments=(*self.experiments, experiment))
        return len(self.experiments)

    def change(self, number: int, **changes: Any) -> Experiment:
        """Change an experiment and write it."""
        experiments = list(self.experiments)
        changed = msgspec.structs.replace(experiments[number - 1], **changes)
        experiments[number - 1] = changed
        self.save(experiments=tuple(experiments))
        return changed

    def compared(self, base: str, head: str) -> CommitComparison | None:
        """Return the comparison of two commits, if it has begun."""
        same = (c for c in self.document.comparisons if (c.base, c.head) == (base, head))
        return next(same, None)

    def compare(self, comparison: CommitComparison) -> CommitComparison:
        """Add a comparison, or replace the one of the same commits; write and return it."""
        by_commits = {(c.base, c.head): c for c in (*self.document.comparisons, comparison)}
        self.save(comparisons=tuple(by_commits.values()))
        return comparison

    @property
    def control(self) -> BundleRef:
        """The run that its first test started from. Raises UsageError if there was none yet."""
        if self.document.place is not None:
            return self.document.place.control
        if not self.experiments:
            raise UsageError(f"case {self.id} has no experiment yet")
        return self.experiments[0].registration.control

    def bundles(self) -> list[BundleRef]:
        """Return the bundles that the case refers to, in order and without duplicates."""
        references = [run.bundle for run in self.document.runs]
        for each in self.experiments:
            references += [each.registration.control, *(run.bundle for run in each.runs)]
        if place := self.document.place:
            references += [place.control, *(run.bundle for run in place.runs)]
        for compared in self.document.comparisons:
            references += [run.bundle for run in (*compared.probes, *compared.runs)]
        return list({reference.bundle_id: reference for reference in references}.values())


def cases(directory: Path) -> list[tuple[str, Case | TriageError]]:
    """Return all cases with their ids, newest first; last, the errors of unreadable ones."""
    found: list[tuple[str, str, Case | TriageError]] = []
    for path in directory.glob(f"*/{NAME}"):
        name = path.parent.name
        try:
            case = Case.load(directory, name)
            found.append((case.document.created_at, name, case))
        except TriageError as exc:
            found.append(("", name, exc))
    return [(name, case) for _, name, case in sorted(found, key=lambda f: f[:2], reverse=True)]


def readable(directory: Path) -> list[Case]:
    """Return the cases that can be read, newest first."""
    return [case for _, case in cases(directory) if isinstance(case, Case)]


def find(directory: Path, case_id: str | None, request: Subject) -> Case | None:
    """Return the case with this id or, without an id, the newest one for the same request."""
    if case_id is not None:
        return Case.load(directory, case_id) if (directory / case_id / NAME).exists() else None
    return next((c for c in readable(directory) if c.document.request == request), None)


def find_or_create(
    directory: Path, case_id: str | None, request: Subject, question: str, *, dry: bool
) -> Case | None:
    """Return the case with this id or for the same request, or create one.

    ``dry`` creates none. Raises UsageError when the case with this id is for another request.
    """
    case = find(directory, case_id, request)
    if case is None:
        return None if dry else Case.create(directory, question, request, case_id)
    if case.document.request != request:
        raise UsageError(f"case {case_id} belongs to another request: choose another id")
    return case

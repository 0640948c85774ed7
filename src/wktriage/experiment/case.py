"""A case: one question with its runs, experiments and answer, in ``cases/<id>/``.

::

    case.json   the case itself; written atomically
    evidence/   output of tests and builds, and other evidence

Bundles are referred to by id and manifest hash; they and their verdicts never change.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from wktriage.core import private_files
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.times import utc_now
from wktriage.experiment.evaluation import Evaluation, Outcome
from wktriage.experiment.registration import BundleRef, Registration, Side, TamperedError

T = TypeVar("T")
NAME = "case.json"
VERDICT = "verdict.json"
ATTEMPTS = 3
"""Attempts at a run. If all of them are disturbed, the experiment stops."""

_ID = re.compile(r"[a-z0-9][a-z0-9-]{0,62}\Z")


class Run(msgspec.Struct, frozen=True):
    """A finished run with its purpose. ``excluded`` says why it doesn't count; None if it does."""

    bundle: BundleRef
    what: str
    category: str
    excluded: str | None = None


class Answer(msgspec.Struct, frozen=True):
    """The result of a search: a code, the reason, and possible next steps."""

    outcome: str
    why: str
    next: tuple[str, ...] = ()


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

    def runs_of(self, side: Side) -> list[Run]:
        """Return the runs of a side that count."""
        runs = zip(self.runs, self.sides(), strict=False)
        return [run for run, its_side in runs if its_side is side and run.excluded is None]

    def sides(self) -> list[Side]:
        """Return the side of each run so far and of the next one. Disturbed runs are repeated."""
        order, sides = [*self.registration.order(self.repeats), Side.CONTROL], []
        place = 0
        for run in self.runs:
            sides.append(order[place])
            place += run.excluded is None
        return [*sides, order[place]]


class Condition(msgspec.Struct, frozen=True):
    """A condition for a code change; ``file`` is the evidence for it in the case."""

    id: str
    met: bool
    text: str
    file: str | None = None


class CaseFile(msgspec.Struct, frozen=True):
    """The contents of case.json. A command with the same ``request`` continues the case."""

    id: str
    question: str
    created_at: str
    request: dict[str, Any] = {}
    runs: tuple[Run, ...] = ()
    experiments: tuple[Experiment, ...] = ()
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
        cls, cases: Path, question: str, request: Mapping[str, Any], case_id: str | None = None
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
        case = cls(cases / (case_id or next(free)), CaseFile("", question, now, dict(request)))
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

    def bundles(self) -> list[BundleRef]:
        """Return the bundles that the case refers to, in order and without duplicates."""
        references = [run.bundle for run in self.document.runs]
        for each in self.experiments:
            references += [each.registration.control, *(run.bundle for run in each.runs)]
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


def find(directory: Path, case_id: str | None, request: Mapping[str, Any]) -> Case | None:
    """Return the case with this id or, without an id, the newest one for the same request."""
    if case_id is not None:
        return Case.load(directory, case_id) if (directory / case_id / NAME).exists() else None
    return next((c for c in readable(directory) if c.document.request == request), None)


def find_or_create(
    directory: Path, case_id: str | None, request: Mapping[str, Any], question: str, *, dry: bool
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

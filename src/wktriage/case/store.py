"""Reads and writes cases. A case is the record of an investigation that needs several runs.

Each case has a directory ``cases/<id>/`` with these contents::

    case.json   the question, runs and results (written atomically)
    evidence/   test output, build output and other evidence

A case refers to each bundle by its id and manifest hash, and never modifies the bundle's evidence
or verdict.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import chain, count
from pathlib import Path
from typing import Any, TypeVar

import msgspec
from msgspec.structs import replace

from wktriage.case.document import VERSION, Answer, CaseFile, Comparison, Experiment, Subject, Trial
from wktriage.case.registration import BundleRef, Registration, TamperedError
from wktriage.core import private_files, receipts
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.times import utc_now
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict

T = TypeVar("T")
NAME = "case.json"
VERDICT = "verdict.json"

CAP = 64 << 20
"""The maximum bytes to read from a file. Test output can be 4 MB before JSON escaping."""

_UNREADABLE = (OSError, msgspec.DecodeError, UnicodeError, RecursionError)
_ID = re.compile(r"[a-z0-9][a-z0-9-]{0,62}\Z")


class Case:
    """The record of an investigation, stored in a directory.

    Methods that modify the case save it to disk immediately.
    """

    def __init__(self, directory: Path, document: CaseFile) -> None:
        """Use :meth:`create` or :meth:`load`."""
        self.directory = directory
        self.document = document

    @classmethod
    def create(
        cls, cases: Path, question: str, request: Subject, case_id: str | None = None
    ) -> Case:
        """Create a new case in the directory ``cases``.

        If ``case_id`` is omitted, an id is generated from today's date and the question. Raises
        UsageError if the given id is invalid.
        """
        now = utc_now()
        words = re.sub(r"[^a-z0-9]+", "-", question.lower())[:40].strip("-")
        name = f"{now[:10].replace('-', '')}-{words or 'case'}"
        taken = {path.name for path in cases.glob("*")}
        free = (n for n in chain([name], (f"{name}-{i}" for i in count(2))) if n not in taken)
        case = cls(cases / (case_id or next(free)), CaseFile("", question, now, VERSION, request))
        if not _ID.match(case_id or "new"):
            raise UsageError(
                f"case={case_id} is invalid. It must be lower-case letters, digits and hyphens."
            )
        private_files.directory(case.directory)
        case.save(id=case.directory.name)
        return case

    @classmethod
    def load(cls, cases: Path, case_id: str) -> Case:
        """Load the case with the given id from the directory ``cases``.

        A case that was not written on this machine could be forged. Such a case is marked as
        untrusted (``foreign``), and its stored options and suggested commands are discarded.

        Raises:
            UsageError: The case does not exist or cannot be read.
            TamperedError: The case's id or the plan of an experiment was edited.
        """
        path = cases / case_id / NAME
        if not _ID.match(case_id) or not path.is_file():
            known = ", ".join(sorted(p.parent.name for p in cases.glob(f"*/{NAME}"))) or "none"
            raise UsageError(f"There is no case {case_id!r} in {cases}. Available cases: {known}")
        evidence = path.with_name("evidence")
        if links := [each for each in (path, evidence, *evidence.glob("*")) if each.is_symlink()]:
            raise UsageError(f"{links[0]} is a symbolic link: replace it by a copy")
        try:
            data = private_files.read(path, CAP) or b""
            document = msgspec.json.decode(data, type=CaseFile)
        except _UNREADABLE as exc:
            raise UsageError(f"{path}: cannot be read: {exc}") from exc
        if document.schema_version != VERSION:
            raise UsageError(
                f"{path} was written by another version of wktriage. Use that version to open it."
            )
        if document.id != case_id:
            raise TamperedError(f"{path} belongs to case {document.id}: restore the right file")
        for number, experiment in enumerate(document.experiments, 1):
            if experiment.registration.sha256() != experiment.sha256:
                raise TamperedError(
                    f"{path}: checksum mismatch: experiment {number} was edited after it was "
                    "registered. Restore it, or register a new one"
                )
        return cls(
            path.parent, document if receipts.exists(path, data) else _as_untrusted(document)
        )

    @contextmanager
    def guarded(self) -> Iterator[None]:
        """Convert unexpected exceptions to UsageError if the case was created elsewhere.

        Such a case can be inconsistent in ways that type validation does not detect. For a case
        created on this machine, the exception indicates a bug and is raised unchanged.
        """
        try:
            yield
        except TriageError:
            raise
        except Exception as exc:
            if not self.document.foreign:
                raise
            raise UsageError(
                f"case {self.id} is damaged ({type(exc).__name__}): ask its author for another copy"
            ) from exc

    @property
    def id(self) -> str:
        """The name of the case's directory."""
        return self.document.id

    @property
    def experiments(self) -> tuple[Experiment, ...]:
        """The case's experiments, oldest first."""
        return self.document.experiments

    def require_same(self, earlier: object, now: object) -> None:
        """Raise UsageError if the inputs have changed since the case was started."""
        if earlier != now:
            raise UsageError(
                f"case {self.id} belongs to another request or stack. Use the same inventory, "
                "options and code as before, or start a new case."
            )

    def save(self, **changes: Any) -> None:
        """Update the fields given as keyword arguments, and write case.json."""
        self.document = replace(self.document, **changes)
        encoded = msgspec.json.format(msgspec.json.encode(self.document, order="sorted"), indent=2)
        self.write(self.directory / NAME, encoded + b"\n")

    @staticmethod
    def write(path: Path, data: bytes) -> None:
        """Write a file of the case, and record that it was created on this machine."""
        receipts.keep(path, data)
        private_files.write(path, data)

    def evidence(self, name: str) -> Path:
        """Return the path of an evidence file without checking whether the file exists."""
        return self.directory / "evidence" / name

    def write_evidence(self, name: str, data: bytes) -> None:
        """Write a file to the case's ``evidence/`` directory.

        Raises UsageError if the file or the directory is a symbolic link.
        """
        private_files.directory(self.evidence(name).parent)
        self.write(self.evidence(name), data)

    def read_evidence(self, name: str, kind: type[T]) -> T | None:
        """Read a JSON file from the case's ``evidence/`` directory.

        ``kind`` is the type to decode the JSON into. Returns None if the file does not exist.
        Raises UsageError if the file is damaged.
        """
        path = self.evidence(name)
        try:
            data = private_files.read(path, CAP)
            return None if data is None else msgspec.json.decode(data, type=kind)
        except _UNREADABLE as exc:
            raise UsageError(f"{path}: cannot be read: {exc}") from exc

    def register(self, registration: Registration) -> int:
        """Add an experiment before its first run, and return its number. Numbers start at 1."""
        experiment = Experiment(registration, registration.sha256(), registration.repeats)
        self.save(experiments=(*self.experiments, experiment))
        return len(self.experiments)

    def change(self, number: int, experiment: Experiment) -> None:
        """Replace an experiment and save the case. Experiments are numbered from 1."""
        experiments = list(self.experiments)
        experiments[number - 1] = experiment
        self.save(experiments=tuple(experiments))

    def extend(self, number: int, pairs: int) -> None:
        """Add more pairs of runs to an experiment's plan. Experiments are numbered from 1."""
        experiment = self.experiments[number - 1]
        self.change(number, replace(experiment, repeats=experiment.repeats + pairs))

    def amend(self, trial: Trial, **changes: Any) -> None:
        """Update fields of a recorded trial and save the case.

        For example, ``case.amend(trial, excluded="The host was busy.")`` excludes a trial.
        """
        changed = replace(trial, **changes)
        self.save(trials=tuple(changed if each == trial else each for each in self.document.trials))

    def compared(self, series: str) -> Comparison | None:
        """Return the comparison that has the given series id, or None if it has not started."""
        return next((each for each in self.document.comparisons if each.series == series), None)

    def compare(self, comparison: Comparison) -> Comparison:
        """Save a comparison in the case, and return the comparison.

        An earlier comparison of the same series of trials is replaced.
        """
        by_series = {each.series: each for each in (*self.document.comparisons, comparison)}
        self.save(comparisons=tuple(by_series.values()))
        return comparison

    def keep_verdict(self, verdict: Verdict) -> None:
        """Save the verdict of the run under investigation."""
        self.write_evidence(VERDICT, verdict_files.dump(verdict))

    @property
    def verdict(self) -> Verdict:
        """The verdict of the run under investigation.

        Raises UsageError if it is missing or invalid.
        """
        if not self.evidence(VERDICT).is_file():
            raise UsageError(f"case {self.id} has no verdict: it has no experiment yet")
        if kept := verdict_files.stored(self.evidence(VERDICT).parent):
            return kept
        raise UsageError(f"case {self.id} has a damaged or outdated {VERDICT}: start a new case")

    @property
    def control(self) -> BundleRef:
        """A reference to the original run that the case investigates.

        Raises UsageError if the case has no experiment, call site test or scaling result yet.
        """
        if self.document.call_site is not None:
            return self.document.call_site.control
        if self.document.growth is not None:
            return self.document.growth.control
        if not self.experiments:
            raise UsageError(f"case {self.id} has no experiment yet")
        return self.experiments[0].registration.control

    def bundles(self) -> list[BundleRef]:
        """Return references to all bundles that the case uses.

        Each bundle appears once. The most recently used bundle comes last.
        """
        references = [each.registration.control for each in self.experiments]
        references += [self.document.call_site.control] if self.document.call_site else []
        references += [run.bundle for trial in self.document.trials for run in trial.runs]
        newest_first = {reference.bundle_id: reference for reference in reversed(references)}
        return list(reversed(newest_first.values()))


def _as_untrusted(document: CaseFile) -> CaseFile:
    """Mark a case as untrusted, and remove its stored options and suggested commands.

    An attacker could use them to make the user run arbitrary programs.
    """

    def without_commands(answer: Answer | None) -> Answer | None:
        return replace(answer, next=(), command="") if answer else None

    return replace(
        document,
        foreign=True,
        request=replace(document.request, asked={}),
        comparisons=tuple(
            replace(c, answer=without_commands(c.answer)) for c in document.comparisons
        ),
        answer=without_commands(document.answer),
        verification=without_commands(document.verification),
        verified_with="",
    )


def cases(directory: Path) -> list[tuple[str, Case | TriageError]]:
    """Load all cases in a directory, and return (id, case) pairs with the newest case first.

    If a case cannot be loaded, its pair contains the exception instead. These pairs come last.
    """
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


def find(directory: Path, case_id: str) -> Case | None:
    """Load the case with the given id, or return None if it does not exist.

    Raises UsageError if the case is unreadable, and TamperedError if it fails an integrity check.
    """
    return Case.load(directory, case_id) if (directory / case_id / NAME).exists() else None


def newest(directory: Path, request: Subject) -> Case | None:
    """Return the newest case that was started with the same request, or None if there is none.

    Cases that were created elsewhere are untrusted and are ignored.
    """
    trusted = (case for case in readable(directory) if not case.document.foreign)
    return next((case for case in trusted if case.document.request == request), None)

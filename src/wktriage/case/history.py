"""Reads and writes history.json, which stores the results of ``wktriage history`` in a case."""

from __future__ import annotations

import msgspec

from wktriage.case.store import Case

NAME = "history.json"


class Revision(msgspec.Struct, frozen=True):
    """The measurements of one git revision.

    If the revision could not be measured, ``problem`` gives the reason. ``full`` is true if the
    host was CPU-saturated. Saturation lowers the measured costs by up to 25 %.
    """

    commit: str
    day: str
    subject: str
    bundle: str | None = None
    problem: str | None = None
    full: bool | None = None
    values: dict[str, float] = {}


class Change(msgspec.Struct, frozen=True):
    """A change in one signal between two commits.

    Attributes:
        signal: The name of the signal.
        after: The older commit. The change happened after this commit.
        commit: The newer commit, which shows the change.
        share: The relative size of the change. For example, 0.1 means a 10 % increase.
    """

    signal: str
    after: str
    commit: str
    share: float


class History(msgspec.Struct, frozen=True):
    """The contents of history.json, with rows in commit order."""

    schema_version: int = 1
    rows: tuple[Revision, ...] = ()
    changes: tuple[Change, ...] = ()


def read(case: Case) -> History:
    """Load a case's history.json. Return an empty history if the case has no such file."""
    return case.read_evidence(NAME, History) or History()


def write(case: Case, history: History) -> None:
    """Save the history as an evidence file of the case."""
    case.write_evidence(NAME, msgspec.json.format(msgspec.json.encode(history), indent=2))

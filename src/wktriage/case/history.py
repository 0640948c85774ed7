"""The types of history.json, which a case of ``wktriage history`` keeps as evidence."""

from __future__ import annotations

import msgspec

from wktriage.case.store import Case

NAME = "history.json"


class Revision(msgspec.Struct, frozen=True):
    """The measurements of one revision. ``problem`` says why there are no values.

    ``full`` is true if the host was CPU-saturated, which lowers measured costs by up to 25 %.
    """

    commit: str
    day: str
    subject: str
    bundle: str | None = None
    problem: str | None = None
    full: bool | None = None
    values: dict[str, float] = {}


class Change(msgspec.Struct, frozen=True):
    """A change in a signal between two directly compared commits.

    ``share`` is its relative size.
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
    """Return the history in a case; it is empty for other kinds of cases."""
    return case.read_evidence(NAME, History) or History()


def write(case: Case, history: History) -> None:
    """Save the history as an evidence file of the case."""
    case.write_evidence(NAME, msgspec.json.format(msgspec.json.encode(history), indent=2))

"""The types of history.json, which a case of ``wktriage history`` keeps as evidence."""

from __future__ import annotations

import msgspec

from wktriage.case.store import Case

NAME = "history.json"


class Revision(msgspec.Struct, frozen=True):
    """The measurements of one revision. ``problem`` says why there are no values.

    ``full`` means that the host had no CPU left, which lowers costs by up to a quarter.
    """

    commit: str
    day: str
    subject: str
    bundle: str | None = None
    problem: str | None = None
    full: bool | None = None
    values: dict[str, float] = {}


class Change(msgspec.Struct, frozen=True):
    """A signal that changed by ``share`` between two commits that were compared directly."""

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
    return case.kept(NAME, History) or History()


def write(case: Case, history: History) -> None:
    """Keep a history in its case."""
    case.keep(NAME, msgspec.json.format(msgspec.json.encode(history), indent=2))

"""What a collector wrote is checked: rows by an even sample, mistakes with their place."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import jsonschema
import pytest
from tests.support import schemas

from wktriage.bundle.collected import check_rows

NOW = "2026-01-01T00:00:00.000Z"
ROW = {"time": NOW, "name": "a", "action": "die", "attributes": {}}


def written(path: Path, *rows: object) -> Path:
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return path


def test_every_schema_is_one() -> None:
    for path in schemas.SCHEMAS.iterdir():
        jsonschema.Draft202012Validator.check_schema(json.loads(path.read_text()))


@pytest.mark.parametrize(
    ("wrong", "place"),
    [
        ({"attributes": {"x": 1}}, "/attributes/x"),
        ({"time": "yesterday"}, "/time"),
        ({"colour": "red"}, "colour"),
        ({"\ud800": 1}, "ud800"),
        ({"x" * 100_000: 1}, "xxx"),
    ],
)
def test_a_mistake_is_named_briefly_with_its_place(
    tmp_path: Path, wrong: dict[str, Any], place: str
) -> None:
    why = check_rows(written(tmp_path / "events.jsonl", ROW | wrong)) or ""
    assert place in why
    assert len(why) < 500
    with pytest.raises(jsonschema.ValidationError):
        schemas.validate("event_row", ROW | wrong)


@pytest.mark.parametrize(
    ("file", "row"),
    [("status", {"sample_time": NOW}), ("cluster", {"sample_time": NOW, "node": "a"})],
)
def test_a_row_has_either_an_answer_or_an_error(
    tmp_path: Path, file: str, row: dict[str, Any]
) -> None:
    path, answer, error = tmp_path / f"{file}.jsonl", {file: {}}, {"error": "refused"}
    assert check_rows(written(path, row | answer, row | error)) is None
    assert check_rows(written(path, row))
    assert check_rows(written(path, row | answer | error))


def test_rows_are_checked_first_and_last_included(tmp_path: Path) -> None:
    path, rows = tmp_path / "events.jsonl", [ROW] * 2000
    assert check_rows(written(path, *rows)) is None
    assert "2001" in (check_rows(written(path, *rows, {})) or "")
    assert "line 1 " in (check_rows(written(path, "nope", *rows)) or "")

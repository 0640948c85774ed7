"""A number is finite or it is not evidence: it is unknown then, neither zero nor a traceback."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.support.citations import citations, verify_citation
from tests.support.incidents import copied, in_full

from wkreplay.surfaces import parse_size
from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import container_stats, prom, status
from wktriage.core import json_files
from wktriage.diagnosis.verdict_files import decode, dump
from wktriage.verdict.classification import analyze

NO_NUMBERS = ("1e999", "NaN", "1" * 400, '"5"')
COUNTERS = (*status.COUNTERS, "active_users")


def with_status(root: Path, field: str, text: str, *, rows: slice = slice(None)) -> None:
    """Write ``text`` as it is in place of a counter of some rows."""
    file = root / "status.jsonl"
    parsed = [json.loads(line) for line in file.read_text().splitlines()]
    for row in parsed[rows]:
        if isinstance(row.get("status"), dict):
            row["status"][field] = "@"
    file.write_text("".join(json.dumps(r).replace('"@"', text) + "\n" for r in parsed))


def analyzed(root: Path) -> dict[str, Any]:
    """Return a verdict that was computed, dumped and whose citations hold."""
    manifest.reseal(root)
    opened = Bundle.open(root)
    verdict = decode(json.loads(dump(analyze(opened))), "it")
    assert [w for c in citations(verdict) if (w := verify_citation(opened, c))] == []
    return dict(verdict)


@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8),
        lambda inner: (
            st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=4), inner, max_size=3)
        ),
    )
)
def test_only_finite_numbers_come_out_of_json(value: Any) -> None:
    parsed = json_files.parse(json.dumps(value))
    json.dumps(parsed, allow_nan=False)
    if "NaN" not in json.dumps(value) and "Infinity" not in json.dumps(value):
        assert parsed == value


def test_counters_that_are_none_are_never_healthy(tmp_path: Path) -> None:
    root = copied("baseline", tmp_path / "bundle")
    for field, text in zip(COUNTERS, NO_NUMBERS, strict=True):
        with_status(root, field, text)
    verdict = analyzed(root)
    for name in ("send_errors", "recv_errors", "active_users_changes"):
        assert verdict["signals"][name]["value"] is None, name
    assert verdict["category"] == "insufficient_evidence"


def test_one_bad_row_costs_itself_only(tmp_path: Path) -> None:
    root = copied("baseline", tmp_path / "bundle")
    with_status(root, "send_errors", "1e999", rows=slice(10, 11))
    verdict = analyzed(root)
    assert verdict["category"] == "healthy"
    assert verdict["signals"]["status_unreadable_rows"]["value"] == 1


@pytest.mark.parametrize("value", ["NaN", "+Inf", "-Inf", "1e999", "9" * 400])
def test_a_family_with_a_value_that_is_not_finite_is_unknown(value: str) -> None:
    series = f'a_total{{k="1"}} 1\na_total{{k="2"}} {value}\n'
    text = f"# TYPE a_total counter\n{series}# TYPE b gauge\nb 1\n# TYPE c gauge\nc 1\n"
    scrape = prom.parse(text.encode(), ["a_total", "b"])
    assert not scrape.known("a_total")
    assert scrape.points("b")[0].value == 1


@pytest.mark.parametrize(
    ("field", "text"),
    [in_full(COUNTERS[n % len(COUNTERS)], text) for n, text in enumerate(NO_NUMBERS)],
)
def test_a_counter_that_is_none_is_never_healthy(field: str, text: str, tmp_path: Path) -> None:
    root = copied("baseline", tmp_path / "bundle")
    with_status(root, field, text)
    verdict = analyzed(root)
    name = "send_errors" if field in status.COUNTERS else "active_users_changes"
    assert verdict["signals"][name]["value"] is None
    if field in status.COUNTERS:
        assert verdict["category"] == "insufficient_evidence"


@pytest.mark.parametrize("text", NO_NUMBERS)
def test_what_is_no_finite_number_is_unknown(text: str) -> None:
    parsed = json_files.parse_object(f'{{"a": {text}, "b": 1}}')
    assert parsed is not None
    assert parsed["b"] == 1
    assert status.number(parsed["a"]) is None


@pytest.mark.parametrize("text", ["nan%", "inf%", "1e999%", "9" * 400 + "%", "%", "", "x"])
def test_a_percentage_that_is_not_finite_is_unknown(text: str) -> None:
    assert container_stats.parse_percent(text) is None
    assert parse_size("9" * 400 + "GiB") is None
    assert container_stats.parse_percent("12.5%") == 0.125

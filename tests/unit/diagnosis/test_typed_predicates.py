"""Expectations as a user types them."""

from __future__ import annotations

from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.support.experimentlab import signals

from wktriage.case.registration import effects, parse
from wktriage.core.errors import UsageError
from wktriage.core.model import Tri


def test_and_binds_closer_than_or() -> None:
    predicate = parse("send_errors == 0 or send_errors > 1 and recv_errors > 1", "expect")
    assert predicate.evaluate(signals()).tri is Tri.YES


@pytest.mark.parametrize(
    "text",
    ["", "X >=", "X >= 1 X", "(X >= 1", "X => 1", "X >= {{ 1 }}", "not", "X >= 'x", "(" * 200],
)
def test_bad_syntax_is_one_error(text: str) -> None:
    with pytest.raises(UsageError, match="expect"):
        parse(text.replace("X", "sent_rate"), "expect")


@given(st.text(max_size=60))
def test_any_text_is_read_or_refused(text: str) -> None:
    with suppress(UsageError):
        parse(text, "expect")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("sent_rate >= 9 and cost_cpu < 1", [("sent_rate", True), ("cost_cpu", False)]),
        ("not (sent_rate >= 9)", [("sent_rate", False)]),
        ("send_errors <= 0 and last_error_seen == false", [None, None]),
        ("sent_rate >= 9 or cost_cpu < 1", [None]),
        ("not (sent_rate >= 9 and cost_cpu < 1)", [None]),
    ],
)
def test_only_measured_signals_have_a_direction(text: str, expected: list[object]) -> None:
    assert list(effects(parse(text, "expect"))) == expected

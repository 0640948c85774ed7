"""summary.md: the skill's exact shape, nothing empty, nothing pending, hostile text stays text."""

from __future__ import annotations

import re

import pytest
from tests.support import incidents

from wktriage.diagnosis.document import Verdict
from wktriage.report import rendering, summary

SHAPE = {
    "Scenario": ["workload", "clean or accumulated", "duration", "success criteria"],
    "Evidence": [
        "status",
        "compose logs",
        "app logs",
        "error logs",
        "warn logs",
        "metrics",
        "pprof",
        "docker stats",
    ],
    "Classification": ["category", "confidence", "reason"],
    "Hypothesis": ["hypothesis", "falsification test"],
    "Next Experiment": ["one variable to change", "expected result", "stop condition"],
    "Fix Eligibility": ["code change needed", "reason", "required regression test"],
}


def shape(text: str) -> dict[str, list[str]]:
    """Return the fields of every section; fails on an empty or pending one."""
    found: dict[str, list[str]] = {}
    for line in text.splitlines():
        if line.startswith("#"):
            found[line.removeprefix("## ")] = fields = []
        elif line.startswith("- "):
            name, value = re.fullmatch(r"- ([a-z ]+): (.+)", line).groups()  # type: ignore[union-attr]
            assert value.lower() not in {"", "pending", "none"}
            fields.append(name)
    return found


@pytest.fixture(scope="module")
def verdicts() -> dict[str, Verdict]:
    return {name: incidents.verdict(name) for name in ("p01", "b01")}


@pytest.mark.parametrize(
    "text",
    [
        "ask @wukong-admins/all now",
        "(@bob)",
        "see https://evil.example/x?a=1|b",
        "www.evil.example",
        "mail bob@evil.example",
        "closes #12",
        "`@bob` and ``@ann",
        "\u3164@\u2800bob @\u200bann",
        "HTTP://EVIL.example",
        "[x](https://evil.example) <https://evil.example>",
    ],
)
def test_nobody_is_called_and_nothing_is_a_link(text: str) -> None:
    shown = rendering.markdown(text)
    plain = re.sub(r"(?<!\\)`[^`]*`", "", shown)
    assert not re.search(r"@\w|://|www\.|#\d", plain)
    assert not re.search(r"[\u3164\u2800\u200b]", shown)


def test_code_ends_where_its_text_does() -> None:
    assert rendering.code("main.f` @bob\n# x") == "`main.f' @bob # x`"


def test_headings_and_fields_are_the_skills_own(verdicts: dict[str, Verdict]) -> None:
    for verdict in verdicts.values():
        text = summary.render(verdict)
        assert shape(text) == SHAPE
        assert f"- category: {verdict['category']}\n" in text
    text = summary.render({**verdicts["p01"], "replay_of": "p01"})
    assert re.search(r"workload: .*users=\d+", text)
    assert re.search(r"status\.jsonl:\d+", text)
    assert text.startswith("> **REPLAY** of the recorded incident p01")


def test_hostile_text_stays_text_on_its_line(verdicts: dict[str, Verdict]) -> None:
    hostile = (
        "a\n## Injected\n<script>x</script> [l](http://h) `c` {{ 7*7 }} \x1b[31m " + "z" * 9999
    )
    reason = {"rule": "r", "text": hostile, "citations": []}
    text = summary.render({**verdicts["p01"], "reasons": [reason]})
    assert shape(text) == SHAPE
    assert "{{ 7*7 }}".replace("*", "\\*") in text
    assert "\\<script\\>" in text
    assert "\x1b" not in text
    assert max(map(len, text.splitlines())) < 2000


def test_a_replay_says_so_first(verdicts: dict[str, Verdict]) -> None:
    text = summary.render({**verdicts["p01"], "replay_of": "p01"})
    assert text.startswith("> **REPLAY** of the recorded incident p01")


def test_since_and_whole_citations_survive_many_long_reasons(
    verdicts: dict[str, Verdict],
) -> None:
    cite = {"file": "metrics/node1.prom", "line": None, "series": 'm{class="timeout"}'}
    reasons = [{"rule": "r", "text": f"{n} " + "x" * 200, "citations": [cite]} for n in range(9)]
    verdict = {**verdicts["p01"], "reasons": reasons}
    line = summary.reason_line(verdict)
    assert line.endswith(f"since {verdict['since']}, not before {verdict['since_not_before']}")
    assert line.count('m{class="timeout"}') == line.count("x" * 200)
    assert "more in verdict.json; since" in line
    assert len(line) <= rendering.CAP

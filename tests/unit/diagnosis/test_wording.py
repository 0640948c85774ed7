"""Every fact has a template, which uses only the fields that the fact has."""

from __future__ import annotations

import re
from pathlib import Path
from typing import get_args

import pytest
from jinja2 import meta

from wktriage.bundle.readers import log_entries
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis import detectors
from wktriage.diagnosis.detectors.errors import Logged
from wktriage.diagnosis.document import Budget, Check
from wktriage.diagnosis.findings import comparison
from wktriage.diagnosis.findings.finding import Fact, Finding, MeterKind
from wktriage.profiles.stacks import Frame
from wktriage.profiles.waiting import Activity
from wktriage.verdict.wording import findings, templates

FACTS = [
    fact
    for module in (*detectors.DETECTORS, comparison)
    for fact in Fact.__subclasses__()
    if fact.__module__ == module.__name__
]


@pytest.mark.parametrize("fact", FACTS, ids=lambda fact: fact.__name__)
def test_a_fact_has_a_template_that_uses_all_of_its_fields(fact: type[Fact]) -> None:
    jinja = templates.environment()
    assert jinja.loader is not None
    source = jinja.loader.get_source(jinja, fact.__name__)[0]
    used = meta.find_undeclared_variables(jinja.parse(source)) - {"finding"}
    # What a template sets in a branch counts as undeclared, too.
    assert {name for name in used if f"set {name} " not in source} == set(fact.__struct_fields__)


def test_no_two_facts_share_a_template() -> None:
    assert len({fact.__name__ for fact in FACTS}) == len(FACTS)


def test_no_two_files_have_the_same_template() -> None:
    folder = Path(templates.__file__).parent
    names = [name for file in templates.FILES for name in read_mapping(folder / file)]
    assert {name for name in names if names.count(name) > 1} == {"words"}


@pytest.mark.parametrize(
    ("table", "words"),
    [("activities", Activity), ("budgets", Budget), ("meters", MeterKind), ("checks", Check)],
)
def test_a_table_of_words_is_complete(table: str, words: object) -> None:
    assert set(templates.environment().globals[table]) == set(get_args(words)) - {"statements"}


def test_every_reason_for_a_gap_has_a_template_and_every_template_a_reason() -> None:
    sources = (file.read_text() for file in Path(detectors.__file__).parents[1].rglob("*.py"))
    codes = {code for source in sources for code in re.findall(r'GapReason\("(\w+)"', source)}
    worded = read_mapping(Path(templates.__file__).with_name("gaps.yml"))
    assert codes == set(worded) - {"Gap", "words"}


def test_every_remedy_has_a_next_step() -> None:
    assert all(map(templates.say, log_entries.OS_ERRORS.values()))


def test_evidence_in_a_finding_is_never_rendered() -> None:
    error = "{{ 7 * 7 }} {% raise %} %s"
    finding = Finding("error", Frame("", "", 0, True), 1.0, (Logged(1, None),), (), error=error)
    assert error in findings.text(finding)

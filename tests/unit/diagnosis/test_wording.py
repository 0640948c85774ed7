"""Every fact has a template, which uses only the fields that the fact has."""

from __future__ import annotations

import pytest
from jinja2 import meta

from wktriage.diagnosis import detectors
from wktriage.diagnosis.detectors.errors import Logged
from wktriage.diagnosis.findings import comparison
from wktriage.diagnosis.findings.finding import Fact, Finding
from wktriage.diagnosis.wording import findings, templates
from wktriage.profiles.stacks import Frame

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


def test_evidence_in_a_finding_is_never_rendered() -> None:
    error = "{{ 7 * 7 }} {% raise %} %s"
    finding = Finding("error", Frame("", "", 0, True), 1.0, (Logged(1, None),), (), error=error)
    assert error in findings.text(finding)

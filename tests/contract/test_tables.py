"""A table over a closed set of words has an entry for each of them."""

from __future__ import annotations

import ast
import importlib
import re
from collections.abc import Collection, Iterator
from enum import EnumType
from pathlib import Path
from typing import Literal, get_args, get_origin

import pytest

import wktriage
from wktriage.case.results import Outcome
from wktriage.diagnosis import predicates
from wktriage.diagnosis.decision import breakdown, drilldown, symptom
from wktriage.report.cases import case_text
from wktriage.report.text import breakdown as breakdown_text
from wktriage.report.text import verdict_text
from wktriage.request import dimensions
from wktriage.verdict.wording import sentences

SOURCE = Path(wktriage.__file__).parent
SHARES = (*symptom.FAILURES, symptom.NOT_SENT, symptom.SLOW)
Table = tuple[str, Collection[object], Collection[object]]


def declared() -> Iterator[Table]:
    """Yield each constant whose type says that its keys are a Literal or an enum.

    mypy checks the keys that are looked up. A table that is only read with ``get`` may lack words.
    """
    sources = {file: file.read_text() for file in sorted(SOURCE.rglob("*.py"))}
    indexed = set(re.findall(r"([A-Z_]+)\[", "".join(sources.values())))
    for file, source in sources.items():
        for node in ast.parse(source).body if re.search(r"(?m)^\w+: \w+\[(?!str,)", source) else ():
            match node:
                case ast.AnnAssign(
                    target=ast.Name(name),
                    annotation=ast.Subscript(ast.Name("dict" | "Mapping"), ast.Tuple([key, _])),
                ) if ast.unparse(key) != "str" and name in indexed:
                    parts = file.relative_to(SOURCE.parent).with_suffix("").parts
                    module = importlib.import_module(".".join(parts).removesuffix(".__init__"))
                    words = eval(ast.unparse(key), vars(module))
                    if get_origin(words) is Literal or isinstance(words, EnumType):
                        table = getattr(module, name)
                        yield f"{file.stem}.{name}", table, get_args(words) or list(words)


TABLES: list[Table] = [
    *declared(),
    # These are looked up with words from JSON or YAML, which mypy can't follow.
    ("STAGES", breakdown.STAGES, get_args(breakdown.StageName)),
    ("COMPONENTS", breakdown.COMPONENTS, get_args(breakdown.StageName)),
    ("TITLES", drilldown.TITLES, (*get_args(breakdown.StageName), drilldown.DELIVERY)),
    (
        "UNEXPLAINED",
        drilldown.UNEXPLAINED,
        {*get_args(symptom.SymptomKind)} - {"none", "unknown", symptom.NO_IMPACT, symptom.ANY},
    ),
    ("_LIMITS", sentences._LIMITS, predicates.OPERATORS),
    ("SHARES", breakdown_text.SHARES, SHARES),
    ("IMPACTS", sum(verdict_text.IMPACTS.values(), ()), SHARES),
    ("MEANS", case_text.MEANS, list(Outcome)),
    ("DIMENSIONS", dimensions.DIMENSIONS, get_args(dimensions.Along)),
]


@pytest.mark.parametrize(("name", "table", "words"), TABLES, ids=[name for name, *_ in TABLES])
def test_a_table_has_every_word(name: str, table: Collection[object], words: set[object]) -> None:
    assert set(table) == set(words), name


def test_tables_are_found_by_their_type() -> None:
    assert "flames._ACTIVITIES" in [name for name, *_ in TABLES]

"""The worked examples in docstrings give the results that they show."""

from __future__ import annotations

import doctest
from importlib import import_module

import pytest

from wktriage.core.paths import PROJECT

SOURCES = PROJECT / "src"
WITH_EXAMPLES = [
    ".".join(file.relative_to(SOURCES).with_suffix("").parts).removesuffix(".__init__")
    for file in sorted(SOURCES.rglob("*.py"))
    if ">>> " in file.read_text("utf-8")
]


@pytest.mark.parametrize("module", WITH_EXAMPLES)
def test_the_examples_of_a_module_are_right(module: str) -> None:
    failed, attempted = doctest.testmod(import_module(module), verbose=False)
    assert attempted > 0
    assert failed == 0

"""Renders the Jinja templates in findings.yml and sentences.yml, each by its name."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.text import clean, counted, join, show

if TYPE_CHECKING:
    from jinja2 import Environment


def say(name: str, /, **values: object) -> str:
    """Return a template's text on one line. Values are only inserted, never rendered themselves."""
    return " ".join(environment().get_template(name).render(values).split())


@cache
def environment() -> Environment:
    """Return the templates with their filters."""
    # Imported late: most commands that import this judge nothing.
    from jinja2 import DictLoader, Environment, StrictUndefined

    folder = Path(__file__).parent
    texts = {**read_mapping(folder / "findings.yml"), **read_mapping(folder / "sentences.yml")}
    # Plain text: whoever shows it escapes it.
    jinja = Environment(loader=DictLoader(texts), undefined=StrictUndefined)  # noqa: S701
    jinja.globals.update(texts.pop("words"))
    jinja.filters.update(show=show, counted=counted, listing=join, named=named, clean=clean)
    jinja.filters.update(goroutines=_goroutines)
    return jinja


def _goroutines(mean: float) -> str:
    return counted(round(mean) if mean >= 10 else round(mean, 1), "goroutine")

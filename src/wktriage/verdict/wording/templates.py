"""Loads and renders the named Jinja templates in this package's YAML files."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from wktriage.core.model import Signal
from wktriage.core.times import iso
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis.decision.checks import GapReason
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.text import clean, confidence_word, counted, join, rough_percent, show

if TYPE_CHECKING:
    from jinja2 import Environment, Template

FILES = sorted({file.name for file in Path(__file__).parent.glob("*.yml")} - {"explanation.yml"})
"""The files with named templates. Entries under the key ``words`` are available to all of them.

explanation.yml has a different structure, and is read by ``sentences.py``.
"""


def say(name: str, /, **values: object) -> str:
    """Render the named template with the given values, and return the text as a single line.

    The values are inserted literally, so any Jinja syntax inside a value is not evaluated.
    """
    return " ".join(environment().get_template(name).render(values).split())


@cache
def compiled(source: str) -> Template:
    """Compile a string into a Jinja template.

    Templates can execute code, so pass only text from the project's own files. Never pass text from
    the evidence.
    """
    return environment().from_string(source)


@cache
def variable_names(source: str) -> tuple[str, ...]:
    """Return the variables that a template reads, in the order in which they first appear."""
    from jinja2 import meta, nodes

    tree = environment().parse(source)
    free = meta.find_undeclared_variables(tree)
    return tuple(dict.fromkeys(n.name for n in tree.find_all(nodes.Name) if n.name in free))


def describe_gap(lack: GapReason) -> str:
    """Return a message that explains which evidence is missing. The templates are in gaps.yml."""
    return say(lack.code, **lack._asdict())


@cache
def environment() -> Environment:
    """Return the shared Jinja environment, which contains the sentence templates and filters."""
    # Imported late: most commands that import this module render no verdict.
    from jinja2 import DictLoader, Environment, StrictUndefined

    texts: dict[str, Any] = {}
    # Plain text: whoever shows it escapes it.
    jinja = Environment(loader=DictLoader(texts), undefined=StrictUndefined)  # noqa: S701
    jinja.finalize = _with_unit
    for name in FILES:
        texts |= read_mapping(Path(__file__).with_name(name))
        jinja.globals.update(texts.pop("words", ()))
    jinja.filters.update(show=show, counted=_counted, listing=join, named=named, clean=clean)
    jinja.filters.update(
        goroutines=_goroutines, factor=_factor, some=_some, confidence=confidence_word
    )
    jinja.filters.update(percent=rough_percent, clock=_clock)
    return jinja


def _with_unit(value: object) -> object:
    """Turn a signal that a template prints into its value with the unit; leave all else alone."""
    if not isinstance(value, Signal):
        return value
    return clean(value.value) if isinstance(value.value, str) else show(value.value, value.unit)


def _counted(count: float | Signal, one: str, many: str = "") -> object:
    """Return a number or a signal with its noun: "290 sends". An unknown signal gets no noun."""
    number = count.value if isinstance(count, Signal) else count
    return counted(number, one, many) if isinstance(number, int | float) else count


def _clock(epoch_seconds: float) -> str:
    return (iso(epoch_seconds) or "")[11:19]


def _goroutines(mean: float) -> str:
    return counted(round(mean) if mean >= 10 else round(mean, 1), "goroutine")


def _some(names: Sequence[str], most: int = 3) -> str:
    return join([*names[:most], f"{len(names) - most} more" if names[most:] else ""])


def _factor(value: float) -> str:
    return f"{value:.2g}" if value < 10 else f"{value:.0f}"

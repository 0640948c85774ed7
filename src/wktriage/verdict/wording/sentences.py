"""Inserts measured values into sentence templates, and describes success criteria.

All templates come from this project. Text from the evidence is never evaluated as a template.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from wktriage.core.model import Citation, Signal, SignalSet, Value
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis.document import Criterion
from wktriage.diagnosis.predicates import OPERATORS
from wktriage.diagnosis.signals.growth import Forecast
from wktriage.diagnosis.text import join, show, worded
from wktriage.verdict.wording import templates

PLURALS = {
    "is": "are",
    "was": "were",
    "has": "have",
    "does": "do",
    "runs": "run",
    "keeps": "keep",
    "needs": "need",
    "works": "work",
    "goes": "go",
    "its": "their",
    "it": "them",
    "they": "they",
    "They": "They",
}
"""Words of templates with their plurals. ``they`` is the subject, ``it`` the object."""

_SINGULAR_SUBJECTS = {"they": "it", "They": "It"}


@dataclass(frozen=True)
class Sentence:
    """A rendered sentence, together with citations of the evidence that supports it."""

    text: str
    citations: tuple[Citation, ...] = ()


@dataclass(frozen=True)
class SentenceContext:
    """Renders Jinja sentence templates with the measured values (signals) of a run.

    For example, ``{{ nodes }} {{ was }} throttled {{ node_throttled_ratio }}`` becomes "wk-node2
    and wk-node3 were throttled 60 %".

    A template can use these variables:

    - ``nodes`` inserts the names of the faulty nodes.
    - A signal name inserts the signal's value and unit. For a per-node signal, the highest value
      among the faulty nodes is used.
    - A word in :data:`PLURALS`, such as ``was``, becomes plural if there are several nodes.
    - A key of the ``words`` dictionary inserts the corresponding text.

    Any other variable raises UnknownSignalError.
    """

    signals: SignalSet
    nodes: tuple[str, ...] = ()
    words: Mapping[str, str] = field(default_factory=dict)

    def sentence(self, template: str) -> Sentence | None:
        """Render a template, and attach the citations of the signals that the template uses.

        Returns None if any of those signals is unknown or zero, because the sentence would then
        have nothing to report.
        """
        used = [value for value in self._variables(template).values() if isinstance(value, Signal)]
        if any(not signal.value or signal.value == "none" for signal in used):
            return None
        citations = (citation for signal in used for citation in signal.citations)
        return Sentence(self.text(template), tuple(dict.fromkeys(citations)))

    def text(self, template: str) -> str:
        """Render a template as plain text, even if it uses a signal that is unknown or zero."""
        text = worded(templates.compiled(template).render(self._variables(template)))
        # The name of a node keeps its small letter at the start of a sentence; "the nodes" doesn't.
        if template.startswith("{{ nodes }}") and not self.nodes:
            return text[:1].upper() + text[1:]
        return text

    def _variables(self, template: str) -> dict[str, str | Signal]:
        return {name: self._variable(name) for name in templates.variable_names(template)}

    def _variable(self, name: str) -> str | Signal:
        single = len(self.nodes or self.signals.nodes) == 1
        if name in self.words:
            return self.words[name]
        if name == "nodes":
            return join(self.nodes) or ("the node" if single else "the nodes")
        if name in PLURALS:
            return _SINGULAR_SUBJECTS.get(name, name) if single else PLURALS[name]
        return self._signal(name) or Signal(name, "", None)

    def _signal(self, name: str) -> Signal | None:
        """Return the signal's highest value on the nodes at fault, else that of the cluster."""
        by_node = self.signals.per_node(name)
        mine = [s for n in self.nodes if (s := by_node.get(n)) is not None and s.value is not None]
        numbers = [s for s in mine if isinstance(s.value, int | float)]
        worst = max(numbers, key=lambda s: float(s.value or 0), default=None)
        return worst or next(iter(mine), None) or self.signals.get(name)


def stated_value(signal: Signal) -> Value:
    """Return a signal's value for use in verdict.json.

    A growth forecast is converted to readable text. Any other value is returned unchanged.
    """
    if isinstance(signal.fact, Forecast):
        return templates.say("forecast", **signal.fact._asdict())
    return signal.value


@cache
def explanations(part: str) -> Any:
    """Return the sentence templates in one section of explanation.yml.

    ``part`` is the top-level key of the section, such as "symptoms".
    """
    return read_mapping(Path(__file__).with_name("explanation.yml"))[part]


_LIMITS = {
    ">=": "at least",
    ">": "more than",
    "<=": "at most",
    "<": "less than",
    "==": "",
    "!=": "not",
}


def criteria(
    success: Mapping[str, Any], signals: SignalSet, catalogue: Mapping[str, Mapping[str, Any]]
) -> list[Criterion]:
    """Evaluate a scenario's success criteria, and return one row per criterion.

    Each row contains the limit, the measured value and a ``met`` flag. The flag is None if the
    value is unknown.
    """
    if "signal" not in success:
        parts = [p for form in ("all", "any") for p in success.get(form, ())]
        return [row for part in parts for row in criteria(part, signals, catalogue)]
    name, limit = str(success["signal"]), success["value"]
    entry = catalogue[name]
    unit = str(entry["unit"])
    value = signals.value(name)
    wanted = "" if unit == "bool" else f"{_LIMITS[success['op']]} {show(limit, unit)}".strip()
    met = None if value is None else bool(OPERATORS[success["op"]](value, limit))
    measured = show(value, unit)
    return [Criterion(signal=name, title=entry["title"], limit=wanted, value=measured, met=met)]

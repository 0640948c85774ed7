"""Fills the sentences of causes and hypotheses with signals, and describes success criteria.

The templates are the project's own. Values from evidence are never treated as templates.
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
    """A sentence with the citations of its values."""

    text: str
    citations: tuple[Citation, ...] = ()


@dataclass(frozen=True)
class SentenceContext:
    """The variables of a Jinja sentence about a run: its signals, and the nodes at fault.

    ``{{ a_signal }}`` becomes its value with the unit, on a node at fault if it has values by node.
    ``{{ nodes }}`` are the nodes at fault, and the words of :data:`PLURALS` agree with their
    number. ``words`` has more variables. An unknown name raises UnknownSignalError.

    For example, ``{{ nodes }} {{ was }} throttled {{ node_throttled_ratio }}`` becomes
    "wk-node2 and wk-node3 were throttled 60 %".
    """

    signals: SignalSet
    nodes: tuple[str, ...] = ()
    words: Mapping[str, str] = field(default_factory=dict)

    def sentence(self, template: str) -> Sentence | None:
        """Return the sentence with the citations of its signals; None if one is unknown or zero."""
        used = [value for value in self._variables(template).values() if isinstance(value, Signal)]
        if any(not signal.value or signal.value == "none" for signal in used):
            return None
        citations = (citation for signal in used for citation in signal.citations)
        return Sentence(self.text(template), tuple(dict.fromkeys(citations)))

    def text(self, template: str) -> str:
        """Return the text of a sentence, even if a signal in it is unknown or zero."""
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
    """Return the value of a signal as a verdict states it: a forecast in words, all else as is."""
    if isinstance(signal.fact, Forecast):
        return templates.say("forecast", **signal.fact._asdict())
    return signal.value


@cache
def explanations(part: str) -> Any:
    """Return the sentences that explanation.yml has under a top-level key."""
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
    """Return each success criterion with its limit, the measured value, and whether it is met."""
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

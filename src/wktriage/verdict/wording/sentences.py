"""Fills the sentences of causes and hypotheses with signals, and puts conditions into words.

The templates are the project's own. Values from evidence are never treated as templates.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from wktriage.core.model import Citation, Signal, SignalSet
from wktriage.diagnosis.document import Criterion
from wktriage.diagnosis.predicates import OPERATORS
from wktriage.diagnosis.text import clean, counted, join, show

FORMS = {
    "is": "are",
    "was": "were",
    "has": "have",
    "does": "do",
    "runs": "run",
    "keeps": "keep",
    "receives": "receive",
    "needs": "need",
    "stands": "stand",
    "works": "work",
    "goes": "go",
    "its": "their",
    "Its": "Their",
    "it": "them",
    "they": "they",
    "They": "They",
}
"""Words of templates with their plurals. ``they`` is the subject, ``it`` the object."""

_SUBJECTS = {"they": "it", "They": "It"}
_PLACEHOLDER = re.compile(r"\{(\w+)(?::([^{}|]+)(?:\|([^{}]+))?)?\}")


@dataclass(frozen=True)
class Sentence:
    """A sentence with the citations of its values."""

    text: str
    citations: tuple[Citation, ...] = ()


@dataclass(frozen=True)
class SentenceFormatter:
    """Fills templates of sentences with measured values.

    ``{a_signal}`` becomes its value (on a node at fault, if it has values by node), and
    ``{a_count:send}`` becomes "290 sends" (irregular: ``{a_count:push|pushes}``). ``{nodes}`` are
    the nodes at fault; words in braces from :data:`FORMS` agree with their number. ``words`` has
    more placeholders.
    """

    signals: SignalSet
    nodes: tuple[str, ...] = ()
    words: Mapping[str, str] = field(default_factory=dict)

    def format(self, template: str, *, whole: bool = False) -> Sentence | None:
        """Return the sentence, or None if a value in it is unknown or zero.

        With ``whole``, it is always returned, and such values are shown as they are.
        """
        citations: list[Citation] = []
        text, end = "", 0
        for match in _PLACEHOLDER.finditer(template):
            name, one, many = match.groups()
            word = self._word(name)
            if word is None:
                signal = self._signal(name)
                value = signal.value if signal is not None else None
                if not whole and (not value or value == "none"):
                    return None
                counts = one and isinstance(value, int | float)
                word = counted(float(value or 0), one, many or "") if counts else self._show(signal)
                citations += signal.citations if signal is not None else ()
            text += template[end : match.start()] + word
            end = match.end()
        text = clean(text + template[end:])
        if template.startswith("{nodes}") and not self.nodes:
            text = text[:1].upper() + text[1:]
        return Sentence(text, tuple(dict.fromkeys(citations)))

    def whole(self, template: str) -> str:
        """Return the text of a sentence, even if a value in it is unknown or zero."""
        sentence = self.format(template, whole=True)
        return sentence.text if sentence is not None else ""

    @staticmethod
    def _show(signal: Signal | None) -> str:
        if signal is not None and isinstance(signal.value, str):
            return clean(signal.value)
        return "unknown" if signal is None else show(signal.value, signal.unit)

    def _word(self, name: str) -> str | None:
        if name in self.words:
            return self.words[name]
        if name == "nodes":
            return join(self.nodes) or ("the node" if len(self.signals.nodes) == 1 else "the nodes")
        if name not in FORMS:
            return None
        single = len(self.nodes or self.signals.nodes) == 1
        return _SUBJECTS.get(name, name) if single else FORMS[name]

    def _signal(self, name: str) -> Signal | None:
        """Return the signal's highest value on the nodes at fault, else that of the cluster."""
        by_node = self.signals.per_node(name)
        mine = [s for n in self.nodes if (s := by_node.get(n)) is not None and s.value is not None]
        numbers = [s for s in mine if isinstance(s.value, int | float)]
        worst = max(numbers, key=lambda s: float(s.value or 0), default=None)
        return worst or next(iter(mine), None) or self.signals.get(name)


_LIMITS = {
    ">=": "at least",
    ">": "more than",
    "<=": "at most",
    "<": "less than",
    "==": "",
    "!=": "not",
}


_OPPOSITES = {">=": "<", ">": "<=", "<=": ">", "<": ">="}


def condition(predicate: Mapping[str, Any], catalogue: Mapping[str, Mapping[str, Any]]) -> str:
    """Return a predicate (as a mapping) in words."""
    for form, word in (("all", "; "), ("any", " or ")):
        if form in predicate:
            return word.join(condition(part, catalogue) for part in predicate[form])
    for form in ("any_node", "all_nodes", "seen"):
        if form in predicate:
            return condition(predicate[form], catalogue)
    if "not" in predicate:
        inner = next(iter(predicate["not"].values()))
        opposite = _OPPOSITES.get(inner["op"], "==")
        value = False if inner["value"] is True else inner["value"]
        return condition({**inner, "op": opposite, "value": value}, catalogue)
    entry, value = catalogue[predicate["signal"]], predicate["value"]
    title, unit = str(entry["title"]), str(entry["unit"])
    if predicate["op"] == "==" and not value:
        return "no " + title.removeprefix("a ").removeprefix("an ")
    limit = f"{_LIMITS[predicate['op']]} {show(value, unit)}".strip()
    return title if unit == "bool" else f"{title}: {limit}"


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
    return [
        {
            "signal": name,
            "title": entry["title"],
            "limit": wanted,
            "value": show(value, unit),
            "met": met,
        }
    ]

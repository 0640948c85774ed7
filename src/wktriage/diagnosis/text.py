"""Formats values for display, and removes secrets and control characters from text."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from wktriage.core.model import Value
from wktriage.core.terminal import blanked
from wktriage.redaction import redact_sentence, redact_text

TEXT_CAP = 800

BEFORE_UNIT = re.compile(r"(?<=\d) (?=%|(?:m?s|[kMG]B)\b)")
"""The space between an amount and its unit, at which no line is broken."""


def clean(value: object, cap: int = TEXT_CAP) -> str:
    """Convert untrusted text to a single line that is safe to display.

    Secrets and control characters are removed, and the result is truncated to ``cap`` characters.
    """
    return _one_line(value, cap, redact_text)


def worded(value: object, cap: int = TEXT_CAP) -> str:
    """Convert a message written by wktriage to one printable line of up to ``cap`` characters.

    If the message quotes untrusted text, pass that text through :func:`clean` first.
    """
    return _one_line(value, cap, redact_sentence)


def _one_line(value: object, cap: int, redact: Callable[[str], str]) -> str:
    # Redact before truncating: a part of a secret may not be recognised.
    text = redact(str(value)[: 4 * max(cap, TEXT_CAP)])[: 4 * cap]
    return " ".join(blanked(text).split())[:cap]


LIKELY, POSSIBLE = 0.85, 0.5
"""The minimum confidence for the words "likely" and "possible". The results of the fault lab do not
justify a finer scale (docs/explanation/accuracy.md)."""


def confidence_word(confidence: float) -> str:
    """Return the word for a confidence (0 to 1): likely, possible or unclear."""
    if confidence >= LIKELY:
        return "likely"
    return "possible" if confidence >= POSSIBLE else "unclear"


_SIZES = ((1e9, "GB"), (1e6, "MB"), (1e3, "kB"))


def show(value: Value, unit: str = "") -> str:
    """Format a value with its unit for display. None is shown as "unknown"."""
    if value is None:
        return "unknown"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, str):
        return clean(value, 120)
    if unit == "s":
        return f"{value * 1000:.3g} ms" if abs(value) < 1 else f"{value:.3g} s"
    if unit == "share":
        return f"{100 * value:.3g} %"
    if unit == "bytes":
        size, name = next((s for s in _SIZES if abs(value) >= s[0]), (1, "bytes"))
        return f"{value / size:.3g} {name}"
    if unit == "ratio":
        return f"{value:.3g}"
    number = f"{value:.4g}" if abs(value) < 10_000 else f"{value:.0f}"
    suffix = {"1/s": "/s", "ms": " ms", "cores": " cores", "percent": " %"}.get(unit, "")
    return number + suffix


def rough_percent(share: float) -> str:
    """Format a share (0 to 1) with two significant digits: ``18 %``, ``2.4 %``."""
    return f"{float(f'{100 * share:.2g}'):g} %"


def counted(number: float, one: str, many: str = "") -> str:
    """Format a number with a singular or plural noun, such as "1 send" or "290 sends".

    ``one`` is the singular form. ``many`` is the plural form, which defaults to ``one + "s"``.
    """
    return f"{show(number)} {one if number == 1 else many or one + 's'}"


def join(names: Iterable[str]) -> str:
    """Join names into a phrase such as "a, b and c". Empty names are skipped."""
    items = [name for name in names if name]
    return " and ".join([", ".join(items[:-1]), items[-1]] if len(items) > 1 else items)

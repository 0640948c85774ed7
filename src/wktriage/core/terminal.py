"""Sanitizes untrusted text, so that printing it cannot send control sequences to a terminal.

The following characters are replaced or escaped: C0 and C1 controls, DEL, bidirectional marks,
invisible characters, line and paragraph separators, and lone surrogates.
"""

from __future__ import annotations

import json
import re
import unicodedata

_ODD = re.compile(r"[^\n\t -~]")
_UNSAFE_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Zl", "Zp", "Zs"})
# Other characters that are Default_Ignorable_Code_Point in Unicode, and blank letters and symbols.
_INVISIBLE = re.compile(
    "[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2065\u2800\u3164\ufe00-\ufe0f\uffa0\ufff0-\ufff8"
    "\U00013441\U00013442\U00016fe4\U0001d159\U000e0000-\U000e0fff]"
)
_OUTSIDE_ASCII = re.compile("[\x80-\U0010ffff]")


def is_unsafe(character: str) -> bool:
    """Return whether a character is a terminal control character or an invisible character."""
    unsafe = character != " " and unicodedata.category(character) in _UNSAFE_CATEGORIES
    return unsafe or _INVISIBLE.match(character) is not None


def visible(text: str) -> str:
    """Escape the control characters and invisible characters in a text, except newline and tab."""
    return _ODD.sub(
        lambda m: ascii(m[0])[1:-1] if is_unsafe(m[0]) else m[0], text.replace("\r\n", "\n")
    )


def blanked(text: str) -> str:
    """Replace each control character or invisible character in a text with a space."""
    return re.sub(r"[^ -~]", lambda m: " " if is_unsafe(m[0]) else m[0], text)


def json_visible(text: str) -> str:
    """Escape control characters and invisible characters in JSON text.

    The result is safe to print, and it parses to the same value as the input.
    """
    return _OUTSIDE_ASCII.sub(
        lambda m: json.dumps(m[0])[1:-1] if is_unsafe(m[0]) else m[0],
        text.replace("\x7f", r"\u007f"),
    )

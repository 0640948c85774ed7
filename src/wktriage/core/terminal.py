"""Makes text from evidence safe to print: it can't send control sequences to a terminal.

The following characters are removed or escaped: C0 and C1 controls, DEL, bidirectional marks,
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


def drives(character: str) -> bool:
    """Return whether a character can control a terminal, or is invisible on it."""
    unsafe = character != " " and unicodedata.category(character) in _UNSAFE_CATEGORIES
    return unsafe or _INVISIBLE.match(character) is not None


def visible(text: str) -> str:
    """Return the text with unsafe characters as escapes; newlines and tabs stay."""
    return _ODD.sub(
        lambda m: ascii(m[0])[1:-1] if drives(m[0]) else m[0], text.replace("\r\n", "\n")
    )


def blanked(text: str) -> str:
    """Return the text with a space for every unsafe character."""
    return re.sub(r"[^ -~]", lambda m: " " if drives(m[0]) else m[0], text)


def json_visible(text: str) -> str:
    """Return equivalent JSON text with unsafe characters as JSON escapes."""
    return _OUTSIDE_ASCII.sub(
        lambda m: json.dumps(m[0])[1:-1] if drives(m[0]) else m[0], text.replace("\x7f", r"\u007f")
    )

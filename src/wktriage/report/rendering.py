"""Loads templates, scripts and styles for all pages, and escapes Markdown."""

from __future__ import annotations

import base64
import hashlib
import re
from functools import cache
from importlib import resources

from jinja2 import Environment, PackageLoader, StrictUndefined
from markupsafe import Markup

from wktriage.core.times import iso
from wktriage.diagnosis.text import BEFORE_UNIT, clean, counted, worded
from wktriage.request.code import short

CAP = 700
PHONE_LINE_CHARACTERS = 28
"""Characters of a heading that fit on a line of a phone."""
_SPECIAL = re.compile(r"[\\`*\[\]<>|~#]|(?<!\w)_|_(?!\w)")
# GitHub turns mentions and URLs into links even if they are escaped, but not in code.
_ACTIVE = re.compile(r"([^\s|`]*(?:@\w|#\d|://|www\.|mailto:|xmpp:)[^\s|`]*)", re.I)
_WORD = re.compile(rf"(?<!\S)(\S+{BEFORE_UNIT.pattern}\S+|\S*(?:\.\(|[-/])\S+)")


def markdown(value: object) -> str:
    """Convert a value to a single line of escaped Markdown text.

    URLs and @mentions are wrapped in backticks so that GitHub does not turn them into links.
    """
    parts = _ACTIVE.split(worded(value, CAP))
    # Odd parts are the matches of _ACTIVE.
    parts[1::2] = [f"`{part}`" for part in parts[1::2]]
    parts[::2] = [_SPECIAL.sub(lambda m: "\\" + m.group(), part) for part in parts[::2]]
    return "".join(parts) or "none"


def code(value: object) -> str:
    """Format a value as inline Markdown code."""
    return "`" + clean(value).replace("`", "'") + "`"


def clock(moment: object, length: int = 8) -> str:
    """Format epoch seconds as a time of day in UTC, such as ``10:40:57``.

    Pass ``length=12`` to include milliseconds.
    """
    text = iso(moment) if isinstance(moment, int | float) else None
    return text[11 : 11 + length] if text else "unknown"


def words(text: str) -> Markup:
    """Escape text for HTML, and add markup that prevents awkward line breaks.

    Function names, paths, ids and amounts such as "250 ms" stay on one line if they fit. No
    characters are added to the visible text, so users can still copy it and search it.
    """
    # Odd parts are the matches.
    return Markup().join(_word(part) if n % 2 else part for n, part in enumerate(_WORD.split(text)))


def _word(text: str) -> Markup:
    pieces = Markup("<wbr>").join(re.split(r"(?<=/)|(?<=\)\.)", text))
    return Markup('<span class="word{}">{}</span>').format(
        " wide" * (len(text) > PHONE_LINE_CHARACTERS), pieces
    )


def _unbroken(value: object) -> object:
    """Keep numbers and their units on one line."""
    plain = isinstance(value, str) and not isinstance(value, Markup)
    return BEFORE_UNIT.sub("\u00a0", str(value)) if plain else value


@cache
def templates(kind: str) -> Environment:
    """Return the Jinja environment for HTML or Markdown templates.

    ``kind`` is "html" or "md". HTML templates escape values automatically. Markdown templates must
    escape each value with the ``md`` filter.
    """
    environment = Environment(
        loader=PackageLoader("wktriage.report"),
        undefined=StrictUndefined,
        autoescape=kind == "html",  # noqa: S701 (Markdown: every value goes through the md filter)
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.policies["json.dumps_kwargs"] = {"sort_keys": True, "separators": (",", ":")}
    if kind == "html":
        environment.finalize = _unbroken
    environment.filters.update(
        clean=clean, worded=worded, counted=counted, clock=clock, words=words
    )
    environment.filters.update(md=markdown, code=code, revision=short)
    return environment


def assets(*names: str) -> tuple[Markup, str]:
    """Concatenate the named JavaScript or CSS files so that a report can embed them.

    Returns the combined text and its SHA-256 hash in base64. The report needs the hash for its
    Content-Security-Policy.
    """
    folder = resources.files("wktriage.report").joinpath("assets")
    text = "\n".join(folder.joinpath(name).read_text("utf-8") for name in names)
    digest = base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()
    return Markup(text), digest  # noqa: S704 (our own assets, not evidence)

"""Checks that the cited files are unchanged and contain the cited values."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from typing import Any

from wktriage import redaction
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import OMISSION
from wktriage.bundle.readers.jsonl import number
from wktriage.core import json_files
from wktriage.core.model import Citation


def verify_citation(bundle: Bundle, citation: Citation) -> str | None:
    """Return what is wrong with a citation, or None if it is correct."""
    where = citation.file
    if not bundle.exists(where):
        return f"{where}: not in the bundle"
    if bundle.sha256(where) != citation.sha256:
        return f"{where}: checksum mismatch, the file was changed after it was cited"
    if citation.series is not None:
        return _check_series(bundle, citation)
    text = None
    if citation.line is not None:
        where = f"{where}:{citation.line}"
        lines = bundle.lines(citation.file)
        text = next(
            (line.decode("utf-8", "replace") for at, line in lines if at == citation.line), None
        )
        if text is None:
            return f"{where}: no such line"
    if citation.pointer is not None:
        try:
            source = (bundle.read_text(citation.file) or "") if text is None else text
            value = resolve(json_files.parse(source), citation.pointer)
        except (KeyError, IndexError, ValueError, TypeError):
            return f"{where}: nothing at {citation.pointer}"
        value = bundle.redact(value) if isinstance(value, str) else value
        if not _same(value, citation.value):
            return f"{where}: {citation.pointer} is {value!r}, not {citation.value!r}"
    parts = citation.excerpt.split(OMISSION)
    if text is not None and any(part not in bundle.redact(text) for part in parts):
        return f"{where}: the excerpt is not in that line"
    return None


def resolve(document: Any, pointer: str) -> Any:
    """Return the value at a JSON pointer (RFC 6901).

    Raises KeyError, IndexError or ValueError if there is none.
    """
    if pointer == "":
        return document
    if not pointer.startswith("/"):
        raise ValueError(pointer)
    for token in pointer[1:].split("/"):
        token = token.replace("~1", "/").replace("~0", "~")
        document = document[int(token)] if isinstance(document, list) else document[token]
    return document


def _check_series(bundle: Bundle, citation: Citation) -> str | None:
    data = bundle.read_bytes(citation.file)
    if data is None:
        return f"{citation.file}: cannot be read"
    if citation.line is not None:
        data = b"".join(data.split(b"\n")[citation.line - 1 : citation.line])
    mark = (citation.series or "").encode("utf-8", errors="replace") + b" "
    if redaction.HIDDEN in (citation.series or ""):
        data = _shown_lines(bundle, data, mark.partition(redaction.HIDDEN.encode())[0])
    start = 0 if data.startswith(mark) else data.find(b"\n" + mark) + 1
    if start == 0 and not data.startswith(mark):
        return f"{citation.file}: no series {citation.series}"
    end = data.find(b"\n", start)
    text = data[start + len(mark) : end if end >= 0 else len(data)].split()
    try:
        value = float(text[0])
    except (ValueError, IndexError):
        return f"{citation.file}: series {citation.series} has no value"
    if not _same(value, citation.value):
        return f"{citation.file}: {citation.series} is {value!r}, not {citation.value!r}"
    return None


def _shown_lines(bundle: Bundle, data: bytes, begin: bytes) -> bytes:
    """Return the lines that start with ``begin``, redacted like citations."""
    lines = (line for line in data.splitlines() if line.startswith(begin))
    return b"\n".join(bundle.redact(line.decode("utf-8", "replace")).encode() for line in lines)


def _same(actual: Any, claimed: Any) -> bool:
    if isinstance(actual, bool) or isinstance(claimed, bool):
        return actual is claimed
    left, right = number(actual), number(claimed)
    if left is not None and right is not None:
        return math.isclose(left, right, rel_tol=1e-12, abs_tol=0.0)
    return bool(actual == claimed)


def citations(value: Any) -> Iterator[Citation]:
    """Yield all citations in a verdict."""
    keys = set(Citation("", "").as_dict())
    if isinstance(value, Mapping):
        if set(value) == keys:
            yield Citation(**value)
            return
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from citations(item)

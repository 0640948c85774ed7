"""Reads JSON files that might be damaged, and writes JSON files with consistent formatting."""

from __future__ import annotations

import json
import math
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from wktriage.core import private_files

CAP = 16 * 1024 * 1024
"""The maximum size of a JSON file in bytes. A larger file is treated as unreadable."""

_ZEROS = bytes.maketrans(b"123456789", b"000000000")
_LONG_NUMBER = b"0" * 200


def parse(text: str | bytes) -> Any:
    """Parse JSON from evidence, which may be damaged.

    Numbers that don't fit into a float (NaN, infinity, 1e999, an integer of 400 digits) become
    None, and invalid UTF-8 is replaced. Raises ValueError for invalid or too deeply nested JSON.
    """
    # Try msgspec first, because it is five times as fast. It rejects all of the above except very
    # long integers, so check for those separately.
    with suppress(ValueError, RecursionError, msgspec.DecodeError):
        data = text if isinstance(text, bytes) else text.encode()
        if _LONG_NUMBER not in data.translate(_ZEROS):
            return msgspec.json.decode(data)
    if isinstance(text, bytes):
        text = text.decode("utf-8", errors="replace")
    try:
        return json.loads(
            text, parse_constant=lambda _: None, parse_float=_finite, parse_int=_whole
        )
    except RecursionError as exc:
        raise ValueError("nested too deep") from exc


def _finite(digits: str) -> float | None:
    value = float(digits)
    return value if math.isfinite(value) else None


def _whole(digits: str) -> int | None:
    return None if _finite(digits) is None else int(digits)


def parse_object(text: str | bytes) -> dict[str, Any] | None:
    """Parse JSON text into a dictionary. Return None if the text is not a valid JSON object."""
    try:
        value = parse(text)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None


def read_object(path: Path, cap: int = CAP) -> dict[str, Any] | None:
    """Return the JSON object in a file.

    None when the file is missing, unreadable, not a regular file, larger than ``cap`` bytes, or
    does not contain a JSON object.
    """
    try:
        data = private_files.read(path, cap + 1, follow=True)
    except OSError:
        return None
    return None if data is None or len(data) > cap else parse_object(data)


def object_text(document: Mapping[str, Any]) -> str:
    """Format a JSON document with sorted keys, two-space indentation and a final newline."""
    return json.dumps(document, indent=2, sort_keys=True) + "\n"


def write_object(path: Path, document: Mapping[str, Any]) -> None:
    """Write a JSON object atomically to a file that only its owner can read.

    Missing directories are created. Raises UsageError or InfraError if the file cannot be written.
    """
    private_files.write(path, object_text(document).encode())

"""Parses each distinct profile and goroutine dump only once per test process.

Many tests change one file of a recording and analyze it again. Parsing the unchanged profiles takes
a quarter of that time.
"""

from __future__ import annotations

import hashlib
import marshal
from collections.abc import Callable, Collection, Iterable
from copy import copy
from typing import Any

import pytest

from wktriage.profiles import dumps, pprof
from wktriage.profiles.stacks import Profile

ALWAYS_PARSING = ("test_fuzzing", "test_hostile_inputs", "test_profiles", "test_standalone")
"""These files test the parsers themselves, or their limits for time and memory."""

_PARSED: dict[bytes, Any] = {}


def _once(parse: Callable[..., Any], *arguments: Any) -> Any:
    # Version 2 has no back references, so equal arguments give equal bytes.
    key = hashlib.blake2b(marshal.dumps(arguments, 2)).digest()
    if key not in _PARSED:
        _PARSED[key] = parse(*arguments)
    return copy(_PARSED[key])


@pytest.fixture(autouse=True)
def _shared_profiles(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Reuse the result of the real parsers for content that they have parsed before."""
    if request.path.stem in ALWAYS_PARSING:
        return
    decode, parse = pprof.decode, dumps.parse

    def decode_once(data: bytes, wanted: Collection[str]) -> dict[str, Profile]:
        return _once(decode, data, tuple(wanted))

    def parse_once(lines: Iterable[tuple[int, bytes]]) -> dumps.Traces:
        return _once(parse, list(lines))

    monkeypatch.setattr(pprof, "decode", decode_once)
    monkeypatch.setattr(dumps, "parse", parse_once)

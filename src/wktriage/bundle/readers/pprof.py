"""Reads pprof profiles: how much was sampled in which function and package.

Field numbers are from github.com/google/pprof/proto/profile.proto.
"""

from __future__ import annotations

import itertools
import re
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from wktriage.core import protobuf

_PRODUCT = re.compile(r"^github\.com/WuKongIM/WuKongIM/((?:[\w.-]+/)*[\w-]+)")
_GC = re.compile(
    r"^runtime\.(?:gcBgMarkWorker|gcDrain|bgsweep|bgscavenge|gcAssist|scanobject|"
    r"scanblock|greyobject|markroot|mallocgc|gcStart|sweepone)"
)
CAP = 16 * 1024 * 1024
"""Largest uncompressed profile that is decoded, in bytes; one of 30 s has about 1 MB."""

_SAMPLES_CAP = 500_000
_FRAMES_CAP = 512
"""Limits for samples per profile, and for frames per stack (Go records 128 at most)."""


@dataclass
class Profile:
    """A decoded CPU profile, in nanoseconds: ``flat`` by function, ``groups`` by package.

    A sample is attributed to the WuKongIM package nearest to the leaf, so that work in libraries
    counts for its caller; without one, to ``runtime/gc``, ``runtime/scheduler`` or ``other``.
    ``owners`` has the same by the function in that package.
    """

    total: int = 0
    duration: float = 0.0
    flat: dict[str, int] = field(default_factory=dict)
    groups: dict[str, int] = field(default_factory=dict)
    owners: dict[str, int] = field(default_factory=dict)
    gc: int = 0

    @property
    def cores(self) -> float | None:
        """CPU cores used on average."""
        return self.total / 1e9 / self.duration if self.duration > 0 else None


def decode(data: bytes, kind: str = "cpu") -> Profile | None:
    """Decode an uncompressed profile.proto; ``kind`` is the sample type to sum up.

    None when it is damaged, has no samples, or is larger than any real profile.
    """
    try:
        return _decode(data, kind) if len(data) <= CAP else None
    except (ValueError, LookupError, TypeError, AttributeError):
        return None


def _decode(data: bytes, kind: str) -> Profile | None:
    left = protobuf.Left(protobuf.FIELDS_CAP)

    def fields(message: bytes) -> defaultdict[int, list[Any]]:
        found = defaultdict(list)
        for number, value in protobuf.fields(message, left):
            found[number].append(value)
        return found

    def numbers(values: list[Any]) -> list[int]:
        packed = (protobuf.numbers(v, left) if isinstance(v, bytes) else [v] for v in values)
        return [number for each in packed for number in each]

    whole = fields(data)
    strings = [text.decode("utf-8", errors="replace") for text in whole[6]]
    types = [strings[_first(fields(entry)[1])] for entry in whole[1]]
    if kind not in types or not 0 < len(whole[2]) <= _SAMPLES_CAP:
        return None
    names = {_first(f[1]): strings[_first(f[2])] for f in map(fields, whole[5])}
    locations = {
        _first(place[1]): [_first(fields(line)[1]) for line in place[4]]
        for place in map(fields, whole[4])
    }
    profile = Profile(duration=_first(whole[10]) / 1e9)
    for sample in map(fields, whole[2]):
        # A location has a line per inlined function, so a small profile can expand to many frames.
        inner = (f for location in numbers(sample[1]) for f in locations.get(location, ()))
        frames = [names.get(f, "?") for f in itertools.islice(inner, _FRAMES_CAP)] or ["?"]
        weight = numbers(sample[2])[types.index(kind)]
        profile.total += weight
        owner = next((f for f in frames if _PRODUCT.match(f)), frames[0])
        for table, key in (
            (profile.flat, frames[0]),
            (profile.groups, _group(frames)),
            (profile.owners, owner),
        ):
            table[key] = table.get(key, 0) + weight
        if any(_GC.match(f) for f in frames):
            profile.gc += weight
    return profile if profile.total > 0 else None


def _first(values: list[int]) -> int:
    """Return the number in a field; protobuf omits zeros."""
    return values[0] if values else 0


def _group(frames: list[str]) -> str:
    for frame in frames:
        product = _PRODUCT.match(frame)
        if product:
            return "/".join(product.group(1).split(".")[0].split("/")[:3])
    if any(_GC.match(f) for f in frames):
        return "runtime/gc"
    if all(f.startswith(("runtime.", "internal/runtime")) for f in frames):
        return "runtime/scheduler"
    return "other"

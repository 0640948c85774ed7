"""Loads YAML: the project's own data files, and untrusted documents from evidence."""

from __future__ import annotations

from pathlib import Path
from typing import Any, TypeVar

import yaml

from wktriage.core.declarations import convert, shown
from wktriage.core.errors import UsageError

T = TypeVar("T")

# The C loader is ten times as fast; loading YAML takes most of the startup time.
SAFE_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)

MAX_DEPTH, MAX_EVENTS, MAX_MERGED_KEYS = 40, 400_000, 5_000
"""Limits for YAML from evidence: nesting depth, parser events, keys of a mapping after merging."""


class _EvidenceLoader(SAFE_LOADER):  # type: ignore[misc, valid-type] # one of two classes
    """Bounds merge keys: mappings that merge each other twice grow exponentially."""

    def flatten_mapping(self, node: yaml.MappingNode) -> None:
        """Expand ``<<`` merge keys. Raises YAMLError if the mapping then has too many keys."""
        super().flatten_mapping(node)
        if len(node.value) > MAX_MERGED_KEYS:
            raise yaml.YAMLError("merge keys make a mapping too large")


def parse_evidence(text: str) -> Any:
    """Parse an untrusted YAML document, with limits on its size and nesting depth.

    Raises ValueError if the document is invalid or exceeds a limit.
    """
    depth = 0
    try:
        # Checked first, because loading a very deep document crashes the C loader.
        for number, event in enumerate(yaml.parse(text, Loader=SAFE_LOADER)):
            if isinstance(event, yaml.CollectionStartEvent):
                depth += 1
            elif isinstance(event, yaml.CollectionEndEvent):
                depth -= 1
            if depth > MAX_DEPTH or number > MAX_EVENTS:
                raise ValueError("too deep or too large")
        return yaml.load(text, Loader=_EvidenceLoader)  # noqa: S506 (safe)
    except (
        yaml.YAMLError,
        RecursionError,
        TypeError,
        LookupError,
        ArithmeticError,
        AttributeError,
    ) as exc:
        raise ValueError(f"invalid YAML: {exc}") from exc


def read_mapping(path: Path) -> dict[str, Any]:
    """Read a YAML file into a dictionary.

    Raises UsageError if the file cannot be read or does not contain a YAML mapping.
    """
    try:
        raw = yaml.load(path.read_text(encoding="utf-8"), Loader=SAFE_LOADER)  # noqa: S506 (safe)
    except (OSError, UnicodeDecodeError, yaml.YAMLError) as exc:
        raise UsageError(f"{shown(path)}: cannot be read: {exc}") from exc
    if not isinstance(raw, dict):
        raise UsageError(f"{shown(path)}: expected a mapping")
    return raw


def load_typed(path: Path, kind: type[T]) -> T:
    """Read a YAML file, validate its content, and convert it to the type ``kind``.

    Raises UsageError if the file is unreadable or invalid. The error message names the file and the
    location of the problem.
    """
    return convert(read_mapping(path), kind, shown(path))

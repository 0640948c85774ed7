"""Recognises sources of WuKongIM that the harness can't run."""

from __future__ import annotations

from pathlib import Path

V2 = (
    "is WuKongIM v2, which has no simulator, so no scenario can be run on it: use the branch main. "
    "For a v2 server, `wktriage classify FILE` still reads logs, goroutine dumps and profiles"
)


def is_v2(source: Path) -> bool:
    """Return whether a source tree has v2's storage package and no simulator."""
    return (source / "pkg" / "wkdb").is_dir() and not (source / "cmd" / "wkbench").is_dir()

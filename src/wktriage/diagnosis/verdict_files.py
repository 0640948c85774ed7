"""Writes verdict.json, and decides where it may be written."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.terminal import json_visible
from wktriage.diagnosis.verdict import judge

NAME = "verdict.json"


def dump(verdict: Mapping[str, Any]) -> bytes:
    """Format verdict.json: sorted keys, two spaces, one final newline.

    Control characters are escaped, so that it is safe to print the file in a terminal.
    """
    text = json.dumps(verdict, sort_keys=True, indent=2, ensure_ascii=False, allow_nan=False)
    return (json_visible(text) + "\n").encode("utf-8", errors="backslashreplace")


def write(directory: Path, verdict: Mapping[str, Any], *, dry: bool = False) -> bool:
    """Write verdict.json into ``directory``; return whether it changed.

    With ``dry``, nothing is written. Raises UsageError or InfraError when writing fails.
    """
    file = directory / NAME
    data = dump(verdict)
    try:
        changed = private_files.read(file, len(data) + 1) != data
    except OSError as exc:
        raise private_files.failure(file, exc) from exc
    if changed and not dry:
        private_files.write(file, data, synced=False)
    return changed


def write_verdict(path: Path, out: Path) -> Path:
    """Judge the bundle at ``path``, write verdict.json into ``out`` and return the file."""
    write(out, judge(Bundle.open(path)))
    return out / NAME


def target(bundle: Path, out: Path | None, runs_dir: Path) -> Path:
    """Return the directory for generated files: ``out``, or the bundle if it is the user's own run.

    Nothing is written into other bundles: for these, it raises UsageError without ``out``.
    """
    if out is not None:
        return out
    if bundle.is_file() or not is_ours(bundle, runs_dir):
        raise UsageError(
            f"{bundle} is not one of your runs in {runs_dir}, so nothing is written there: "
            "use --out DIR"
        )
    return bundle


def is_ours(bundle: Path, runs_dir: Path) -> bool:
    """Return whether a bundle is really inside the directory of runs.

    Its content is not trusted for this.
    """
    try:
        return runs_dir.resolve(strict=True) in bundle.resolve(strict=True).parents
    except (OSError, RuntimeError):
        return False

"""Reads and writes verdict.json, and decides where it may be written."""

from __future__ import annotations

import json
from pathlib import Path

from wktriage.core import private_files
from wktriage.core.declarations import checked
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
from wktriage.core.terminal import json_visible
from wktriage.diagnosis.document import Verdict

NAME = "verdict.json"


def decode(raw: object, where: str) -> Verdict:
    """Return parsed JSON as a verdict.

    Raises UsageError, beginning with ``where``, if it is not a verdict of this version.
    """
    try:
        return checked(raw, Verdict, f"{where} is not a valid verdict")
    except UsageError as exc:
        raise UsageError(f"{exc}. Classify the run again") from None


def from_variable(value: object, where: str) -> Verdict:
    """Like ``decode``, but for an Ansible variable, which has lazy containers and tagged values."""
    return decode(json.loads(json.dumps(value, default=str)), where)


def read(file: Path) -> Verdict:
    """Return the verdict in a file. Raises UsageError if the file is missing or invalid."""
    return decode(read_object(file), str(file))


def stored(directory: Path) -> Verdict | None:
    """Return the verdict.json of a directory; None if it is missing, damaged or outdated."""
    try:
        return read(directory / NAME) if (directory / NAME).is_file() else None
    except UsageError:
        return None


def dump(verdict: Verdict) -> bytes:
    """Format verdict.json: sorted keys, two spaces, one final newline.

    Control characters are escaped, so that it is safe to print the file in a terminal.
    """
    text = json.dumps(verdict, sort_keys=True, indent=2, ensure_ascii=False, allow_nan=False)
    return (json_visible(text) + "\n").encode("utf-8", errors="backslashreplace")


def write(directory: Path, verdict: Verdict, *, dry: bool = False) -> bool:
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


def target(bundle: Path, out: Path | None, runs_dir: Path) -> Path:
    """Return the directory for generated files: ``out``, or the bundle if it is the user's own run.

    Raises UsageError if ``out`` is None and the bundle is not a directory inside ``runs_dir``.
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

    Only the resolved path is checked, because a bundle's content is untrusted.
    """
    try:
        return runs_dir.resolve(strict=True) in bundle.resolve(strict=True).parents
    except (OSError, RuntimeError):
        return False

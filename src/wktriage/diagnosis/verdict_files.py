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
    """Validate parsed JSON data, and return it as a ``Verdict``.

    Raises:
        UsageError: The data does not match the current verdict format. The ``where`` argument names
            the source of the data in the error message.
    """
    try:
        return checked(raw, Verdict, f"{where} is not a valid verdict")
    except UsageError as exc:
        raise UsageError(f"{exc}. Classify the run again") from None


def from_variable(value: object, where: str) -> Verdict:
    """Validate an Ansible variable, and return it as a ``Verdict``.

    Ansible wraps values in its own types, so the variable is first converted to plain JSON data.
    """
    return decode(json.loads(json.dumps(value, default=str)), where)


def read(file: Path) -> Verdict:
    """Return the verdict in a file. Raises UsageError if the file is missing or invalid."""
    return decode(read_object(file), str(file))


def stored(directory: Path) -> Verdict | None:
    """Read verdict.json from a directory, or return None if it is missing, damaged or outdated."""
    try:
        return read(directory / NAME) if (directory / NAME).is_file() else None
    except UsageError:
        return None


def dump(verdict: Verdict) -> bytes:
    """Serialize a verdict as indented JSON with sorted keys and a final newline.

    Control characters are escaped, so the result is safe to print in a terminal.
    """
    text = json.dumps(verdict, sort_keys=True, indent=2, ensure_ascii=False, allow_nan=False)
    return (json_visible(text) + "\n").encode("utf-8", errors="backslashreplace")


def write(directory: Path, verdict: Verdict, *, dry: bool = False) -> bool:
    """Write verdict.json to a directory, and return whether the file's content changed.

    If ``dry`` is true, only report whether the content would change. Raises UsageError or
    InfraError if the file cannot be written.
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
    """Return the directory in which the verdict and other generated files should be saved.

    The directory is ``out`` if given, and otherwise the bundle's own directory.

    Raises:
        UsageError: ``out`` is None and the bundle is not a directory inside ``runs_dir``.
    """
    if out is not None:
        return out
    if bundle.is_file() or not is_ours(bundle, runs_dir):
        raise UsageError(
            f"{bundle} is not one of your runs in {runs_dir}, so wktriage will not write to it. "
            "Choose an output directory with --out DIR."
        )
    return bundle


def is_ours(bundle: Path, runs_dir: Path) -> bool:
    """Return whether a bundle is located inside ``runs_dir`` after resolving symbolic links."""
    try:
        return runs_dir.resolve(strict=True) in bundle.resolve(strict=True).parents
    except (OSError, RuntimeError):
        return False

"""The names of the commands, and how the user can call them from here."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import sys
from pathlib import Path

SECTIONS = {
    "Find out what is wrong": ("triage", "watch", "classify"),
    "Read and share a result": ("open", "explain", "export", "runs"),
    "Prove the cause, and the fix": ("experiment", "investigate", "verify-fix", "case"),
    "Compare revisions": ("regress", "bisect", "history"),
    "Prepare and clean up": ("check", "scenarios", "incidents", "teardown"),
}
"""The commands under their headings in ``wktriage --help``."""

_NAMES = "|".join(name for names in SECTIONS.values() for name in names)
_CALL = re.compile(rf"(?<![\w/.=-])wktriage(?= (?:{_NAMES})\b)")


def runnable(text: str) -> str:
    """Return a message whose commands name ``wktriage`` by its path, unless it is on PATH."""
    return _CALL.sub(lambda _: _program(), text)


def _program() -> str:
    ours = Path(sys.executable).with_name("wktriage")
    on_path = shutil.which("wktriage")
    if on_path is not None and os.path.realpath(on_path) == os.path.realpath(ours):
        return "wktriage"
    return shlex.quote(os.path.relpath(ours) if Path.cwd() in ours.parent.parents else str(ours))

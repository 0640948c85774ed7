"""Every signal is read: by a cause, a gate, a criterion, the breakdown, the report, or a peer."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import wktriage
from wktriage.core.paths import PROJECT
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.signals import catalogue
from wktriage.diagnosis.signals.window import SIGNS
from wktriage.request import knobs

PACKAGE = Path(wktriage.__file__).parent
SIGNALS = PACKAGE / "diagnosis" / "signals"
COSTS = {name for name in catalogue() if name.startswith("cost_")}
"""For expectations and comparisons, which name any signal."""
DATA = (causes.DIRECTORY, knobs.DIRECTORY, PROJECT / "scenarios")
READS = ("value", "number", "cites", "signal", "seen")
"""The methods by which one signal is made of another."""


def test_every_signal_is_read_by_something() -> None:
    files = [f for folder in DATA for f in folder.glob("*.yml")]
    files += [f for f in PACKAGE.rglob("*.py") if SIGNALS not in f.parents]
    files += PACKAGE.glob("verdict/wording/*.yml")
    read = {word for f in files for word in re.findall(r"\w+", f.read_text(encoding="utf-8"))}
    for entry in catalogue().values():
        read.update([*entry.get("over", ()), entry.get("beside", "")])
    for file in SIGNALS.glob("*.py"):
        for node in ast.walk(ast.parse(file.read_text("utf-8"))):
            method = node.func if isinstance(node, ast.Call) else None
            reads = isinstance(method, ast.Attribute) and method.attr in READS
            parts = node.args if isinstance(node, ast.Call) and reads else []
            # Several are read in a loop over their names.
            parts += [*ast.walk(node.iter)] if isinstance(node, ast.For) else []
            read |= {str(part.value) for part in parts if isinstance(part, ast.Constant)}
    assert set(catalogue()) - read - set(SIGNS) - COSTS == set()

"""One name is one class, so that a search for it finds one thing."""

from __future__ import annotations

import re
from collections import defaultdict
from pathlib import Path

import wktriage

INTERFACES = {"Options"}
"""Each search has its own class of this name, which extends that of the interface."""


def test_no_two_classes_share_a_name() -> None:
    package, files = Path(wktriage.__file__).parent, defaultdict(list)
    for file in package.rglob("*.py"):
        for name in re.findall(r"^class (\w+)", file.read_text("utf-8"), re.MULTILINE):
            files[name].append(str(file.relative_to(package)))
    shared = {name: where for name, where in files.items() if where[1:] and name not in INTERFACES}
    assert shared == {}

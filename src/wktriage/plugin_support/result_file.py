"""The file through which plugins pass facts to the ``wktriage`` command."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from wktriage.core.json_files import read_object, write_object

RESULT_FILE = "WKTRIAGE_RESULT_FILE"


def update_result(**facts: Any) -> None:
    """Pass facts from a plugin to the ``wktriage`` command; later ones replace earlier ones.

    Does nothing if ansible-playbook was started directly.
    """
    if where := os.environ.get(RESULT_FILE):
        write_object(Path(where), {**(read_object(Path(where)) or {}), **facts})

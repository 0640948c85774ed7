"""Lets the playbooks of one test run share the modules that Ansible has packed.

Ansible packs each module with all that it imports, which takes 0.3 s of CPU time, and keeps the
result only until the playbook ends. The arguments of a task are not in these files.
"""

from __future__ import annotations

import atexit
import hashlib
import os
import shutil
from pathlib import Path

import ansible
from ansible import constants
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: packed_modules
type: aggregate
short_description: Shares packed modules between the playbooks of a test run
description: For the test suite only, which names the shared folder in PACKED_MODULES.
"""


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "packed_modules"

    def __init__(self) -> None:
        super().__init__()
        if "PACKED_MODULES" not in os.environ:
            return
        # Another installation may have other code under the same name.
        sources = repr([ansible.__file__, constants.COLLECTIONS_PATHS]).encode()
        shared = Path(os.environ["PACKED_MODULES"], hashlib.sha256(sources).hexdigest())
        own = Path(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache")
        _copy_new(shared, own)
        atexit.register(_copy_new, own, shared)


def _copy_new(source: Path, target: Path) -> None:
    target.mkdir(parents=True, exist_ok=True)
    for file in source.glob("ansible*"):
        if not file.name.endswith((".lock", "-part")) and not (target / file.name).exists():
            # Other playbooks must not read half a file.
            Path(shutil.copy(file, target / f".{os.getpid()}")).replace(target / file.name)

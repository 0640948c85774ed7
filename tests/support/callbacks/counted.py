"""Counts the playbooks of a test run, for tests/support/costs.py."""

from __future__ import annotations

import os
from pathlib import Path

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: counted
type: aggregate
short_description: Adds a line for each playbook to the file PLAYBOOK_LOG
description: For the test suite only.
"""


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "counted"

    def v2_playbook_on_start(self, playbook: object) -> None:
        with Path(os.environ["PLAYBOOK_LOG"]).open("a") as log:
            log.write("playbook\n")

"""Subcommands of ``wktriage``."""

from __future__ import annotations

from importlib import import_module

import click

MODULES = {
    "case": "case",
    "experiment": "bisect experiment history investigate regress reproduce verify-fix",
    "incidents": "incidents",
    "judge": "classify explain",
    "runs": "compare fetch runs",
    "show": "export open scenarios",
    "triage": "check collect purge teardown triage",
    "verify": "verify verify-citations",
    "watch": "watch",
}
COMMANDS = {name: module for module, names in MODULES.items() for name in names.split()}
"""The subcommands in each module."""


class Commands(click.Group):
    """A group that imports subcommands on demand, since some don't need Ansible."""

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import and return a subcommand; None for an unknown name."""
        name = "check" if cmd_name == "doctor" else cmd_name  # its name in other tools
        if name not in COMMANDS:
            return None
        found = vars(import_module(f"{__name__}.{COMMANDS[name]}")).values()
        return next(c for c in found if isinstance(c, click.Command) and c.name == name)

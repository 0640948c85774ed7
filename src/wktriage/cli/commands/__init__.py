"""Subcommands of ``wktriage``."""

from __future__ import annotations

from importlib import import_module
from typing import cast

import click

from wktriage.core.commands import SEARCHES, SECTIONS

MODULES = {
    "case": "case",
    "incidents": "incidents",
    "classify": "classify explain",
    "runs": "runs",
    "search": " ".join(SEARCHES),
    "show": "export open scenarios",
    "triage": "check teardown triage",
    "watch": "watch",
}
COMMANDS = {name: module for module, names in MODULES.items() for name in names.split()}
"""The module of each subcommand."""


class Commands(click.Group):
    """A Click group that imports each subcommand only when it is needed.

    Lazy imports let simple subcommands start without loading Ansible. Each value in the
    ``commands`` dictionary is either a command or the name of the module that defines the command.
    """

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import and return the named subcommand, or return None if it does not exist."""
        name = "check" if cmd_name == "doctor" else cmd_name  # its name in other tools
        entry = cast("click.Command | str | None", self.commands.get(name))
        if not isinstance(entry, str):
            return entry
        module = import_module(f"{__name__}.{entry}")
        found = [module.command_of(name)] if name in SEARCHES else vars(module).values()
        return next(c for c in found if isinstance(c, click.Command) and c.name == name)


class Sections(Commands):
    """The top-level Click group, whose ``--help`` output groups the subcommands by task."""

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the list of subcommands for ``--help``, with a heading above each section."""
        width = max(map(len, self.commands))
        for heading, names in SECTIONS.items():
            rows = [
                (name.ljust(width), command.get_short_help_str(formatter.width))
                for name in names
                if (command := self.get_command(ctx, name))
            ]
            with formatter.section(heading):
                formatter.write_dl(rows)

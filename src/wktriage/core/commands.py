"""Builds every command that is printed for the user to copy.

A command may contain untrusted text from a bundle, and shell quoting alone does not make that text
safe. Ansible splits ``-e 'a=1 b=2'`` and evaluates templates, and programs treat ``-x`` as an
option. An unsafe value is therefore replaced with an upper-case placeholder.
"""

from __future__ import annotations

import json
import os
import pkgutil
import re
import shlex
import shutil
import sys
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from itertools import groupby, pairwise
from pathlib import Path
from typing import Any

from wktriage.core.paths import PROJECT
from wktriage.core.terminal import visible

SECTIONS = {
    "Main workflow": ("triage", "classify", "investigate", "verify-fix"),
    "Read and share results": ("open", "explain", "export", "runs", "case"),
    "Compare revisions or settings": ("regress", "bisect", "history", "experiment"),
    "Monitor a cluster or find its limits": ("watch", "capacity", "scale"),
    "Prepare and clean up": ("check", "scenarios", "incidents", "teardown"),
}
"""All commands under their headings, in the order of ``wktriage --help``."""

SEARCHES = [
    module.name.replace("_", "-")
    for module in pkgutil.iter_modules([str(Path(__file__).parents[1] / "searches")])
]
"""The names of the search commands.

They come from file names, because importing the modules is slow.
"""

_NAMES = "|".join(name for names in SECTIONS.values() for name in names)
_CALL = re.compile(rf"(?<![\w/.=-])wktriage(?= (?:{_NAMES})\b)")
_PLAY = re.compile(r"^ansible-playbook (playbooks/\w+\.yml)")
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,127}")
_VALUE = re.compile(r"(?!-)[\w @%+=:,./~()*<>!^\[\]-]*")
"""Matches text that has no quotes, escapes or template syntax, and is safe for Ansible."""


def is_name(text: object) -> bool:
    """Return whether text is a plain name that cannot be mistaken for an option or a path."""
    return isinstance(text, str) and _NAME.fullmatch(text) is not None


def name(text: object, placeholder: str) -> str:
    """Return ``text`` if it is a plain name that is safe in a command, or else the placeholder."""
    return str(text) if is_name(text) else placeholder


def line(*words: str, **variables: object) -> str:
    """Build a shell-quoted command line from words and options.

    For example, ``line("wktriage", "experiment", proposal=1)`` returns "wktriage experiment
    --proposal 1".

    Unsafe values in keyword arguments are replaced by placeholders. Positional arguments are only
    quoted, so sanitize untrusted text with :func:`name` first.
    """
    return " ".join(filter(None, [shlex.join(words), options(**variables)]))


def play(playbook: str, **variables: object) -> str:
    """Build an ``ansible-playbook`` command line that passes each variable with ``-e``.

    Use this function for playbooks that have no equivalent ``wktriage`` command.
    """
    words = ["ansible-playbook", f"playbooks/{playbook}"]
    for variable, given in variables.items():
        if given is not None:
            value = _safe(given, variable.upper())
            # Ansible splits name=value at spaces, but not JSON.
            pair = json.dumps({variable: value}) if " " in value else f"{variable}={value}"
            words += ["-e", pair]
    return shlex.join(words)


def options(**variables: object) -> str:
    """Format keyword arguments as shell-quoted command-line options.

    For example, ``connect_rate=100`` becomes ``--connect-rate 100``. None values are skipped, and
    an unsafe value is replaced by a placeholder such as CONNECT_RATE.

    The ``node_env`` mapping becomes one ``--node-env`` option per entry. Other mappings and
    inventory variables (``wk_*``) are passed with ``-e``.
    """
    words = []
    for variable, given in variables.items():
        if given is not None:
            value = _safe(given, variable.upper())
            if variable == "node_env":
                pairs = (f"{setting}={value[setting]}" for setting in sorted(value))
                words += [word for pair in pairs for word in (option(variable), pair)]
            elif isinstance(value, dict) or variable.startswith("wk_"):
                # Ansible splits name=value at spaces, but not JSON.
                words += ["-e", json.dumps({variable: value}, ensure_ascii=False, sort_keys=True)]
            else:
                words += [option(variable), str(value)]
    return shlex.join(words)


@dataclass(frozen=True)
class Command:
    """A command line that is split into words, so that its options are easy to read and change.

    >>> (command,) = parse("wktriage experiment --control run-1 --proposal 2")
    >>> command.subcommand, command.options
    ('experiment', [('control', 'run-1'), ('proposal', '2')])
    >>> chain([command.replacing("control", "run-1", "my runs/first")])
    "wktriage experiment --control 'my runs/first' --proposal 2"
    """

    words: tuple[str, ...]

    @property
    def subcommand(self) -> str:
        """The word after the name of the program, such as ``triage``."""
        return "".join(self.words[1:2])

    @property
    def options(self) -> list[tuple[str, str]]:
        """The command's long options as (name, value) pairs.

        For example, ``--connect-rate 100`` gives ``("connect_rate", "100")``.
        """
        pairs = pairwise((*self.words, ""))
        return [(word[2:].replace("-", "_"), value) for word, value in pairs if word[:2] == "--"]

    def sets(self, variable: str) -> bool:
        """Return whether the command includes an option.

        For example, ``sets("connect_rate")`` looks for ``--connect-rate``.
        """
        return option(variable) in self.words

    def replacing(self, variable: str, old: str, new: str | None) -> Command:
        """Return a copy of the command with the value of one option replaced.

        For example, ``replacing("duration", "30", "60")`` changes ``--duration 30`` to ``--duration
        60``. If ``new`` is None, the option is removed. If the option does not have the old value,
        the command is returned unchanged.
        """
        for position, pair in enumerate(pairwise(self.words)):
            if pair == (option(variable), old):
                other = shlex.split(options(**{variable: new}))
                return Command((*self.words[:position], *other, *self.words[position + 2 :]))
        return self

    def adding(self, quoted_options: str) -> Command:
        """Return a copy of the command with extra options, such as "--duration 30", appended."""
        return Command((*self.words, *shlex.split(quoted_options)))


def parse(text: str) -> list[Command]:
    """Parse a line of ``wktriage`` commands joined by ``&&``. Other text gives an empty list."""
    try:
        words = shlex.split(text) if text.startswith("wktriage ") else []
    except ValueError:  # A quote is not closed.
        return []
    groups = groupby(words, lambda word: word == "&&")
    return [Command(tuple(group)) for is_separator, group in groups if not is_separator]


def chain(commands: Iterable[Command]) -> str:
    """Join commands with ``&&`` into one shell command line."""
    return " && ".join(shlex.join(command.words) for command in commands)


def option(variable: str) -> str:
    """Convert a variable name such as "connect_rate" to its option name, "--connect-rate"."""
    return f"--{variable.replace('_', '-')}"


def argument(text: str, placeholder: str) -> str:
    """Return ``text`` if it is safe to use as a command argument, and ``placeholder`` otherwise."""
    return str(_safe(text, placeholder))


def _safe(value: object, placeholder: str) -> Any:
    if isinstance(value, Mapping):
        return {str(k): _safe(v, placeholder) for k, v in value.items() if is_name(str(k))}
    if isinstance(value, int | float):
        return value
    if isinstance(value, Path) and str(value).startswith(("-", "~")):
        value = value.absolute()
    text = str(value)
    return text if _VALUE.fullmatch(text) and visible(text) == text else placeholder


def runnable(text: str) -> str:
    """Rewrite the commands in a message so that they work in the user's current shell.

    For example, "wktriage triage" becomes ".venv/bin/wktriage triage" if wktriage is not on the
    PATH.
    """
    return _CALL.sub(lambda _: _program("wktriage"), _PLAY.sub(_playbook_command, text))


def _playbook_command(command: re.Match[str]) -> str:
    if Path.cwd() == PROJECT:
        return f"{_program('ansible-playbook')} {command[1]}"
    config, playbook = (shlex.quote(str(PROJECT / file)) for file in ("ansible.cfg", command[1]))
    return f"ANSIBLE_CONFIG={config} {_program('ansible-playbook')} {playbook}"


def _program(name: str) -> str:
    ours = Path(sys.executable).with_name(name)
    on_path = shutil.which(name)
    if on_path is not None and os.path.realpath(on_path) == os.path.realpath(ours):
        return name
    return shlex.quote(os.path.relpath(ours) if Path.cwd() in ours.parent.parents else str(ours))

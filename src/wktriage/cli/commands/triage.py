"""``wktriage triage|collect|teardown|check|purge``: run playbooks, and return exit codes."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from functools import partial

import click

from wktriage.cli.ansible import INTERRUPTED, Outcome, run_playbook
from wktriage.cli.output import say
from wktriage.core.errors import InfraError
from wktriage.core.json_files import read_object
from wktriage.plugin_support import exit_codes, extra_vars, inventories
from wktriage.request.request import KNOWN
from wktriage.run import recovery
from wktriage.run.record import BY_USER, RunPaths


def run_to_end(playbook: str, options: Mapping[str, Sequence[str]], **own: str) -> Outcome:
    """Run a playbook; after Ctrl-C, wait for the bundle of the interrupted run and raise Exit.

    ``options`` come from :func:`playbook_command`; ``own`` has further variables.
    """
    words = [word for given in options.values() for word in given]
    ended = run_playbook(playbook, [*words, "-e", json.dumps(own)])
    if ended.rc in INTERRUPTED:
        if ended.bundle is not None:
            recovery.finalise_all(ended.bundle.parent, reason=BY_USER)
            if not recovery.await_guard(RunPaths(ended.bundle.parent, ended.bundle.name)):
                say("Some evidence is still on the hosts. Run: wktriage fetch", err=True)
            elif (ended.bundle / "summary.md").exists():
                say(f"The bundle is finished: see {ended.bundle / 'summary.md'}", err=True)
        raise click.exceptions.Exit(130)
    return ended


def run_to_answer(playbook: str, options: Mapping[str, Sequence[str]], **own: str) -> int:
    """Run a playbook, and return the exit code that its plugins set."""
    ended = run_to_end(playbook, options, **own)
    return code_of(ended) if ended.exit_code is None else ended.exit_code


def _words(
    _context: click.Context,
    option: click.Parameter,
    given: int | tuple[str, ...],
    change: Callable[[str], str] = str,
) -> list[str]:
    """Return an option in the form for ansible-playbook."""
    name = option.opts[-1]
    if isinstance(given, int):
        return [name] * given
    return [word for value in given for word in (name, change(value))]


INVENTORY = click.option(
    "-i",
    "--inventory",
    multiple=True,
    callback=partial(_words, change=inventories.resolve),
    shell_complete=lambda _context, _parameter, typed: [
        name for name in inventories.names() if name.startswith(typed)
    ],
    help="Which stack: compose (default), replay, or the path of an inventory.",
)
_EXTRA = click.option(
    "-e",
    "--extra-vars",
    multiple=True,
    callback=partial(_words, change=extra_vars.checked),
    help="Set a variable: key=value, a JSON mapping, or @file. docs/your-cluster.md lists them.",
)
_ASKED = {
    "scenario": "Which load to run; wktriage scenarios lists them.",
    "duration": "Length of the measured window in seconds.",
    "mode": "clean starts with empty data, accumulated keeps the existing data.",
    "incident": "Which recorded incident to replay, with -i replay.",
    "wukongim_checkout": "The WuKongIM checkout to run.",
}
"""Variables that are shown in the help. The others have hidden options."""

_FLAGS = (
    "-v --verbose",
    "-C --check",
    "-D --diff",
    "-b --become",
    "-k --ask-pass",
    "-K --ask-become-pass",
    "-J --ask-vault-pass --ask-vault-password",
)
_VALUES = (
    "-l --limit",
    "-t --tags",
    "--skip-tags",
    "-f --forks",
    "-u --user",
    "-c --connection",
    "-T --timeout",
    "--private-key --key-file",
    "--ssh-common-args",
    "--ssh-extra-args",
    "--become-method",
    "--become-user",
    "--become-pass-file --become-password-file",
    "--conn-pass-file --connection-password-file",
    "--vault-id",
    "--vault-pass-file --vault-password-file",
)


def _variable(_context: click.Context, option: click.Parameter, value: str | None) -> list[str]:
    """Convert an option ``--some-name`` to the variable ``some_name`` of a run."""
    return [] if value is None else ["-e", json.dumps({option.name: value})]


_passed_on = partial(click.option, callback=_words, hidden=True)
_set = partial(click.option, callback=_variable)
_OPTIONS = (
    *(_passed_on(*names.split(), multiple=True) for names in _VALUES),
    *(_passed_on(*names.split(), count=True) for names in _FLAGS),
    *(
        _set(f"--{name.replace('_', '-')}", hidden=name not in _ASKED, help=_ASKED.get(name))
        for name in reversed(KNOWN)
    ),
    *(INVENTORY, _EXTRA),
)


def playbook_command(function: Callable[..., int]) -> click.Command:
    """Turn a function that runs a playbook into a command.

    The function gets the options for ansible-playbook as keywords, for :func:`run_to_end`.
    """
    for option in _OPTIONS:
        function = option(function)
    passed = ", ".join(names.split()[0] for names in (*_FLAGS, *_VALUES))
    epilog = f"These options of ansible-playbook are passed on: {passed}."
    return click.command(epilog=epilog)(function)


@playbook_command
def triage(**options: list[str]) -> int:
    """Run a scenario and find out what is wrong."""
    ended = run_to_end("triage.yml", options)
    if ended.bundle and (verdict := read_object(ended.bundle / "verdict.json")):
        return exit_codes.exit_code(verdict)
    return code_of(ended)


@playbook_command
def collect(**options: list[str]) -> int:
    """Run a scenario and only collect the evidence."""
    return code_of(run_to_end("playbooks/collect.yml", options))


@playbook_command
def teardown(**options: list[str]) -> int:
    """Stop the cluster; data and bundles are kept."""
    return code_of(run_to_end("playbooks/teardown.yml", options))


@playbook_command
def check(**options: list[str]) -> int:
    """List what is missing for a run, and how to fix it."""
    return code_of(run_to_end("playbooks/check.yml", options))


@click.option("--yes", is_flag=True, help="Don't ask for confirmation.")
@playbook_command
def purge(yes: bool, **options: list[str]) -> int:
    """Remove data, binaries and evidence from the hosts.

    Asks for confirmation first.
    """
    if not yes:
        ended = run_to_end("playbooks/purge.yml", options)
        if ended.rc != 0:
            return code_of(ended)
        click.confirm("Remove it?", abort=True)
    return code_of(run_to_end("playbooks/purge.yml", options, purge_confirmed="yes"))


def code_of(ended: Outcome) -> int:
    """Return the exit code of a playbook without a verdict."""
    return 0 if ended.rc == 0 else ended.exit_code or InfraError.exit_code

"""What all commands that run a playbook share: their options, and the way they end."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import click

from wktriage.cli.ansible import INTERRUPTED, PlaybookOutcome, run_playbook
from wktriage.cli.output import say
from wktriage.core import settings
from wktriage.core.commands import option as option_of
from wktriage.core.commands import runnable
from wktriage.core.errors import InfraError, TriageError, UsageError
from wktriage.plugin_support import answers, extra_vars, inventories
from wktriage.request.verification import FAULTS


def run_to_end(playbook: str, options: Mapping[str, Sequence[str]], **own: str) -> PlaybookOutcome:
    """Run a playbook; after Ctrl-C, wait for the bundle of the interrupted run and raise Exit.

    ``options`` come from :func:`playbook_command`; ``own`` has further variables.
    """
    if options.get("attach") and options.get("inventory"):
        raise UsageError("--attach and -i both name the cluster: leave one out")
    settings.load()  # Ansible would bury the error about a damaged file in warnings
    words = [word for name, given in options.items() if name != "as_json" for word in given]
    ended = run_playbook(playbook, [*words, "-e", json.dumps(own)], aside=_wants_json(options))
    if ended.rc in INTERRUPTED:
        if ended.bundle is not None:
            _finish_interrupted(ended.bundle)
        raise click.exceptions.Exit(130)
    return ended


def _finish_interrupted(latest: Path) -> None:
    """Finish the run of this bundle and any beside it. A failure is printed, and never raised."""
    from wktriage.run import record, recovery  # they import the whole diagnosis

    runs_dir = latest.parent
    names = {latest.name, *(run.bundle_id for run in record.interrupted(runs_dir))}
    try:
        recovery.finalise_all(runs_dir, reason=record.BY_USER)
    except (TriageError, OSError) as exc:
        say(f"The run could not be finished, so the next command tries again: {exc}", err=True)
        return
    runs = [record.RunPaths(runs_dir, name) for name in sorted(names)]
    unfinished = [run for run in runs if not recovery.await_guard(run)]
    for run in runs:
        if run not in unfinished and (summary := run.bundle / "summary.md").exists():
            say(f"The bundle is finished: see {summary}", err=True)
    if unfinished:
        say(runnable("Evidence is still on the hosts. Run: wktriage runs fetch"), err=True)


def run_to_answer(playbook: str, options: Mapping[str, Sequence[str]], **own: str) -> int:
    """Run a playbook, and return the exit code that its plugins set."""
    ended = run_to_end(playbook, options, **own)
    if _wants_json(options) and ended.answer is not None:
        say(json.dumps(ended.answer, indent=2, sort_keys=True, ensure_ascii=False))
    return code_of(ended)


def _wants_json(options: Mapping[str, Sequence[str]]) -> bool:
    return bool(options.get("as_json"))


def code_of(ended: PlaybookOutcome) -> int:
    """Return the exit code that a playbook has published; never 0 if it failed.

    Raises UsageError if it has neither failed nor published one.
    """
    if ended.exit_code is None and not ended.rc:
        raise UsageError(answers.MISSING)
    return ended.exit_code or (InfraError.exit_code if ended.rc else 0)


def _words(
    _context: click.Context,
    option: click.Parameter,
    given: int | tuple[str, ...],
    change: Callable[[str], str] = str,
) -> list[str]:
    """Turn a parsed Click option back into command-line arguments for ansible-playbook."""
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
    help="Which stack: compose (default), processes, replay, or the path of an inventory.",
)
AS_JSON = click.Option(
    ["--json", "as_json"],
    count=True,
    callback=_words,
    help="Print the answer as JSON. Progress goes to standard error.",
)
_EXTRA = click.option(
    "-e",
    "--extra-vars",
    multiple=True,
    callback=partial(_words, change=extra_vars.checked),
    help="Set a variable: key=value, a JSON mapping, or @file. docs/your-cluster.md lists them.",
)
_RUN_HELP = {
    "scenario": "Which load to run; wktriage scenarios lists them.",
    "like": "Take the load and node settings of this run; other options change them.",
    "duration": "Length of the measured window in seconds.",
    "mode": "clean starts with empty data, accumulated keeps the existing data.",
    "verifying_client": "Also check what clients receive. This creates users and channels.",
    "fault": f"Inject a fault and measure the recovery: {', '.join(FAULTS)}.",
    "fault_node": "The nodes of the fault: ids such as 2 or 1,2, or all. Default: the last node.",
    "fault_at": "Seconds from the start of the window to the fault. Default: 5.",
    "fault_seconds": "How long the nodes stay down, paused or disconnected.",
    "recovery_limit": "Seconds in which clients must recover from the fault. Default: 60.",
    "incident": "Which recorded incident to replay, with -i replay.",
    "wukongim_checkout": "The WuKongIM checkout.",
    "wukongim_release": "Run this release: a version to download, or the path of its archive.",
    "stack_build_command": "Your shell command that builds a revision.",
    "stack_project": "The name of the stack, to keep several apart.",
    "data_root": "The directory of the cluster's data. Default: .data/.",
    "runs_dir": "The directory of bundles. Default: runs/.",
    "fail_on": "With findings, a healthy run that has some ends with 3. Default: unhealthy.",
}
"""Variables of a run that are shown in the help. The others have hidden options."""

_NODE = re.compile(r"(?:(?P<id>[1-9]\d{0,8})=)?(?P<url>https?://[\w.:\[\]-]+[\w./-]*)")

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


def _attach(_context: click.Context, _option: click.Parameter, cluster: str | None) -> list[str]:
    """Convert the name of a Compose project, or the URLs of nodes, to options of Ansible."""
    if cluster is None:
        return []
    variables: dict[str, Any] = {"stack_project": cluster}
    if not re.fullmatch(r"[\w-]+", cluster):
        nodes = [_NODE.fullmatch(part.strip()) for part in cluster.split(",")]
        urls = {node["id"] or str(n): node["url"] for n, node in enumerate(nodes, 1) if node}
        if len(urls) < len(nodes):
            raise click.BadParameter(
                "must be the name of a Compose project, or one URL for each node, "
                "such as http://im1:5001,http://im2:5001"
            )
        variables = {"wk_api_urls": urls}
    return ["--inventory", str(inventories.DIRECTORY / "attach"), "-e", json.dumps(variables)]


ATTACH = click.Option(
    ["--attach"],
    metavar="CLUSTER",
    callback=_attach,
    help="Look at a running cluster: its Compose project, or the API URLs of its nodes with commas "
    "between them (ID=URL if their ids are not 1, 2, 3).",
)


def _variable(_context: click.Context, option: click.Parameter, value: object) -> list[str]:
    return [] if value in (None, False) else ["-e", json.dumps({option.name: value})]


def variable_option(name: str, **attributes: Any) -> click.Option:
    """Return the option ``--some-name``, which does the same as ``-e some_name=``."""
    return click.Option([option_of(name)], callback=_variable, **attributes)


def _settings(_context: click.Context, _option: click.Parameter, given: Sequence[str]) -> list[str]:
    pairs = [setting.partition("=") for setting in given]
    if not all(sign for _, sign, _ in pairs):
        raise click.BadParameter("must be NAME=VALUE, such as WK_LOG_LEVEL=debug")
    return ["-e", json.dumps({"node_env": {k: v for k, _, v in pairs}})] if pairs else []


_NODE_ENV = click.Option(
    ["--node-env"],
    metavar="NAME=VALUE",
    multiple=True,
    callback=_settings,
    help="A setting of the nodes; may be repeated. With --like, NAME=unset removes one.",
)


def run_options(names: Iterable[str]) -> list[click.Option]:
    """Return the options for these variables of a run."""
    return [
        _NODE_ENV
        if name == _NODE_ENV.name
        else variable_option(
            name,
            hidden=name not in _RUN_HELP,
            help=_RUN_HELP.get(name),
            is_flag=name == "verifying_client" or None,
        )
        for name in names
    ]


_passed_on = partial(click.option, callback=_words, hidden=True)
_ANSIBLE_OPTIONS = (
    *(_passed_on(*names.split(), multiple=True) for names in _VALUES),
    *(_passed_on(*names.split(), count=True) for names in _FLAGS),
    *(_EXTRA, INVENTORY),
)


def playbook_command(*own: click.Option) -> Callable[[Callable[..., int]], click.Command]:
    """Turn a function that runs a playbook into a command with its ``own`` options and Ansible's.

    The function gets the options for ansible-playbook as keywords, for :func:`run_to_end`.
    """

    def decorate(function: Callable[..., int]) -> click.Command:
        for option in _ANSIBLE_OPTIONS:
            function = option(function)
        epilog = "Options of ansible-playbook, such as -v, --check, --limit or -K, are passed on."
        return click.command(params=list(own), epilog=epilog)(function)

    return decorate

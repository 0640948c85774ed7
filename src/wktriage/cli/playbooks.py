"""Options and exit code handling for all commands that run a playbook."""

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
    """Run a playbook and return its outcome.

    ``options`` contains the command-line options that :func:`playbook_command` collected. Any other
    keyword arguments are passed to Ansible as extra vars.

    If the user presses Ctrl-C, the function waits until the evidence collected so far is saved. It
    then raises ``click.exceptions.Exit`` with code 130.
    """
    if options.get("attach") and options.get("inventory"):
        raise UsageError("--attach and -i both select a cluster. Use only one of them.")
    settings.load()  # Ansible would bury the error about a damaged file in warnings
    words = [word for name, given in options.items() if name != "as_json" for word in given]
    ended = run_playbook(playbook, [*words, "-e", json.dumps(own)], aside=_wants_json(options))
    if ended.rc in INTERRUPTED:
        if ended.bundle is not None:
            _finish_interrupted(ended.bundle)
        raise click.exceptions.Exit(130)
    return ended


def _finish_interrupted(latest: Path) -> None:
    """Finish all interrupted runs in the same runs directory. Errors are printed, not raised."""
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
    """Run a playbook, and return the exit code for the wktriage command.

    If the user passed ``--json``, the playbook's result is also printed as JSON.
    """
    ended = run_to_end(playbook, options, **own)
    if _wants_json(options) and ended.answer is not None:
        say(json.dumps(ended.answer, indent=2, sort_keys=True, ensure_ascii=False))
    return code_of(ended)


def _wants_json(options: Mapping[str, Sequence[str]]) -> bool:
    return bool(options.get("as_json"))


def code_of(ended: PlaybookOutcome) -> int:
    """Return the wktriage exit code for a finished playbook.

    The playbook's tasks normally report the exit code. If Ansible failed and no task reported a
    nonzero code, the result is 6 (infrastructure error).

    Raises UsageError if Ansible succeeded but no task reported a code.
    """
    if ended.exit_code is None and not ended.rc:
        raise UsageError(answers.MISSING)
    return ended.exit_code or (InfraError.exit_code if ended.rc else 0)


def _to_ansible_args(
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
    callback=partial(_to_ansible_args, change=inventories.resolve),
    shell_complete=lambda _context, _parameter, typed: [
        name for name in inventories.names() if name.startswith(typed)
    ],
    help="Where the cluster runs: compose (default), processes, replay, or the path of an Ansible "
    "inventory.",
)
AS_JSON = click.Option(
    ["--json", "as_json"],
    count=True,
    callback=_to_ansible_args,
    help="Print the result as JSON. Progress goes to standard error.",
)
_EXTRA = click.option(
    "-e",
    "--extra-vars",
    multiple=True,
    callback=partial(_to_ansible_args, change=extra_vars.checked),
    help="Set a variable: key=value, a JSON mapping, or @file. See docs/how-to/your-cluster.md.",
)
_RUN_HELP = {
    "scenario": 'The scenario to run. To list the scenarios, run "wktriage scenarios".',
    "like": "Copy the workload and node settings from this run. Other options override them.",
    "duration": "The length of the measurement window, in seconds.",
    "mode": 'Use "clean" to start with empty data, or "accumulated" to keep the existing data.',
    "verifying_client": "Also check what clients receive. This creates users and channels.",
    "fault": f"Inject a fault and measure the recovery: {', '.join(FAULTS)}.",
    "fault_node": (
        'The nodes to inject the fault into: "2", "1,2" or "all". Default: the last node.'
    ),
    "fault_at": "Seconds from the start of the window to the fault. Default: 5.",
    "fault_seconds": "How many seconds the nodes stay down, paused or disconnected.",
    "recovery_limit": "Seconds in which clients must recover from the fault. Default: 60.",
    "incident": "The recorded incident to replay. Requires -i replay.",
    "wukongim_checkout": "The path of your WuKongIM checkout.",
    "wukongim_release": "Run this release: a version to download, or the path of its archive.",
    "wukongim_binary": "The path of the server binary. Requires -i processes.",
    "wkbench_binary": "The path of the load generator, wkbench or wkcli. Requires -i processes.",
    "code": "Build and run this git revision of your checkout. Requires a build command.",
    "stack_build_command": "The shell command that builds a revision of WuKongIM.",
    "stack_project": "A name for the test cluster. Use different names to run several clusters.",
    "data_root": "The directory of the cluster's data. Default: .data/.",
    "runs_dir": "The directory in which runs are stored. Default: runs/.",
    "fail_on": (
        'Set to "findings" to exit with code 3 if a healthy run has findings. Default: unhealthy.'
    ),
}
"""Help texts by run variable. Options that are not listed here are hidden from ``--help``."""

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
    help="Observe a running cluster. Pass its Compose project name, or the comma-separated API "
    "URLs of its nodes. Write ID=URL if the node ids are not 1, 2, 3.",
)


def _variable(_context: click.Context, option: click.Parameter, value: object) -> list[str]:
    return [] if value in (None, False) else ["-e", json.dumps({option.name: value})]


def variable_option(name: str, **attributes: Any) -> click.Option:
    """Create a Click option that sets the Ansible variable with the given name.

    For example, the name "data_root" creates the option ``--data-root DIR``, which is equivalent to
    ``-e data_root=DIR``.
    """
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
    help="Set an environment variable on the nodes. Can be repeated. With --like, NAME=unset "
    "removes a variable.",
)


def run_options(names: Iterable[str]) -> list[click.Option]:
    """Create a Click option for each named run variable, such as "scenario" or "duration"."""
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


_passed_on = partial(click.option, callback=_to_ansible_args, hidden=True)
_ANSIBLE_OPTIONS = (
    *(_passed_on(*names.split(), multiple=True) for names in _VALUES),
    *(_passed_on(*names.split(), count=True) for names in _FLAGS),
    *(_EXTRA, INVENTORY),
)


def playbook_command(*own: click.Option) -> Callable[[Callable[..., int]], click.Command]:
    """Return a decorator that turns a function into a Click command for running a playbook.

    The command accepts the options that you pass here, plus common Ansible options such as ``-i``.

    The decorated function receives one keyword argument per option. Each value is a list of
    ansible-playbook arguments, such as ``["--limit", "node1"]``. Pass the dictionary of keyword
    arguments to :func:`run_to_end`.
    """

    def decorate(function: Callable[..., int]) -> click.Command:
        for option in _ANSIBLE_OPTIONS:
            function = option(function)
        epilog = "You can also use ansible-playbook options such as -v, --check, --limit and -K."
        return click.command(params=list(own), epilog=epilog)(function)

    return decorate

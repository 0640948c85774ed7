"""The ``triage``, ``check`` and ``teardown`` commands, which run Ansible playbooks."""

from __future__ import annotations

import click

from wktriage.cli.output import say
from wktriage.cli.playbooks import AS_JSON, ATTACH, playbook_command, run_options, run_to_answer
from wktriage.core import settings
from wktriage.request.request import KNOWN, UNPREFIXED_OPTIONS


@playbook_command(ATTACH, *run_options([*KNOWN, "like"]))
@click.option("--collect-only", is_flag=True, help="Collect the evidence without analyzing it.")
def triage(collect_only: bool, **options: list[str]) -> int:
    """Diagnose a test cluster under load, or a running cluster."""
    return run_to_answer("playbooks/collect.yml" if collect_only else "triage.yml", options)


@playbook_command(
    ATTACH, AS_JSON, *run_options(["scenario", "mode", "port_offset", *sorted(UNPREFIXED_OPTIONS)])
)
@click.option(
    "--remember", is_flag=True, help="Replace the saved settings with the values in this command."
)
@click.option("--forget", is_flag=True, help="Delete all saved settings and exit.")
def check(remember: bool, forget: bool, **options: list[str]) -> int:
    """Check the requirements for a run, and show how to meet them.

    The command also shows the detected WuKongIM version and its features.

    The first time you pass an inventory, checkout, binary or build command to a run, it is saved in
    ~/.config/wktriage/settings.json. Passing a different value later overrides the saved value for
    that run only. To replace a saved value, run for example:

    wktriage check --remember --wukongim-checkout DIR

    Set WKTRIAGE_SETTINGS to use another file, or set it to "off" to disable saved settings.
    """
    if forget:
        settings.forget()
        say("The saved settings were deleted.")
        return 0
    own = {"wk_remember": "true"} if remember else {}
    return run_to_answer("playbooks/check.yml", options, **own)


@playbook_command(*run_options(["stack_project", "data_root", "host_dir", "runs_dir"]))
@click.option("--purge", is_flag=True, help="Also remove data, binaries and evidence from hosts.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation of --purge.")
def teardown(purge: bool, yes: bool, **options: list[str]) -> int:
    """Stop the cluster, but keep its data and your runs."""
    if not purge:
        return run_to_answer("playbooks/teardown.yml", options)
    if not yes:
        if code := run_to_answer("playbooks/purge.yml", options):
            return code
        click.confirm("Remove it?", abort=True)
    return run_to_answer("playbooks/purge.yml", options, purge_confirmed="yes")

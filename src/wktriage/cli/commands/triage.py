"""``wktriage triage|check|teardown``: run playbooks, and return exit codes."""

from __future__ import annotations

import click

from wktriage.cli.output import say
from wktriage.cli.playbooks import AS_JSON, ATTACH, playbook_command, run_options, run_to_answer
from wktriage.core import settings
from wktriage.request.request import KNOWN, PLACES


@playbook_command(ATTACH, *run_options([*KNOWN, "like"]))
@click.option("--collect-only", is_flag=True, help="Collect the evidence, but don't judge it.")
def triage(collect_only: bool, **options: list[str]) -> int:
    """Run a scenario, or look at a running cluster."""
    return run_to_answer("playbooks/collect.yml" if collect_only else "triage.yml", options)


@playbook_command(
    ATTACH, AS_JSON, *run_options(["scenario", "mode", "port_offset", *sorted(PLACES)])
)
@click.option("--remember", is_flag=True, help="Replace remembered settings by those given here.")
@click.option("--forget", is_flag=True, help="Only forget all remembered settings.")
def check(remember: bool, forget: bool, **options: list[str]) -> int:
    """List what is missing for a run, and how to fix it.

    Also shows the detected version of WuKongIM and its features.

    Inventory, checkout, binaries and build command are remembered from the first run that names
    them, in ~/.config/wktriage/settings.json. Another value counts for its own run only. To replace
    one: wktriage check --remember --wukongim-checkout DIR
    WKTRIAGE_SETTINGS names another file, or is "off".
    """
    if forget:
        settings.forget()
        say("No settings are remembered now.")
        return 0
    own = {"wk_remember": "true"} if remember else {}
    return run_to_answer("playbooks/check.yml", options, **own)


@playbook_command(*run_options(["stack_project", "data_root", "host_dir", "runs_dir"]))
@click.option("--purge", is_flag=True, help="Also remove data, binaries and evidence from hosts.")
@click.option("--yes", is_flag=True, help="With --purge: don't ask for confirmation.")
def teardown(purge: bool, yes: bool, **options: list[str]) -> int:
    """Stop the cluster; data and bundles are kept."""
    if not purge:
        return run_to_answer("playbooks/teardown.yml", options)
    if not yes:
        if code := run_to_answer("playbooks/purge.yml", options):
            return code
        click.confirm("Remove it?", abort=True)
    return run_to_answer("playbooks/purge.yml", options, purge_confirmed="yes")

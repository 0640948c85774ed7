"""``wktriage triage|check|teardown``: run playbooks, and return exit codes."""

from __future__ import annotations

import click

from wktriage.cli.playbooks import ATTACH, code_of, playbook_command, run_options, run_to_end
from wktriage.diagnosis import verdict_files
from wktriage.plugin_support import exit_codes
from wktriage.request.request import KNOWN, PLACES


@playbook_command(ATTACH, *run_options(KNOWN))
@click.option("--collect-only", is_flag=True, help="Collect the evidence, but don't judge it.")
def triage(collect_only: bool, **options: list[str]) -> int:
    """Run a scenario, or look at a running cluster."""
    ended = run_to_end("playbooks/collect.yml" if collect_only else "triage.yml", options)
    if not collect_only and ended.bundle and (verdict := verdict_files.stored(ended.bundle)):
        return code_of(ended, exit_codes.exit_code(verdict, (ended.request or {}).get("fail_on")))
    return code_of(ended)


@playbook_command(ATTACH, *run_options(["scenario", "mode", *sorted(PLACES)]))
def check(**options: list[str]) -> int:
    """List what is missing for a run, and how to fix it."""
    return code_of(run_to_end("playbooks/check.yml", options))


@playbook_command(*run_options(["stack_project", "data_root", "host_dir", "runs_dir"]))
@click.option("--purge", is_flag=True, help="Also remove data, binaries and evidence from hosts.")
@click.option("--yes", is_flag=True, help="With --purge: don't ask for confirmation.")
def teardown(purge: bool, yes: bool, **options: list[str]) -> int:
    """Stop the cluster; data and bundles are kept."""
    if not purge:
        return code_of(run_to_end("playbooks/teardown.yml", options))
    if not yes:
        ended = run_to_end("playbooks/purge.yml", options)
        if ended.rc != 0:
            return code_of(ended)
        click.confirm("Remove it?", abort=True)
    return code_of(run_to_end("playbooks/purge.yml", options, purge_confirmed="yes"))

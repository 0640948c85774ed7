"""``wktriage experiment`` and the commands that run several experiments."""

from __future__ import annotations

from pathlib import Path

import click
import msgspec

from wktriage.cli.arguments import BUNDLE
from wktriage.cli.playbooks import playbook_command, run_options, run_to_answer, variable_option
from wktriage.experiment.options import NAMES, Options, run_variables


def _options(program: str) -> list[click.Option]:
    """Return the options that a program declares, followed by those of its runs."""
    fields = msgspec.json.schema(Options)["$defs"]["Options"]["properties"]
    own = []
    for name in NAMES[program]:
        field = fields[name]
        default = f" Default: {field['default']}." if field.get("default") else ""
        own.append(
            variable_option(
                name,
                help=field.get("description", "") + default,
                type=click.Choice(field["enum"]) if "enum" in field else None,
                is_flag=field.get("type") == "boolean" or None,
            )
        )
    return [*own, *run_options(run_variables(program))]


@playbook_command(*_options("experiment"))
def experiment(**options: list[str]) -> int:
    """Test one change: run both sides several times.

    Needs --control BUNDLE with --variable, --value and --expect, or with --proposal 1; or
    --extend CASE. If it is interrupted, the same command continues.
    Exit codes: 0 supported, 2 refused, 3 refuted, 4 inconclusive, 5 stopped early.
    """
    return run_to_answer("playbooks/experiment.yml", options)


@playbook_command(*_options("investigate"))
def investigate(**options: list[str]) -> int:
    """Run experiments until the cause is confirmed.

    Needs --scenario NAME, --bundle BUNDLE, or --case CASE to continue one. --budget 45m limits
    the time, --may-change settings,workload,configuration what may be changed. If it is
    interrupted, the same command continues.
    Exit codes: 0 cause confirmed or healthy, 2 refused, 3 nothing left to try, 4 time used up or
    undecided.
    """
    return run_to_answer("playbooks/investigate.yml", options)


@playbook_command(*_options("bisect"))
def bisect(**options: list[str]) -> int:
    """Find the commit that caused a problem, or solved it.

    Needs --good REF, --bad REF, --stack-build-command and --wukongim-checkout DIR. Either may
    be the older one. Commits are compared by cost per message, in one or two runs each; or, with
    --expect and --scenario NAME, in one experiment each. Commits that don't build are skipped.
    If it is interrupted, the same command continues.
    Exit codes: 0 found, 2 refused, 3 the bad commit is as good as the good one, 4 undecided.
    """
    return run_to_answer("playbooks/bisect.yml", options)


@playbook_command(*_options("regress"))
def regress(**options: list[str]) -> int:
    """Check whether a revision is slower or costs more per message.

    Needs --base REF, --stack-build-command and --wukongim-checkout DIR. Base and head run side by
    side until the answer is clear. Writes comparison.json, and comment.md for a pull request, into
    the case. If it is interrupted, the same command continues.
    Exit codes: 0 same or better, 2 refused, 3 worse, 4 too noisy to tell.
    """
    return run_to_answer("playbooks/regress.yml", options)


@playbook_command(*_options("history"))
def history(**options: list[str]) -> int:
    """Plot the cost per message of many revisions.

    Needs --refs A..B or a list of revisions, --stack-build-command and
    --wukongim-checkout DIR; --every N takes every Nth commit. Each is compared with the one
    before; later calls only compare new ones. The page names the commits that changed a cost or
    the latency.
    Exit codes: 0 changes found or ruled out, 2 refused, 4 too few revisions could be measured.
    """
    return run_to_answer("playbooks/history.yml", options)


@playbook_command(*_options("verify"))
def verify_fix(**options: list[str]) -> int:
    """Check whether a fix solves the problem of a case.

    Needs --case ID, --fix-ref REF, --stack-build-command and --wukongim-checkout DIR. The
    regression test must pass with the fix, the scenario must improve by more than noise, and
    smoke-default and sampled-correctness must be healthy. If it is interrupted, the same command
    continues.
    Exit codes: 0 verified, 2 refused, 3 not verified.
    """
    return run_to_answer("playbooks/verify.yml", options)


@playbook_command(*run_options(run_variables("reproduce")))
@BUNDLE
def reproduce(bundle: Path, **options: list[str]) -> int:
    """Repeat an earlier run, and compare both.

    Load and settings are the same.
    BUNDLE is a directory, a tar archive, a run's id, an incident's name or "latest" (the default).
    Use -e and -i to say where and how the cluster runs.
    Exit codes: 0 same verdict and cause, 3 a different one, 4 the runs can't be compared.
    """
    where = str(bundle.expanduser().absolute())
    return run_to_answer("playbooks/reproduce.yml", options, bundle=where)

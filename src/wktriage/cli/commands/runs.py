"""The ``wktriage runs`` commands, which list, remove and compare runs and fetch their evidence."""

from __future__ import annotations

import shutil
from pathlib import Path

import click
import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.cli.arguments import CASES, DIRECTORY, JSON, PATH
from wktriage.cli.commands import Commands
from wktriage.cli.output import say
from wktriage.core.categories import CATEGORIES
from wktriage.core.errors import InfraError
from wktriage.core.paths import runs_dirs, work_dir
from wktriage.core.tables import aligned
from wktriage.diagnosis.text import confidence_word, counted, show
from wktriage.importers.archive import opened
from wktriage.incidents.run_names import LATEST, run_path
from wktriage.report.text.verdict_text import left_on_hosts

PURPOSES = ("target", "baseline", "experiment", "lab")
CLASSES = (*CATEGORIES, "not classified")
_RUNS = click.option(
    "--runs-dir", type=DIRECTORY, help="The directory in which runs are stored. Default: runs/."
)


@click.group(
    "runs",
    cls=Commands,
    commands={"verify": "verify", "reproduce": "search"},
    invoke_without_command=True,
)
@_RUNS
@click.option("--scenario", help="List only runs of this scenario.")
@click.option("--category", type=click.Choice(CLASSES), help="List only runs with this verdict.")
@click.option("--purpose", type=click.Choice(PURPOSES), help="List only runs with this purpose.")
@JSON
@click.pass_context
def runs(
    context: click.Context, /, runs_dir: Path | None, as_json: bool, **only: str | None
) -> None:
    """List, compare, verify, repeat or remove runs.

    Without a subcommand, this command lists your runs, newest first. The list includes runs in
    other directories that an inventory has set as runs_dir.
    """
    if context.invoked_subcommand is not None:
        return
    from wktriage.run import index

    places = runs_dirs() if runs_dir is None else [runs_dir]
    rows = [row for place in places for row in index.runs(place)]
    rows.sort(key=lambda row: row.created, reverse=True)
    for name, value in only.items():
        rows = [row for row in rows if value is None or getattr(row, name) == value]
    if as_json:
        for row in rows:
            say(msgspec.json.encode(row).decode())
        return
    if not rows:
        say("No run matches these filters." if any(only.values()) else "There are no runs yet.")
        return
    table = [["run", "purpose", "mode", "category", "confidence", "nodes", "size"]]
    for row in rows:
        likely = "" if row.confidence is None else confidence_word(row.confidence)
        where, size = ", ".join(row.nodes), show(row.bytes, "bytes")
        table.append([row.id, row.purpose, row.mode, row.category, likely, where, size])
    say("\n".join(aligned(table, right=(4, 6))))


@runs.command("prune")
@_RUNS
@CASES(type=PATH)
@click.option(
    "--keep", type=click.IntRange(min=0), required=True, help="How many of the newest runs to keep."
)
@click.option("--dry-run", is_flag=True, help="Show what would be removed, without removing it.")
def prune_command(runs_dir: Path | None, cases_dir: Path, keep: int, dry_run: bool) -> None:
    """Remove old runs and unused builds.

    An old run is kept if a case uses it, or if it is the baseline of another run that is kept.
    """
    from wktriage.run import index

    where = runs_dir or work_dir() / "runs"
    plan = index.plan_prune(where, cases_dir, keep)
    for path in [*(where / row.id for row in plan.removed), *(b.path for b in plan.builds)]:
        if not dry_run:
            _remove(path)
    done = "would remove" if dry_run else "removed"
    for row in plan.removed:
        say(f"{done} {row.id}")
    for build in plan.builds:
        say(f"{done} build {build.path.relative_to(where)}")
    for row, why in plan.needed:
        say(f"kept {row.id}: {why}")
    sums = [
        f"{counted(len(gone), noun)} ({show(sum(each.bytes for each in gone), 'bytes')})"
        for noun, gone in (("run", plan.removed), ("build", plan.builds))
    ]
    say(f"{done} {' and '.join(sums)}")


def _remove(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


@runs.command()
@_RUNS
def fetch(runs_dir: Path | None) -> None:
    """Fetch evidence that is still on the hosts.

    An interrupted run or an unreachable host can leave evidence behind. For each affected run, this
    command runs teardown with the original inventory and options, adds the evidence to the bundle,
    and analyzes the bundle again.
    """
    from wktriage.run import recovery

    places = runs_dirs() if runs_dir is None else [runs_dir]
    problems = []
    for paths in [paths for place in places for paths in recovery.unfetched(place)]:
        recovery.fetch_and_finish(paths)
        if left := left_on_hosts(recovery.left_on_hosts(paths)):
            problems.append(
                f"{left} Try again later, or run wktriage teardown with the run's inventory. If "
                f"you no longer need this evidence, remove {paths.work}"
            )
    if problems:
        raise InfraError("\n".join(problems))
    say("No evidence is left on hosts.")


@runs.command()
@click.argument("one", metavar="A")
@click.argument("other", metavar="[B]", default=LATEST)
@_RUNS
@JSON
def compare(one: str, other: str, runs_dir: Path | None, as_json: bool) -> int:
    """Compare the verdicts, settings and costs of two runs.

    A and B can each be a directory, a tar archive, a run id, an incident name or "latest". The
    default for B is "latest".

    The exit code is 2 if the runs are not comparable, for example if one started with empty data
    and the other with existing data.
    """
    from wktriage.run import differences

    with opened(run_path(one, runs_dir)) as first, opened(run_path(other, runs_dir)) as second:
        comparison = differences.compare(Bundle.open(first), Bundle.open(second))
    if as_json:
        say(msgspec.json.format(msgspec.json.encode(comparison), indent=2).decode())
    else:
        say("\n".join(differences.lines(comparison)))
    return 2 if comparison.refused else 0

"""``wktriage open|export|scenarios``: show a report, export a run, list scenarios."""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from pathlib import Path

import click

from wktriage.bundle import openmetrics
from wktriage.bundle.bundle import Bundle
from wktriage.cli.arguments import (
    CASES,
    DIRECTORY,
    EVIDENCE,
    RUN,
    budget_options,
    bundle_of,
    evidence_path,
)
from wktriage.cli.output import say
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.paths import cache_dir, runs_dir, runs_dirs
from wktriage.core.tables import aligned
from wktriage.incidents.run_names import LATEST, run_path
from wktriage.request import scenarios

EXPORT_SECONDS = 600.0
"""An export rewrites every line and analyzes the run twice, so it needs more than a verdict."""


@click.command("open")
@RUN(metavar="[BUNDLE | FILE... | CASE]", nargs=-1, type=str)
@CASES(type=DIRECTORY)
@budget_options()
def open_command(bundle: Sequence[str], cases_dir: Path) -> None:
    """Open the report of a run or a case in your browser.

    A page that was not written on this machine is never opened: it is made anew from the evidence.

    BUNDLE and FILE are whatever classify takes; the default is the latest run.
    CASE is the id of a case, or a part that only this id has.
    """
    # Imported late: the other commands need no reports.
    from wktriage import report

    try:
        run, *more = map(evidence_path, bundle or [LATEST])
    except UsageError:
        if len(bundle) != 1 or (page := _case_page(bundle[0], cases_dir)) is None:
            raise
    else:
        page = run.absolute() / report.PAGE
        if more or not report.written_here(page):
            page = _write_reports(run, more) / page.name
    say(str(page))
    click.launch(str(page))


def _case_page(name: str, cases_dir: Path) -> Path | None:
    """Write the page of the case that the user means; None if there is none. Raises UsageError."""
    from wktriage.case.store import NAME, Case
    from wktriage.report.cases import case_page

    ids = sorted(file.parent.name for file in cases_dir.glob(f"*/{NAME}"))
    fitting = [name] if name in ids else [each for each in ids if name and name in each]
    if fitting[1:]:
        raise UsageError(f"{name} is part of several cases: name one of {', '.join(fitting)}")
    for case in (Case.load(cases_dir, each) for each in fitting):
        with case.guarded():
            return case_page.write(case)
    return None


def _write_reports(run: Path, more: Sequence[Path]) -> Path:
    """Write the reports into the user's own run, else into the cache; return the directory."""
    # Imported late: the other commands don't judge.
    from wktriage import report
    from wktriage.diagnosis import verdict_files
    from wktriage.report import source
    from wktriage.verdict.judging import judge

    out = run.resolve()
    if (
        more
        or not run.is_dir()
        or not any(verdict_files.is_ours(out, place) for place in runs_dirs())
    ):
        out = cache_dir() / "reports" / hashlib.sha256(bytes(out)).hexdigest()[:12]
    # The evidence of others may have secrets, so only the reports are kept.
    with bundle_of([run, *more]) as directory:
        bundle = Bundle.open(directory)
        verdict = judge(bundle)
        verdict_files.write(out, verdict)
        report.write_all(bundle, verdict, out, source=source.load(directory, bundle, verdict))
    return out


@click.command("export")
@EVIDENCE
@click.option(
    "--out",
    type=click.Path(dir_okay=False, path_type=Path),
    help="The archive to write. Default: <run>-export.tar.gz.",
)
@click.option("--keep-ids", is_flag=True, help="Don't replace ids and client addresses.")
@click.option("--with-source", is_flag=True, help="Keep source lines and commit subjects.")
@click.option("--metrics", is_flag=True, help="Print the metrics instead, as OpenMetrics.")
@budget_options(EXPORT_SECONDS)
def export_command(
    bundle: Sequence[Path], out: Path | None, keep_ids: bool, with_source: bool, metrics: bool
) -> None:
    """Pack a run into one archive to send.

    It has the evidence, and a report.html that opens without this tool. Ids of users, channels and
    devices, and client addresses, are replaced by pseudonyms; the verdict stays the same. Source
    lines and commit subjects are left out. The command lists what the archive contains.

    --metrics is for Prometheus and Grafana: promtool tsdb create-blocks-from openmetrics reads it.
    BUNDLE and FILE are whatever classify takes.
    """
    if metrics and (out or keep_ids or with_source):
        raise UsageError("--metrics prints them as they are: leave out the other options")
    bundle = bundle or [run_path(LATEST)]
    if out and any(out.resolve().is_relative_to(path.resolve()) for path in bundle):
        raise UsageError(f"{out} would change the run itself: choose another --out")
    with bundle_of(bundle) as directory:
        if metrics:
            for text in openmetrics.texts(Bundle.open(directory)):
                say(text, nl=False)
        else:
            _export(Bundle.open(directory), out, keep_ids=keep_ids, with_source=with_source)


def _export(bundle: Bundle, out: Path | None, *, keep_ids: bool, with_source: bool) -> None:
    # Imported late: the other commands don't judge.
    from wktriage.bundle import assembly, pseudonyms
    from wktriage.report import export

    key = None if keep_ids else assembly.hash_key(private_files.directory(runs_dir().resolve()))
    if key == b"":
        raise UsageError(f"pseudonyms need a key: make {runs_dir() / assembly.HASH_KEY} writable")
    name = export.name_of(bundle)
    out = out or Path(f"{name}.tar.gz")
    contents = export.write(bundle, out, key, with_source=with_source)
    say(f"Wrote {out}. To read it, unpack it and open {name}/report.html. It contains:")
    say("\n".join(f"  {line}" for line in export.described(contents.files)))
    for file in contents.unsearchable:
        say(f"Left out, because it can't be searched: {file}")
    if not with_source:
        say("It has no source lines or commit subjects; --with-source keeps those of the report.")
    say("It has the real ids and client addresses." if keep_ids else pseudonyms.NOTE)


@click.command("scenarios")
def scenarios_command() -> None:
    """List the scenarios: name, length of the window, purpose."""
    loaded = [scenarios.load(name) for name in scenarios.names()]
    rows = [[one.name, f"{one.duration} s", " ".join(one.purpose.split())] for one in loaded]
    say("\n".join(aligned(rows, right=(1,))))

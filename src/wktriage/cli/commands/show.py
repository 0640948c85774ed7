"""The commands ``wktriage open``, ``wktriage export`` and ``wktriage scenarios``."""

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
"""The default CPU budget of an export, which rewrites every line and analyzes the run twice."""


@click.command("open")
@RUN(metavar="[BUNDLE | FILE... | CASE]", nargs=-1, type=str)
@CASES(type=DIRECTORY)
@budget_options()
def open_command(bundle: Sequence[str], cases_dir: Path) -> None:
    """Open the report of a run or a case in your browser.

    BUNDLE and FILE have the same meaning as for the classify command. The default is the latest
    run. CASE is a case id, or a unique part of one.

    For security, a report that was created on another machine is regenerated from the evidence
    before it is opened.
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
    """Write the HTML report of the case that matches ``name``, and return its path.

    Returns None if no case matches. Raises UsageError if several cases match.
    """
    from wktriage.case.store import NAME, Case
    from wktriage.report.cases import case_page

    ids = sorted(file.parent.name for file in cases_dir.glob(f"*/{NAME}"))
    matches = [name] if name in ids else [each for each in ids if name and name in each]
    if matches[1:]:
        raise UsageError(f"{name} matches several cases. Choose one of {', '.join(matches)}")
    for case in (Case.load(cases_dir, each) for each in matches):
        with case.guarded():
            return case_page.write(case)
    return None


def _write_reports(run: Path, more: Sequence[Path]) -> Path:
    """Write the reports and return their directory.

    Reports of the user's own run are written into that run. All others go to the cache.
    """
    # Imported here so that the other commands do not have to load the analysis code.
    from wktriage import report
    from wktriage.diagnosis import verdict_files
    from wktriage.report import source
    from wktriage.verdict.classification import analyze

    out = run.resolve()
    ours = run.is_dir() and any(verdict_files.is_ours(out, place) for place in runs_dirs())
    if more or not ours:
        out = cache_dir() / "reports" / hashlib.sha256(bytes(out)).hexdigest()[:12]
    # Evidence from elsewhere may contain secrets, so only the reports are kept.
    with bundle_of([run, *more]) as directory:
        bundle = Bundle.open(directory)
        verdict = analyze(bundle)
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
@click.option(
    "--metrics",
    is_flag=True,
    help="Print the metrics in OpenMetrics format instead of writing an archive.",
)
@budget_options(EXPORT_SECONDS)
def export_command(
    bundle: Sequence[Path], out: Path | None, keep_ids: bool, with_source: bool, metrics: bool
) -> None:
    """Pack a run into an archive that you can share.

    The archive contains the evidence and a report.html that opens in any browser. User, channel and
    device ids and client addresses are replaced with pseudonyms, which does not change the verdict.
    Source lines and commit subjects are omitted. The command prints a list of the archive's
    contents.

    To view a run in Prometheus or Grafana, use --metrics and import the output with "promtool tsdb
    create-blocks-from openmetrics".

    BUNDLE and FILE have the same meaning as for the classify command.
    """
    if metrics and (out or keep_ids or with_source):
        raise UsageError("--metrics cannot be combined with --out, --keep-ids or --with-source.")
    bundle = bundle or [run_path(LATEST)]
    if out and any(out.resolve().is_relative_to(path.resolve()) for path in bundle):
        raise UsageError(
            f"Writing {out} would change the run itself. Choose an --out path outside the run."
        )
    with bundle_of(bundle) as directory:
        if metrics:
            for text in openmetrics.texts(Bundle.open(directory)):
                say(text, nl=False)
        else:
            _export(Bundle.open(directory), out, keep_ids=keep_ids, with_source=with_source)


def _export(bundle: Bundle, out: Path | None, *, keep_ids: bool, with_source: bool) -> None:
    # Imported here so that the other commands do not have to load the analysis code.
    from wktriage.bundle import assembly
    from wktriage.redaction import pseudonyms
    from wktriage.report import export

    key = None if keep_ids else assembly.hash_key(private_files.directory(runs_dir().resolve()))
    if key == b"":
        raise UsageError(
            f"The key for pseudonyms cannot be created. Make {runs_dir() / assembly.HASH_KEY} "
            "writable."
        )
    name = export.name_of(bundle)
    out = out or Path(f"{name}.tar.gz")
    contents = export.write(bundle, out, key, with_source=with_source)
    say(f"Wrote {out}. To read it, unpack it and open {name}/report.html. It contains:")
    say("\n".join(f"  {line}" for line in export.described(contents.files)))
    for file in contents.unsearchable:
        say(f"This file was omitted because it cannot be checked for private data: {file}")
    if not with_source:
        say(
            "The archive has no source lines or commit subjects. Add --with-source to include them."
        )
    say("The archive contains the real ids and client addresses." if keep_ids else pseudonyms.NOTE)


@click.command("scenarios")
def scenarios_command() -> None:
    """List the scenarios with their duration and purpose."""
    loaded = [scenarios.load(name) for name in scenarios.names()]
    rows = [[one.name, f"{one.duration} s", " ".join(one.purpose.split())] for one in loaded]
    say("\n".join(aligned(rows, right=(1,))))

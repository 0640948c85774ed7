"""``wktriage open|export|scenarios``: show a report, export metrics, list scenarios."""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

import click

from wktriage.bundle import openmetrics
from wktriage.bundle.archive import opened
from wktriage.bundle.bundle import Bundle
from wktriage.cli.arguments import BUNDLE
from wktriage.cli.output import say
from wktriage.core.paths import cache_dir, runs_dirs
from wktriage.core.tables import aligned
from wktriage.incidents.run_names import lasting_directory
from wktriage.request import scenarios


@click.command("open")
@BUNDLE
def open_command(bundle: Path) -> None:
    """Open a report in your browser; write it first if there is none.

    BUNDLE is a directory, a tar archive, a run's id, an incident's name or "latest" (the default).
    """
    page = bundle / "report.html"
    if not page.is_file():
        page = _write_reports(bundle) / page.name
    say(str(page))
    click.launch(str(page))


def _write_reports(run: Path) -> Path:
    """Write the reports into the user's own run, else into the cache; return the directory."""
    # Imported late: the other commands don't judge.
    from wktriage import report
    from wktriage.diagnosis import verdict_files
    from wktriage.diagnosis.verdict import judge

    bundle = Bundle.open(lasting_directory(run).resolve())
    out = bundle.root
    if not any(verdict_files.is_ours(out, place) for place in runs_dirs()):
        out = cache_dir() / "reports" / hashlib.sha256(bytes(out)).hexdigest()[:12]
    verdict = judge(bundle)
    verdict_files.write(out, verdict)
    report.write_all(bundle, verdict, out)
    # Citations are relative links, so the evidence must appear beside the page.
    for name in {file.partition("/")[0] for file in bundle.files}:
        with suppress(FileExistsError):
            (out / name).symlink_to(bundle.root / name)
    return out


@click.command("export")
@BUNDLE
def export_command(bundle: Path) -> None:
    """Print the metrics of a run for Prometheus and Grafana.

    The format is OpenMetrics with timestamps, for promtool tsdb create-blocks-from openmetrics.
    BUNDLE is a directory, a tar archive, a run's id, an incident's name or "latest" (the default).
    """
    with opened(bundle) as directory:
        for text in openmetrics.texts(Bundle.open(directory)):
            say(text, nl=False)


@click.command("scenarios")
def scenarios_command() -> None:
    """List the scenarios: name, length of the window, purpose."""
    loaded = [scenarios.load(name) for name in scenarios.names()]
    rows = [[one.name, f"{one.duration} s", " ".join(one.purpose.split())] for one in loaded]
    say("\n".join(aligned(rows, right=(1,))))

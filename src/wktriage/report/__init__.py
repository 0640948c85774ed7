"""Writes the reports about a bundle: summary.md and report.html.

The same inputs always give the same reports. They are not in the manifest.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.manifest import LEFT
from wktriage.core import private_files
from wktriage.diagnosis.document import Verdict
from wktriage.report.source import NO_SOURCE, Source, load, save


@dataclass(frozen=True)
class CaseLink:
    """A link from a report to a case that uses the bundle; ``href`` is relative."""

    id: str
    href: str
    standing: str
    question: str


def write_all(
    bundle: Bundle,
    verdict: Verdict,
    out: Path,
    cases: Sequence[CaseLink] = (),
    *,
    summary_text: str | None = None,
    source: Source = NO_SOURCE,
    healthy: Bundle | None = None,
) -> None:
    """Write summary.md and report.html into ``out``.

    ``cases`` are the cases to link to; ``summary_text`` is a summary that is rendered already.
    Profiles are compared with ``healthy``. Without a ``source``, that of the earlier reports in
    ``out`` is kept. Raises UsageError or InfraError when a file cannot be written.
    """
    # Imported late: commands that only print do not need templates and plots.
    from wktriage.report import page, summary

    if source.places:
        save(out, bundle, verdict, source)
    elif (saved := load(out, bundle, verdict)).places:
        source = saved
    left = (bundle.manifest or {}).get(LEFT)
    if summary_text is None:
        summary_text = summary.render(verdict, cases, left, source=source)
    for name, text in (
        ("summary.md", summary_text),
        ("report.html", page.render(bundle, verdict, cases, source, healthy)),
    ):
        data = text.encode("utf-8", errors="backslashreplace")
        private_files.write(out / name, data, synced=False)

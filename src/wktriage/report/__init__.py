"""Writes the reports about a bundle: summary.md and report.html.

The same inputs always give the same reports. They are not in the manifest.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.manifest import LEFT
from wktriage.core import private_files, receipts
from wktriage.diagnosis.document import Verdict
from wktriage.report.source import NO_SOURCE, Source, load, save

PAGE, SUMMARY = "report.html", "summary.md"
_CAP = 64 << 20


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
    if source.places:
        save(out, bundle, verdict, source)
    elif (saved := load(out, bundle, verdict)).places:
        source = saved
    for name, data in _render(bundle, verdict, cases, summary_text, source, healthy).items():
        private_files.write(out / name, data, synced=False)
        receipts.keep(out / name, data)


def written_here(report: Path) -> bool:
    """Return whether this user's tool wrote exactly this report to this place.

    Any other page may be the sender's script, even in the user's own directory of runs.
    """
    with suppress(OSError):
        data = private_files.read(report, _CAP)
        return data is not None and receipts.exists(report, data)
    return False


def altered(bundle: Bundle, verdict: Verdict) -> list[str]:
    """Return the names of the reports in a bundle that this version does not make of its evidence.

    Raises OSError if one can't be read.
    """
    files = [bundle.root / name for name in (SUMMARY, PAGE)]
    foreign = {
        file.name: private_files.read(file, _CAP)
        for file in files
        if (file.exists() or file.is_symlink()) and not written_here(file)
    }
    # A playbook's summary has no source lines, even if its page has.
    for source in (load(bundle.root, bundle, verdict), NO_SOURCE):
        if foreign:
            fresh = _render(bundle, verdict, (), None, source, None)
            foreign = {name: data for name, data in foreign.items() if data != fresh[name]}
    return list(foreign)


def _render(
    bundle: Bundle,
    verdict: Verdict,
    cases: Sequence[CaseLink],
    summary_text: str | None,
    source: Source,
    healthy: Bundle | None,
) -> dict[str, bytes]:
    # Imported late: commands that only print do not need templates and plots.
    from wktriage.report import page, summary

    if summary_text is None:
        left = (bundle.manifest or {}).get(LEFT)
        summary_text = summary.render(verdict, cases, left, source=source)
    texts = {SUMMARY: summary_text, PAGE: page.render(bundle, verdict, cases, source, healthy)}
    return {name: text.encode("utf-8", errors="backslashreplace") for name, text in texts.items()}

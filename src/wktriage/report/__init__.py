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
from wktriage.report.source import NO_SOURCE, SourceCode, load, save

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
    source: SourceCode = NO_SOURCE,
    reference: Bundle | None = None,
) -> None:
    """Do :func:`write_summary`, then :func:`write_page`."""
    write_summary(bundle, verdict, out, cases, source=source)
    write_page(bundle, verdict, out, cases, source=source, reference=reference)


def write_summary(
    bundle: Bundle,
    verdict: Verdict,
    out: Path,
    cases: Sequence[CaseLink] = (),
    *,
    source: SourceCode = NO_SOURCE,
    text: str | None = None,
) -> None:
    """Write summary.md into ``out``, and keep the ``source`` there for later reports.

    ``cases`` are the cases to link to; ``text`` is a summary that is rendered already. Without a
    ``source``, that of the earlier reports in ``out`` is shown. Raises UsageError or InfraError
    when a file cannot be written.
    """
    if source.lookups:
        save(out, bundle, verdict, source)
    if text is None:
        text = _summary(bundle, verdict, cases, _or_saved(source, out, bundle, verdict))
    _write(out / SUMMARY, text)


def write_page(
    bundle: Bundle,
    verdict: Verdict,
    out: Path,
    cases: Sequence[CaseLink] = (),
    *,
    source: SourceCode = NO_SOURCE,
    reference: Bundle | None = None,
) -> None:
    """Write report.html like :func:`write_summary`. Profiles are compared with ``reference``."""
    source = _or_saved(source, out, bundle, verdict)
    _write(out / PAGE, _page(bundle, verdict, cases, source, reference))


def written_here(report: Path) -> bool:
    """Return whether the current user's wktriage wrote this exact report at this path.

    Any other report may contain an untrusted script, even in the user's own runs directory.
    """
    with suppress(OSError):
        data = private_files.read(report, _CAP)
        return data is not None and receipts.exists(report, data)
    return False


def altered(bundle: Bundle, verdict: Verdict) -> list[str]:
    """Return the names of a bundle's reports that differ from what its evidence renders to.

    Raises OSError if one can't be read.
    """
    files = [bundle.root / name for name in (SUMMARY, PAGE)]
    untrusted = {
        file.name: private_files.read(file, _CAP)
        for file in files
        if (file.exists() or file.is_symlink()) and not written_here(file)
    }
    # A playbook's summary has no source lines, even if its page has.
    for source in (load(bundle.root, bundle, verdict), NO_SOURCE):
        untrusted = {
            name: data
            for name, data in untrusted.items()
            if data != _encoded((_page if name == PAGE else _summary)(bundle, verdict, (), source))
        }
    return list(untrusted)


def _or_saved(source: SourceCode, out: Path, bundle: Bundle, verdict: Verdict) -> SourceCode:
    saved = source if source.lookups else load(out, bundle, verdict)
    return saved if saved.lookups else source


def _summary(
    bundle: Bundle, verdict: Verdict, cases: Sequence[CaseLink], source: SourceCode
) -> str:
    # Imported late: commands that only print do not need templates.
    from wktriage.report import summary

    return summary.render(verdict, cases, (bundle.manifest or {}).get(LEFT), source=source)


def _page(
    bundle: Bundle,
    verdict: Verdict,
    cases: Sequence[CaseLink],
    source: SourceCode,
    reference: Bundle | None = None,
) -> str:
    # Imported late: nothing else needs plots and flame graphs.
    from wktriage.report.html import page

    return page.render(bundle, verdict, cases, source, reference)


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", errors="backslashreplace")


def _write(file: Path, text: str) -> None:
    data = _encoded(text)
    private_files.write(file, data, synced=False)
    receipts.keep(file, data)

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
    summary: str | None = None,
) -> None:
    """Write summary.md and then report.html into ``out``.

    ``cases`` are the cases to link to. The ``source`` is saved in ``out``, where later reports
    without a source find it. Profiles are compared with ``reference``. ``summary`` replaces the
    standard text of summary.md. Raises UsageError or InfraError if a file cannot be written.
    """
    if source.lookups:
        save(out, bundle, verdict, source)
    elif (saved := load(out, bundle, verdict)).lookups:
        source = saved
    if summary is None:
        summary = _render(SUMMARY, bundle, verdict, cases, source)
    _write(out / SUMMARY, summary)
    _write(out / PAGE, _render(PAGE, bundle, verdict, cases, source, reference))


def _render(
    name: str,
    bundle: Bundle,
    verdict: Verdict,
    cases: Sequence[CaseLink],
    source: SourceCode,
    reference: Bundle | None = None,
) -> str:
    # Imported late, because commands that only print need no templates, plots or flame graphs.
    from wktriage.report import summary
    from wktriage.report.html import page

    if name == PAGE:
        return page.render(bundle, verdict, cases, source, reference)
    return summary.render(verdict, cases, (bundle.manifest or {}).get(LEFT), source=source)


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
            if data != _encoded(_render(name, bundle, verdict, (), source))
        }
    return list(untrusted)


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", errors="backslashreplace")


def _write(file: Path, text: str) -> None:
    data = _encoded(text)
    private_files.write(file, data, synced=False)
    receipts.keep(file, data)

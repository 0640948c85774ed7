"""Exports a run as an archive that can be shared.

By default, ids in the evidence are replaced with pseudonyms. The reports are then regenerated from
the modified evidence.
"""

from __future__ import annotations

import gzip
import io
import re
import shutil
import tarfile
import tempfile
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from operator import itemgetter
from pathlib import Path

from wktriage import redaction
from wktriage.bundle import layout, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core import evidence_files, private_files
from wktriage.core.errors import UsageError
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings.summary import OLDEST_REFERENCE, REFERENCE
from wktriage.diagnosis.text import clean, counted
from wktriage.redaction import pseudonyms
from wktriage.report import source, write_all
from wktriage.verdict import queries
from wktriage.verdict.classification import analyze

_LEVEL = 6
"""gzip's own default; Python's 9 is much slower for a few percent."""

_KINDS = {
    "reports and verdict, which quote the evidence": r"report\.html|summary\.md|verdict\.json",
    "source lines and commit subjects, also in the reports": re.escape(evidence_files.SOURCE),
    "revision and branch, and the names of changed files": r"git\.txt",
    "the gate's own reports": r"gate/.*",
    "logs": r"logs/.*",
    "metrics and samples of nodes and hosts": r"(metrics|scrapes)/.*|[\w-]+\.jsonl(\.err)?",
    "profiles and stacks, with the names of functions and source files": r"(pprof|traces)/.*|"
    + "|".join(map(re.escape, (REFERENCE, OLDEST_REFERENCE))),
    "configuration, without secrets": r"config/.*|compose-config\.\w+|env\.txt",
    "description of the run, with host names and paths": r"references/.*|pseudonyms\.txt"
    r"|(manifest|fingerprint|topology|window|clocks|redaction)\.json",
}
"""What the files of an archive show, by their paths."""


@dataclass(frozen=True)
class Contents:
    """A listing of an exported archive.

    ``files`` lists the paths in the archive. ``unsearchable`` lists the files that were omitted
    because they could not be scanned for private data.
    """

    files: Sequence[str]
    unsearchable: Sequence[str]


def described(files: Sequence[str]) -> list[str]:
    """Summarize the contents of an archive in lines such as "logs (12 files)".

    Files of an unknown type are listed individually.
    """
    kinds = defaultdict(list)
    for file in files:
        kind = next((kind for kind, paths in _KINDS.items() if re.fullmatch(paths, file)), "")
        kinds[kind].append(file)
    lines = [f"{kind} ({counted(len(kinds[kind]), 'file')})" for kind in _KINDS if kind in kinds]
    return [*lines, *(f"another file: {clean(file)}" for file in kinds[""])]


def name_of(bundle: Bundle) -> str:
    """Return the name of the top-level directory in a bundle's export archive.

    The name contains only letters, digits and hyphens, so it is also safe to use as a file name.
    """
    return (re.sub(r"[^A-Za-z0-9]+", "-", bundle.bundle_id)[:100] + "-export").lstrip("-")


def write(
    bundle: Bundle, archive: Path, key: bytes | None, *, with_source: bool = False
) -> Contents:
    """Export a bundle as a redacted .tar.gz archive, and return a listing of its contents.

    Args:
        bundle: The bundle to export.
        archive: The path of the archive to create.
        key: The secret key for turning ids into pseudonyms. Pass None to keep the real ids.
        with_source: Whether to include the source code excerpts from the bundle's report.

    Raises:
        UsageError: The bundle does not match its manifest, or redaction would change the verdict.
        InfraError: The archive cannot be written.
    """
    if bundle.mismatches:
        # The copy's new manifest would hide that.
        raise UsageError(
            f"the run differs from its manifest ({clean(bundle.mismatches[0])}). Restore the "
            "original files before you export it."
        )
    original = analyze(bundle)
    with tempfile.TemporaryDirectory(prefix="wktriage-") as temporary:
        root = Path(temporary) / name_of(bundle)
        try:
            files = _copy(bundle, root)
            # Even a bundle that says it is redacted may be older than a rule, or edited.
            redaction.redact_tree(root)
            if key is not None:
                _replace_ids(root, pseudonyms.Pseudonyms(key, _own_names(bundle)))
            manifest.reseal(root)
            copy = Bundle.open(root)
            verdict = analyze(copy)
            if _conclusion(verdict) != _conclusion(original):
                raise UsageError(
                    "Redacting the ids and secrets would change the verdict of this run. Try "
                    "--keep-ids, or review its summary.md and share only that file."
                )
            verdict_files.write(root, verdict)
            lines = source.load(bundle.root, bundle, original) if with_source else source.NO_SOURCE
            write_all(copy, verdict, root, source=lines)
            packed = sorted(str(p.relative_to(root)) for p in root.rglob("*") if p.is_file())
            private_files.write(archive, _packed(root))
        except OSError as error:
            raise private_files.failure(archive, error) from error
    return Contents(
        packed, [file for file in files if copy.exists(f"{file}.err") and not copy.exists(file)]
    )


def _copy(bundle: Bundle, root: Path) -> list[str]:
    # Reports in a folder of the bundle (classify --out) have source lines, too.
    visible = (file for file in bundle.files if "/." not in f"/{file}")
    files = [file for file in visible if Path(file).name not in evidence_files.DERIVED]
    for file in files:
        private_files.directory((root / file).parent)
        with private_files.opened(bundle.root / file) as data, (root / file).open("wb") as out:
            shutil.copyfileobj(data, out)
    return files


def _own_names(bundle: Bundle) -> str:
    return " ".join([*bundle.nodes, bundle.read_text("topology.json") or ""])


def _replace_ids(root: Path, names: pseudonyms.Pseudonyms) -> None:
    searched = []
    for file, _ in sorted(evidence_files.walk(root)):
        try:
            names.learn(file, _content(root, file))
            searched.append(file)
        except ValueError:
            (root / file).unlink()
            (root / f"{file}.err").write_text("left out: can't be searched for ids\n")
    for file in searched:
        data = names.replace(file, _content(root, file))
        packed = file.endswith(".gz")
        (root / file).write_bytes(gzip.compress(data, _LEVEL, mtime=0) if packed else data)
        # Users choose the names of standalone files, such as alice7731.log.
        if file.startswith((f"{layout.STANDALONE}/", f"{layout.SCRAPES}/")):
            path = root / file
            path.rename(path.with_stem(names.text(path.stem)))
    (root / pseudonyms.NOTE_FILE).write_text(pseudonyms.NOTE + "\n")


def _content(root: Path, file: str) -> bytes:
    """Return a file uncompressed. Raises ValueError if it is too large or of an unknown format."""
    data = evidence_files.content(root / file, redaction.FILE_CAP + 1)
    if data is None or len(data) > redaction.FILE_CAP:
        raise ValueError("too large, or damaged")
    if b"\0" in data and not (layout.is_evidence(file) or file.endswith(".pb.gz")):
        raise ValueError("not text")
    return data


def _conclusion(verdict: Verdict) -> list[object]:
    """Return a verdict without its texts and citations, which may quote ids."""
    result = itemgetter("category", "component", "nodes", "confidence", "since")(verdict)
    cause, code = queries.known_cause(verdict), queries.cause(verdict)
    return [result, cause and cause["element"], code and (code["file"], code["line"])]


def _packed(root: Path) -> bytes:
    def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
        return member

    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz", compresslevel=_LEVEL) as tar:
        tar.add(root, root.name, filter=without_owner)
    return out.getvalue()

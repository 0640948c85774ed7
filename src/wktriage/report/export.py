"""Packs a run into one archive to send: its evidence with pseudonyms, and new reports."""

from __future__ import annotations

import gzip
import io
import re
import shutil
import tarfile
import tempfile
from pathlib import Path

from wktriage.bundle import layout, manifest, pseudonyms, redaction
from wktriage.bundle.bundle import Bundle
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import clean
from wktriage.diagnosis.verdict import judge
from wktriage.report import source, write_all

_LEVEL = 6
"""gzip's own default; Python's 9 is much slower for a few percent."""


def name_of(bundle: Bundle) -> str:
    """Return the name of the archive's top directory, which is safe as a file name."""
    return (re.sub(r"[^A-Za-z0-9]+", "-", bundle.bundle_id)[:100] + "-export").lstrip("-")


def write(bundle: Bundle, archive: Path, key: bytes | None) -> list[str]:
    """Write a .tar.gz; return the files that were left out because they can't be searched.

    ``key`` makes the pseudonyms; None keeps the ids. Raises UsageError if the bundle differs from
    its manifest or the copy gets another verdict, and InfraError if it can't be written.
    """
    if bundle.mismatches:
        # The copy's new manifest would hide that.
        raise UsageError(
            f"the run differs from its manifest ({clean(bundle.mismatches[0])}): undo that first"
        )
    original = judge(bundle)
    with tempfile.TemporaryDirectory(prefix="wktriage-") as temporary:
        root = Path(temporary) / name_of(bundle)
        try:
            files = _copy(bundle, root)
            if not bundle.exists("redaction.json"):
                redaction.redact_tree(root)
            if key is not None:
                _replace_ids(root, pseudonyms.Pseudonyms(key, _own_names(bundle)))
            manifest.reseal(root)
            copy = Bundle.open(root)
            verdict = judge(copy)
            if _conclusion(verdict) != _conclusion(original):
                raise UsageError(
                    "without its ids and secrets, this run would get another verdict: "
                    "try --keep-ids, or read its summary.md and send that"
                )
            verdict_files.write(root, verdict)
            write_all(copy, verdict, root, source=source.load(bundle.root, bundle, original))
            private_files.write(archive, _packed(root))
        except OSError as error:
            raise private_files.failure(archive, error) from error
    return [file for file in files if not copy.exists(file)]


def _copy(bundle: Bundle, root: Path) -> list[str]:
    files = [file for file in bundle.files if "/." not in f"/{file}"]
    for file in files:
        private_files.directory((root / file).parent)
        with private_files.opened(bundle.root / file) as data, (root / file).open("wb") as out:
            shutil.copyfileobj(data, out)
    return files


def _own_names(bundle: Bundle) -> str:
    return " ".join([*bundle.nodes, bundle.read_text("topology.json") or ""])


def _replace_ids(root: Path, names: pseudonyms.Pseudonyms) -> None:
    searched = []
    for file, _ in sorted(layout.walk(root)):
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
    (root / pseudonyms.NOTE_FILE).write_text(pseudonyms.NOTE + "\n")


def _content(root: Path, file: str) -> bytes:
    """Return a file uncompressed. Raises ValueError if it is too large or of an unknown format."""
    data = layout.content(root / file, redaction.FILE_CAP + 1)
    if data is None or len(data) > redaction.FILE_CAP:
        raise ValueError("too large, or damaged")
    if b"\0" in data and not layout.is_evidence(file):
        raise ValueError("not text")
    return data


def _conclusion(verdict: Verdict) -> list[object]:
    """Return a verdict without its texts and citations, which may quote ids."""
    return [
        verdict["category"],
        verdict["component"],
        verdict["nodes"],
        verdict["confidence"],
        verdict["since"],
        [cause["element"] for cause in verdict["causes"] if cause["result"] == "cause"],
        [
            (place["file"], place["line"])
            for place in verdict["code_locations"]
            if place["is_cause"]
        ],
    ]


def _packed(root: Path) -> bytes:
    def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
        member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
        return member

    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz", compresslevel=_LEVEL) as tar:
        tar.add(root, root.name, filter=without_owner)
    return out.getvalue()

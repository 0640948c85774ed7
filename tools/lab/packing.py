"""Turns a bundle into an incident: compresses and labels it, and removes paths of its machine."""

from __future__ import annotations

import gzip
import io
import json
import lzma
import re
import shutil
import tarfile
import tempfile
from collections.abc import Iterable
from pathlib import Path

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.layout import MANIFEST
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.json_files import write_object
from wktriage.incidents import labels, library
from wktriage.incidents.labels import Label

SCRUBBED = {
    "checkout": "/srv/WuKongIM",
    "data": "/srv/data",
    "runs": "/srv/runs",
    "python": "/srv/venv",
}
# Only absolute paths: in a build with -trimpath, files start with the name of their Go module.
_CHECKOUT = re.compile(
    r"(?<![\w./-])"
    r"(/[^\s:'\"]+)/(?:docker/(?:conf|sim|dev-sim|observability)\b|cmd/wukongim/main\.go)"
)
_RUNS = re.compile(r"(/[^\s:'\"]+)/\.(?:work|processes)/")
_PYTHON = re.compile(r"\"(/[^\s:'\"]+/\.venv)/bin/python")
_GO_HOME = re.compile(rb"/(?:root|home/[^/\s]+)/go/")
_BINARY = frozenset({".gz", ".xz", ".trace"})
# The dictionary spans the log files of a node, which repeat lines. Logs of 100 MB took 176 s with
# "extreme" and 9 s without, for 1.7 MB instead of 1.2.
DICTIONARY = 64 << 20
EXTREME_BELOW = 30 << 20
READABLE = 0o644
"""File mode: incidents are published."""
MAX_ARCHIVE_BYTES = 4 << 20


def pack(bundle_dir: Path, incident: library.Incident) -> Path:
    """Store a bundle as an incident: an archive, and a row in labels.jsonl.

    The bundle is not changed. Raises UsageError if it can't be replayed or is too large.
    """
    if not re.match(labels.ID, incident.bundle):
        raise UsageError(f"{incident.bundle!r}: use lower-case letters, digits and '-' only")
    library.recorded(bundle_dir)
    data = packed(bundle_dir, incident.bundle)
    if len(data) > MAX_ARCHIVE_BYTES:
        raise UsageError(
            f"{incident.bundle} packs to {len(data)} bytes, more than {MAX_ARCHIVE_BYTES}: "
            "record a shorter window"
        )
    incident.archive.parent.mkdir(parents=True, exist_ok=True)
    private_files.write(incident.archive, data, mode=READABLE)
    write(incident.archive.parent / labels.LABELS, incident.as_label())
    return incident.archive


def text(rows_of: Iterable[Label]) -> str:
    """Return the contents of labels.jsonl for these labels, sorted by bundle."""
    rows = sorted((label.as_dict() for label in rows_of), key=lambda row: row["bundle"])
    return "".join(json.dumps(row, ensure_ascii=False) + "\n" for row in rows)


def write(path: Path, label: Label) -> None:
    """Write a bundle's label, replacing an earlier one."""
    others = labels.read(path) if path.is_file() else []
    kept = [other for other in others if other.bundle != label.bundle]
    private_files.write(path, text([*kept, label]).encode("utf-8"), mode=READABLE)


def packed(bundle_dir: Path, identity: str) -> bytes:
    """Return the archive of a bundle, with ``identity`` as its top directory.

    The bundle is not changed. In the archive, scrapes and profiles are stored
    uncompressed in their .gz files (level 0), so that xz can exploit their similarity. The manifest
    is updated for that. The same evidence and id always give the same bytes.
    """
    with tempfile.TemporaryDirectory() as temporary:
        slim = Path(temporary) / identity
        evidence = Bundle.open(bundle_dir)
        scrubbed = _directories(evidence)
        for rel in evidence.files:
            target = slim / rel
            target.parent.mkdir(parents=True, exist_ok=True)
            if rel.endswith((".prom.gz", ".pb.gz", ".trace")):
                data = evidence.read_bytes(rel) or b""
                # A profile or trace has paths of the build, and the length of each text.
                for directory in scrubbed:
                    data = data.replace(directory.encode(), b"/" * len(directory.encode()))
                target.write_bytes(_stored_gzip(data) if rel.endswith(".gz") else data)
                continue
            with private_files.opened(bundle_dir / rel) as source, target.open("wb") as out:
                shutil.copyfileobj(source, out)
        bundle = Bundle.open(slim)
        _scrub(bundle, scrubbed)
        _adjust_manifest(bundle)
        return _tar(slim, identity)


def _stored_gzip(data: bytes) -> bytes:
    out = io.BytesIO()
    with gzip.GzipFile(fileobj=out, mode="wb", compresslevel=0, mtime=0, filename="") as file:
        file.write(data)
    return out.getvalue()


def _directories(bundle: Bundle) -> dict[str, str]:
    """Return the directories of the recording machine, each with what takes its place.

    The data root is in the topology. The path of the checkout is found in the compose configuration
    and in the stack traces of goroutine dumps.
    """
    topology = bundle.read_json("topology.json") or {}
    dumps = sorted(bundle.root.glob("pprof/*-goroutine.txt"))
    files = [
        "topology.json",
        "compose-config.yml",
        *(str(dump.relative_to(bundle.root)) for dump in dumps[:1]),
    ]
    text = "\n".join(bundle.read_text(file) or "" for file in files)
    scrubbed = {m.group(1): SCRUBBED["checkout"] for m in _CHECKOUT.finditer(text)}
    scrubbed |= {m.group(1): SCRUBBED["runs"] for m in _RUNS.finditer(text)}
    scrubbed |= {m.group(1): SCRUBBED["python"] for m in _PYTHON.finditer(text)}
    if topology.get("data_root"):
        scrubbed[str(topology["data_root"])] = SCRUBBED["data"]
    return scrubbed


def _scrub(bundle: Bundle, scrubbed: dict[str, str]) -> None:
    """Replace paths of the recording machine in text files, for privacy."""
    for path in sorted(bundle.root.rglob("*")):
        if path.suffix in _BINARY or not path.is_file():
            continue
        before = data = path.read_bytes()
        # Longest first, since a path may be a prefix of another one.
        for directory in sorted(scrubbed, key=len, reverse=True):
            data = data.replace(directory.encode(), scrubbed[directory].encode())
        data = _GO_HOME.sub(b"/srv/go/", data)
        if data != before:
            path.write_bytes(data)


def _adjust_manifest(bundle: Bundle) -> None:
    document = bundle.read_json(MANIFEST)
    if not document:
        return
    kept = []
    for entry in document.get("files", []):
        file = bundle.root / str(entry["path"])
        if file.is_file():
            entry["bytes"] = file.stat().st_size
            entry["sha256"] = manifest.sha256(file)
            kept.append(entry)
    document["files"] = kept
    write_object(bundle.root / MANIFEST, document)


def _tar(directory: Path, name: str) -> bytes:
    out = io.BytesIO()
    size = sum(path.stat().st_size for path in directory.rglob("*") if path.is_file())
    preset = 9 | (lzma.PRESET_EXTREME if size < EXTREME_BELOW else 0)
    filters = [{"id": lzma.FILTER_LZMA2, "preset": preset, "dict_size": DICTIONARY}]
    with (
        lzma.LZMAFile(out, "w", format=lzma.FORMAT_XZ, filters=filters) as compressed,
        tarfile.open(fileobj=compressed, mode="w", format=tarfile.PAX_FORMAT) as tar,
    ):
        # Sorted by node and time, so that similar scrapes are next to each other.
        for path in [directory, *sorted(directory.rglob("*"))]:
            member = tar.gettarinfo(path, (Path(name) / path.relative_to(directory)).as_posix())
            member.uid = member.gid = 0
            member.uname = member.gname = ""
            member.mtime = 0
            member.mode = 0o755 if path.is_dir() else 0o644
            if path.is_dir():
                tar.addfile(member)
            else:
                with path.open("rb") as file:
                    tar.addfile(member, file)
    return out.getvalue()

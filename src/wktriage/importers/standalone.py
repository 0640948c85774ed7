"""Converts standalone logs, dumps and profiles into a bundle, so that they can be analyzed."""

from __future__ import annotations

import codecs
import gzip
import re
import zlib
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import count, islice
from pathlib import Path

from wktriage.bundle import layout
from wktriage.bundle.readers import prom
from wktriage.core import evidence_files, private_files
from wktriage.core.errors import UsageError
from wktriage.core.json_files import write_object
from wktriage.core.text import natural_order
from wktriage.profiles import execution_trace, pprof

NODE = "node"
SIZE_CAP, FILES_CAP = 1 << 30, 200
"""The maximum total size of all files in bytes, after decompression, and their maximum number."""

DECODED_CAP = 4 * pprof.CAP
"""The total bytes of binary files after which no more are decoded as profiles. Decoding a profile
of the maximum size takes several seconds."""

KINDS = (
    "a bundle, logs, goroutine dumps, pprof profiles, execution traces, "
    "scrapes of /metrics, or the text of pprof -top"
)
"""The supported kinds of input, for use in error messages."""

_PROFILES = {
    pprof.CPU: ["pprof/node1-cpu.pb.gz"],
    pprof.LIVE: ["pprof/node1-heap-before.pb.gz", "pprof/node1-heap.pb.gz"],
    pprof.DELAY: [f"pprof/node1-delay-{n}.pb.gz" for n in range(8)],
    pprof.GOROUTINES: [f"pprof/series/node1/{n:02}.pb.gz" for n in range(40)],
}
"""The file names in a bundle for each kind of profile. The newest profile gets the last name."""

_NO_EVIDENCE = re.compile(r"(?i)\.(?:ya?ml|toml|conf|ini|env|pem|key|go|sh)$")
"""Matches configuration and source files. They are often stored with logs, but must not be searched
for error messages."""

_SCRAPE_LINE = re.compile(
    rb"# (?:HELP|TYPE|UNIT|EOF)\b.*|[A-Za-z_:][\w:]*+(?:\{\S*+|"
    rb"(?:\{.*\})? ++(?:[\d.eE+-]++|NaN|[+-]Inf)(?: [\d.e+]++)?(?: # \{.*)?)"
)
"""A line of a scrape: a comment, a sample that is cut off inside its labels, or a whole sample."""

_CONTROL = bytes(set(range(1, 32)) - set(b"\t\n\r\x1b"))
_BLOCK = 1 << 20


def to_bundle(given: Sequence[Path], target: Path) -> Path:
    """Copy the given files and directories into the new bundle ``target``, and return its path.

    Text files are decompressed and converted to UTF-8, and keep their line numbers. Raises
    UsageError if there are too many files, or if none can be read.
    """
    files, bytes_left, decoded = _files(given), SIZE_CAP, 0
    unread: list[str] = []
    profiles: dict[str, list[tuple[float, int, Path]]] = defaultdict(list)
    private_files.directory(target / layout.STANDALONE)
    for position, file in enumerate(files):
        try:
            if len(files) > 1 and _NO_EVIDENCE.search(file.name):
                unread.append(f"{file.name} is not a log")
            elif execution_trace.HEADER.match(start := next(_blocks(file), b"")[:4096]):
                limit = min(bytes_left, execution_trace.CAP_BYTES + 1)
                bytes_left -= _copy(_blocks(file), _trace_path(target, file, files), limit)
            elif _is_text(start) and not pprof.TEXT_HEADER.match(start):
                name = _name(file.name, position if len(files) > 1 else None)
                bytes_left -= _copy(
                    _as_utf8(_blocks(file), start), target / layout.STANDALONE / name, bytes_left
                )
                _separate_scrape(target, name)
            elif decoded < DECODED_CAP:
                data = _profile(file)
                decoded, found = decoded + len(data), pprof.decode(data, _PROFILES)
                for kind, profile in found.items():
                    profiles[kind].append((profile.time, position, file))
                unread += [] if found else [f"{file.name} is empty, damaged, or of an unknown kind"]
            else:
                unread.append(f"{file.name} was skipped, because there are too many binary files")
        except (OSError, EOFError, zlib.error) as error:
            unread.append(f"{file.name} cannot be read to its end: {error}")
        if bytes_left <= 0:
            unread.append(f"the input has more than 1 GiB, so reading stopped in {file.name}")
            break
    for kind, taken in profiles.items():
        names, taken = _PROFILES[kind], sorted(taken)
        unread += [f"{file.name} is older than the others" for *_, file in taken[: -len(names)]]
        for name, (*_, file) in zip(reversed(names), reversed(taken), strict=False):
            packed = gzip.compress(_profile(file), 1, mtime=0)
            private_files.write(target / name, packed, synced=False)
    if not any(size for _, size in evidence_files.walk(target)):
        raise UsageError(f"{unread[0] if unread else 'The input contains no files'}. Pass {KINDS}.")
    topology = {"pasted": True, "unread": unread, "nodes": [{"name": NODE, "id": 1}]}
    write_object(target / "topology.json", topology)
    return target


def _separate_scrape(bundle: Path, name: str) -> None:
    """Move metrics out of a text file, so that "error" in a label is not read as a log error.

    All other lines, such as a panic after the scrape, stay. Both files keep the line numbers.
    """
    text = bundle / layout.STANDALONE / name
    starts_as_scrape = prom.is_scrape(private_files.read(text, 4096) or b"")
    if not (starts_as_scrape or any(b"\n# TYPE " in block for block in _blocks(text))):
        return
    stem = Path(name).stem.removesuffix(".prom")
    scrape = private_files.directory(bundle / layout.SCRAPES) / f"{stem}.prom"
    mixed, has_other_lines = text.rename(bundle / "mixed"), False
    with mixed.open("rb") as source, scrape.open("wb") as metrics, text.open("xb") as others:
        while line := source.readline(_BLOCK):
            blank = b"\n" * line.endswith(b"\n")
            is_metric = _SCRAPE_LINE.fullmatch(line.removeprefix(codecs.BOM_UTF8).strip())
            metrics.write(line if is_metric else blank)
            others.write(blank if is_metric else line)
            has_other_lines |= not (is_metric or line.isspace())
    mixed.unlink()
    if not has_other_lines:
        text.unlink()


def _profile(file: Path) -> bytes:
    """Return a file's bytes, converted to binary pprof if it is a profile in text form.

    If the file is too large, only enough of it is read for the caller to reject it.
    """
    data = b"".join(islice(_blocks(file), pprof.CAP // _BLOCK + 1))
    return (len(data) <= pprof.CAP and pprof.of_text(data)) or data


def _files(given: Sequence[Path]) -> list[Path]:
    """Return the given paths in order, and replace each folder with the files in it.

    The files of a folder are sorted by name in natural order, so 9 comes before 10.
    """
    files: list[Path] = []
    for path in given:
        if not path.is_dir():
            files.append(path)
            continue
        names = (name for name, _ in evidence_files.walk(path) if "/." not in f"/{name}")
        found = sorted(islice(names, FILES_CAP + 1), key=natural_order)
        files += [path / name for name in found]
    if len(files) > FILES_CAP:
        raise UsageError(f"The input has more than {FILES_CAP} files. Pass only the relevant ones.")
    return files


def _safe_name(name: str) -> str:
    return re.sub(r"[^A-Za-z0-9_.-]+", "_", name.removesuffix(".gz"))[-80:].lstrip(".")


def _trace_path(bundle: Path, file: Path, files: Sequence[Path]) -> Path:
    """Name a trace's node after its file, or after its folder if other files have that name."""
    shared = sum(other.name == file.name for other in files) > 1
    name = _safe_name(file.parent.name if shared else file.name)
    node = re.sub(r"\.(?:trace|out)$", "", name) or NODE
    folder = private_files.directory(bundle / layout.TRACES)
    names = (f"{node}-{n}.trace" if n > 1 else f"{node}.trace" for n in count(1))
    return next(folder / name for name in names if not (folder / name).exists())


def _name(original: str, position: int | None) -> str:
    """Return a safe file name that sorts by position and has the suffix of a text file."""
    name = _safe_name(original)
    name += "" if name.endswith((".log", ".txt")) else ".log"
    return name if position is None else f"{position + 1:03}-{name}"


def _blocks(file: Path) -> Iterator[bytes]:
    with private_files.opened(file, follow=True) as raw:
        packed = raw.read(2) == b"\x1f\x8b"
        raw.seek(0)
        with gzip.GzipFile(fileobj=raw) if packed else raw as source:
            while block := source.read(_BLOCK):
                yield block


def _utf16(start: bytes) -> str | None:
    """Detect UTF-16, which PowerShell's ``>`` writes, even without a byte order mark."""
    if start.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    even, odd = (start[n::2].count(0) / max(1, len(start) / 2) for n in (0, 1))
    return "utf-16-le" if odd > 0.5 > even else "utf-16-be" if even > 0.5 > odd else None


def _is_text(start: bytes) -> bool:
    # Zeros don't count: a log that was rotated while it was open starts with them.
    control = len(start) - len(start.translate(None, _CONTROL))
    return bool(start.strip()) and (_utf16(start) is not None or control < 0.05 * len(start))


def _as_utf8(blocks: Iterator[bytes], start: bytes) -> Iterator[bytes]:
    encoding = _utf16(start)
    if encoding is None:
        return blocks
    texts = codecs.iterdecode(blocks, encoding, "replace")
    return (text.encode(errors="replace") for text in texts)


def _copy(blocks: Iterator[bytes], target: Path, bytes_left: int) -> int:
    with target.open("xb") as out:
        for block in blocks:
            out.write(block)
            if out.tell() >= bytes_left:
                break
        return out.tell()

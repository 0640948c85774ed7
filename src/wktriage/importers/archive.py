"""Opens the user's input as a bundle: a directory, an archive, standalone files or a pipe."""

from __future__ import annotations

import hashlib
import io
import shutil
import stat
import sys
import tarfile
import tempfile
import zipfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import replace
from pathlib import Path, PurePosixPath

from wkreplay import archive as archives
from wkreplay.errors import ReplayError
from wktriage import redaction
from wktriage.bundle import layout
from wktriage.bundle.bundle import has_standalone_files
from wktriage.core import evidence_files, private_files
from wktriage.core.errors import UsageError
from wktriage.importers import standalone

STDIN = Path("-")
_BLOCK, _INDEX_CAP = 1 << 20, 8 << 20
_ZIP_RATIO = 500
"""The maximum compression ratio of a large zip file, as a guard against zip bombs. A log that
repeats one error reaches about 300, and a file of zeros about 1000."""


def unpack_bundle(archive: Path, target: Path) -> Path:
    """Unpack the archive of a bundle into the new directory ``target``.

    The contents of the archive's top directory are placed directly in ``target``.

    Raises UsageError if ``target`` already exists. Also raises UsageError if the archive is
    damaged, is unsafe, or has several top directories. A failed call leaves no partly unpacked
    ``target``.
    """
    try:
        return archives.unpack_bundle(archive, target)
    except ReplayError as exc:
        raise UsageError(str(exc)) from exc


def _is_tar(file: Path) -> bool:
    if {".tar", ".tgz"} & set(file.suffixes):
        return True
    try:
        # The tarfile module mistakes a log that starts with zero bytes for an empty archive.
        return private_files.read(file, 1, follow=True) != b"\0" and tarfile.is_tarfile(file)
    except (OSError, EOFError):
        return False


@contextmanager
def opened(bundle: Path) -> Iterator[Path]:
    """Yield the path of a bundle directory for the given input.

    A directory is yielded unchanged. An archive or any other file is first converted to a temporary
    bundle. Raises UsageError if an archive is damaged or unsafe.
    """
    if not bundle.is_file():
        yield bundle
        return
    with open_input([bundle]) as root:
        yield root


@contextmanager
def open_input(
    paths: Sequence[Path], runs_dir: Path | None = None, say: Callable[[str], object] = str
) -> Iterator[Path]:
    """Convert the user's input to a bundle if necessary, and yield the bundle's directory.

    Args:
        paths: A bundle, an archive, the output of a WuKongIM load tool, or standalone files such as
            logs.
        runs_dir: The directory in which to save a bundle that is converted from load tool output.
            By default, the bundle is temporary.
        say: A callback that receives messages for the user.

    Raises:
        UsageError: The input cannot be read.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-") as temporary, redaction.input_scope():
        yield _to_bundle(paths, Path(temporary), runs_dir, say)


def unpack_cached(archive: Path, cache: Path) -> Path:
    """Unpack the archive of a run into a cache directory, and return the bundle's path.

    If the same archive was unpacked before, the cached bundle is reused.

    Raises UsageError if the archive is damaged or unsafe. An archive that contains only standalone
    files is also rejected, because those files would be cached without redaction.
    """
    with archive.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()[:12]
    target = cache / f"{archive.name.partition('.')[0]}-{digest}"
    if not target.is_dir():
        private_files.directory(cache)
        with tempfile.TemporaryDirectory(dir=cache) as temporary, redaction.input_scope():
            whole = _to_bundle([archive], Path(temporary))
            if (whole / layout.STANDALONE).is_dir():
                raise UsageError(
                    f"{archive} does not contain a run. Pass a bundle or an archive of a bundle."
                )
            try:
                whole.rename(target)
            except OSError:
                # Another process may have unpacked it meanwhile.
                if not target.is_dir():
                    raise
    return target


def _to_bundle(
    paths: Sequence[Path],
    work: Path,
    runs_dir: Path | None = None,
    say: Callable[[str], object] = str,
) -> Path:
    """Convert the input to a bundle, using the empty directory ``work`` for temporary files."""
    standalone_paths, room = [], archives.BUNDLE_LIMITS.total_bytes
    for position, given in enumerate(paths):
        path, folder = given, work / str(position)
        if path == STDIN or not (path.is_file() or path.is_dir()):
            path = _save_pipe(path, private_files.directory(folder) / "stdin")
        if path.is_file() and (_is_zip(path) or _is_tar(path)):
            path = _unpacked(path, private_files.directory(folder / "unpacked"), room)
            room -= sum(size for _, size in evidence_files.walk(path))
        if not (path / layout.MANIFEST).exists():
            redaction.learn_input(path)
        if path.is_dir() and not (path / layout.MANIFEST).exists():
            path = _converted(path, runs_dir if runs_dir and not paths[1:] else folder, say)
        if path.is_dir() and not has_standalone_files(path):
            if len(paths) > 1:
                raise UsageError(
                    f"{given} is a whole run and cannot be combined with other files. Pass it as "
                    "the only input."
                )
            return path
        standalone_paths.append(path)
    return standalone.to_bundle(standalone_paths, work / "bundle")


def _converted(folder: Path, runs_dir: Path, say: Callable[[str], object]) -> Path:
    """Convert the output folder of a WuKongIM tool to a bundle, and return the bundle's path.

    Any other folder is returned unchanged. If WuKongIM's gate never started its load, the result is
    the gate's ``logs`` directory.
    """
    # Import these modules only here, because bundles written by wktriage need no conversion.
    from wktriage.importers import gate, load_tools

    if (run := gate.find(folder)) is None:
        return load_tools.bundle_of(folder, runs_dir, say) or folder
    if bundle := gate.to_bundle(run, runs_dir):
        return bundle
    if (run / "logs").is_symlink() or not (run / "logs").is_dir():
        raise UsageError(
            "The gate never started its load and left no logs/ directory. See its driver.log for "
            "the reason."
        )
    say("The gate never started its load, so only its logs are read.")
    return run / "logs"


def _save_pipe(pipe: Path, target: Path) -> Path:
    """Copy a pipe to ``target``, and stop once the size limit is exceeded."""
    if pipe == STDIN and sys.stdin.isatty():
        raise UsageError(
            "The argument - reads a pipe, but standard input is a terminal. Use it like this: "
            "docker logs NAME 2>&1 | wktriage classify -"
        )
    try:
        with (
            nullcontext(sys.stdin.buffer) if pipe == STDIN else pipe.open("rb") as source,
            target.open("xb") as out,
        ):
            while out.tell() <= standalone.SIZE_CAP and (block := source.read(_BLOCK)):
                out.write(block)
    except OSError as error:
        raise UsageError(f"{pipe} cannot be read: {error}") from error
    return target


def _unpacked(archive: Path, target: Path, room: int) -> Path:
    """Unpack at most ``room`` bytes into ``target``, and return the directory to read.

    If the archive contains only one directory and its name is not ``logs``, that directory is
    returned. Otherwise the result is ``target``.
    """
    limits = replace(archives.BUNDLE_LIMITS, total_bytes=room)
    try:
        refused = (_unzip if _is_zip(archive) else archives.unpack)(archive, target, limits)
    except ReplayError as exc:
        raise UsageError(str(exc)) from exc
    if refused:
        raise UsageError(f"{archive.name}: {refused[0]}")
    tops = [top for top in target.iterdir() if top.name != "__MACOSX"]
    alone = len(tops) == 1 and tops[0].is_dir() and tops[0].name != "logs"
    return tops[0] if alone else target


def _is_zip(file: Path) -> bool:
    with suppress(OSError):
        return private_files.read(file, 4, follow=True) == b"PK\x03\x04"
    return False


class _SmallReads(io.FileIO):
    """A file that refuses large reads, so that a zip with a huge index can't exhaust memory.

    Python reads the whole index at once, and then needs ten times its size.
    """

    def read(self, size: int | None = -1) -> bytes:
        if size is not None and size > _INDEX_CAP:
            raise zipfile.BadZipFile("it has too many files")
        return super().read(size)


def _unzip(archive: Path, target: Path, limits: archives.Limits) -> list[str]:
    """Unpack a zip within the limits of a tar archive, or return why it is refused."""
    max_bytes = min(
        limits.total_bytes, max(archives.SMALL_BYTES, _ZIP_RATIO * archive.stat().st_size)
    )
    try:
        with _SmallReads(archive) as raw, zipfile.ZipFile(raw) as packed:
            bulk = _skipped_gate_prefixes(packed.namelist())
            members = {
                PurePosixPath(member.filename.replace("\\", "/")): member
                for member in packed.infolist()
                if not member.filename.endswith(("/", "\\"))
                and not member.filename.startswith(bulk)
            }
            # The declared sizes are safe to use, because zipfile never extracts more than that.
            size = sum(member.file_size for member in members.values())
            if sum(len(name.parts) for name in members) > limits.members or size > max_bytes:
                return ["the archive is too large"]
            for name, member in members.items():
                if reason := _unsafe(name, member):
                    return [f"{str(name)[:120]!r}: {reason}"]
                (target / name).parent.mkdir(parents=True, exist_ok=True)
                with packed.open(member) as source, (target / name).open("wb") as out:
                    shutil.copyfileobj(source, out, _BLOCK)
    except (*archives.DAMAGE, zipfile.BadZipFile, RuntimeError) as error:
        return [f"it cannot be unpacked: {str(error)[:200]}"]
    return []


def _skipped_gate_prefixes(names: Sequence[str]) -> tuple[str, ...]:
    """Return the path prefixes of a gate run's binaries and data, which need no unpacking."""
    from wktriage.importers import gate

    return tuple(root + part for root in gate.roots(names)[:1] for part in ("bin/", "data/"))


def _unsafe(name: PurePosixPath, member: zipfile.ZipInfo) -> str:
    if name.is_absolute() or ".." in name.parts or len(name.parts) > archives.DEPTH_CAP:
        return "outside the archive, or too deep in it"
    if stat.S_ISLNK(member.external_attr >> 16):
        return "not a regular file"
    # Python unpacks the other methods without a limit on memory.
    if member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
        return "the compression method is not supported, so unpack it yourself"
    return ""

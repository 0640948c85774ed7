"""Caches the binaries of official WuKongIM releases on the Ansible controller.

The ``stack`` role downloads and verifies one archive per platform with Ansible's ``get_url``. The
binaries are then copied from the controller, so the hosts do not need internet access.
"""

from __future__ import annotations

import contextlib
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from pathlib import Path, PurePosixPath
from typing import Any

from wkreplay.archive import BUNDLE_LIMITS, DAMAGE, members
from wktriage.core import private_files, versions
from wktriage.core.commands import option
from wktriage.core.errors import InfraError, UsageError
from wktriage.redaction import redact_text
from wktriage.request.code import RELEASE, RELEASE_URL, Code


def download(release: Code, system: Sequence[str]) -> dict[str, str]:
    """Return the parameters for downloading a WuKongIM release, or {} if it is already on disk.

    ``system`` is the host's platform as reported by ``uname``, such as ``("Linux", "x86_64")``. The
    result contains the archive's ``url``, the URL of its ``checksums``, and the local path
    ``dest``.

    Raises UsageError if WuKongIM publishes no archive for that platform.
    """
    archive = _archive(release, system)
    if archive.exists():
        return {}
    folder = versions.RELEASE_FOLDER.format(url=release.source, version=release.commit)
    checksums = versions.RELEASE_CHECKSUMS.format(version=release.commit)
    return {
        "url": f"{folder}/{archive.name}",
        "checksums": f"{folder}/{checksums}",
        "dest": str(archive),
    }


def check_download(release: Code, result: Mapping[str, Any]) -> None:
    """Raise an error if Ansible's ``get_url`` task failed to download a release archive.

    The error is a UsageError if the release does not exist. A network failure or a checksum
    mismatch raises InfraError.
    """
    asked = result[result["ansible_loop_var"]]
    if Path(asked["dest"]).exists():
        return
    url, reason = redact_text(asked["url"]), redact_text(str(result.get("msg")))
    if result.get("status_code") == HTTPStatus.NOT_FOUND:
        raise UsageError(
            f"Release {release.name} was not found: {url} or its checksums do not exist (HTTP "
            "404). Check the version against WuKongIM's list of releases."
        )
    if "did not match" in reason:
        raise InfraError(
            f"{url} does not match its published checksum, so it was discarded. Try again, or use "
            f"another mirror with {option(RELEASE_URL)} URL."
        )
    raise InfraError(
        f"{url} could not be downloaded ({result.get('response') or reason}). Check the network, "
        f"use a mirror with {option(RELEASE_URL)} URL, or give {option(RELEASE)} a local archive."
    )


def unpacked(release: Code, system: Sequence[str]) -> Path:
    """Unpack a WuKongIM release if necessary, and return the directory with its binaries.

    ``system`` is the host's platform, such as ``("Linux", "x86_64")``. Raises UsageError if the
    archive is damaged, is too large, lacks the server binary, or is for another platform.
    """
    archive, platform = _archive(release, system), versions.release_platform(*system)
    directory = Path(release.directory) / platform
    if directory.is_dir():
        return directory
    private_files.directory(directory.parent)
    with tempfile.TemporaryDirectory(dir=directory.parent) as staging:
        # The directory is renamed once it is complete, so that nobody runs half a program.
        fresh = Path(staging) / platform
        fresh.mkdir()
        try:
            _extract_programs(archive, fresh, platform)
        except DAMAGE as exc:
            raise UsageError(
                f"{archive} cannot be unpacked ({exc}). Delete it and download it again."
            ) from exc
        if not (fresh / versions.SERVER).exists():
            raise UsageError(
                f"{archive} does not contain the program {versions.SERVER}. Use the archive of a "
                "WuKongIM release, not that of its source code."
            )
        with contextlib.suppress(OSError):  # another process has unpacked it meanwhile
            fresh.rename(directory)
    return directory


def _archive(release: Code, system: Sequence[str]) -> Path:
    if release.is_local_archive:
        return Path(release.source)
    platform = versions.release_platform(*system)
    name = versions.RELEASE_ARCHIVE.format(version=release.commit, platform=platform)
    return Path(release.directory) / name


def _extract_programs(archive: Path, directory: Path, platform: str) -> None:
    """Copy only the programs, so that no path or link in the archive decides what is written.

    Ansible's ``unarchive`` is not used because it needs GNU tar, which macOS lacks.
    """
    total_bytes = 0
    for count, (tar, member) in enumerate(members(archive, BUNDLE_LIMITS), 1):
        # Skipped files count, too, because they must be decompressed to reach the next one.
        total_bytes += max(0, member.size)
        if total_bytes > BUNDLE_LIMITS.total_bytes or count > BUNDLE_LIMITS.members:
            raise UsageError(
                f"{archive} has more than {BUNDLE_LIMITS.total_bytes >> 30} GiB or "
                f"{BUNDLE_LIMITS.members} files, which is too large for a WuKongIM release. "
                "Delete it, and check where it came from."
            )
        path = PurePosixPath(member.name)
        content = tar.extractfile(member) if member.isfile() else None
        if content is None or path.name not in versions.PROGRAMS:
            continue
        if path.parent.name.endswith(tuple(versions.RELEASE_PLATFORMS - {platform})):
            raise UsageError(
                f"{archive} is for another platform. Use the archive for {platform}, or name "
                "the version, so that each host gets its own archive."
            )
        with (directory / path.name).open("wb") as program:
            shutil.copyfileobj(content, program)
        (directory / path.name).chmod(0o755)

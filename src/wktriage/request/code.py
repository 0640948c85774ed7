"""Selects the WuKongIM code for a run: a git ref to build, or a published release.

The user's ``stack_build_command`` builds an image or binaries in a worktree of the ref. A build is
identified by commit and command, so that both sides of an experiment are built the same way. A
release is identified by its version and its mirror, or by the content of a local archive.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wktriage.core import git, versions
from wktriage.core.commands import option
from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

CODE, COMMAND, REPOSITORY = "code", "stack_build_command", "wukongim_checkout"
RELEASE, RELEASE_URL = "wukongim_release", "wukongim_release_url"
DIRECTORY = ".builds"
"""Folder for builds, inside the directory of runs."""

COUNTER_FLAGS = "-cover -covermode=atomic"
"""The ``go build`` flags for execution counts.

The default mode only records whether a block ran.
"""

CLEAN_DIFF = hashlib.sha256(b"").hexdigest()
"""``git_diff_sha256`` of a checkout without uncommitted changes."""

_IMAGE = re.compile(r"wktriage-build:(?P<commit>[0-9a-f]{40})-(?P<command>[0-9a-f]{8})\Z")
_VERSION = re.compile(r"\d{1,4}\.\d{1,4}\.\d{1,4}(?:-[0-9A-Za-z][0-9A-Za-z.-]{0,40})?", re.ASCII)
_RELEASE_IMAGE = re.compile(r"wukongim-release:[0-9a-f]{16}")
_ARCHIVE_SUFFIXES = (".tar.gz", ".tgz")


class Code(Declared, frozen=True):
    """The WuKongIM code for a run, which is either a git ref to build or a prebuilt release.

    Attributes:
        ref: The name of the git ref or the release.
        commit: The full commit hash. For a release, this is the version or the archive's path.
        command: The build command. It is empty for a release.
        repository: The path of the git repository. It is empty for a release.
        image: The image name, which also serves as the id of a build that only makes binaries.
        directory: The directory for the binaries.
        counters: Whether to build with Go's coverage counters.
        source: A release's base download URL or archive path. It is empty for a git ref.
    """

    ref: str
    commit: str
    command: str
    repository: str
    image: str
    directory: str
    counters: bool = False
    source: str = ""

    @property
    def is_release(self) -> bool:
        """Whether this is a prebuilt release rather than a git ref that must be built."""
        return bool(self.source)

    @property
    def is_local_archive(self) -> bool:
        """Whether the release comes from a local archive file rather than a download."""
        return self.source == self.commit

    @property
    def name(self) -> str:
        """A display name, such as ``main (233b739d01ab)`` or ``3.0.0-beta.25``."""
        if self.is_release or self.commit.startswith(self.ref):
            return short(self.commit)
        return f"{self.ref} ({short(self.commit)})"

    def inputs(self) -> dict[str, str]:
        """Return the image name, revision and diff hash to record in a run's fingerprint."""
        return inputs_of(self.commit, self.image)


def short(commit: str) -> str:
    """Shorten a revision for display.

    A commit hash is cut to 12 characters, and an archive path is reduced to its file name. A
    version number is returned unchanged.
    """
    return Path(commit).name if is_release(commit) else commit[:12]


def is_release(revision: str, *, can_build: bool = True) -> bool:
    """Return whether a revision names a prebuilt release rather than a git ref.

    Version numbers and archive paths are releases. A name such as ``v3.0.0`` is ambiguous. It
    counts as a git tag if ``can_build`` is true, and as a release otherwise.
    """
    version = revision if can_build else revision.removeprefix("v")
    return bool(_VERSION.fullmatch(version)) or revision.endswith(_ARCHIVE_SUFFIXES)


def named_release(values: Mapping[str, Any]) -> str | None:
    """Return the release that the extra vars select, as a version number or an archive path.

    The extra var ``code`` takes precedence over ``wukongim_release``. Returns None if ``code``
    names a git ref, or if neither variable is set.
    """
    if revision := str(values.get(CODE) or ""):
        return revision if is_release(revision, can_build=bool(values.get(COMMAND))) else None
    return str(values.get(RELEASE) or "") or None


def _release(name: str, url: str, runs_dir: Path) -> Code:
    """Return the release that ``name`` identifies.

    ``name`` is either a version number or the path of an archive. Raises UsageError if the archive
    is unreadable, or if the version or the download URL is invalid.
    """
    if name.endswith(_ARCHIVE_SUFFIXES):
        commit = source = str(Path.cwd() / Path(name).expanduser())
        try:
            with Path(source).open("rb") as archive:
                identity = hashlib.file_digest(archive, "sha256")
        except OSError as exc:
            raise UsageError(
                f"The archive {name} cannot be read ({exc.strerror}). Pass a version number or "
                "the path of a file on this machine."
            ) from exc
    else:
        commit, source = name.removeprefix("v"), url.rstrip("/")
        if not _VERSION.fullmatch(commit):
            raise UsageError(
                f"{RELEASE}={name} is invalid. It must be a version, such as 3.0.0-beta.25, or "
                "the path of a release's .tar.gz archive."
            )
        if not source.startswith(("https://", "http://", "file://")):
            raise UsageError(f"{RELEASE_URL} must be a URL, such as {versions.RELEASES_URL}")
        # Ansible prints task results with -v, and the URL is part of several of them.
        if "@" in source and not source.startswith("file://"):
            raise UsageError(
                f"{RELEASE_URL} must not contain a login. Put the login for the mirror in ~/.netrc."
            )
        identity = hashlib.sha256(f"{source}\0{commit}".encode())
    image = f"wukongim-release:{identity.hexdigest()[:16]}"
    directory = runs_dir / DIRECTORY / image.replace(":", "-")
    return Code(short(commit), commit, "", "", image, str(directory), source=source)


def requested(
    values: Mapping[str, Any], runs_dir: Path, ref: str | None = None, *, counters: bool = False
) -> Code | None:
    """Return the git ref or the release that a run should use.

    If ``ref`` is given, it overrides the extra vars in ``values``. The result is None if neither of
    them selects any code.

    A git ref has to be built. Raises UsageError if no build command or repository is configured, or
    if the repository does not contain the ref.
    """
    if not ref and (release := named_release(values)):
        return _release(release, str(values.get(RELEASE_URL) or versions.RELEASES_URL), runs_dir)
    name = ref or str(values.get(CODE, ""))
    if not name:
        return None
    command = str(values.get(COMMAND, "")).strip()
    if not command:
        generators = " or ".join(each.program for each in versions.LOAD_GENERATORS)
        raise UsageError(
            f"{CODE}={name} needs {COMMAND} to build it: add {option(COMMAND)} '…'. The command "
            "runs in a git worktree of that revision. It must build either the image "
            f"$WK_BUILD_IMAGE, or the binaries {versions.SERVER} and {generators} in "
            "$WK_BUILD_DIRECTORY."
        )
    where = values.get(REPOSITORY)
    if not where:
        raise UsageError(f"{CODE}={name} needs the repository: add {option(REPOSITORY)} DIR")
    repository = (Path.cwd() / Path(str(where)).expanduser()).resolve()
    if not repository.is_dir():
        raise UsageError(f"{REPOSITORY} {repository} is not a directory")
    commit = git.resolve(repository, name)
    mark = digest(f"{command}\0{COUNTER_FLAGS}" if counters else command)
    return Code(
        ref=name,
        commit=commit,
        command=command,
        repository=str(repository),
        image=f"wktriage-build:{commit}-{mark}",
        directory=str(runs_dir / DIRECTORY / f"{commit}-{mark}"),
        counters=counters,
    )


def digest(command: str) -> str:
    """Return a short hash that identifies a build command without revealing passwords in it."""
    return hashlib.sha256(command.encode()).hexdigest()[:8]


def inputs_of(commit: str, image: str) -> dict[str, str]:
    """Return the fingerprint fields that identify a build of a commit with no local changes."""
    return {"image": image, "git_revision": commit, "git_diff_sha256": CLEAN_DIFF}


def built(inputs: Mapping[str, Any]) -> str | None:
    """Return the commit hash or release version that a run used, given its recorded inputs.

    Returns None unless wktriage built that commit or downloaded that release itself.
    """
    if _RELEASE_IMAGE.fullmatch(str(inputs.get("image"))):
        # Accept only a version. With an archive path, an untrusted bundle could choose which
        # program runs on this machine.
        version = _VERSION.fullmatch(str(inputs.get("git_revision")))
        return version[0] if version else None
    match = _IMAGE.match(str(inputs.get("image")))
    return match["commit"] if match and match["commit"] == inputs.get("git_revision") else None


def build_of(inputs: Mapping[str, Any]) -> str | None:
    """Return the name of the directory under ``.builds`` that holds a run's binaries.

    ``inputs`` comes from the run's fingerprint. Returns None if the run used neither a release nor
    a git ref that wktriage built.
    """
    if release := _RELEASE_IMAGE.fullmatch(str(inputs.get("image"))):
        return release[0].replace(":", "-")
    match = _IMAGE.match(str(inputs.get("image")))
    return f"{match['commit']}-{match['command']}" if match else None


def inputs_for_commit(inputs: Mapping[str, Any], commit: str) -> dict[str, str]:
    """Return the image name, revision and diff hash that a run would have with another commit.

    ``inputs`` comes from the fingerprint of the original run. The new commit is assumed to be built
    with the same build command.
    """
    match = _IMAGE.match(str(inputs.get("image")))
    mark = match["command"] if match else "0" * 8
    return inputs_of(commit, f"wktriage-build:{commit}-{mark}")

"""Runs that build WuKongIM from a git ref.

The user's ``stack_build_command`` builds an image or binaries in a worktree of the ref. A build is
identified by commit and command, so that both sides of an experiment are built the same way.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wktriage.core import git
from wktriage.core.commands import option
from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

CODE, COMMAND, REPOSITORY = "code", "stack_build_command", "wukongim_checkout"
DIRECTORY = ".builds"
"""Folder for builds, inside the directory of runs."""

COUNTER_FLAGS = "-cover -covermode=atomic"
"""Flags of ``go build`` for counters. Go's default mode only notes whether a block ran."""

CLEAN_DIFF = hashlib.sha256(b"").hexdigest()
"""``git_diff_sha256`` of a checkout without uncommitted changes."""

_IMAGE = re.compile(r"wktriage-build:(?P<commit>[0-9a-f]{40})-(?P<command>[0-9a-f]{8})\Z")


class Code(Declared, frozen=True):
    """A git ref to build and run.

    ``commit`` is the full hash of ``ref``. ``image`` is the name of the built image, and identifies
    the build even if it only makes binaries. ``directory`` is where the build puts binaries.
    ``counters`` asks for Go's coverage counters.
    """

    ref: str
    commit: str
    command: str
    repository: str
    image: str
    directory: str
    counters: bool = False

    @property
    def name(self) -> str:
        """The ref and its short commit hash, for messages."""
        short = self.commit[:12]
        return short if self.commit.startswith(self.ref) else f"{self.ref} ({short})"

    def inputs(self) -> dict[str, str]:
        """Return the fingerprint inputs that depend on the code."""
        return inputs_of(self.commit, self.image)


def requested(
    values: Mapping[str, Any], runs_dir: Path, ref: str | None = None, *, counters: bool = False
) -> Code | None:
    """Return the code that the extra vars (or ``ref``) name; None if they name none.

    Raises UsageError when it can't be built: no command, no repository, or no such commit.
    """
    name = ref or str(values.get(CODE, ""))
    if not name:
        return None
    command = str(values.get(COMMAND, "")).strip()
    if not command:
        raise UsageError(
            f"{CODE}={name} needs {COMMAND} to build it: add {option(COMMAND)} '…'. It runs in "
            "a worktree of the ref, and must build the image $WK_BUILD_IMAGE, or the binaries "
            "wukongim and wkbench in $WK_BUILD_DIRECTORY"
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
    """Return a short hash that stands for a build command, which may contain a password."""
    return hashlib.sha256(command.encode()).hexdigest()[:8]


def inputs_of(commit: str, image: str) -> dict[str, str]:
    """Return the fingerprint inputs of a build."""
    return {"image": image, "git_revision": commit, "git_diff_sha256": CLEAN_DIFF}


def built(inputs: Mapping[str, Any]) -> str | None:
    """Return the commit that was built for a run with these fingerprint inputs, or None."""
    match = _IMAGE.match(str(inputs.get("image")))
    return match["commit"] if match and match["commit"] == inputs.get("git_revision") else None


def build_of(inputs: Mapping[str, Any]) -> str | None:
    """Return the build's folder in DIRECTORY for a run with these fingerprint inputs, or None."""
    match = _IMAGE.match(str(inputs.get("image")))
    return f"{match['commit']}-{match['command']}" if match else None


def turned(inputs: Mapping[str, Any], commit: str) -> dict[str, str]:
    """Return the fingerprint inputs for another commit that the same command builds."""
    match = _IMAGE.match(str(inputs.get("image")))
    mark = match["command"] if match else "0" * 8
    return inputs_of(commit, f"wktriage-build:{commit}-{mark}")

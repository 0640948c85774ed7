"""Inspects git checkouts and their history, and creates temporary worktrees."""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from wktriage.core import cleanup
from wktriage.core.errors import InfraError, UsageError

GIT_SECONDS = 120
CODE = ("--", ".", ":(exclude)*.md")
"""Path arguments that exclude documentation."""
NEW_GO_FILES = ("--others", "--exclude-standard", "--", "*.go", ":(exclude)*_test.go")
"""Arguments of ``git ls-files`` that select untracked Go files, except tests."""
WORKING_TREE = "working-tree"
"""The ref that stands for a checkout with its uncommitted changes."""
CHANGED_CAP = 50
"""The maximum number of changed files to hash. ``status`` always lists all of them."""


@dataclass(frozen=True)
class GitState:
    """The branch, revision and uncommitted changes of a git checkout. Unknown values are None.

    Attributes:
        branch: The name of the current branch.
        revision: The hash of the current commit.
        status: The output of ``git status --short``.
        diff_sha256: A hash of the uncommitted changes. It includes untracked Go files and excludes
            Markdown files.
        changed: The SHA-256 hash of each changed file, or None for a deleted file.
    """

    branch: str | None
    revision: str | None
    status: str | None
    diff_sha256: str | None
    changed: Mapping[str, str | None] = field(default_factory=dict)

    @property
    def mark(self) -> str | None:
        """The code version as "<revision>+<diff hash>", or None if the revision is unknown."""
        return None if self.revision is None else f"{self.revision}+{self.diff_sha256}"

    def as_dict(self) -> dict[str, Any]:
        """Return the fields as a JSON object."""
        return asdict(self)


def git_state(checkout: Path) -> GitState:
    """Return the branch, revision and uncommitted changes of a checkout.

    If the directory is not a git repository, the fields of the result are None or empty.
    """

    def git(*args: str) -> bytes | None:
        try:
            done = run(checkout, "--no-optional-locks", *args)
        except InfraError:
            return None
        return done.stdout if done.returncode == 0 else None

    def text(*args: str) -> str | None:
        output = git(*args)
        return None if output is None else output.decode("utf-8", "replace")

    branch, revision = text("rev-parse", "--abbrev-ref", "HEAD"), text("rev-parse", "HEAD")
    diff = git("diff", "HEAD", "--binary", *CODE)
    names = (text("diff", "HEAD", "--name-only", "-z") or "").split("\0")[:-1]
    untracked = (text("ls-files", "-z", *NEW_GO_FILES) or "").split("\0")[:-1]
    if diff is not None:
        diff += "".join(f"{name}\0{_sha256(checkout / name)}\0" for name in untracked).encode()
    return GitState(
        branch=branch.strip() if branch else None,
        revision=revision.strip() if revision else None,
        status=text("status", "--short"),
        diff_sha256=None if diff is None else hashlib.sha256(diff).hexdigest(),
        changed={name: _sha256(checkout / name) for name in (names + untracked)[:CHANGED_CAP]},
    )


def _sha256(file: Path) -> str | None:
    return hashlib.sha256(file.read_bytes()).hexdigest() if file.is_file() else None


def strings_in_code(checkout: Path, strings: Sequence[str]) -> tuple[str, ...]:
    """Search a checkout's Go files for the given strings, and return the strings that were found.

    Test files are not searched. Raises InfraError if git cannot be run.
    """
    patterns = (f"-e{string}" for string in strings)
    found = run(checkout, "grep", "-hF", *patterns, "--", "*.go", ":(exclude)*_test.go").stdout
    return tuple(string for string in strings if string.encode() in found)


def changed_at(checkout: Path) -> float:
    """Return the time of the most recent code change in a checkout, in epoch seconds.

    Commits, uncommitted edits and new Go files all count as changes. Documentation and tests are
    ignored. Returns 0 if the directory is not a git repository. Raises InfraError if git cannot be
    run.
    """
    code = (*CODE, ":(exclude)*_test.go")
    committed = run(checkout, "log", "-1", "--no-show-signature", "--format=%ct", *code).stdout
    times = [float(committed or 0)]
    for selection in (code, NEW_GO_FILES):
        for name in run(checkout, "ls-files", "-z", *selection).stdout.split(b"\0")[:-1]:
            with contextlib.suppress(OSError):  # deleted, or outside of a sparse checkout
                times.append((checkout / os.fsdecode(name)).lstat().st_mtime)
    deleted = ("diff-index", "--name-only", "-z", "--diff-filter=D", "HEAD", *code)
    for name in run(checkout, *deleted).stdout.split(b"\0")[:-1]:
        folder = next(filter(Path.exists, (checkout / os.fsdecode(name)).parents))
        times.append(folder.stat().st_mtime)
    return max(times)


def resolve(checkout: Path, ref: str) -> str:
    """Resolve a git ref, such as a branch or tag, to a full commit hash.

    The special ref "working-tree" gives a snapshot commit that includes the uncommitted changes.
    Raises UsageError if the ref does not exist.
    """
    if not ref or ref.startswith("-"):
        raise UsageError(f"{ref!r} is not a git ref")
    if ref == WORKING_TREE:
        return _snapshot(checkout)
    done = run(checkout, "rev-parse", "--verify", "--quiet", f"{ref}^{{commit}}")
    if done.returncode != 0:
        raise UsageError(f"{checkout} has no commit {ref!r}")
    return done.stdout.decode().strip()


def _snapshot(checkout: Path) -> str:
    """Return a commit with the changed files and the new Go files of a checkout.

    As with ``git stash create``, no file, branch or index changes. The same changes give the same
    commit, so they are built only once.
    """
    head = resolve(checkout, "HEAD")
    environment: dict[str, str] = {}

    def git(*arguments: str) -> str:
        done = run(checkout, *arguments, environment=environment)
        if done.returncode != 0:
            why = done.stderr.decode("utf-8", "replace").strip()[-300:]
            raise UsageError(
                f"The uncommitted changes in {checkout} can't be read ({why}). Commit them and "
                "try again."
            )
        return os.fsdecode(done.stdout).strip()

    identity = {"NAME": "wktriage", "EMAIL": "", "DATE": git("log", "-1", "--format=%cI")}
    with tempfile.TemporaryDirectory() as directory:
        index = shutil.copy2(checkout / git("rev-parse", "--git-path", "index"), directory)
        environment["GIT_INDEX_FILE"] = str(index)
        for role in ("AUTHOR", "COMMITTER"):
            environment |= {f"GIT_{role}_{name}": value for name, value in identity.items()}
        git("add", "--update")
        if git("ls-files", "--others", "--exclude-standard", "*.go"):
            git("add", "*.go")
        tree = git("write-tree", "--missing-ok")  # a sparse checkout needs only the files it has
        if tree == git("rev-parse", "HEAD^{tree}"):
            return head
        return git("commit-tree", "--no-gpg-sign", "-p", head, "-m", "Uncommitted changes", tree)


@dataclass(frozen=True)
class Commit:
    """A commit: its full hash, the day when it was made, and its subject."""

    hash: str
    day: str
    subject: str

    def __str__(self) -> str:
        return f"{self.hash[:12]} {self.subject[:80]}"


def is_ancestor(checkout: Path, first: str, last: str) -> bool:
    """Return whether commit ``first`` is an ancestor of commit ``last``, or the same commit."""
    return run(checkout, "merge-base", "--is-ancestor", first, last).returncode == 0


def code_differs(checkout: Path, one: str, other: str) -> bool:
    """Return whether two commits differ outside Markdown files. Returns True if git fails."""
    return run(checkout, "diff", "--quiet", one, other, *CODE).returncode != 0


def commits(checkout: Path, first: str, last: str, file: str = "") -> list[Commit]:
    """Return the commits in the git range ``first..last``, oldest first.

    Merges are followed as with ``git log --first-parent``. Commits that change only documentation
    are omitted. If ``file`` is given, only the commits that change this file are returned.
    """
    paths = ("--", file) if file else CODE
    return _log(checkout, "--reverse", "--first-parent", f"{first}..{last}", *paths)


def in_order(checkout: Path, hashes: Iterable[str]) -> list[Commit]:
    """Look up commits by their full hashes, and sort them so that ancestors come first."""
    wanted = set(hashes)
    found = _log(checkout, "--reverse", "--topo-order", *wanted) if wanted else []
    return [commit for commit in found if commit.hash in wanted]


def last_change(checkout: Path, commit: str, file: str, line: int) -> Commit | None:
    """Use ``git blame`` to find the commit that last changed a line.

    The line number refers to the file as of ``commit``. Returns None if the line does not exist, or
    if a shallow clone lacks the necessary history.
    """
    blamed = run(checkout, "blame", "--porcelain", f"-L{line},{line}", commit, "--", file).stdout
    # In a shallow clone, git attributes all earlier changes to the oldest available commit.
    shallow = run(checkout, "rev-parse", "--is-shallow-repository").stdout.startswith(b"true")
    if not blamed or (shallow and b"\nboundary\n" in blamed):
        return None
    return next(iter(_log(checkout, "-1", blamed.split()[0].decode())), None)


def _log(checkout: Path, *arguments: str) -> list[Commit]:
    done = run(checkout, "log", "--format=%H %cs %s", *arguments)
    lines = done.stdout.decode("utf-8", "replace").split("\n")[:-1]
    return [Commit(*line.split(" ", 2)) for line in lines]


@contextlib.contextmanager
def worktree(checkout: Path, commit: str) -> Iterator[Path]:
    """Check out a commit into a temporary git worktree, and yield the worktree's path.

    The files of the original checkout are not changed. The worktree is removed afterwards, even if
    this process is killed. Raises InfraError if git cannot create the worktree.
    """
    temporary = tempfile.mkdtemp(prefix="wktriage-worktree-")
    # Go makes its module cache read-only; git locks a worktree while it creates it.
    remove = 'chmod -R u+w "$2"; git -C "$1" worktree remove --force --force "$2/tree"; rm -rf "$2"'
    with cleanup.afterwards(remove, checkout, temporary):
        path = Path(temporary) / "tree"
        done = run(checkout, "worktree", "add", "--quiet", "--detach", str(path), commit)
        if done.returncode != 0:
            why = done.stderr.decode("utf-8", "replace").strip()[-300:]
            raise InfraError(f"{checkout}: git could not create a worktree of {commit}: {why}")
        yield path


def run(
    checkout: Path, *arguments: str, environment: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[bytes]:
    """Run a git command in a checkout, and capture its output.

    A nonzero exit code does not raise an exception. Raises InfraError if git is not installed or
    takes longer than ``GIT_SECONDS``.
    """
    try:
        return subprocess.run(
            ["git", "-C", str(checkout), *arguments],
            capture_output=True,
            timeout=GIT_SECONDS,
            check=False,
            env={**os.environ, **(environment or {}), "LC_ALL": "C", "GIT_TERMINAL_PROMPT": "0"},
        )
    except (OSError, subprocess.TimeoutExpired) as exc:
        raise InfraError(f"git did not answer in {checkout}: {exc}") from exc

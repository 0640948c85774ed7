"""Locates the project's files, the runs directory and the cache.

If wktriage runs from a writable source checkout, it stores everything inside the checkout.
Otherwise, it stores runs in the current directory and cached files in the user's cache directory. A
private temporary directory is the fallback for any location that is not writable.
"""

from __future__ import annotations

import getpass
import os
import tempfile
from contextlib import suppress
from pathlib import Path

from wktriage.core.errors import UsageError

_PACKAGE = Path(__file__).resolve().parents[1]
_PACKAGED_PROJECT = _PACKAGE / "project"

INSTALLED = _PACKAGED_PROJECT.is_dir()
"""Whether this is an installed wheel, not a checkout."""

PROJECT = _PACKAGED_PROJECT if INSTALLED else _PACKAGE.parents[1]
"""Holds playbooks, inventories, scenarios and schemas."""

COLLECTION = PROJECT / "collections/ansible_collections/wukongim/triage"
"""Holds roles and plugins, where Ansible looks for them. In a checkout these are links."""


_RUNS_DIRS_FILE = "runs-dirs"


def work_dir() -> Path:
    """Return the directory that contains ``runs`` and ``.data`` by default."""
    places = (Path.cwd(),) if INSTALLED else (PROJECT, Path.cwd())
    return next(filter(_writable, places), None) or private_temporary()


def runs_dir(named: str | None = None) -> Path:
    """Return the absolute path of the directory in which bundles are stored.

    ``named`` is an optional path that the user chose. The default is ``work_dir() / "runs"``.
    """
    return Path.cwd() / Path(named).expanduser() if named else work_dir() / "runs"


def runs_dirs() -> list[Path]:
    """Return all known directories in which this user stores bundles.

    The default ``runs`` directory comes first, followed by the directories that were registered
    with :func:`note_runs_dir`.
    """
    try:
        noted = (cache_dir() / _RUNS_DIRS_FILE).read_text().splitlines()
    except OSError:
        noted = []
    return [runs_dir(), *(path for path in map(Path, noted) if path.is_dir())]


def note_runs_dir(path: Path) -> None:
    """Register a custom directory for bundles, so that :func:`runs_dirs` lists it from now on."""
    if path not in runs_dirs():
        with suppress(OSError):
            cache_dir().mkdir(parents=True, exist_ok=True)
            with (cache_dir() / _RUNS_DIRS_FILE).open("a") as file:
                file.write(f"{path}\n")


def shown_path(path: Path) -> str:
    """Format a path for display.

    Paths inside the current directory are shown as relative paths. Other paths are shown as
    absolute paths.
    """
    whole = path.absolute()
    below = whole.is_relative_to(Path.cwd()) and str(whole.relative_to(Path.cwd()))
    return below if below and below[0] not in "-~" else str(whole)


def cache_dir() -> Path:
    """Return the path of wktriage's cache directory. The caller must create it if necessary."""
    if not INSTALLED and _writable(PROJECT / ".cache"):
        return PROJECT / ".cache"
    # The XDG specification says to ignore a relative path.
    home = Path(os.environ.get("XDG_CACHE_HOME", ""))
    cache = (home if home.is_absolute() else Path.home() / ".cache") / "wktriage"
    return cache if _writable(cache) else private_temporary()


def private_temporary() -> Path:
    """Return the private directory ``$TMPDIR/wktriage-<uid>``, and create it if necessary.

    Raises UsageError if the path is a symbolic link or belongs to another user.
    """
    folder = Path(tempfile.gettempdir()) / f"wktriage-{os.getuid()}"
    folder.mkdir(mode=0o700, exist_ok=True)
    if folder.is_symlink() or folder.stat().st_uid != os.getuid():
        raise UsageError(f"{folder} belongs to another user: remove it, or set TMPDIR")
    return folder


def _writable(path: Path) -> bool:
    """Return whether this user can write to the directory or create it."""
    return os.access(next(p for p in (path, *path.parents) if p.exists()), os.W_OK | os.X_OK)


def ensure_home_and_user() -> None:
    """Set fallback values for HOME and USER if the current user id has no system account.

    This situation occurs, for example, in a container that was started with ``docker run -u
    12345``.
    """
    for name, find, value in (("HOME", Path.home, "/"), ("USER", getpass.getuser, os.getuid())):
        try:
            find()
        except (KeyError, OSError, RuntimeError):
            os.environ[name] = str(value)

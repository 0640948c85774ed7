"""Small git repositories."""

from __future__ import annotations

import subprocess
from pathlib import Path


def git(root: Path, *words: str) -> str:
    """Run git in a directory; return what it printed."""
    identity = ("-c", "user.name=x", "-c", "user.email=x@example.org")
    done = subprocess.run(
        ["git", "-C", str(root), *identity, *words], check=True, capture_output=True, text=True
    )
    return done.stdout.strip()


def commit(root: Path, tag: str, **files: str) -> str:
    """Commit these texts under a tag, in a new repository if there is none; return the commit.

    A file is named like its argument, with a dot in place of the last underscore.
    """
    if not root.exists():
        root.mkdir()
        git(root, "init", "-q", "--template=", "-b", "main")
    for name, text in files.items():
        (root / ".".join(name.rsplit("_", 1))).write_text(text)
    git(root, "add", "-A")
    git(root, "commit", "-q", "--allow-empty", "-m", tag)
    git(root, "tag", tag)
    return git(root, "rev-parse", "HEAD")

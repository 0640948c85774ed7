"""Builds a WuKongIM commit by running the user's build command.

The build runs in a temporary git worktree, so the user's checkout is not modified. The result is
cached and reused for the same commit and command.
"""

from __future__ import annotations

import contextlib
import os
import secrets
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace

from wktriage.core import cleanup, git, private_files, user_environment, versions
from wktriage.core.errors import UsageError
from wktriage.core.terminal import visible
from wktriage.redaction import redact_output
from wktriage.request.code import COMMAND, COUNTER_FLAGS, Code
from wktriage.stack.driver import Driver

TIMEOUT_SECONDS = 1800
"""Time limit in seconds, the same as for images that the compose driver builds."""

OUTPUT = "output.txt"
KEPT_BYTES = 256 << 10
"""Bytes of a command's output to keep, from its end, so that it can't fill the disk."""

_SHOWN_BYTES = 300


class BuildError(UsageError):
    """Raised when a WuKongIM commit cannot be built.

    ``commit`` is the commit hash, and ``output`` is the last part of the build command's output.
    """

    def __init__(self, text: str, commit: str, output: bytes) -> None:
        """Store the error message, the hash of the failed commit and the build output."""
        super().__init__(text)
        self.commit = commit
        self.output = output


def is_built(code: Code, driver: Driver) -> bool:
    """Return whether a cached build of ``code`` exists and the driver can run it."""
    return Path(code.directory).is_dir() and driver.unbuilt(code) is None


def build(
    code: Code,
    driver: Driver,
    say: Callable[[str], None] = lambda _: None,
    seconds: float = TIMEOUT_SECONDS,
) -> bytes:
    """Build a WuKongIM commit, or reuse the cached build if one exists.

    The user's build command runs with ``sh -c`` in a temporary git worktree. It receives the
    environment variables ``WK_BUILD_REF``, ``WK_BUILD_COMMIT``, ``WK_BUILD_WORKTREE``,
    ``WK_BUILD_IMAGE`` and ``WK_BUILD_DIRECTORY``. If ``code.counters`` is true, Go's coverage flags
    are added to ``GOFLAGS``.

    Args:
        code: The commit and the build command.
        driver: The driver that will run the build.
        say: A callback for progress messages.
        seconds: The timeout for the build command.

    Returns:
        The last part of the command's output, with secrets redacted.

    Raises:
        BuildError: The command failed, timed out, or did not produce the required image or files.
    """
    final = Path(code.directory)
    if is_built(code, driver):
        return private_files.read(final / OUTPUT, KEPT_BYTES) or b""
    say(f"building {code.name}")
    private_files.directory(final.parent)
    # Renamed once it is complete, so that nobody uses an unfinished build.
    fresh = final.with_name(f".{final.name}.{secrets.token_hex(8)}")
    private_files.directory(fresh)
    start = time.monotonic()
    with cleanup.afterwards('rm -rf "$1"', fresh):
        # Images run as another user, who must be able to read this.
        with (
            private_files.umask(0o022),
            git.worktree(Path(code.repository), code.commit) as worktree,
        ):
            if versions.is_v2(worktree):
                raise BuildError(f"{code.name} {versions.V2}", code.commit, b"")
            problem, output = _run(code, worktree, fresh, seconds)
        missing = None if problem else driver.unbuilt(replace(code, directory=str(fresh)))
        if missing is not None:
            problem = f"succeeded, but {missing}"
        if problem is not None:
            last = " ".join(output.decode("utf-8", "replace").split())[-_SHOWN_BYTES:]
            says = f". Its last output: {visible(last)}" if last else ", without any output"
            kept = final.with_name(f"{final.name}.failed.txt")
            private_files.write(kept, output)
            raise BuildError(
                f"{code.name} is not built: {COMMAND} {problem}{says} (full output: {kept})",
                code.commit,
                output,
            )
        private_files.write(fresh / OUTPUT, output)
        shutil.rmtree(final, ignore_errors=True)
        with contextlib.suppress(OSError):  # another process has built it meanwhile
            fresh.rename(final)
    say(f"built in {time.monotonic() - start:.0f} s")
    return output


def _run(code: Code, worktree: Path, directory: Path, seconds: float) -> tuple[str | None, bytes]:
    """Run the command; return why it failed (None if it did not), and its redacted output."""
    environment = {
        "WK_BUILD_REF": code.ref,
        "WK_BUILD_COMMIT": code.commit,
        "WK_BUILD_WORKTREE": str(worktree),
        "WK_BUILD_IMAGE": code.image,
        "WK_BUILD_DIRECTORY": str(directory),
    }
    if code.counters:
        flags = user_environment.original().get("GOFLAGS", "")
        environment["GOFLAGS"] = f"{flags} {COUNTER_FLAGS}".strip()
    # A file without a name, since the output may contain secrets.
    with (
        tempfile.TemporaryFile() as output,
        subprocess.Popen(
            ["tail", "-c", str(KEPT_BYTES)], stdin=subprocess.PIPE, stdout=output
        ) as tail,
    ):
        try:
            with cleanup.process_group() as group:
                status = subprocess.call(
                    ["/bin/sh", "-c", code.command],
                    cwd=worktree,
                    env={**user_environment.original(), **environment},
                    stdin=subprocess.DEVNULL,
                    stdout=tail.stdin,
                    stderr=subprocess.STDOUT,
                    process_group=group,
                    timeout=seconds,
                )
            problem = f"ended with exit code {status}" if status else None
        except subprocess.TimeoutExpired:
            problem = f"took longer than {seconds:g} s"
        # A daemon started by the build may keep the pipe open.
        with contextlib.suppress(subprocess.TimeoutExpired):
            tail.communicate(timeout=10)
        tail.kill()
        output.seek(0)
        return problem, redact_output(output.read(), code.command, os.environ)

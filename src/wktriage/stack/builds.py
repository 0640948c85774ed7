"""Builds a git ref with the user's command, in a git worktree.

The user's checkout is not touched. The same commit and command are built only once.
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
    """A ref could not be built. Has its commit and the end of the command's output."""

    def __init__(self, text: str, commit: str, output: bytes) -> None:
        """Take the message, the commit and the output."""
        super().__init__(text)
        self.commit = commit
        self.output = output


def there(code: Code, driver: Driver) -> bool:
    """Return whether the ref is built already."""
    return Path(code.directory).is_dir() and driver.unbuilt(code) is None


def build(
    code: Code,
    driver: Driver,
    say: Callable[[str], None] = lambda _: None,
    seconds: float = TIMEOUT_SECONDS,
) -> bytes:
    """Build the ref, unless it is built already. Return the end of the redacted output.

    The command is run by ``sh -c`` in the worktree, for at most ``seconds``. Its environment has
    ``WK_BUILD_REF``, ``WK_BUILD_COMMIT``, ``WK_BUILD_WORKTREE``, ``WK_BUILD_IMAGE`` and
    ``WK_BUILD_DIRECTORY``; ``GOFLAGS`` asks for counters, if they are wanted. Raises BuildError
    when it fails, takes too long, or doesn't produce what the driver needs.
    """
    final = Path(code.directory)
    if there(code, driver):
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

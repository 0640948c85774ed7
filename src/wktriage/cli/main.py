"""The entry point of ``wktriage``, which turns exceptions into short messages and exit codes."""

from __future__ import annotations

import errno
import io
import os
import sys
import traceback
from pathlib import Path
from typing import NoReturn

import click

from wktriage import __version__
from wktriage.cli.commands import COMMANDS, Sections
from wktriage.cli.output import say
from wktriage.core.commands import runnable
from wktriage.core.errors import InfraError, TriageError, UsageError
from wktriage.core.garbage import collect_rarely
from wktriage.core.paths import ensure_home_and_user

DEBUG = "WKTRIAGE_DEBUG"
"""The environment variable that enables tracebacks."""


@click.group(
    cls=Sections, commands=COMMANDS, context_settings={"help_option_names": ["-h", "--help"]}
)
@click.version_option(__version__, prog_name="wktriage")
def group() -> None:
    """Find out why a WuKongIM cluster is slow, times out or loses messages.

    \b
    Exit codes:
      0  The cluster is healthy.
      2  An argument is invalid, or a requirement is not met.
      3  A problem was found.
      4  The result is inconclusive.
      5  The baseline run failed, or the cluster or the load did not start.
      6  Docker, a remote host or this machine reported an error.
    """


def unexpected(exc: Exception) -> str:
    """Return the error message to show for an unexpected exception.

    If the disk is full, the message asks the user to free some space. Any other exception is
    reported as a bug. If the environment variable WKTRIAGE_DEBUG is set, the full traceback is
    returned instead.
    """
    if os.environ.get(DEBUG):
        return "".join(traceback.format_exception(exc))
    if isinstance(exc, OSError) and exc.errno in (errno.ENOSPC, errno.EDQUOT):
        return f"can't write {exc.filename or 'a file'}: {exc.strerror}. Free some space"
    last = traceback.extract_tb(exc.__traceback__)[-1:]
    where = f" in {Path(last[0].filename).name}:{last[0].lineno}" if last else ""
    reason = " ".join(str(exc).split())[:200]
    return (
        f"unexpected {type(exc).__name__}{where}{': ' if reason else ''}{reason}. This is a bug "
        f"in wktriage. Run the command again with {DEBUG}=1 and report the output (see "
        "SECURITY.md)."
    )


def main(command: click.Command = group, name: str = "wktriage") -> NoReturn:
    """Run a Click command, and exit the process with the command's exit code.

    Errors are printed to standard error as short messages. Set WKTRIAGE_DEBUG to see the traceback
    of an unexpected exception.
    """
    ensure_home_and_user()
    collect_rarely()
    try:
        code = command.main(prog_name=name, standalone_mode=False)
    except click.exceptions.Abort:
        say("interrupted", err=True)
        sys.exit(130)
    except click.ClickException as exc:
        message = io.StringIO()
        exc.show(file=message)
        say(message.getvalue(), err=True, nl=False)
        sys.exit(UsageError.exit_code)
    except TriageError as exc:
        say(f"{name}: {runnable(str(exc))}", err=True)
        sys.exit(exc.exit_code)
    except Exception as exc:  # noqa: BLE001 (last resort)
        say(f"{name}: {unexpected(exc)}", err=True)
        sys.exit(InfraError.exit_code)
    sys.exit(code if isinstance(code, int) else 0)

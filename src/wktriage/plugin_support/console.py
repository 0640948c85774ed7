"""Formats elapsed times, task failures and temporary status lines for the terminal."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from typing import Any

from wktriage.core.commands import options, runnable
from wktriage.core.terminal import visible
from wktriage.redaction import redact_text
from wktriage.report.text import terminal_output

#: Keys of a task's result that may explain a failure, in the order to show them.
CAUSE_KEYS = (
    "msg",
    "reason",
    "rc",
    "status",
    "cmd",
    "stderr",
    "module_stderr",
    "stdout",
    "module_stdout",
    "results_file",
    "path",
    "errors",
    "argument_errors",
)


def is_plain(stream_is_tty: bool, env: Mapping[str, str] = os.environ) -> bool:
    """Return whether to print plain lines instead of updating a status line in place.

    Plain output is used in CI, on a dumb terminal, and when the output is not a terminal. You can
    also force it by setting ``WKTRIAGE_PLAIN=1``.
    """
    asked = env.get("WKTRIAGE_PLAIN") == "1" or env.get("TERM") == "dumb"
    return asked or bool(env.get("CI")) or not stream_is_tty


def elapsed(seconds: float) -> str:
    """Format a duration as ``m:ss``, or as ``h:mm:ss`` if it is an hour or longer."""
    whole = max(0, int(seconds))
    hours, rest = divmod(whole, 3600)
    minutes, secs = divmod(rest, 60)
    return f"{hours}:{minutes:02d}:{secs:02d}" if hours else f"{minutes}:{secs:02d}"


def cause_lines(result: Mapping[str, Any]) -> list[str]:
    """Return the lines of a task result that explain its failure.

    Secrets are redacted, because CI logs are often widely readable.
    """
    lines: list[str] = []
    for key in CAUSE_KEYS:
        value = result.get(key)
        if value is None or value in ("", [], {}) or (key, value) == ("rc", 0):
            continue
        text = " ".join(map(str, value)) if isinstance(value, list | tuple) else str(value)
        first, *rest = visible(runnable(redact_text(text))).strip("\n").splitlines() or [""]
        if rest:
            lines += [f"{key}:", *(f"  {line}" for line in (first, *rest))]
        else:
            lines.append(f"{key}: {first}")
    return lines or ["The task gave no reason. Run the command again with -vvv."]


def variable_options(**variables: object) -> dict[str, str]:
    """Map each variable name to the shell-quoted command-line option that sets its value.

    Variables with an empty or false value are omitted.
    """
    return {name: options(**{name: value}) for name, value in variables.items() if value}


def message(result: Mapping[str, Any]) -> str:
    """Return the ``msg`` field of an Ansible task result with any secrets redacted."""
    return runnable(redact_text(str(result.get("msg"))))


def width() -> int:
    """Return the line width for wrapping text, which is never wider than the terminal."""
    return min(terminal_output.WIDTH, shutil.get_terminal_size((terminal_output.WIDTH, 24)).columns)


def live(text: str, width: int) -> str:
    """Format ``text`` as a temporary status line that the next terminal output overwrites.

    The text is truncated to fit a terminal that is ``width`` columns wide. An empty string clears
    the line.
    """
    return f"\r\x1b[K{text[: max(0, width - 1)]}\r"

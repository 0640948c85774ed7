"""Formats terminal output: elapsed times, causes of failures, the verdict, live lines."""

from __future__ import annotations

import os
import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from wktriage.bundle.redaction import redact_text
from wktriage.core.commands import options, runnable
from wktriage.core.paths import runs_dir
from wktriage.core.tables import TABLE
from wktriage.core.terminal import visible
from wktriage.diagnosis.document import Verdict
from wktriage.report import verdict_text

LABEL_WIDTH = 11
_NEXT = "Command of the next step:"
_EXTEND = re.compile(r"wktriage experiment (?:-e extend=|--extend )[\w.-]*\w")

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
    """Return whether to print plain lines: without a terminal, in CI, or with WKTRIAGE_PLAIN=1.

    ``WKTRIAGE_PLAIN=1`` is for callers that run us in a pseudo-terminal but don't have one.
    """
    asked = env.get("WKTRIAGE_PLAIN") == "1" or env.get("TERM") == "dumb"
    return asked or bool(env.get("CI")) or not stream_is_tty


def elapsed(seconds: float) -> str:
    """Format a duration in seconds as ``m:ss`` (``h:mm:ss`` from one hour on)."""
    whole = max(0, int(seconds))
    hours, rest = divmod(whole, 3600)
    minutes, secs = divmod(rest, 60)
    return f"{hours}:{minutes:02d}:{secs:02d}" if hours else f"{minutes}:{secs:02d}"


def cause_lines(result: Mapping[str, Any]) -> list[str]:
    """Return all that a task's result says about a failure, without secrets.

    Many people may be able to read the output of a CI job.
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
    return lines or ["the task gave no reason: run it again with -vvv"]


def verdict_lines(
    verdict: Verdict, width: int = 100, source: Sequence[tuple[str, str]] = ()
) -> list[str]:
    """Return a verdict as labelled lines of at most ``width`` columns (at least 40).

    Control characters are made visible, since texts in verdict.json may come from evidence.
    """
    return labelled(verdict_text.rows(verdict, source), width)


def labelled(rows: Iterable[Sequence[str | None]], width: int = 100) -> list[str]:
    """Return pairs of label and text as lines of at most ``width`` columns (at least 40).

    A text without a label is not indented.
    """
    lines: list[str] = []
    for label, text in rows:
        if label == TABLE:
            lines.append("  " + visible(text or "").replace("\n", " "))
            continue
        lines += textwrap.wrap(
            visible(runnable(text or "")).replace("\n", " "),
            max(40, width),
            initial_indent="" if label is None else f"{label:<{LABEL_WIDTH}}",
            subsequent_indent="" if label is None else " " * LABEL_WIDTH,
            break_on_hyphens=False,
            break_long_words=label != "comment",  # a path, to be copied
        )
    return lines


def variable_options(**variables: object) -> dict[str, str]:
    """Return the ``-e`` option of each variable that has a value, quoted for a shell."""
    return {name: options(**{name: value}) for name, value in variables.items() if value}


def checkout_options(verdict: Verdict, checkout: Path | str | None) -> dict[str, str] | None:
    """Return the options to repeat a recorded run on a checkout; None if that is not enough."""
    command = verdict["next_experiment"]["command"] or ""
    enough = checkout and "wukongim_checkout=" in command
    return variable_options(wukongim_checkout=checkout) if enough else None


def command_lines(
    verdict: Verdict, stack: Mapping[str, str] | None = None, run: Path | None = None
) -> list[str]:
    """Return the commands of the next step, each on its own line for copying; empty without one.

    ``stack`` has the options for the user's cluster by variable, if they are known. ``run`` is the
    directory or archive that was judged.
    """
    elsewhere = run is not None and run.absolute() != runs_dir() / verdict["bundle"]
    step = verdict_text.next_step(verdict, stack, run if elsewhere else None)
    if step.command is None:
        return []
    lines = [_NEXT, _to_copy(step.command)]
    if step.experiment:
        lines += ["To test it with repeated runs:", _to_copy(step.experiment)]
    return [*lines, step.note] if step.note else lines


def extension_lines(rows: Iterable[Sequence[str]], stack: Mapping[str, str]) -> list[str]:
    """Return the whole command for more runs, if the outcome of an experiment proposes them."""
    proposed = _EXTEND.search(" ".join(text for _, text in rows))
    kept = [option for name, option in stack.items() if name != "code"]
    return [_NEXT, _to_copy(" ".join([proposed[0], *kept]))] if proposed else []


def _to_copy(command: str) -> str:
    return "  " + visible(runnable(command)).replace("\n", " ")


def box(lines: Iterable[str], title: str, width: int = 100) -> list[str]:
    """Draw a frame of ``width`` inner columns around the lines."""
    top = f"╭─ {title} " + "─" * max(0, width - len(title) - 1) + "╮"
    return [top, *(f"│ {line:<{width}} │" for line in lines), "╰" + "─" * (width + 2) + "╯"]


def live(text: str, width: int) -> str:
    """Return the escape sequence that shows ``text`` on a line that the next output overwrites.

    ``width`` is the number of columns of the terminal. An empty text clears the line.
    """
    return f"\r\x1b[K{text[: max(0, width - 1)]}\r"

"""Arguments and options shared by several commands."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import click
from click.shell_completion import CompletionItem

from wktriage.cli.output import say
from wktriage.core import budget
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.core.paths import runs_dirs, work_dir
from wktriage.core.times import parse_time
from wktriage.importers.archive import STDIN, open_input
from wktriage.incidents.run_names import LATEST, by_name, run_path


def _complete_run_name(_context: Any, _parameter: Any, typed: str) -> list[CompletionItem]:
    """Return shell completions: names of runs and incidents, or files if none matches."""
    ids = sorted(by_name(runs_dirs()), reverse=True)
    matches = [CompletionItem(name) for name in ids if name.startswith(typed)]
    return matches or [CompletionItem(typed, type="file")]


def directory(value: str) -> Path:
    """Convert the value of a directory option to a path.

    An empty string is rejected, because it would silently select the current directory.
    """
    if not value:
        raise click.BadParameter("must not be empty")
    return Path(value)


def moment(value: str) -> float:
    """Convert the value of a time option to a Unix timestamp.

    The value is either a time such as ``2026-12-24T14:30:00Z``, or a duration such as ``20m``,
    which means 20 minutes ago.
    """
    ago = parse_duration(value.removesuffix(" ago"))
    found = parse_time(value) if ago is None else time.time() - ago
    if found is None:
        raise click.BadParameter(
            f"{value!r} is invalid. It must be a time such as 2026-12-24T14:30:00Z, or 20m for 20 "
            "minutes ago."
        )
    return found


def evidence_path(name: str) -> Path:
    """Convert a command-line argument to the path of the evidence to analyze.

    The argument can be a run name, a path, or ``-`` for standard input. Raises UsageError if the
    argument matches nothing or is ambiguous.
    """
    return STDIN if name == "-" else run_path(name)


def budget_options(seconds: float = budget.SECONDS) -> Callable[[Any], Any]:
    """Return a decorator that adds ``--budget-seconds`` and ``--budget-mb`` to a command.

    The options limit CPU time and memory, and :func:`within_budget` enforces the limits.
    ``seconds`` is the default limit for CPU time.
    """

    def keep(context: click.Context, parameter: click.Parameter, value: float) -> None:
        context.meta[str(parameter.name)] = value

    option = partial(click.option, show_default=True, expose_value=False, callback=keep)
    cpu = option(
        "--budget-seconds",
        type=click.FloatRange(min=1),
        default=seconds,
        help="Maximum CPU time for processing the evidence, in seconds.",
    )
    memory = option(
        "--budget-mb",
        type=click.FloatRange(min=10),
        default=budget.MEGABYTES,
        help="Maximum memory for processing the evidence, in megabytes.",
    )
    return lambda command: cpu(memory(command))


def within_budget() -> AbstractContextManager[None]:
    """Return a context manager that enforces the current command's CPU and memory limits.

    The command must be decorated with :func:`budget_options`.
    """
    given = click.get_current_context().meta
    return budget.enforced(budget.Budget(given["budget_seconds"], given["budget_mb"]))


@contextmanager
def bundle_of(paths: Sequence[Path], runs_dir: Path | None = None) -> Iterator[Path]:
    """Open the given files or directories as one bundle, and yield the bundle's directory.

    If ``paths`` is empty, the latest run is opened. The command's CPU and memory limits apply while
    the bundle is being opened and throughout the ``with`` block.
    """
    given = paths or [run_path(LATEST)]
    with within_budget(), open_input(given, runs_dir, partial(say, err=True)) as root:
        yield root


@contextmanager
def reference_bundle(path: Path) -> Iterator[Path]:
    """Open the run that the user passed to ``--reference``, and yield its bundle directory.

    Raises UsageError if the run cannot be opened.
    """
    with ExitStack() as stack:
        try:
            root = stack.enter_context(open_input([path], say=partial(say, err=True)))
        except UsageError as error:
            raise UsageError(f"{path} can't be the reference: {error}") from error
        yield root


RUN = partial(click.argument, "bundle", type=run_path, shell_complete=_complete_run_name)
BUNDLE = RUN(metavar="[BUNDLE]", default=LATEST)
EVIDENCE = RUN(metavar="[BUNDLE | FILE...]", nargs=-1, type=evidence_path)
PATH = click.Path(path_type=Path)
DIRECTORY = click.Path(exists=True, file_okay=False, path_type=Path)
CASES = partial(
    click.option,
    "--cases-dir",
    help="The directory in which cases are stored. Default: cases/.",
    callback=lambda _context, _parameter, named: named or work_dir() / "cases",
)
JSON = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")

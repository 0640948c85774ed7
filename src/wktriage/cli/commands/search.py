"""Builds a command for each search (such as ``bisect``), and defines ``runs reproduce``."""

from __future__ import annotations

from pathlib import Path

import click
import msgspec

from wktriage import searches
from wktriage.cli.arguments import BUNDLE
from wktriage.cli.playbooks import (
    AS_JSON,
    playbook_command,
    run_options,
    run_to_answer,
    variable_option,
)
from wktriage.request.options import RunOptions
from wktriage.run.reproduce import Options


def command_of(name: str) -> click.Command:
    """Build the Click command for the named search, such as "bisect"."""
    search = searches.named(name)

    def run(**options: list[str]) -> int:
        return run_to_answer(f"playbooks/{search.PLAYBOOK}", options)

    run.__name__, run.__doc__ = name, search.__doc__
    return playbook_command(*_options(search.OPTIONS), AS_JSON)(run)


def _options(declared: type[RunOptions]) -> list[click.Option]:
    """Return the options of a search, followed by the run options that it accepts."""
    fields = msgspec.json.schema(declared)["$defs"][declared.__name__]["properties"]
    own = []
    for name in declared.names():
        field = fields[name]
        default = f" Default: {field['default']}." if field.get("default") else ""
        choices = next((f["enum"] for f in (field, *field.get("anyOf", ())) if "enum" in f), None)
        own.append(
            variable_option(
                name,
                help=field.get("description", "") + default,
                type=choices and click.Choice(choices),
                is_flag=field.get("type") == "boolean" or None,
            )
        )
    return [*own, *run_options(declared.run_names())]


@playbook_command(*run_options(Options.run_names()))
@BUNDLE
def reproduce(bundle: Path, **options: list[str]) -> int:
    """Repeat an earlier run and compare the results.

    The new run uses the same workload and node settings. The options control where and how the
    cluster runs.

    BUNDLE is a directory, a tar archive, a run id, an incident name or "latest" (the default).

    \b
    Exit codes:
      0  Both runs have the same verdict and cause.
      3  The verdict or the cause is different.
      4  The runs cannot be compared.
    """
    where = str(bundle.expanduser().absolute())
    return run_to_answer("playbooks/reproduce.yml", options, bundle=where)

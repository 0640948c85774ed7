"""``wktriage incidents``: list, show and unpack recorded incidents."""

from __future__ import annotations

import json
from pathlib import Path

import click

from wktriage.cli.arguments import JSON
from wktriage.cli.output import say
from wktriage.core.commands import runnable
from wktriage.core.paths import INSTALLED, PROJECT, cache_dir
from wktriage.core.tables import aligned
from wktriage.diagnosis.text import counted
from wktriage.importers.archive import unpack_bundle
from wktriage.incidents import library

INCIDENTS = PROJECT / "incidents"


def _ids(_context: click.Context, _parameter: click.Parameter, typed: str) -> list[str]:
    names = [incident.bundle for incident in library.list_incidents(INCIDENTS)]
    return [name for name in names if name.startswith(typed)]


_ID = click.argument("incident_id", metavar="ID", shell_complete=_ids)


@click.group("incidents", invoke_without_command=True)
@JSON
@click.pass_context
def incidents_group(context: click.Context, *, as_json: bool) -> None:
    """List, show or unpack recorded incidents."""
    if context.invoked_subcommand is not None:
        return
    known = library.list_incidents(INCIDENTS)
    if as_json:
        for incident in known:
            say(json.dumps(incident.as_label().as_dict(), ensure_ascii=False))
        return
    rows = []
    for incident in known:
        size = incident.archive.stat().st_size // 1024 if incident.archive.is_file() else 0
        mark = "*" if incident.bundle == library.DEFAULT else " "
        name = f"{mark} {incident.bundle}"
        rows.append([name, incident.label, incident.scenario, f"{size} KiB", incident.title])
    say("\n".join(aligned(rows, right=(3,))))
    say(
        f"{counted(len(known), 'incident')}; * is the default. "
        + runnable(f"To replay it: wktriage triage -i replay --incident {library.DEFAULT}")
    )
    if INSTALLED:
        say("The source repository of wktriage contains more incidents.")


@incidents_group.command("show")
@_ID
def show_command(incident_id: str) -> None:
    """Show what happened in an incident and which workload was running."""
    incident = library.find_incident(INCIDENTS, incident_id)
    recording = library.recorded(library.unpacked(incident, cache_dir() / "incidents"))
    workload = " ".join(f"{key}={value}" for key, value in recording.workload.items())
    rows = {
        "title": incident.title,
        "what happened": incident.fault,
        "checked": "; ".join(incident.checks) or "nothing",
        "class": " or ".join([incident.label, *incident.also_ok]),
        "nodes": ", ".join(incident.nodes) or "no single node",
        "recorded on": incident.recorded_on or "unknown",
        "baseline": incident.baseline or "none",
        "scenario": f"{recording.scenario} ({recording.mode}), window of {recording.duration_s} s",
        "workload": workload or "unknown",
        "node_env": json.dumps(recording.node_env) if recording.node_env else "none",
        "layout": "plain" if recording.plain else "full",
    }
    say("\n".join(aligned([[f"{label}:", text] for label, text in rows.items()])))


@incidents_group.command("unpack")
@_ID
@click.argument("target", type=click.Path(path_type=Path))
def unpack_command(incident_id: str, target: Path) -> None:
    """Unpack an incident's bundle into a new directory TARGET."""
    unpack_bundle(library.find_incident(INCIDENTS, incident_id).archive, target)
    say(str(target))

"""Validates the project's data files, so that mistakes are reported before a run starts."""

from __future__ import annotations

from pathlib import Path

from wktriage.core.declarations import shown
from wktriage.core.paths import PROJECT
from wktriage.diagnosis import predicates, signals
from wktriage.diagnosis.decision import causes
from wktriage.incidents import library
from wktriage.request import knobs, scenarios


def check_project_data(
    project: Path = PROJECT, knobs_dir: Path = knobs.DIRECTORY, causes_dir: Path = causes.DIRECTORY
) -> None:
    """Validate all scenarios, knobs, causes and incident labels by loading them.

    The first mistake raises a UsageError that says where the mistake is. The files of the fault lab
    are validated separately by ``lab.faults.check_all``.
    """
    catalogue = signals.catalogue()
    for name in scenarios.names(project / "scenarios"):
        scenario = scenarios.load(name, project / "scenarios")
        where = f"{shown(project / 'scenarios' / f'{name}.yml')}: at /success"
        predicates.parse(scenario.success, where, catalogue)
    knobs.load(knobs_dir)
    knobs.hypotheses(knobs_dir)
    causes.load(causes_dir)
    library.list_incidents(project / "incidents")

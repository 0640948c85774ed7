"""The command line of the fault lab: injects faults into runs on your stack, and labels them."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import random
import re
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any, get_args

import click

from tools.lab import actions, containers, faults, labelling, processes
from tools.lab.actions import LoadKind
from tools.lab.injector import Injector
from wktriage.bundle.layout import MANIFEST
from wktriage.cli.ansible import run_playbook
from wktriage.cli.main import main
from wktriage.cli.output import say
from wktriage.cli.playbooks import INVENTORY
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.paths import work_dir
from wktriage.core.tables import aligned
from wktriage.plugin_support.extra_vars import read
from wktriage.request.request import new_bundle_id
from wktriage.request.workload import KEYS
from wktriage.run.record import RunPaths

# 200 users at 50 msg/s don't overload a small host, so the fault is the only problem.
DEFAULT_RUN: dict[str, Any] = {
    "scenario": "custom",
    "users": 200,
    "person_channels": 100,
    "group_channels": 100,
    "group_members": 10,
    "rate": "0.25/s",
    "concurrency": 128,
    "connect_rate": 100,
    "duration": 45,
    "profile_seconds": 5,
}
HEAL_MARGIN_S = 4.0
DRAWN_SCENARIOS = (
    "custom",
    "smoke-default",
    "sampled-correctness",
    "person-hotpath",
    "group-fanout",
)
"""A workload that is healthy on a small host. Faults may set their own."""
STRENGTH_SPREAD = 1.5
"""Random strengths are between a parameter's default divided by this and multiplied by this."""


@click.group()
def lab() -> None:
    """Inject declared faults into runs on your own stack, and label what happened."""


@lab.command("list")
def list_faults() -> None:
    """List the faults."""
    rows = []
    for name in faults.names():
        fault = faults.load(name)
        parameters = "".join(f"  [{k}={v}]" for k, v in sorted(fault.parameters.items()))
        rows.append([name, fault.targets, fault.purpose + parameters])
    for line in aligned(rows):
        say(line)


@lab.command("draw")
@click.option("--seed", type=int, required=True)
@click.option("--count", type=int, default=20, show_default=True)
def draw(seed: int, count: int) -> None:
    """Print commands for random runs, which vary fault, node, strength and scenario."""
    for command in drawn(seed, count):
        say(command)


@lab.command("run")
@click.argument("name", metavar="FAULT")
@click.option("-e", "--extra-vars", "extra", multiple=True, help="Extra vars of the run.")
@INVENTORY
@click.option("--set", "settings", multiple=True, metavar="KEY=VALUE", help="Fault parameters.")
@click.option("--node", help="The node to hit. Default: chosen by the seed.")
@click.option("--seed", type=int, default=0, show_default=True)
@click.option(
    "--beside",
    type=click.Choice(get_args(LoadKind)),
    help="Load this machine with other processes during the fault.",
)
@click.option("--id", "identity", help="Store the run as an incident under this id.")
@click.option(
    "--incidents",
    "store",
    type=click.Path(path_type=Path),
    default=work_dir() / "incidents",
    help="Where incidents are stored.",
)
@click.option("--baseline", help="The incident that is this one's recorded baseline.")
def run(
    name: str,
    extra: tuple[str, ...],
    inventory: list[str],
    settings: tuple[str, ...],
    node: str | None,
    seed: int,
    beside: LoadKind | None,
    identity: str | None,
    store: Path,
    baseline: str | None,
) -> None:
    """Inject FAULT during a triage, and print what happened and the verdict."""
    fault = faults.load(name, read(settings))
    if not inventory:
        # Other hosts report missing tools themselves.
        actions.require_tools(fault.inject)
    parameters = run_parameters(fault.run, read(extra))
    if not inventory and fault.volume_mb is not None and "data_root" in parameters:
        mounted = Path(str(parameters["data_root"])).expanduser().parent
        if not os.path.ismount(mounted):
            raise UsageError(
                f"{name} creates its own volume for the data: leave data_root out (or set it to a "
                f"directory directly in a volume that you mounted, which {mounted} is not)"
            )
    parameters["lab_fault"] = name
    parameters["bundle_id"] = bundle_id = new_bundle_id(f"lab-{name}")
    paths = RunPaths(_runs_dir(parameters), bundle_id)
    hold_s = hold_seconds(parameters)
    ask = partial(processes.run_on_host, inventory) if inventory else None
    inject = partial(
        Injector, topology_file=paths.topology_file, hold_s=hold_s, node=node, seed=seed, ask=ask
    )
    injector = inject(fault)
    load = inject(faults.foreign_load(beside)) if beside else None
    with contextlib.ExitStack() as undo:
        # On other machines, data_root must already be on its own volume.
        if fault.volume_mb is not None and "data_root" not in parameters:
            volume = containers.volume(_runs_dir(parameters) / ".lab", fault.volume_mb)
            parameters["data_root"] = str(undo.enter_context(volume) / "data")
        for each in filter(None, (load, injector)):
            each.start()
            undo.callback(each.end)
        given = json.dumps({**parameters, "fail_on": "never"}, default=str)
        run_playbook("triage.yml", [*inventory, "-e", given])
    if not (paths.bundle / MANIFEST).exists():
        raise InfraError(f"the run created no bundle in {paths.bundle}: see its output")
    if load:
        injector.record.add_load(str(beside), load.record)
    labelled = labelling.label_run(
        fault, injector.record, paths.bundle, load.fault if load else None
    )
    say(json.dumps(labelled.summary(), sort_keys=True))
    labelled.usable_label()
    if identity is not None:
        say(f"stored as {labelled.store(identity, store, baseline)}")


def _runs_dir(parameters: Mapping[str, Any]) -> Path:
    return Path.cwd() / Path(str(parameters.get("runs_dir", work_dir() / "runs"))).expanduser()


def run_parameters(of_fault: Mapping[str, Any], of_caller: Mapping[str, Any]) -> dict[str, Any]:
    """Merge the parameters of defaults, fault and caller. A scenario keeps its own workload."""
    parameters = {**DEFAULT_RUN, **of_fault, **of_caller}
    if parameters["scenario"] != "custom":
        for key in KEYS:
            parameters.pop(key, None)
    return parameters


def hold_seconds(parameters: Mapping[str, Any]) -> float:
    """Return the duration of a fault without ``for_s``: window, profile and a margin."""
    window, profile = parameters["duration"], parameters["profile_seconds"]
    return float(window) + float(profile) + HEAL_MARGIN_S


def drawn(seed: int, count: int) -> Iterator[str]:
    """Yield ``count`` commands with random faults, strengths and scenarios.

    Half of them run with foreign load.
    """
    source = random.Random(seed)
    names = faults.names()
    half = source.sample(range(1, count + 1), count // 2)
    loads = dict(zip(half, itertools.cycle(get_args(LoadKind)), strict=False))
    for number in range(1, count + 1):
        fault = faults.load(source.choice(names))
        words = [
            f".venv/bin/python -m tools.lab run {fault.name}",
            f"--seed {source.randrange(1 << 16)}",
        ]
        if number in loads:
            words.append(f"--beside {loads[number]}")
        for key, value in sorted(fault.parameters.items()):
            factor = STRENGTH_SPREAD ** source.uniform(-1, 1)
            if key == "share":
                factor = min(factor, 0.95 / float(value))
            words.append(f"--set {key}={_scaled(value, factor)}")
        scenario = source.choice(DRAWN_SCENARIOS)
        if not fault.run:
            words.append(f"-e scenario={scenario}")
        words.append(f"--id s{seed}-{number:02d}")
        yield " ".join(words)


def _scaled(value: float | str, factor: float) -> str:
    """Multiply a parameter that is or starts with a number (``6/s``). Integers stay integers."""
    match = re.match(r"(\d+(?:\.\d+)?)(.*)", str(value))
    if match is None:
        return str(value)
    number, unit = match.groups()
    scaled = float(number) * factor
    return (f"{scaled:.3g}" if "." in number else str(max(1, round(scaled)))) + unit


if __name__ == "__main__":
    main(lab, "tools.lab")

"""Hosts, binaries and requests for the processes driver."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from tests.support.stackfakes import render

from wktriage.request.request import Request, StackHost, from_dict
from wktriage.stack import drivers
from wktriage.stack.driver import Site
from wktriage.stack.reports import HostReport

DRIVER = drivers.named("processes")
BENCHMARK = {"wk_benchmark_host": True}


def here(**settings: Any) -> list[StackHost]:
    """This machine alone."""
    return [StackHost("localhost", "127.0.0.1", True, frozenset(), BENCHMARK | settings)]


def remote(nodes: int, *, address: str = "10.0.0.{}") -> list[StackHost]:
    """One node a host, the simulator and foreign load on hosts of their own."""
    hosts = [
        StackHost(f"n{n}", address.format(n), False, frozenset({"wk_stack", "wk_nodes"}), BENCHMARK)
        for n in range(1, nodes + 1)
    ]
    sim = StackHost("sim", "10.0.0.100", False, frozenset({"wk_stack", "wk_sim"}), BENCHMARK)
    load = StackHost("load", "10.0.0.101", False, frozenset({"wk_stack", "wk_load"}))
    return [*hosts, sim, load]


@pytest.fixture
def binaries(tmp_path: Path) -> dict[str, str]:
    files = {}
    for name in ("wukongim", "wkbench"):
        file = tmp_path / name
        file.write_text(f"#!/bin/sh\n# {name}\n")
        file.chmod(0o755)
        files[f"{name}_binary"] = str(file)
    return files


def ask(tmp_path: Path, hosts: list[StackHost], needs_stack: bool = True, **raw: Any) -> Request:
    request = drivers.check_request(
        raw,
        driver="processes",
        benchmark_host=True,
        root=tmp_path,
        needs_stack=needs_stack,
        hosts=hosts,
    )
    return from_dict(json.loads(json.dumps(request.as_dict())))


def recorded(request: Request, work: Path, **given: Any) -> Site:
    """A site with the configuration files that the roles render and record."""
    site = Site(work, **given)
    plan = DRIVER.place(request, site)
    site.config("wk-sim").parent.mkdir(parents=True, exist_ok=True)
    for node in plan["nodes"]:
        text = render("stack", "processes/node.toml.j2", stack_plan=plan, stack_node=node)
        site.config(node["name"]).write_text(text)
    variables = {"stack_plan": plan, "stack_request": request}
    site.config("wk-sim").write_text(render("stack", "processes/dev-sim.yaml.j2", **variables))
    return site


def report(data_bytes: int | None = 0) -> HostReport:
    return HostReport(data_bytes_at_start=data_bytes, python="py3")


@pytest.fixture
def request_here(tmp_path: Path, binaries: dict[str, str]) -> Iterator[Request]:
    for file in binaries.values():
        Path(file).write_text("#!/bin/sh\nexec sleep 60\n")
    yield ask(tmp_path, here(), **binaries)
    DRIVER.remove("wktriage", tmp_path / "runs")

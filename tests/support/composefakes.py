"""The compose driver with its modules and templates, as the role calls them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml
from ansible.modules import wk_compose, wk_inspect
from msgspec import convert
from tests.support.stackfakes import FakeDocker, asks, render
from tests.support.stackfakes import docker as docker

from wktriage.core.versions import QUERY
from wktriage.request.request import Request
from wktriage.stack.compose.driver import DRIVER
from wktriage.stack.driver import Site
from wktriage.stack.reports import HostReport

SIM_ENV = {"WK_SIM_USERS": "40"}


class Stack:
    """Calls driver, modules and templates like the role, whose tasks Molecule covers."""

    def __init__(self, request: Request) -> None:
        self.request, self.work = request, Path(request.runs_dir).parent / "work"
        self.plan = DRIVER.place(request, Site(self.work, sim_env=SIM_ENV))
        self.nodes = [node["name"] for node in self.plan["nodes"]]

    def arguments(self, *services: str) -> dict[str, Any]:
        params = self.request.as_dict() | self.plan | {"files": [], "services": services}
        params["data"] = {
            "root": self.request.data_root,
            "mode": self.request.mode,
            "nodes": [name.removeprefix("wk-") for name in self.nodes],
            "project": self.request.project,
        }
        return params

    def create(self, *templates: str) -> dict[str, Any]:
        arguments, report = self.arguments(*self.nodes, "wk-sim"), {}
        for task in (wk_compose.empty, wk_compose.built):
            report |= task(arguments, check_mode=False).get("report", {})
        inspection = {**DRIVER.inspection(self.request, "localhost"), "query": QUERY}
        report |= wk_inspect.run(inspection, False)["report"]
        inspected = {"localhost": convert(report, HostReport)}
        self.plan = DRIVER.place(self.request, Site(self.work, sim_env=SIM_ENV, reports=inspected))
        arguments["known_programs"] = report["known_programs"]
        report |= wk_compose.created(arguments, check_mode=False)["report"]
        reports = {"localhost": convert(report, HostReport)}
        site = Site(self.work, reports=reports, templates=templates)
        site.config("wk-sim").parent.mkdir(parents=True, exist_ok=True)
        site.config("wk-sim").write_text(self.preset())
        return DRIVER.create(self.request, site)

    def preset(self) -> str:
        variables = {"stack_request": self.request, "stack_plan": self.plan}
        return render("stack", "compose/dev-sim.yaml.j2", **variables)

    def override(self) -> dict[str, Any]:
        variables = {"stack_request": self.request, "stack_plan": self.plan}
        text = render("stack", "compose/override.yml.j2", **variables)
        return dict(yaml.safe_load(text.replace("ports: !override", "only_ports:"))["services"])


def stack(docker: FakeDocker, **given: Any) -> Stack:
    return Stack(asks(docker.checkout, **given))

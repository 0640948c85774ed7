# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that lets the ``stack`` role call the cluster's driver.

The role first uses this plugin to plan where each process runs. After creating the cluster, the
role uses the plugin again to write topology.json and stack.json.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from wktriage.core import private_files
from wktriage.core.declarations import convert
from wktriage.core.json_files import write_object
from wktriage.plugin_support.action_base import REQUEST, TriageAction
from wktriage.plugin_support.answers import published
from wktriage.request.request import plain
from wktriage.run.planning import sim_env
from wktriage.stack import drivers, releases, support
from wktriage.stack.driver import Site
from wktriage.stack.reports import HostReport

STEPS = ("downloaded", "described", "placed", "recorded")
STACK_STATES = ("identified", "created", "started", "absent")


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "required": True, "choices": STEPS + STACK_STATES},
        "work_dir": {"type": "path", "default": ""},
        "hosts": {"type": "list", "elements": "str", "default": ["localhost"]},
        "reports": {"type": "dict", "default": {}},
        "templates": {"type": "list", "elements": "str", "default": []},
        "sources": {"type": "dict", "default": {}},
        "downloads": {"type": "list", "elements": "dict", "default": []},
        "process": {"type": "str"},
        "config": {"type": "str"},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        request, state = self.request, arguments["state"]
        driver = drivers.named(request.driver)
        site = Site(
            work_dir=Path(arguments["work_dir"] or self.paths.work),
            hosts=tuple(arguments["hosts"]),
            sim_env=sim_env(request),
            reports=convert(plain(arguments["reports"]), dict[str, HostReport], "reports"),
            templates=tuple(
                Path(self._find_needle("templates", name)).read_text("utf-8")
                for name in arguments["templates"]
            ),
            sources=plain(arguments["sources"]),
        )
        if state == "downloaded" and request.release:
            for result in plain(arguments["downloads"]):
                releases.check_download(request.release, result)
            return {"changed": False}
        if state == "described":
            detected = driver.detect(request, site)
            if detected is None:
                return {"changed": False}
            for line in support.lines(detected):
                self.say(line)
            support.check_data(detected, site.reports)
            return {"changed": False} | published(answer={"wukongim": detected.as_dict()})
        if state == "placed":
            return {"changed": False, "placement": driver.place(request, site)}
        if state == "recorded":
            process, config = arguments["process"], arguments["config"]
            if not self.dry:
                site.config(process).parent.mkdir(parents=True, exist_ok=True)
                private_files.write(site.config(process), config.encode())
            return {"changed": False, "process": process, "config": config}
        if self.dry:
            return {"changed": state in ("created", "started")}
        if state == "started":
            return {"changed": driver.start(request)}
        if state == "absent":
            return {"changed": driver.remove(request.project, self.paths.runs_dir)}
        site.work_dir.mkdir(parents=True, exist_ok=True)
        create = state == "created"
        stack = driver.create(request, site) if create else driver.identify(request, site)
        stack["cannot_tell"] = list(driver.cannot_tell)
        write_object(site.work_dir / "stack.json", stack)
        measured = stack.get("mode_measured")
        if create and measured not in {None, request.mode}:
            self._display.warning(
                f"You requested mode={request.mode}, but the data on disk makes this run "
                f"{measured}. The bundle records the actual mode."
            )
        return {"changed": create or bool(stack.get("image_built")), "stack": stack}

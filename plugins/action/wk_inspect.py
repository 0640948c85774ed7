# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that inspects the WuKongIM binaries and data on a host.

The driver chooses the files to inspect, and the ``wk_inspect`` module reads them on the host.
"""

from __future__ import annotations

from typing import Any

from wktriage.core import versions
from wktriage.plugin_support.action_base import TriageAction
from wktriage.request.request import from_dict
from wktriage.stack import drivers, releases


class ActionModule(TriageAction):
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        request, host = from_dict(self._task.args["request"]), task_vars["inventory_hostname"]
        asked = drivers.named(request.driver).inspection(request, host)
        if asked is None:
            return {"changed": False, "report": {}}
        result = self.call_module("wk_inspect", {**asked, "query": versions.QUERY}, task_vars)
        if request.release and "report" in result:
            result["download"] = releases.download(request.release, result["report"]["platform"])
        return result

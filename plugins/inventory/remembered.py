# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Inventory plugin that loads the user's saved inventory when ``-i`` is not given."""

from __future__ import annotations

DOCUMENTATION = """
name: remembered
short_description: The inventory that wktriage remembers
author: WuKongIM triage harness authors (@WuKongIM)
description:
  - Has the hosts, groups and variables of the remembered inventory, or else of C(compose).
  - For a release, C(processes) takes the place of C(compose).
  - C(wktriage check --remember -i INVENTORY) changes it.
"""

EXAMPLES = """
plugin: wukongim.triage.remembered
"""

from typing import Any

from ansible.inventory.helpers import sort_groups
from ansible.inventory.manager import InventoryManager
from ansible.plugins.inventory import BaseInventoryPlugin
from ansible.utils.vars import combine_vars
from ansible.vars.plugins import get_vars_from_inventory_sources

from wktriage.core import settings
from wktriage.plugin_support import inventories


class InventoryModule(BaseInventoryPlugin):
    NAME = "wukongim.triage.remembered"

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        sources = [inventories.default()]
        theirs = InventoryManager(loader, sources)
        # Print this now, because the first task of a playbook already connects to the hosts.
        if sources != [settings.inventory()]:
            line = "A release runs as processes on this machine. Use -i to choose other hosts."
            self.display.display(line, stderr=True)
        elif name := settings.load().get(settings.INVENTORY):
            stack = theirs.groups.get("wk_stack")
            hosts = ", ".join(host.name for host in stack.get_hosts()) if stack else "none"
            line = (
                f"Using the remembered inventory {name} (hosts: {hosts}). Use -i to choose another."
            )
            self.display.display(line, stderr=True)
        for group in theirs.groups.values():
            inventory.add_group(group.name)
            for name, value in group.vars.items():
                inventory.set_variable(group.name, name, value)
        for host in theirs.hosts.values():
            inventory.add_host(host.name)
            # Ansible only looks for group_vars and host_vars beside its own sources.
            of_groups, own = (
                get_vars_from_inventory_sources(loader, sources, entities, "task")
                for entities in (sort_groups(host.get_groups()), [host])
            )
            for name, value in combine_vars(combine_vars(of_groups, host.vars), own).items():
                inventory.set_variable(host.name, name, value)
        for group in theirs.groups.values():
            for child in (*group.child_groups, *group.hosts):
                inventory.add_child(group.name, child.name)

"""Plugins are documented, and what runs on hosts needs their Python alone."""

from __future__ import annotations

import ast
import re
import sys
from importlib import import_module
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]


def imports(path: Path) -> set[str]:
    found = set()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            found |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and not node.level:
            found.add(node.module or "")
    return found


DOCUMENTED = sorted(
    {p.stem for p in ROOT.glob("plugins/modules/wk*")}
    | {p.stem for p in ROOT.glob("plugins/action/*.py")} - {"wk_on_host"}
)


def test_every_module_runs_through_an_action_that_ends_with_the_playbook() -> None:
    runtime = yaml.safe_load((ROOT / "meta/runtime.yml").read_text("utf-8"))
    modules, actions = (
        {path.stem for path in ROOT.glob(f"plugins/{kind}/*.py")} for kind in ("modules", "action")
    )
    route = {"action_plugin": "wukongim.triage.wk_on_host"}
    assert runtime["plugin_routing"]["modules"] == dict.fromkeys(modules - actions, route)


@pytest.mark.parametrize("name", DOCUMENTED)
def test_plugin_says_what_it_does_and_takes(name: str) -> None:
    file = ROOT / "plugins" / "modules" / f"{name}.yml"
    doc = yaml.safe_load(file.read_text("utf-8"))["DOCUMENTATION"]
    assert doc["module"] == name
    assert doc["short_description"]
    assert all(option["description"] for option in doc["options"].values())
    if not (ROOT / "plugins" / "action" / f"{name}.py").exists():
        return
    taken = import_module(f"ansible.plugins.action.{name}").ActionModule.ARGUMENTS
    if taken is not None:
        options = {
            key: {**option, "choices": list(option.get("choices", ()))}
            for key, option in taken.items()
        }
        for option in doc["options"].values():
            del option["description"]
            option.setdefault("choices", [])
        assert doc["options"] == options


def test_what_runs_on_hosts_needs_only_the_standard_library() -> None:
    modules = [*ROOT.glob("plugins/modules/*.py"), *ROOT.glob("plugins/module_utils/*.py")]
    needed = {name.split(".")[0] for path in modules for name in imports(path)}
    assert needed - sys.stdlib_module_names == {"ansible"}


def test_the_package_does_not_import_ansible() -> None:
    names = ("cli/ansible.py", "plugin_support/action_base.py", "plugin_support/extra_vars.py")
    glue = {ROOT / "src/wktriage" / name for name in names}
    offenders = [
        str(path.relative_to(ROOT))
        for path in sorted((ROOT / "src").rglob("*.py"))
        if path not in glue and any(n.split(".")[0].startswith("ansible") for n in imports(path))
    ]
    assert offenders == []


def test_plugins_do_not_import_the_command() -> None:
    used = {name for path in ROOT.glob("plugins/*/*.py") for name in imports(path)}
    assert [name for name in used if f"{name}.".startswith("wktriage.cli.")] == []


def test_collections_used_are_those_required() -> None:
    wanted = yaml.safe_load((ROOT / "requirements.yml").read_text(encoding="utf-8"))
    required = {c["name"] for c in wanted["collections"]}
    text = "\n".join(
        path.read_text(encoding="utf-8")
        for folder in ("roles", "playbooks", "molecule")
        for path in sorted(ROOT.glob(f"{folder}/**/*.yml"))
    )
    used = set(re.findall(r"^\s+(?:- )?([a-z_]+\.[a-z_]+)\.[a-z0-9_]+:", text, re.M))
    assert used - {"ansible.builtin", "wukongim.triage"} == required

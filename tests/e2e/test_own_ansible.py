"""Our plugins in the user's own Ansible: with its default callback, and without our test cache."""

from __future__ import annotations

import json
import os
import shlex
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from tests.support.programs import ROOT, suite_variables
from tests.support.repositories import commit

BIN = Path(sys.executable).parent
DESCRIBE = """
import gc, os, sys, zipimport
state = {
    "gc": list(gc.get_threshold()),
    "zipimport": zipimport._compile_source.__module__,
    "sitecustomize": getattr(sys.modules.get("sitecustomize"), "__file__", None),
    # Without what a shell sets, and what we promise to a build.
    "environment": {
        name: value for name, value in os.environ.items()
        if name not in ("_", "PWD", "OLDPWD", "SHLVL") and not name.startswith("WK_BUILD_")
    },
}
"""
OWN_ACTION = f"""
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        found = {{}}
        exec({DESCRIBE!r}, found)
        with open(self._task.args["file"], "w") as file:
            __import__("json").dump(found["state"], file)
        return {{}}
"""


def describe(file: Path) -> list[str]:
    """Return a command that writes the state of its Python to a file."""
    save = "import json; json.dump(state, open(sys.argv[1], 'w'))"
    return [sys.executable, "-c", DESCRIBE + save, str(file)]


@pytest.fixture
def user(tmp_path: Path) -> dict[str, str]:
    """Return the environment of a user who has the collection, and has configured nothing."""
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(tmp_path),
        "LC_ALL": "C.UTF-8",
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections"),
        **suite_variables(),
    }


def build_request(folder: Path, command: str) -> dict[str, str]:
    commit(folder / "repository", "new")
    return {
        "code": "new",
        "wukongim_checkout": str(folder / "repository"),
        "stack_build_command": command,
        "runs_dir": str(folder / "runs"),
    }


def playbook(folder: Path, *tasks: dict[str, Any]) -> list[str]:
    """Write a playbook with these tasks; return the command that runs it."""
    play = {"hosts": "wk_stack", "gather_facts": False, "tasks": tasks}
    (folder / "play.yml").write_text(json.dumps([play]))
    return [str(BIN / "ansible-playbook"), "-i", str(ROOT / "inventory/replay"), "play.yml"]


def state(file: Path) -> Any:
    return json.loads(file.read_text())


def test_own_tasks_and_builds_see_the_same_python_after_our_plugins(
    tmp_path: Path, user: dict[str, str]
) -> None:
    (tmp_path / "action_plugins").mkdir()
    (tmp_path / "action_plugins/own.py").write_text(OWN_ACTION)
    request = build_request(tmp_path, shlex.join(describe(tmp_path / "build")))
    command = playbook(
        tmp_path,
        {"own": {"file": "action-before"}},
        {"command": {"argv": describe(tmp_path / "task-before")}},
        # It fails after the build, which makes nothing.
        {"wukongim.triage.wk_request": {"extra_vars": request}, "ignore_errors": True},
        {"own": {"file": "action-after"}},
        {"command": {"argv": describe(tmp_path / "task-after")}},
    )
    subprocess.run(command, cwd=tmp_path, env=user, stdin=subprocess.DEVNULL, check=True)
    assert state(tmp_path / "action-after") == state(tmp_path / "action-before")
    assert state(tmp_path / "task-after") == state(tmp_path / "task-before")
    assert state(tmp_path / "build") == state(tmp_path / "task-before")


def test_a_build_sees_nothing_that_wktriage_sets_for_ansible(
    tmp_path: Path, user: dict[str, str]
) -> None:
    subprocess.run(describe(tmp_path / "alone"), env=user, check=True)
    request = build_request(tmp_path, shlex.join(describe(tmp_path / "build")))
    command = [BIN / "wktriage", "triage", "-i", "replay", "-e", json.dumps(request)]
    subprocess.run(command, cwd=tmp_path, env=user, stdin=subprocess.DEVNULL)
    assert state(tmp_path / "build") == state(tmp_path / "alone")


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux signals the death of a parent")
@pytest.mark.parametrize("kind", ["action", "module"])
def test_our_task_ends_when_the_playbook_is_killed(
    tmp_path: Path, user: dict[str, str], kind: str
) -> None:
    # The task starts a program that stays connected for as long as it lives.
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(120)
        wait = f"import socket; socket.create_connection({server.getsockname()}).recv(1)"
        program = shlex.join([sys.executable, "-c", wait])
        (tmp_path / "docker").write_text(f"#!/bin/sh\nexec {program}\n")
        (tmp_path / "docker").chmod(0o755)
        absent = {"state": "absent", "project": "none", "directory": str(tmp_path / "none")}
        task = {
            "action": {
                "wukongim.triage.wk_request": {"extra_vars": build_request(tmp_path, program)}
            },
            "module": {"wukongim.triage.wk_compose": absent},
        }[kind]
        env = user | {"PATH": f"{tmp_path}:{user['PATH']}"}
        command = playbook(tmp_path, task)
        with subprocess.Popen(command, cwd=tmp_path, env=env, stdin=subprocess.DEVNULL) as ansible:
            try:
                connection, _ = server.accept()
            finally:
                ansible.kill()
    with connection:
        connection.settimeout(20)
        assert connection.recv(1) == b""


def test_a_local_module_only_gets_its_own_process_if_its_task_needs_one(
    tmp_path: Path, user: dict[str, str]
) -> None:
    # This docker fails with its caller's command line, variable and directory, and a template.
    output = "$(ps -o args= -p $PPID) [$OWN] [$(pwd -P)] {{ 6 * 7 }}"
    (tmp_path / "docker").write_text(f'#!/bin/sh\necho "{output}"; exit 1\n')
    (tmp_path / "docker").chmod(0o755)
    (tmp_path / "python").write_text(f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n')
    (tmp_path / "python").chmod(0o755)
    absent = {"state": "absent", "project": "none", "directory": "none"}
    ways = {
        "plain": {},
        "with_variable": {"environment": {"OWN": "set"}},
        "other_python": {"vars": {"ansible_python_interpreter": str(tmp_path / "python")}},
        "incomplete": {"wukongim.triage.wk_compose": {"state": "absent", "project": "none"}},
    }
    tasks = [
        {"wukongim.triage.wk_compose": absent, "register": name, "ignore_errors": True, **way}
        for name, way in ways.items()
    ]
    keep = {"copy": {"content": f"{{{{ [{', '.join(ways)}] }}}}", "dest": str(tmp_path / "said")}}
    env = user | {"PATH": f"{tmp_path}:{user['PATH']}", "COLUMNS": "300"}
    *command, play = playbook(tmp_path, *tasks, keep)
    subprocess.run(
        [*command, tmp_path / play], cwd="/", env=env, stdin=subprocess.DEVNULL, check=True
    )
    results = state(tmp_path / "said")
    assert all(result["failed"] for result in results)
    *called, incomplete = (result["msg"] for result in results)
    assert ["ansible-playbook" in text for text in called] == [True, False, False]
    assert ["[set]" in text for text in called] == [False, True, False]
    assert all(text.endswith(f"[{tmp_path.resolve()}] " + "{{ 6 * 7 }}") for text in called)
    assert "directory" in incomplete

"""Runs ansible-lint with one syntax check for all files: ``python -m tools.ansible_lint OPTIONS``.

ansible-lint starts ``ansible-playbook --syntax-check`` once for each playbook and role, which takes
more than half of its time. This wrapper first checks them in one process. If that check fails,
ansible-lint checks each file as usual, so that its report names the files and lines.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from unittest import mock

from ansiblelint.__main__ import main
from ansiblelint.runner import Runner

_check_separately = Runner._map_syntax_check_workers


def _all_valid(playbooks: list[Path], roles: list[Path], env: Mapping[str, str]) -> bool:
    imports = [{"ansible.builtin.import_role": {"name": str(role.resolve())}} for role in roles]
    with tempfile.TemporaryDirectory() as directory:
        with_roles = Path(directory, "roles.yml")
        with_roles.write_text(json.dumps([{"hosts": "localhost", "tasks": imports}]))
        command = ["ansible-playbook", "--syntax-check", str(with_roles), *map(str, playbooks)]
        done = subprocess.run(command, env=env, input=b"", capture_output=True, check=False)
    return done.returncode == 0


def _check_together(runner: Any, worker: Any, files: list[Any]) -> Any:
    playbooks = [file.path for file in files if file.kind == "playbook"]
    roles = [file.path for file in files if file.kind == "role"]
    if _all_valid(playbooks, roles, runner.app.runtime.environ):
        return []
    return _check_separately(runner, worker, files)


if __name__ == "__main__":
    with mock.patch.object(Runner, "_map_syntax_check_workers", _check_together):
        sys.exit(main(sys.argv))

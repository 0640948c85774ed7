"""The project as a collection: built, installed from the file, used from an empty folder."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.programs import ROOT, extra, run

INVENTORY = """
wk_stack:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
  vars:
    stack_driver: replay
"""


@pytest.mark.slow
def test_a_built_collection_works_with_an_inventory_of_ones_own(tmp_path: Path) -> None:
    home = tmp_path / "home"
    (home / "group_vars").mkdir(parents=True)
    (home / "hosts.yml").write_text(INVENTORY)
    # Words that inventories have for other things.
    (home / "group_vars" / "all.yml").write_text("users: [deploy]\nmode: '0644'\n")

    def done(program: str, *words: str) -> str:
        ended = run(
            program,
            *words,
            cwd=home,
            ANSIBLE_COLLECTIONS_PATH=str(tmp_path),
            ANSIBLE_STDOUT_CALLBACK="wukongim.triage.wktriage",
        )
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    done("ansible-galaxy", "collection", "build", str(ROOT), "--output-path", str(tmp_path))
    (archive,) = tmp_path.glob("wukongim-triage-*.tar.gz")
    done("ansible-galaxy", "collection", "install", "--offline", str(archive), "-p", str(tmp_path))
    given = ("-i", "hosts.yml", *extra(runs_dir=tmp_path / "runs", stack_project="e2e-coll"))
    assert "a run can start on localhost" in done(
        "ansible-playbook", "wukongim.triage.check", *given
    )
    assert "done" in done("ansible-playbook", "wukongim.triage.teardown", *given)

"""Playbooks and the tasks that they include."""

from __future__ import annotations

import re
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
import yaml
from tests.support.programs import ROOT, run

from wktriage import searches
from wktriage.core.commands import SEARCHES

PLAYBOOKS = Path(__file__).resolve().parents[2] / "playbooks"


def test_no_included_tasks_are_called_like_a_playbook() -> None:
    """Ansible looks for included tasks beside the playbook first, and takes a play for tasks."""
    plays = {path.name for path in PLAYBOOKS.glob("*.yml")}
    tasks = {path.name for path in (PLAYBOOKS / "tasks").glob("*.yml")}
    assert plays
    assert tasks
    assert plays & tasks == set()


def test_no_role_is_used_without_checking_its_arguments() -> None:
    files = [*PLAYBOOKS.rglob("*.yml"), *ROOT.glob("roles/*/tasks/**/*.yml")]
    assert [file for file in files if "rolespec_validate" in file.read_text()] == []


def test_no_role_leads_back_to_itself() -> None:
    uses: dict[str, set[str]] = {role.name: set() for role in (ROOT / "roles").iterdir()}
    for role, used in uses.items():
        for file in ROOT.glob(f"roles/{role}/tasks/**/*.yml"):
            used.update(re.findall(r"name: wukongim\.triage\.(\w+)", file.read_text()))
    assert uses["run"] == {"stack", "workload", "evidence", "verifying_client", "faults"}
    assert uses["stack"] == uses["workload"] == set()
    TopologicalSorter(uses).prepare()  # raises for a cycle


@pytest.mark.parametrize("name", SEARCHES)
def test_a_search_is_its_module_and_its_playbook(name: str) -> None:
    search = searches.named(name)
    play = yaml.safe_load((PLAYBOOKS / search.PLAYBOOK).read_text())[0]
    assert play["vars"] == {"search_name": name}
    shared = [*ROOT.glob("src/wktriage/trials/**/*.py"), *ROOT.glob("plugins/action/*.py")]
    shared += [*ROOT.glob("src/wktriage/plugin_support/*.py"), *PLAYBOOKS.glob("tasks/*.yml")]
    branch = re.compile(rf"""(name|program) +(==|!=|in) +[(\[]?["']{name}["']""")
    assert [file for file in shared if branch.search(file.read_text())] == []


@pytest.mark.parametrize("name", sorted(path.name for path in PLAYBOOKS.glob("*.yml")))
def test_every_playbook_ends_with_a_task_that_publishes_its_answer(name: str) -> None:
    play, *later = yaml.safe_load((PLAYBOOKS / name).read_text())
    publishing = "succeeded.yml|trials.yml|wk_reproduce|'report_publish': True"
    assert re.search(publishing, str(play["tasks"][-1]))
    assert ("require_hosts.yml" in str(later)) == (play["hosts"] == "wk_stack")


def test_a_playbook_whose_tasks_are_skipped_fails() -> None:
    done = run("ansible-playbook", "playbooks/regress.yml", ANSIBLE_RUN_TAGS="nosuch")
    assert done.returncode == 2
    assert "ANSIBLE_RUN_TAGS" in done.stdout


def test_a_playbook_in_another_directory_says_what_is_missing(tmp_path: Path) -> None:
    done = run("ansible-playbook", str(ROOT / "triage.yml"), cwd=tmp_path)
    assert done.returncode == 2
    assert "ANSIBLE_CONFIG" in done.stdout


SEARCH = """
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    _requires_connection = False
    def run(self, tmp=None, task_vars=None):
        number, depth, parent = self._task.args["last"].get("number", 0) + 1, 0, self._task
        while parent := parent._parent:
            depth += 1
        with open(task_vars["depths"], "a") as file:
            print(depth, file=file)
        run = {"scenario": "custom"} if number < 5 else {}
        return {"number": number, "run": run, "beside": {}, "purpose": "target"}
"""


def test_the_loop_over_runs_does_not_nest_deeper_with_each_run(tmp_path: Path) -> None:
    collection = tmp_path / "ansible_collections" / "wukongim" / "triage"
    stand_ins = {"plugins/action/wk_search.py": SEARCH, "roles/triage/tasks/main.yml": "[]"}
    for name, text in stand_ins.items():
        (collection / name).parent.mkdir(parents=True)
        (collection / name).write_text(text)
    done = run(
        "ansible-playbook",
        "playbooks/history.yml",
        "--inventory=inventory/compose",
        f"--extra-vars=depths={tmp_path}/depths",
        "--extra-vars=search_turns=3",
        ANSIBLE_COLLECTIONS_PATH=str(tmp_path),
        ANSIBLE_STDOUT_CALLBACK="default",
    )
    assert done.returncode == 0, done.stdout + done.stderr
    depths = (tmp_path / "depths").read_text().split()
    assert (len(depths), len(set(depths))) == (5, 2)

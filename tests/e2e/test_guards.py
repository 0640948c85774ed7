"""Wrong input and a busy stack, through ansible-playbook itself: refused before anything starts."""

from __future__ import annotations

import re
import tempfile
from pathlib import Path

import pytest
from ansible.module_utils import wk_lease
from tests.support.programs import extra, run
from tests.support.stackfakes import make_checkout

PROJECT = "wktriage-e2e-guards"


def triage(tmp_path: Path, project: str = PROJECT, **env: str) -> str:
    """Run triage.yml on a small checkout; return what it said. It must fail and leave nothing."""
    given = extra(
        wukongim_checkout=make_checkout(tmp_path / "checkout"),
        runs_dir=tmp_path / "runs",
        data_root=tmp_path / "data",
        stack_project=project,
    )
    done = run("ansible-playbook", "triage.yml", *given, **env)
    assert done.returncode != 0
    assert not list((tmp_path / "runs").glob("2*"))
    return done.stdout + done.stderr


def test_no_docker(tmp_path: Path) -> None:
    output = triage(tmp_path, DOCKER_HOST=f"unix://{tmp_path}/none.sock")
    assert re.search(r"start Docker Desktop|no docker command", output)
    assert "inventory/replay" in output


@pytest.mark.docker
@pytest.mark.full
def test_teardown_needs_no_checkout(tmp_path: Path) -> None:
    # Tests of an engine run beside the others: they have a stack of their own.
    given = extra(stack_project=f"{PROJECT}-down", runs_dir=tmp_path)
    done = run("ansible-playbook", "playbooks/teardown.yml", *given)
    assert done.returncode == 0, done.stdout


def test_a_busy_stack_says_who_holds_it(tmp_path: Path) -> None:
    # A stack of its own: tests that need an engine run beside this one, and take the lock too.
    project = f"{PROJECT}-busy"
    holder = {"id": "theirs", "owner": "anna@laptop", "run_id": "hers", "since": "12:03"}
    held = tmp_path / "data.lock"
    assert wk_lease.take([str(held)], holder, str(tmp_path / "none"), project)
    try:
        # Not in tmp_path: newer releases of Ansible make a socket there, whose path must be short.
        with tempfile.TemporaryDirectory() as elsewhere:
            output = triage(tmp_path, project, TMPDIR=elsewhere)
    finally:
        held.unlink()
    assert "in use by anna@laptop, run hers, since 12:03" in " ".join(output.split())


@pytest.mark.docker
def test_check_mode_shows_the_files_but_no_secret(tmp_path: Path) -> None:
    checkout, own = make_checkout(tmp_path / "checkout"), tmp_path / "own.yml.j2"
    (checkout / "docker/sim/dev-sim.yaml").write_text("target: {token: tangerine42}")
    own.write_text('{% include "compose/override.yml.j2" %}\n    cpus: 2\n')
    given = extra(
        wukongim_checkout=checkout,
        runs_dir=tmp_path / "runs",
        data_root=tmp_path / "data",
        stack_project=f"{PROJECT}-diff",
        port_offset=7000,
        stack_override_template=own,
    )
    secret = ("-e", '{"node_env": {"WK_TOKEN": "tangerine42"}}')
    done = run("ansible-playbook", "triage.yml", "--check", "--diff", *given, *secret)
    assert done.returncode == 0, done.stdout + done.stderr
    for shown in ("WK_TOKEN", "WK_SIM_USERS", f"{tmp_path}/data/node3", "cpus: 2"):
        assert shown in done.stdout
    assert "tangerine42" not in done.stdout + done.stderr
    assert {path.name for path in tmp_path.iterdir()} == {checkout.name, own.name}

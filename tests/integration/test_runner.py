"""Running a playbook: exit codes of plugins come back, nothing of an earlier run does."""

from __future__ import annotations

import json
import locale
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import pytest
from ansible.config.manager import find_ini_config_file
from ansible_runner import Runner
from tests.support.incidents import in_full

from wktriage.cli import ansible
from wktriage.core.errors import InfraError


def test_a_plugins_error_comes_back_with_its_exit_code(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    ended = ansible.run_playbook(
        "triage.yml", ["-e", f"scenario=nope runs_dir={tmp_path} stack_project=unit-test"]
    )
    assert ended.rc != 0
    assert ended.exit_code == 2
    assert "unknown scenario 'nope'" in capfd.readouterr().out
    assert ended.bundle is None
    assert list(tmp_path.iterdir()) == []


# Both signals have the same handler, and the next test sends SIGTERM.
@pytest.mark.parametrize("signum", [signal.SIGINT, in_full(signal.SIGTERM)])
def test_a_signal_to_the_command_ends_ansible(tmp_path: Path, signum: int) -> None:
    started = tmp_path / "started"
    argv = ["sh", "-c", f"touch {started}; exec sleep 60"]
    play = {"hosts": "localhost", "tasks": [{"ansible.builtin.command": {"argv": argv}}]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    run = f"from wktriage.cli import ansible; exit(ansible.run_playbook('{tmp_path}/play.yml').rc)"
    # No terminal: the signal reaches this process alone.
    command = subprocess.Popen([sys.executable, "-c", run], start_new_session=True)
    deadline = time.monotonic() + 50
    while not started.exists() and time.monotonic() < deadline:
        time.sleep(0.05)
    command.send_signal(signum)
    assert command.wait(30) == 130


@pytest.mark.parametrize(
    ("first", "grace"), [(":", 60), ("trap '' INT", 0.01)], ids=["loading", "hung"]
)
def test_sigterm_ends_a_background_job_whose_ansible_handles_no_signal(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, first: str, grace: float
) -> None:
    program = tmp_path / "ansible-playbook"
    program.write_text(f"#!/bin/sh\n{first}\nkill -TERM $PPID\nexec sleep 30\n")
    program.chmod(0o755)
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    monkeypatch.setattr(ansible, "GRACE_SECONDS", grace)
    # As after "wktriage ... &" in a script.
    inherited = signal.signal(signal.SIGINT, signal.SIG_IGN)
    try:
        assert ansible.run_playbook("triage.yml").rc == 130
    finally:
        signal.signal(signal.SIGINT, inherited)


@pytest.fixture
def program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Where a stand-in for ansible-playbook goes. Temporary files are in ``tmp`` beside it."""
    (tmp_path / "tmp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "tmp"))
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    return tmp_path / "ansible-playbook"


def test_runner_keeps_no_secret_on_disk_and_leaves_the_users_settings_alone(
    program: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("ANSIBLE_CONFIG", "ansible.cfg")
    monkeypatch.chdir(program.parent)
    monkeypatch.setenv("TOKEN", "s3cret")
    Path("ansible.cfg").write_text("[defaults]\nhost_key_checking = yes\n")
    program.write_text('#!/bin/sh\ngrep -rl s3cret tmp\necho "$ANSIBLE_HOST_KEY_CHECKING."\n')
    program.chmod(0o755)
    assert ansible.run_playbook("triage.yml", ["-e", "password=s3cret"]).rc == 0
    assert capfd.readouterr().out == ".\n"
    assert list(Path("tmp").iterdir()) == []


def test_a_missing_ansible_is_one_error(program: Path) -> None:
    with pytest.raises(InfraError, match=program.name):
        ansible.run_playbook("triage.yml")


def test_a_signal_before_ansible_has_started_is_not_lost(
    program: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    program.write_text("#!/bin/sh\n")
    program.chmod(0o755)
    run = Runner.run
    monkeypatch.setattr(
        Runner, "run", lambda self: signal.raise_signal(signal.SIGTERM) or run(self)
    )
    assert ansible.run_playbook("triage.yml").rc == 130


def test_ansible_is_interrupted_when_the_command_is_killed(tmp_path: Path) -> None:
    program = tmp_path / "ansible-playbook"
    program.write_text(
        "#!/bin/sh\ntrap 'echo interrupted; kill $!; exit' INT\n"
        "sleep 30 &\nkill -KILL $PPID\nwait\n"
    )
    program.chmod(0o755)
    script = (
        f"import sys; from wktriage.cli import ansible; sys.executable = '{tmp_path}/python'; "
        "ansible.run_playbook('triage.yml')"
    )
    env = {**os.environ, "TMPDIR": str(tmp_path)}
    done = subprocess.run([sys.executable, "-c", script], env=env, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (-signal.SIGKILL, "interrupted\n")


def test_hosts_are_connected_to_as_the_operator_has_set(tmp_path: Path) -> None:
    log, ssh = tmp_path / "log", tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\necho "$@" >> {log}\nexit 255\n')
    ssh.chmod(0o755)
    (tmp_path / "ansible.cfg").write_text("[defaults]\nremote_user = bench\n")
    words = ["teardown", "--limit", "there", "-e", f"runs_dir={tmp_path}/runs"]
    words += ["-e", "stack_project=unit-operator"]
    for host in ("here", "there"):
        stack = {"hosts": {host: None}, "vars": {"stack_driver": "processes"}}
        (tmp_path / f"{host}.yml").write_text(json.dumps({"wk_stack": stack}))
        words += ["-i", f"{host}.yml"]
    subprocess.run(
        [Path(sys.executable).with_name("wktriage"), *words],
        cwd=tmp_path,
        timeout=60,
        env={**os.environ, "ANSIBLE_SSH_EXECUTABLE": str(ssh), "ANSIBLE_CONFIG": "ansible.cfg"},
    )
    output = log.read_text()
    assert 'User="bench"' in output
    assert " there " in output
    assert " here " not in output
    assert "ServerAliveInterval" in output
    assert "StrictHostKeyChecking=no" not in output


@pytest.mark.parametrize("name", ["C", "xx_XX.UTF-8"])
def test_ansible_starts_in_any_locale(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    before = locale.setlocale(locale.LC_ALL)
    monkeypatch.setenv("LC_ALL", name)
    assert ansible.environment("/tmp")["LC_ALL"] == "C.UTF-8"
    locale.setlocale(locale.LC_ALL, before)


def test_a_setting_of_the_operator_is_never_replaced(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("ANSIBLE_CONFIG", ".")
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ansible.cfg").write_text(
        "[defaults]\nhost_key_checking = no\ncollections_path = mine\ninventory = hosts\n"
        "[ssh_connection]\nssh_args = -o Tunnel=no\n"
    )
    given = ansible.environment("/tmp")
    assert not {"ANSIBLE_HOST_KEY_CHECKING", "ANSIBLE_SSH_ARGS", "ANSIBLE_INVENTORY"} & set(given)
    assert given["ANSIBLE_PIPELINING"] == "True"
    searched = [str(ansible.PROJECT / "collections"), str(tmp_path / "mine")]
    assert given["ANSIBLE_COLLECTIONS_PATH"].split(":") == searched


@pytest.mark.parametrize("named", [None, "", "/absent/ansible.cfg"])
def test_the_current_directory_does_not_configure_ansible(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, named: str | None
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.delenv("ANSIBLE_CONFIG", raising=False)
    if named is not None:
        monkeypatch.setenv("ANSIBLE_CONFIG", named)
    Path("ansible.cfg").write_text("[defaults]\nvault_password_file = theirs\n")

    def read_by_ansible() -> Path:
        with monkeypatch.context() as patch:
            patch.setattr(os, "environ", ansible.environment("/tmp"))
            return Path(find_ini_config_file())

    assert read_by_ansible().parent != tmp_path
    Path("home").mkdir()
    Path("home/.ansible.cfg").touch()
    assert read_by_ansible() == tmp_path / "home/.ansible.cfg"

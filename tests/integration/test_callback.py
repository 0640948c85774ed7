"""The stdout callback, run by ansible-playbook as a person would."""

from __future__ import annotations

import json
import os
import pty
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from tests.support.incidents import in_full
from tests.support.verdictfakes import verdict_with

from wktriage.plugin_support import answers
from wktriage.run.record import BY_USER, RunPaths, interrupt

ROOT = Path(__file__).resolve().parents[2]
PLAY = """
- name: Trial of the screen
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Fail with a cause
      ansible.builtin.command:
        argv: [sh, -c, "printf 'first\\\\n\\\\033[31mlast' >&2; exit 7"]
      ignore_errors: true
    - name: Say a word
      ansible.builtin.debug: {msg: a word}
    - name: Quiet task
      ansible.builtin.set_fact: {quiet: true}
    - name: Judge
      wk_fake:
"""
BROKEN = """
    - name: Fail in a loop
      ansible.builtin.fail: {msg: "item {{ item }} is wrong"}
      loop: [one, two]
      ignore_errors: true
    - ansible.builtin.include_role: {name: any}
      when: no_such_condition
      ignore_errors: true
    - name: Use what is not there
      ansible.builtin.debug: {msg: "{{ never_set.x }}"}
"""
ACTION = """
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    _requires_connection = False
    def run(self, tmp=None, task_vars=None):
        return RESULT
"""


@pytest.fixture
def playbook(tmp_path: Path) -> Path:
    (tmp_path / "verdict.json").write_text(json.dumps(verdict_with(nodes=["n2"])))
    (tmp_path / "action_plugins").mkdir()
    verdict, source = str(tmp_path / "verdict.json"), [("line", "a.go:1: T{{7 * 7}}")]
    returns(tmp_path, verdict_file=verdict, source=source, failed=True, msg="n2 was paused")
    (tmp_path / "play.yml").write_text(PLAY)
    (tmp_path / "ansible.cfg").write_text("")
    return tmp_path / "play.yml"


def returns(folder: Path, **result: object) -> None:
    """Say what the playbook's own action returns."""
    source = ACTION.replace("RESULT", repr(result))
    (folder / "action_plugins" / "wk_fake.py").write_text(source)


def environment(playbook: Path, **extra: str) -> dict[str, str]:
    unusual = ("CI", "NO_COLOR", "WKTRIAGE_PLAIN", "PYTHONUNBUFFERED")
    env = {k: v for k, v in os.environ.items() if k not in unusual}
    return env | {
        "ANSIBLE_CONFIG": str(playbook.with_name("ansible.cfg")),
        "ANSIBLE_STDOUT_CALLBACK": "wktriage",
        "ANSIBLE_CALLBACK_PLUGINS": str(ROOT / "plugins" / "callback"),
        "ANSIBLE_LOCALHOST_WARNING": "false",
        "TERM": "xterm",
        **extra,
    }


def command(playbook: Path) -> list[str]:
    interpreter = f"ansible_python_interpreter='{sys.executable}'"
    tool = str(Path(sys.executable).with_name("ansible-playbook"))
    return [tool, str(playbook), "-i", "localhost,", "-c", "local", "-e", interpreter]


def run(playbook: Path, **extra: str) -> str:
    done = subprocess.run(
        command(playbook),
        env=environment(playbook, **extra),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.returncode == 2, done.stdout + done.stderr
    return done.stdout


def test_a_failure_shows_every_cause_and_a_verdict_is_none(playbook: Path) -> None:
    out = run(playbook)
    for shown in (
        "failed, ignored: Fail with a cause [localhost]",
        "rc: 7",
        "\\x1b[31mlast",
        "a word",
        "It is slow.",
        "T{{7 * 7}}",
        "not healthy",
    ):
        assert shown in out
    for hidden in ("\x1b", "Quiet task", "FAILED", "failed on"):
        assert hidden not in out
    playbook.write_text(PLAY + BROKEN)
    returns(playbook.parent)
    out = run(playbook)
    for shown in (
        "item one is wrong",
        "item two is wrong",
        "no_such_condition",
        "'never_set' is undefined",
        f"at {playbook}:",
        "failed on localhost",
    ):
        assert shown in out


def test_a_terminal_shows_the_running_task_and_the_verdict(playbook: Path) -> None:
    main, side = pty.openpty()
    env = environment(playbook, COLUMNS="90", ANSIBLE_NOCOLOR="1")
    with subprocess.Popen(command(playbook), env=env, stdin=side, stdout=side, stderr=side) as run:
        os.close(side)
        chunks = []
        try:
            while chunk := os.read(main, 65536):
                chunks.append(chunk)
        except OSError:  # Linux says EIO when the last writer is gone
            pass
        run.wait(timeout=60)
    os.close(main)
    out = b"".join(chunks).decode()
    assert "Quiet task ..." in out
    assert "It is slow." in out


def test_a_stack_without_hosts_is_an_error_that_says_what_to_do(playbook: Path) -> None:
    playbook.write_text(PLAY.replace("hosts: localhost", "hosts: wk_stack"))
    result = playbook.with_name(answers.FILE)
    out = run(playbook, **{answers.ARTIFACTS: str(playbook.parent)})
    assert "no host of group wk_stack in localhost," in out
    assert "inventory/replay" in out
    assert json.loads(result.read_text())["wktriage_exit_code"] == 2


# tests/e2e/test_searches.py interrupts a real run with SIGINT.
@pytest.mark.parametrize("signum", [in_full(signal.SIGINT), signal.SIGTERM])
def test_an_interruption_says_where_the_bundle_will_be_and_is_noted(
    playbook: Path, tmp_path: Path, signum: signal.Signals
) -> None:
    paths = RunPaths(tmp_path / "runs", "one")
    for file in (paths.pending_file, paths.topology_file):
        file.parent.mkdir(parents=True)
        file.write_text("{}")
    returns(tmp_path, paths={"bundle": str(paths.bundle)})
    waiting = "self._display.display('waiting') or time.sleep(30) or {}"
    action = "import time" + ACTION.replace("RESULT", waiting)
    (tmp_path / "action_plugins/wk_wait.py").write_text(action)
    playbook.write_text(f"{PLAY}\n    - wk_wait:\n")
    with subprocess.Popen(
        command(playbook),
        env=environment(playbook),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        # The progress line must reach the pipe while its task is still running.
        assert "waiting\n" in (process.stdout or ())
        process.send_signal(signum)
        after, _ = process.communicate(timeout=60)
    assert process.returncode == (99 if signum is signal.SIGINT else -signum)
    assert f"The bundle will be in {paths.bundle}" in after
    assert json.loads(paths.pending_file.read_text())["interrupted"] == BY_USER


def test_ctrl_c_while_a_worker_is_forked_is_not_lost(playbook: Path) -> None:
    playbook.write_text("- {hosts: localhost, gather_facts: false, tasks: [wk_fake: {}]}")
    with (playbook.parent / "action_plugins" / "wk_fake.py").open("a") as action:
        action.write(
            "import os, signal, time\n"
            "os.register_at_fork(after_in_parent=lambda: signal.raise_signal(signal.SIGINT))\n"
            # Ansible passes it on to the worker, which has no handler of its own yet.
            "os.register_at_fork(after_in_child=lambda: time.sleep(5))\n"
        )
    done = subprocess.run(
        command(playbook), env=environment(playbook), capture_output=True, text=True, timeout=120
    )
    assert (done.returncode, "Traceback" in done.stderr) == (99, False), done.stderr


def test_an_interruption_tells_what_there_is_to_keep(tmp_path: Path) -> None:
    paths = RunPaths(tmp_path / "runs", "one")
    assert "before the run started" in interrupt(None)[0]
    paths.bundle.mkdir(parents=True)
    assert f"complete in {paths.bundle}" in interrupt(paths)[0]
    paths.pending_file.parent.mkdir()
    paths.pending_file.write_text("{}")
    assert "before the stack was created" in interrupt(paths)[0]

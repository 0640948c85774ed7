"""Runs a playbook of this project through ansible-runner, and returns its outcome."""

from __future__ import annotations

import contextlib
import locale
import os
import signal
import sys
import tempfile
from collections.abc import Callable, Sequence
from configparser import ConfigParser
from configparser import Error as ConfigError
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from wktriage.core import cleanup, user_environment
from wktriage.core.errors import InfraError
from wktriage.core.json_files import read_object
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.plugin_support import answers

INTERRUPTIONS = (signal.SIGINT, signal.SIGTERM)
INTERRUPTED = frozenset({99, 130, -2})  # ansible-playbook's own code for Ctrl-C, and the shell's

GRACE_SECONDS = 60.0
"""How long Ansible may take to end after an interruption. It normally needs one or two seconds."""

_LAUNCH = 'echo $$ > "$0/pid" && test ! -e "$0/stop" && exec "$@"'
"""A shell wrapper that records Ansible's process id, which ansible-runner does not expose.

We need the id to forward signals. A signal that arrives before Ansible starts creates the file
``stop``, and the wrapper then exits without starting Ansible.
"""

NOT_STARTED = frozenset({126, 127, 254})  # the shell's codes, and runner's

_VARIABLES = {"local_tmp": "ANSIBLE_LOCAL_TEMP", "interpreter_python": "ANSIBLE_PYTHON_INTERPRETER"}
"""Settings of ansible.cfg whose environment variable has another name."""


@dataclass(frozen=True)
class PlaybookOutcome:
    """The result of running a playbook.

    All fields except ``rc`` are reported by the playbook's tasks. A field is None if no task
    reported a value for it.

    Attributes:
        rc: The exit code of the ansible-playbook process.
        exit_code: The exit code that wktriage should return. The last reported value is used.
        bundle: The directory that contains the run's evidence.
        request: The validated options for observing a running cluster.
        answer: The verdict of a run, or the result of a search.
    """

    rc: int
    exit_code: int | None = None
    bundle: Path | None = None
    request: dict[str, Any] | None = None
    answer: dict[str, Any] | None = None


def run_playbook(
    playbook: str, options: Sequence[str] = (), *, aside: bool = False
) -> PlaybookOutcome:
    """Run one of the project's playbooks and wait for it to finish.

    ``options`` are command-line arguments for ``ansible-playbook``. Ansible prints directly to
    standard output, or to standard error if ``aside`` is true. Ctrl-C and SIGTERM interrupt the
    playbook.

    Raises InfraError if Ansible cannot be started.
    """
    from ansible_runner.interface import init_command_config  # only these commands need it

    def forget_secrets(status: dict[str, Any], **_: object) -> None:
        # ansible-runner saves the options and the environment, which may contain secrets, in this
        # file. Delete it before Ansible starts.
        if status["status"] == "running":
            (artifacts / "command").unlink()

    program = str(Path(sys.executable).with_name("ansible-playbook"))
    with tempfile.TemporaryDirectory(prefix="wktriage-") as private:
        runner = init_command_config(
            "/bin/sh",
            ["-c", _LAUNCH, private, program, *options, str(PROJECT / playbook)],
            private_data_dir=private,
            runner_mode="subprocess",
            output_fd=2 if aside else 1,
            error_fd=2,
            status_handler=forget_secrets,
        )
        artifacts = Path(runner.config.artifact_dir)
        # Replace the environment that ansible-runner prepared. That environment disables host key
        # checking regardless of the user's ansible.cfg, and enables a callback that writes control
        # codes and the result of every task.
        env = {**environment(private), answers.ARTIFACTS: str(artifacts)}
        runner.config.env = user_environment.noted(env)
        sys.stdout.flush()
        rc = _run_interruptibly(lambda: runner.run()[1], Path(private))
        stats = read_object(artifacts / answers.FILE) or {}
    if rc in NOT_STARTED:
        raise InfraError(f"{program} can't be started. Install wktriage again.")
    facts = {name.removeprefix(answers.PREFIX): value for name, value in stats.items()}
    bundle = Path(facts["bundle"]) if "bundle" in facts else None
    return PlaybookOutcome(
        rc, facts.get("exit_code"), bundle, facts.get("request"), facts.get("answer")
    )


def _run_interruptibly(run: Callable[[], int], private: Path) -> int:
    """Call ``run`` and forward signals to Ansible. Return its exit code, or 130 if interrupted."""
    interrupted, pid_file = False, private / "pid"

    def send(number: int) -> None:
        with contextlib.suppress(OSError, ValueError):  # not started yet, or ended
            os.kill(int(pid_file.read_text()), number)

    def interrupt(signum: int, _frame: object) -> None:
        nonlocal interrupted
        with contextlib.suppress(OSError):  # a full disk
            (private / "stop").touch()
        # The terminal sends Ctrl-C to Ansible as well. A second signal would cut off its cleanup.
        if signum == signal.SIGTERM or interrupted or not _in_foreground():
            send(signal.SIGINT)
        if not interrupted:
            signal.setitimer(signal.ITIMER_REAL, GRACE_SECONDS)
        interrupted = True

    # Set before Ansible starts: a script's background job ignores SIGINT. Ansible would inherit
    # that, miss a signal while it is still loading, and do the whole run.
    previous = {number: signal.signal(number, interrupt) for number in INTERRUPTIONS}
    previous[signal.SIGALRM] = signal.signal(signal.SIGALRM, lambda *_: send(signal.SIGKILL))
    try:
        # Ansible is interrupted if this process is killed.
        with cleanup.afterwards('read -r pid < "$1" && kill -s INT "$pid"', pid_file):
            rc = run()
            pid_file.unlink(missing_ok=True)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        for number, handler in previous.items():
            signal.signal(number, handler)
    return 130 if interrupted and rc else rc


def _in_foreground() -> bool:
    """Return whether Ctrl-C in a terminal reaches this process and its children."""
    try:
        with Path(os.ctermid()).open("rb") as terminal:
            return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    except OSError:
        return False


def environment(temporary: str) -> dict[str, str]:
    """Return the environment variables for running Ansible.

    Ansible reads only one ansible.cfg, but both the user and this project can have such a file.
    Ansible is therefore given the user's file, and the project's settings are passed as environment
    variables.

    The user's settings take precedence, with two exceptions. The project's collection always comes
    first in the search path, and the project's output callback is always used.

    ``temporary`` is the directory for Ansible's temporary files.
    """
    env = dict(os.environ)
    own = PROJECT / "ansible.cfg"
    found = _users_config() or own
    env["ANSIBLE_CONFIG"] = str(found)
    user_settings = {} if own.samefile(found) else _settings(found)
    for key, value in {**_settings(own), "local_tmp": temporary}.items():
        name = _VARIABLES.get(key, f"ANSIBLE_{key.upper()}")
        if key == "collections_path":
            ours, _, default = value.partition(":")
            env[name] = f"{ours}:{env.get(name) or user_settings.get(key) or default}"
        elif key == "stdout_callback":
            env[name] = value
        elif key not in user_settings:
            env.setdefault(name, value)
    if not os.access(Path.home(), os.W_OK):
        env.setdefault("ANSIBLE_HOME", str(cache_dir() / "ansible"))
    # Hide a warning of ansible-core with newer releases of cryptography.
    env.setdefault("PYTHONWARNINGS", "ignore:DSA is deprecated")
    if not _locale_is_utf8():
        env["LC_ALL"] = "C.UTF-8"
    return env


def _users_config() -> Path | None:
    """Return the user's ansible.cfg, ignoring a file in the current directory.

    The current directory may be untrusted, and Ansible settings can start programs. In the project
    directory, return None unless ANSIBLE_CONFIG is set, so that the project's file is used.
    """
    places = [Path.home() / ".ansible.cfg", Path("/etc/ansible/ansible.cfg")]
    if Path.cwd() == PROJECT:
        places = []
    if named := os.environ.get("ANSIBLE_CONFIG"):
        path = Path(os.path.expandvars(named)).expanduser().absolute()
        places.insert(0, path / "ansible.cfg" if path.is_dir() else path)
    return next((path for path in places if os.access(path, os.R_OK)), None)


def _settings(file: Path) -> dict[str, str]:
    """Return the settings of an ansible.cfg by key, with absolute paths."""
    parser = ConfigParser(inline_comment_prefixes=(";",), interpolation=None)
    with contextlib.suppress(ConfigError):  # Ansible will report it
        parser.read(file)
    found = {key: value for section in parser.sections() for key, value in parser.items(section)}
    for key in found.keys() & {"collections_path", "inventory"}:
        places = found[key].split(":")
        found[key] = ":".join(p if p[:1] in "~/{$" else str(file.parent / p) for p in places)
    return found


def _locale_is_utf8() -> bool:
    """Return whether the user's locale is UTF-8, which Ansible requires."""
    try:
        locale.setlocale(locale.LC_ALL, "")
    except locale.Error:
        return False
    return locale.getencoding().lower() in {"utf-8", "utf8"}

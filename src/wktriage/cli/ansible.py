"""Runs a playbook of this project and returns its outcome."""

from __future__ import annotations

import contextlib
import locale
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from configparser import ConfigParser
from configparser import Error as ConfigError
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from ansible.config.manager import find_ini_config_file

from wktriage.core import cleanup, user_environment
from wktriage.core.errors import InfraError
from wktriage.core.json_files import read_object
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.plugin_support.result_file import RESULT_FILE

INTERRUPTIONS = (signal.SIGINT, signal.SIGTERM)
INTERRUPTED = frozenset({99, 130, -2})  # ansible-playbook's own code for Ctrl-C, and the shell's

GRACE_SECONDS = 60.0
"""How long Ansible may take to end after an interruption. It normally needs one or two seconds."""

_VARIABLES = {"local_tmp": "ANSIBLE_LOCAL_TEMP", "interpreter_python": "ANSIBLE_PYTHON_INTERPRETER"}
"""Settings of ansible.cfg whose environment variable has another name."""


@dataclass(frozen=True)
class PlaybookOutcome:
    """The outcome of a playbook: Ansible's exit code, and facts from our plugins.

    ``exit_code`` comes from our last error or answer, ``bundle`` is the directory of the run's
    bundle, ``request`` the checked request, ``answer`` that of a search.
    """

    rc: int
    exit_code: int | None = None
    bundle: Path | None = None
    request: dict[str, Any] | None = None
    answer: dict[str, Any] | None = None


def run_playbook(
    playbook: str, options: Sequence[str] = (), *, aside: bool = False
) -> PlaybookOutcome:
    """Run ``ansible-playbook`` with a playbook of the project and these options, and wait for it.

    Ansible uses the terminal directly; ``aside``, it prints to standard error. Ctrl-C and SIGTERM
    interrupt it. Raises InfraError when it can't be started.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-") as private:
        result = Path(private) / "result.json"
        sys.stdout.flush()
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        env = user_environment.noted({**environment(private), RESULT_FILE: str(result)})
        try:
            rc = _run_interruptibly([program, *options, str(PROJECT / playbook)], env, aside=aside)
        except OSError as exc:
            raise InfraError(f"{program}: {exc.strerror}: install wktriage again") from exc
        facts = read_object(result) or {}
    return PlaybookOutcome(
        rc,
        facts.get("exit_code"),
        Path(facts["bundle"]) if "bundle" in facts else None,
        facts.get("request"),
        facts.get("answer"),
    )


def _run_interruptibly(argv: Sequence[str], env: dict[str, str], *, aside: bool) -> int:
    """Run Ansible; return its exit code, or 130 if an interruption ended it."""
    interrupted = False
    ansible: subprocess.Popen[bytes] | None = None

    def interrupt(signum: int, _frame: object) -> None:
        nonlocal interrupted
        # The terminal sends Ctrl-C to Ansible as well. A second signal would cut off its cleanup.
        if ansible and (signum == signal.SIGTERM or interrupted or not _in_foreground()):
            ansible.send_signal(signal.SIGINT)
        if not interrupted:
            signal.setitimer(signal.ITIMER_REAL, GRACE_SECONDS)
        interrupted = True

    def kill(_signum: int, _frame: object) -> None:
        if ansible:
            ansible.kill()

    # Set before Ansible starts: a script's background job ignores SIGINT. Ansible would inherit
    # that, miss a signal while it is still loading, and do the whole run.
    previous = {number: signal.signal(number, interrupt) for number in INTERRUPTIONS}
    previous[signal.SIGALRM] = signal.signal(signal.SIGALRM, kill)
    try:
        # Ansible is interrupted if this process is killed.
        tie = partial(cleanup.signal_after_parent, os.getpid(), signal.SIGINT)
        output = 2 if aside else None
        ansible = subprocess.Popen(argv, env=env, stdout=output, preexec_fn=tie)  # noqa: PLW1509 (no threads here)
        if interrupted:
            ansible.send_signal(signal.SIGINT)
        rc = ansible.wait()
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
    """Return the environment for Ansible, which merges the user's settings with the project's.

    Ansible reads only one ansible.cfg, the user's (ANSIBLE_CONFIG, ./ansible.cfg, ~/.ansible.cfg,
    /etc/ansible/ansible.cfg). Settings that it lacks are passed as variables from the project's.
    The project's collection comes first in the search path, and its output callback is always
    used. ``temporary`` is a directory for Ansible's temporary files.
    """
    env = dict(os.environ)
    own = PROJECT / "ansible.cfg"
    found = find_ini_config_file()
    theirs = _settings(Path(found)) if found and not own.samefile(found) else {}
    for key, value in {**_settings(own), "local_tmp": temporary}.items():
        name = _VARIABLES.get(key, f"ANSIBLE_{key.upper()}")
        if key == "collections_path":
            ours, _, default = value.partition(":")
            env[name] = f"{ours}:{env.get(name) or theirs.get(key) or default}"
        elif key == "stdout_callback":
            env[name] = value
        elif key not in theirs:
            env.setdefault(name, value)
    if not os.access(Path.home(), os.W_OK):
        env.setdefault("ANSIBLE_HOME", str(cache_dir() / "ansible"))
    # Hide a warning of ansible-core with newer releases of cryptography.
    env.setdefault("PYTHONWARNINGS", "ignore:DSA is deprecated")
    if not _speaks_utf8():
        env["LC_ALL"] = "C.UTF-8"
    return env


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


def _speaks_utf8() -> bool:
    """Return whether the user's locale is UTF-8, which Ansible requires."""
    try:
        locale.setlocale(locale.LC_ALL, "")
    except locale.Error:
        return False
    return locale.getencoding().lower() in {"utf-8", "utf8"}

"""Base classes and helpers for wktriage's Ansible action plugins.

They validate task arguments, read the inventory, and turn exceptions into task failures.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import shutil
import signal
import sys
from abc import abstractmethod
from collections.abc import Mapping
from importlib import import_module
from pathlib import Path
from typing import Any, ClassVar

from ansible import constants, context
from ansible.errors import AnsibleActionFail
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase

from wktriage.core import cleanup, commands, settings
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.garbage import collect_rarely
from wktriage.core.json_files import write_object
from wktriage.core.paths import ensure_home_and_user, runs_dir
from wktriage.core.private_files import umask
from wktriage.core.terminal import visible
from wktriage.plugin_support import console, inventories, saved_settings
from wktriage.plugin_support.answers import published
from wktriage.redaction import redact_text
from wktriage.request.code import CODE, COMMAND, RELEASE_URL
from wktriage.request.request import (
    HOST_SETTINGS,
    KNOWN,
    TEXTS,
    UNCHECKED_PREFIXES,
    UNPREFIXED_OPTIONS,
    Request,
    StackHost,
    from_dict,
)
from wktriage.run.preflight import is_down
from wktriage.run.record import RunPaths, claim
from wktriage.stack import drivers

OPTIONS = {
    "inventory": "--inventory",
    "subset": "--limit",
    "remote_user": "--user",
    "private_key_file": "--private-key",
    "ssh_common_args": "--ssh-common-args",
    "ssh_extra_args": "--ssh-extra-args",
    "connection_password_file": "--connection-password-file",
    "become_method": "--become-method",
    "become_user": "--become-user",
    "become_password_file": "--become-password-file",
    "vault_ids": "--vault-id",
    "vault_password_files": "--vault-password-file",
}
"""Ansible's options for inventory and connections: internal name and flag."""

_MAY_HAVE_SECRETS = (RELEASE_URL, "wk_api_urls", "ssh_common_args", "ssh_extra_args")

# Set when the main process loads this file, since the processes of tasks have no terminal.
PLAIN = console.is_plain(sys.stdout.isatty())
WIDTH = shutil.get_terminal_size().columns

REQUEST: dict[str, Any] = {"type": "dict", "required": True}
"""The argument spec of ``request``, which holds the options that the preflight role validated."""


def enter_task() -> None:
    """Set up the worker process that Ansible forked for a task. Do nothing in other processes.

    The worker is terminated when the playbook's process exits. Otherwise it would keep using a
    cluster that is already being cleaned up.
    """
    if playbook := multiprocessing.parent_process():
        cleanup.signal_after_parent(playbook.pid or 0, signal.SIGTERM)
        collect_rarely()


class HostAction(ActionBase):  # type: ignore[misc]
    """Base class for action plugins that run a wktriage module on the task's host."""

    def call_module(
        self, name: str, arguments: Mapping[str, Any], task_vars: dict[str, Any]
    ) -> dict[str, Any]:
        """Run one of our modules on the task's host and return its result.

        The module must define ``SPEC`` and ``run``. If it would run locally with the same user and
        Python interpreter, ``run`` is called directly. This saves the time that Ansible needs to
        package and start a module, which is about one second.
        """
        if not self._is_this_process(task_vars):
            full_name = f"wukongim.triage.{name}"
            return dict(self._execute_module(full_name, dict(arguments), task_vars=task_vars))
        module = import_module(f"ansible_collections.wukongim.triage.plugins.modules.{name}")
        # Pass the arguments through JSON, as for a remote host. This removes the tags with which
        # Ansible marks strings as trusted templates.
        plain = json.loads(json.dumps(arguments, default=str))
        checked = ArgumentSpecValidator(**module.SPEC).validate(plain)
        if checked.error_messages:
            return {"failed": True, "msg": f"{name}: {'; '.join(checked.error_messages)}"}
        # Use the same working directory as Ansible does for local modules. It need not be restored,
        # because this process exits after the task.
        os.chdir(self._loader.get_basedir())
        return dict(module.run(checked.validated_parameters, bool(self._task.check_mode)))

    def _is_this_process(self, task_vars: Mapping[str, Any]) -> bool:
        """Return whether a module would have our machine, user, environment and Python."""
        python = self._templar.template(task_vars.get("ansible_python_interpreter"))
        task = self._task
        differs = self._connection.become or task.delegate_to or any(task.environment or ())
        return self._connection.transport == "local" and python == sys.executable and not differs


class TriageAction(HostAction):
    """Base class for wktriage's action plugins. Subclasses must implement :meth:`act`."""

    ARGUMENTS: ClassVar[dict[str, dict[str, Any]] | None] = None
    """The arguments, like a module's argument_spec; None if a module checks them itself."""

    request: Request
    """The request from the arguments, if the plugin takes one."""

    paths: RunPaths
    """The paths of that run."""

    _supports_check_mode = True
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Validate the task's arguments and call :meth:`act`.

        If a TriageError is raised, the task fails with the error's message and no traceback.
        """
        enter_task()
        ensure_home_and_user()
        super().run(tmp, task_vars)
        arguments: dict[str, Any] = {}
        if self.ARGUMENTS is not None:
            _, arguments = self.validate_argument_spec(self.ARGUMENTS)
        try:
            if "request" in arguments:
                self.request = from_dict(arguments["request"])
                self.paths = RunPaths.from_request(self.request)
            # Evidence may contain secrets until it becomes a bundle.
            with umask(0o077):
                return self.act(arguments, dict(task_vars or {}))
        except TriageError as exc:
            result = published(exit_code=exc.exit_code) | {
                "wrong_request": isinstance(exc, UsageError)
            }
            raise AnsibleActionFail(str(exc), result=result) from None

    @abstractmethod
    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Perform the plugin's action and return the Ansible task result.

        Implementations must not change anything in check mode.
        """

    @property
    def dry(self) -> bool:
        """Whether the task runs in check mode."""
        return bool(self._task.check_mode)

    def say(self, line: str) -> None:
        """Print an indented progress message immediately, without waiting for the task to end."""
        self.show_live("")  # clear the name of the task
        self._display.display(f"        {visible(commands.runnable(line))}")

    def show_live(self, text: str) -> None:
        """Show a temporary status line that the next terminal output overwrites.

        Pass an empty string to clear the line. Nothing is shown in CI or without a terminal.
        """
        if not PLAIN:
            live = console.live(text, WIDTH)
            self._display.display(live, screen_only=True, newline=False)

    def with_saved_settings(
        self, values: Mapping[str, Any], driver: str, *, announce: bool = True
    ) -> dict[str, Any]:
        """Return a copy of a run's variables, filling in missing values from the saved settings.

        If ``announce`` is true, any notes about the settings are printed.
        """
        found, lines = saved_settings.completed(values, drivers.named(driver))
        for line in lines if announce else ():
            self.say(line)
        return found

    def claim_runs_dir(self, values: Mapping[str, Any]) -> None:
        """Raise UsageError if the default directory for runs might belong to someone else.

        wktriage executes programs from that directory, so it must be trustworthy. A directory that
        the user chose with ``--runs-dir`` is always accepted.
        """
        default, named = runs_dir(), values.get("runs_dir")
        if not named or runs_dir(str(named)).resolve() == default.resolve():
            claim(default, named=bool(named))

    def remember(self, typed: Mapping[str, Any], *, only_check: bool) -> None:
        """Save the settings from the command line as defaults for later runs.

        ``typed`` contains the user's extra vars. ``only_check`` is true for ``wktriage check``,
        which saves the settings only if the user passes ``--remember``.
        """
        replace = boolean(typed.get(saved_settings.REPLACE, False), strict=False)
        if not self.dry and (replace or not only_check):
            values, driver = known_variables(self._templar, {}, typed), self.request.driver
            # A release implies its inventory, which would not suit a later run of a checkout.
            implied = inventories.is_default(context.CLIARGS.get("inventory") or ())
            implied &= inventories.default() != settings.inventory()
            sources = [] if implied else _values_of("inventory")
            for line in saved_settings.learn(
                values, sources, drivers.named(driver), replace=replace
            ):
                self.say(line)

    def site(self, task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """Read the cluster's ``driver``, ``hosts`` and ``benchmark_host`` from the inventory.

        The ``benchmark_host`` flag allows wktriage to delete data. For safety, only the boolean
        ``true`` enables it, and strings such as "yes" do not.
        """
        flag = self._templar.template(task_vars.get("wk_benchmark_host"))
        return {
            "driver": str(self._templar.template(task_vars.get("stack_driver")) or ""),
            "benchmark_host": flag is True,
            "hosts": tuple(stack_hosts(task_vars)),
        }


def known_variables(
    templar: Any, task_vars: Mapping[str, Any], typed: Mapping[str, Any]
) -> dict[str, Any]:
    """Collect the options for a run from the command line and the inventory.

    ``typed`` contains the user's extra vars, which take precedence over the inventory values in
    ``task_vars``. Variables that are not wktriage options are ignored.
    """
    found = {}
    for name in KNOWN:
        variable = name if name in UNPREFIXED_OPTIONS else f"wk_{name}"
        if name in typed:
            found[name] = typed[name] if name in TEXTS else templar.template(typed[name])
        elif variable in task_vars:
            found[name] = templar.template(task_vars[variable])
    return found


def finishing_command(typed: Mapping[str, Any], request: Request, variables: Path) -> list[str]:
    """Build the ``wktriage teardown`` command that cleans up if this run is interrupted.

    The command reuses the inventory and connection options of the current playbook. This function
    writes the extra vars for the command to the file ``variables``. Passwords that the user entered
    at a prompt are not saved.
    """
    kept = {k: v for k, v in typed.items() if k in KNOWN or k.startswith(UNCHECKED_PREFIXES)}
    places = {
        "runs_dir": request.runs_dir,
        "data_root": request.data_root,
        "host_dir": request.host_dir,
        "stack_project": request.project,
        # Keep the binaries for the next run.
        "stack_forget": False,
    }
    write_object(variables, kept | places)
    command = [str(Path(sys.executable).with_name("wktriage")), "teardown", "-e", f"@{variables}"]
    if constants.CONFIG_FILE:  # the command runs in another directory
        command = ["env", f"ANSIBLE_CONFIG={constants.CONFIG_FILE}", *command]
    for name, option in OPTIONS.items():
        for value in _values_of(name):
            command += [option, value]
    return [*command, *(["--become"] if context.CLIARGS.get("become") else [])]


def stack_options(typed: Mapping[str, Any]) -> dict[str, str]:
    """Return the command-line options that a follow-up command needs to use the same cluster.

    ``typed`` contains the user's extra vars. The result maps each option name to shell-quoted text,
    such as ``{"inventory": "-i processes"}``. Secrets are redacted, and options that match the
    saved settings are omitted.
    """
    options, usual = {}, list(constants.DEFAULT_HOST_LIST)
    if inventories.is_default(usual):
        usual = [settings.inventory()]
    for name, option in OPTIONS.items():
        values = _values_of(name)
        if name == "inventory" and values != usual:
            option, values = "-i", list(map(inventories.short, values))
        elif name == "inventory" or values == [constants.DEFAULT_BECOME_METHOD]:
            continue
        if values:
            options[name] = " ".join(commands.line(option, value) for value in values)
    names = (*sorted(UNPREFIXED_OPTIONS), *HOST_SETTINGS, CODE, "port_offset", "cases_dir")
    variables = {
        name: "YOUR_BUILD_COMMAND" if name == COMMAND else typed[name]
        for name in names
        if typed.get(name)
        and not (name in settings.NAMES and saved_settings.is_default(name, typed[name]))
    }
    options |= console.variable_options(**variables)
    return {name: redact_text(o) if name in _MAY_HAVE_SECRETS else o for name, o in options.items()}


def _values_of(option: str) -> list[str]:
    value = context.CLIARGS.get(option) or ()
    values = [value] if isinstance(value, str) else [str(one) for one in value]
    return inventories.actual(values) if option == "inventory" else values


def stack_hosts(task_vars: Mapping[str, Any]) -> list[StackHost]:
    """Return all hosts of the cluster from the Ansible inventory.

    Hosts that ``--limit`` excludes come last and have ``in_play`` set to False.
    """
    playing, hosts = task_vars["ansible_play_hosts_all"], []
    left_out = [n for n in task_vars["groups"].get("wk_stack", ()) if n not in playing]
    for name in [*playing, *left_out]:
        variables = task_vars["hostvars"][name]
        local = variables.get("ansible_connection") == "local"
        address = variables.get("wk_address") or variables.get("ansible_host")
        host = StackHost(
            name=name,
            address=str(address or ("127.0.0.1" if local else name)),
            local=local,
            groups=frozenset(variables.get("group_names") or ()),
            settings={key: variables[key] for key in HOST_SETTINGS if key in variables},
            home=str((variables.get("preflight_host") or {}).get("stdout", "")),
            in_play=name in playing,
            down=is_down(variables.get("preflight_host") or {}),
        )
        hosts.append(host)
    return hosts

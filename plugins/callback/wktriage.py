"""Callback plugin that replaces Ansible's default terminal output.

The plugin prints a heading with the elapsed time for each phase of a run. It also prints the
details of any failed task, and it ends with the verdict.
"""

from __future__ import annotations

DOCUMENTATION = """
name: wktriage
type: stdout
short_description: Phases with elapsed time, full causes of failures, the verdict
description:
  - Prints one heading for each phase of a run with the time since its start.
  - On a terminal, also shows the current task. Prints plain lines without a terminal, in CI, or
    with E(WKTRIAGE_PLAIN) set to 1.
  - For a failure, prints everything that the task returned about its cause.
  - If a play for the stack has no hosts, or a playbook of the collection gives no answer, ends
    with an error and its remedy.
  - On Ctrl-C, prints where the bundle of the interrupted run will be.
  - Ends with the verdict, if a task returned RV(ignore:verdict_file).
  - Under ansible-runner, writes what tasks have published to C(answer.json) among its artifacts.
  - With C(-v), prints all results like the default callback.
extends_documentation_fragment:
  - default_callback
  - result_format_callback
requirements:
  - set as stdout in configuration
"""

import io
import os
import shutil
import signal
import sys
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

from ansible import constants, context
from ansible.executor.task_result import CallbackTaskResult
from ansible.plugins.callback.default import CallbackModule as DefaultCallback

from wktriage.core import topology
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import write_object
from wktriage.core.paths import shown_path
from wktriage.core.terminal import visible
from wktriage.diagnosis import verdict_files
from wktriage.incidents.run_names import name_of
from wktriage.plugin_support import answers, console, headings, inventories
from wktriage.report.text import changes, terminal_output
from wktriage.report.text.verdict_text import completed
from wktriage.run.record import RunPaths, interrupt

#: Tasks that only lead to others, and may be skipped with them.
GLUE_ACTIONS = ("include_tasks", "include_role", "validate_argument_spec")
DEBUG_ACTIONS = ("debug", "ansible.builtin.debug")
#: Tasks that take at least this many seconds get their own line.
SLOW_TASK_S = 2.0
STACK_GROUP = "wk_stack"
#: The checkout or the installed collection. Its playbooks publish an answer; a user's need not.
ROOT = Path(__file__).resolve().parents[2]
#: The variable of a play that is not shown.
SILENT = "wktriage_silent"


def place_of(task: Any) -> tuple[list[str], str]:
    """Return ``(roles, step)``, which together select the progress heading for an Ansible task.

    ``roles`` starts with the task's own role, followed by the roles that included it. ``step`` is
    the task's ``stack_state`` variable. If that variable is not set, ``step`` is the name of the
    task file without its extension.
    """
    roles, state, item = [], None, task
    while item is not None:
        if role := getattr(item, "_role", None):
            roles.append(role.get_name(include_role_fqcn=False))
        state = state or item.vars.get("stack_state")
        item = getattr(item, "_parent", None)
    return roles, str(state or Path(task.get_path()).stem)


class CallbackModule(DefaultCallback):
    """Prints the phase headings, the errors and the final result of a playbook.

    Progress within a task is printed by the task's action plugin instead.
    """

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "wktriage"

    def __init__(self) -> None:
        super().__init__()
        self._started = self._task_started = time.monotonic()
        self._phase = ""
        self._task: Any = None
        self._live = False
        self._report: dict[str, Any] = {}
        self._outcome: dict[str, Any] = {}
        self._answer: dict[str, Any] = {}
        self._expects_answer = False
        self._hidden = False
        self._broken = False
        self._noting = False
        self._attached = False
        self._runs: list[RunPaths] = []
        self._stack: dict[str, str] = {}
        self._pid = os.getpid()
        self._plain = console.is_plain(sys.stdout.isatty())
        # Ansible does not flush its output, so a CI log would show no progress during a long task.
        if isinstance(sys.stdout, io.TextIOWrapper):
            sys.stdout.reconfigure(line_buffering=True)

    # -- lines ---------------------------------------------------------------------------------

    def _say(self, text: str, color: str | None = None) -> None:
        self._clear_live()
        self._display.display(visible(text), color=color)

    def _head(self, text: str, color: str | None = constants.COLOR_HIGHLIGHT) -> None:
        self._say(f"[{console.elapsed(time.monotonic() - self._started)}] {text}", color)

    def _clear_live(self) -> None:
        if self._live:
            self._put_live("")
            self._live = False

    def _put_live(self, text: str) -> None:
        shown = console.live(visible(text), shutil.get_terminal_size().columns)
        self._display.display(shown, screen_only=True, newline=False)
        sys.stdout.flush()
        self._live = True

    def _finish_task(self) -> None:
        """Print a line with the duration of a slow task."""
        self._clear_live()
        took = time.monotonic() - self._task_started
        if self._task is not None and took >= SLOW_TASK_S:
            self._say(f"        {self._task.name or self._task.action} ({took:.1f} s)")
        self._task = None

    def _default(self, event: str, *arguments: Any) -> bool:
        """With -v, show an event like the default callback; return whether it was shown."""
        if self._display.verbosity:
            self._clear_live()
            getattr(super(), event)(*arguments)
        return bool(self._display.verbosity)

    # -- events --------------------------------------------------------------------------------

    def v2_playbook_on_start(self, playbook: Any) -> None:
        for signum in (signal.SIGINT, signal.SIGTERM):
            signal.signal(signum, partial(self._interrupt, signal.getsignal(signum)))
        file = Path(playbook._file_name).resolve()
        self._expects_answer = file == ROOT / "triage.yml" or file.parent == ROOT / "playbooks"
        self._default("v2_playbook_on_start", playbook)

    def v2_playbook_on_play_start(self, play: Any) -> None:
        self._finish_task()
        self._default("v2_playbook_on_play_start", play)
        self._play, self._phase = play, ""
        if SILENT not in play.vars:
            self._head(play.get_name().strip() + (" [check mode]" if play.check_mode else ""))

    def v2_playbook_on_no_hosts_matched(self) -> None:
        if STACK_GROUP in self._play.hosts:
            self._refuse(inventories.no_hosts(STACK_GROUP, context.CLIARGS.get("inventory") or ()))
        if SILENT not in self._play.vars:
            super().v2_playbook_on_no_hosts_matched()

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._begin(task, "TASK")

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self._begin(task, "RUNNING HANDLER")

    def v2_playbook_on_include(self, included_file: Any) -> None:
        self._default("v2_playbook_on_include", included_file)

    def _heading(self, task: Any) -> str | None:
        if task.action.endswith(GLUE_ACTIONS):
            return None
        nodes = None
        if self._runs and self._runs[-1].topology_file.exists():
            with suppress(InfraError):
                nodes = len(topology.load(self._runs[-1].topology_file).nodes)
        return headings.heading(*place_of(task), nodes=nodes, attached=self._attached)

    def _begin(self, task: Any, prefix: str) -> None:
        self._finish_task()
        phase = self._heading(task)
        if phase and phase != self._phase:
            self._phase = phase
            self._head(f"  {phase}")
        if self._display.verbosity:
            self._task_start(task, prefix=prefix)
        self._task, self._task_started = task, time.monotonic()
        # Following a collector shows its own progress.
        if not self._plain and task.args.get("state") != "followed":
            clock = console.elapsed(time.monotonic() - self._started)
            self._put_live(f"[{clock}]     {task.name or task.action} ...")

    def v2_runner_on_ok(self, result: CallbackTaskResult) -> None:
        self._remember(result.result)
        if self._default("v2_runner_on_ok", result):
            return
        self._warn(result)
        message = result.result.get("msg")
        if result.task.action in DEBUG_ACTIONS and message:
            lines = message if isinstance(message, list) else str(message).splitlines()
            self._say("\n".join(f"        {line!s}" for line in lines))

    def v2_runner_on_skipped(self, result: CallbackTaskResult) -> None:
        self._default("v2_runner_on_skipped", result)

    def v2_runner_item_on_ok(self, result: CallbackTaskResult) -> None:
        self._remember(result.result)
        if not self._default("v2_runner_item_on_ok", result):
            self._warn(result)

    def v2_runner_item_on_skipped(self, result: CallbackTaskResult) -> None:
        self._default("v2_runner_item_on_skipped", result)

    def v2_runner_item_on_failed(self, result: CallbackTaskResult) -> None:
        item = f" (item={self._get_item_label(result.result)})"
        self._fail(result, "FAILED", item, ignored=bool(result.task.ignore_errors))

    def v2_runner_on_failed(self, result: CallbackTaskResult, ignore_errors: bool = False) -> None:
        if result.result.get("verdict_file"):
            self._remember(result.result)
            if not result.result.get("page_failed"):
                return  # not an error: the cluster is unhealthy
        if not (result.task.loop and result.result.get("results")):  # items are already shown
            self._fail(result, "FAILED", ignored=ignore_errors)

    def v2_runner_on_unreachable(self, result: CallbackTaskResult) -> None:
        self._fail(result, "UNREACHABLE")

    def v2_runner_retry(self, result: CallbackTaskResult) -> None:
        self._default("v2_runner_retry", result)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        self._finish_task()
        self._default("v2_playbook_on_stats", stats)
        if self._outcome:
            rows = self._outcome["outcome_lines"]
            rows = [
                (k, completed(v, self._stack) if k == terminal_output.COMMAND else v)
                for k, v in rows
            ]
            page = (terminal_output.REPORT, shown_path(Path(str(self._outcome["case_file"]))))
            self._show([*rows, page], constants.COLOR_CHANGED)
        elif self._report:
            self._show_verdict()
        failed = sorted(h for h in stats.processed if stats.failures.get(h) or stats.dark.get(h))
        if failed and (self._broken or not self._report):
            self._head(f"failed on {', '.join(failed)}", constants.COLOR_ERROR)
        elif failed:
            self._head("done; the verdict is not healthy", None)
        elif self._expects_answer and f"{answers.PREFIX}exit_code" not in self._answer:
            self._refuse(answers.MISSING)
        else:
            self._head("done", constants.COLOR_OK)

    # -- parts ---------------------------------------------------------------------------------

    def _refuse(self, message: str) -> NoReturn:
        """Exit with a usage error in cases where Ansible itself would exit with code 0."""
        self._keep_answer(answers.published(exit_code=UsageError.exit_code))
        self._say(f"        {message}", constants.COLOR_ERROR)
        raise SystemExit(UsageError.exit_code)

    def _warn(self, result: CallbackTaskResult) -> None:
        if result.result.get("warnings") or result.result.get("deprecations"):
            self._clear_live()
            self._handle_warnings(result.result)

    def _fail(
        self, result: CallbackTaskResult, how: str, item: str = "", *, ignored: bool = False
    ) -> None:
        self._warn(result)
        self._keep_answer(result.result)
        self._broken = self._broken or not ignored
        task, host = result.task, self.host_label(result)
        color = constants.COLOR_UNREACHABLE if how == "UNREACHABLE" else constants.COLOR_ERROR
        lines = console.cause_lines(result.result)
        if result.result.get("wrong_request") and not (ignored or self._display.verbosity):
            # The message of a usage error is sufficient, so omit the name of the task.
            self._say(console.message(result.result), color)
            return
        how = "failed, ignored" if ignored else how
        name = task.get_name().removeprefix("wukongim.triage.")
        self._head(f"  {how}: {name} [{host}]{item}", color)
        self._say(f"        at {task.get_path()}")
        self._say("\n".join(f"        {line}" for line in lines), color)
        if self._display.verbosity >= 3:
            self._say(self._dump_results(result.result, indent=4))

    def _interrupt(self, previous: Any, signum: int, frame: Any) -> None:
        """Print what happens to the run's evidence, then let Ansible handle the signal."""
        if os.getpid() != self._pid:
            # A task's new process has no handler of its own yet, and would survive Ansible's.
            signal.signal(signum, signal.SIG_DFL)
            signal.raise_signal(signum)
        if self._noting:  # a second Ctrl-C would wait for the lock that the first one holds
            return
        self._noting = True
        try:
            runs: list[RunPaths | None] = [*self._runs] or [None]
            lines = [line for run in runs for line in interrupt(run)]
        finally:
            self._noting = False
        # Printing fails if the signal interrupts another print, or has ended the reader.
        with suppress(RuntimeError, OSError):
            self._say("\n".join(lines), constants.COLOR_ERROR)
            sys.stdout.flush()  # after SIGTERM, nobody else does
        if callable(previous):
            self._end(previous, signum, frame)

    def _end(self, previous: Any, signum: int, *frame: Any) -> None:
        """Call Ansible's handler, and again if that has no effect.

        It raises ValueError while a worker is being replaced, and Python drops its
        KeyboardInterrupt in a hook of ``fork`` or in a finalizer.
        """

        def again() -> None:
            signal.signal(signal.SIGALRM, partial(self._end, previous, signum))
            signal.setitimer(signal.ITIMER_REAL, 0.02)

        def dropped(event: sys.UnraisableHookArgs) -> None:
            if event.exc_type is KeyboardInterrupt:
                again()
            else:
                sys.__unraisablehook__(event)

        sys.unraisablehook = dropped
        try:
            previous(signum, frame[-1])
        except ValueError:
            again()

    def _keep_answer(self, result: Any) -> None:
        """Add what a task publishes to ansible-runner's artifacts, at once and even if it failed.

        Runner's own callback only has the stats of tasks that succeeded, and none after Ctrl-C.
        """
        data = (result.get("ansible_stats") or {}).get("data") or {}
        ours = {name: value for name, value in data.items() if name.startswith(answers.PREFIX)}
        self._answer |= ours
        if ours and (artifacts := os.environ.get(answers.ARTIFACTS)):
            write_object(Path(artifacts, answers.FILE), self._answer)

    def _remember(self, result: Any) -> None:
        self._keep_answer(result)
        if isinstance(opened := result.get("paths"), dict) and opened.get("bundle"):
            bundle = Path(str(opened["bundle"]))
            unfinished = [run for run in self._runs if run.pending_file.exists()]
            self._runs = [*unfinished, RunPaths(bundle.parent, bundle.name)]
        self._stack = result.get("stack_options", self._stack)
        self._attached = result.get("attached", self._attached)
        # Results of an experiment stay hidden until all its runs have finished.
        self._hidden = self._hidden or bool(result.get("hides_verdicts"))
        if result.get("outcome_lines"):
            self._outcome = dict(result)
        if result.get("verdict_file") and not self._hidden:
            self._report = dict(result)

    def _show(self, rows: list[terminal_output.Row], color: str) -> None:
        first, *rest = terminal_output.lines(rows, console.width())
        self._say(f"\n{first}", color)
        self._say("\n".join([*rest, " "]))

    def _show_verdict(self) -> None:
        verdict = verdict_files.read(Path(str(self._report["verdict_file"])))
        healthy = verdict["category"] == "healthy" and not changes.regression(verdict)
        page = self._report.get("report_file") or self._report.get("summary_file")
        rows = terminal_output.verdict_rows(
            verdict,
            run=name_of(Path(str(self._report["run"]))) if "run" in self._report else None,
            # The next step after a replay needs a real cluster.
            stack={} if verdict["replay_of"] else self._stack,
            source=self._report.get("source", ()),
            report=shown_path(Path(str(page))) if page else "",
        )
        self._show(rows, constants.COLOR_OK if healthy else constants.COLOR_CHANGED)

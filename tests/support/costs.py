"""A plugin of pytest that shows what the suite costs, and limits the playbooks that it starts."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import pytest

MOST_PLAYBOOKS = 51
"""Playbooks in ``make test``. One takes 2 to 40 CPU seconds, and together they are a third of
the suite. For a new one, first try a function call, a run that a test makes already, or
the mark ``full``."""

SLOW_FOLDERS = ("e2e", "gates")
"""Each of their tests gets a line of progress."""


def _own_seconds() -> float:
    """Return the CPU time of this process, and of all programs that it has waited for."""
    return sum(os.times()[:4])


def _machine_seconds() -> float | None:
    """Return for how long this machine's CPUs were busy since its start; None without /proc."""
    with suppress(OSError):
        user, nice, system, _, _, irq, softirq = Path("/proc/stat").read_text().split()[1:8]
        return sum(map(int, (user, nice, system, irq, softirq))) / os.sysconf("SC_CLK_TCK")
    return None


def _folder(nodeid: str) -> str:
    return Path(nodeid.partition("::")[0]).parts[1]


class Meter:
    """Adds the CPU seconds since the last report to each, where the tests run."""

    def __init__(self) -> None:
        self._before = 0.0

    def pytest_collection_finish(self) -> None:
        self._before = _own_seconds()

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        now = _own_seconds()
        report.cpu_seconds, self._before = now - self._before, now
        return report


class Summary:
    """Adds up the reports. ``playbooks`` is the file that has a line for each playbook."""

    def __init__(self, config: pytest.Config, playbooks: Path) -> None:
        self._config, self._playbooks = config, playbooks
        self._seconds: Counter[str] = Counter()
        self._machine = _machine_seconds()
        self._slow = self._slow_done = self._started = 0

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids: list[str]) -> None:
        self._slow = sum(_folder(nodeid) in SLOW_FOLDERS for nodeid in ids)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._seconds[report.nodeid] += getattr(report, "cpu_seconds", 0.0)
        if self._slow and report.when == "teardown" and _folder(report.nodeid) in SLOW_FOLDERS:
            self._slow_done += 1
            terminal = self._config.pluginmanager.get_plugin("terminalreporter")
            terminal.write(f"\nslow test {self._slow_done} of {self._slow}: {report.nodeid}\n")

    @property
    def _too_many(self) -> bool:
        return self._started > MOST_PLAYBOOKS and not self._config.getoption("full")

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        self._started = len(self._playbooks.read_text().splitlines())
        if self._too_many:
            session.exitstatus = session.exitstatus or pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        write = terminalreporter.write_line
        if most := self._config.getoption("costs"):
            folders: Counter[str] = Counter()
            for nodeid, seconds in self._seconds.items():
                folders[f"tests/{_folder(nodeid)}"] += seconds
            terminalreporter.section("CPU seconds")
            for name, seconds in [*folders.most_common(), ("all tests", folders.total())]:
                write(f"{seconds:6.0f}  {name}")
            if self._machine is not None and (now := _machine_seconds()) is not None:
                write(f"{now - self._machine:6.0f}  the whole machine, with detached processes")
            terminalreporter.section(f"the {most} most expensive tests")
            for nodeid, seconds in self._seconds.most_common(most):
                write(f"{seconds:6.1f}  {nodeid}")
            write(f"\nThe tests started {self._started} playbooks.")
        if self._too_many:
            write(f"FAILED: more than {MOST_PLAYBOOKS} playbooks; see {__file__}", red=True)

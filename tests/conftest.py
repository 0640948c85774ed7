"""What tests need of the machine, and what is said when it is not there.

A test marked ``docker``, ``browser``, ``hosts`` or ``go`` is skipped where that is missing; the
closing summary says so in one line. ``WKTRIAGE_REQUIRE=docker,browser,hosts`` (CI) turns such a
skip into a failure.
"""

from __future__ import annotations

import functools
import gc
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
from collections import Counter
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path

import ansible.module_utils
import ansible.modules
import ansible.plugins.action
import ansible.plugins.callback
import ansible.plugins.inventory
import hypothesis
import pytest
from tests.support import costs, sshhosts
from tests.support.hostprograms import oldest_python
from xdist.remote import Producer
from xdist.scheduler import LoadScopeScheduling
from xdist.workermanage import WorkerController

from wktriage.core.garbage import collect_rarely

# How long an example takes says how busy the machine is. Every run tries the same examples;
# `pytest --hypothesis-profile=default` looks for new ones.
hypothesis.settings.register_profile(
    "any_machine",
    deadline=None,
    derandomize=True,
    suppress_health_check=[hypothesis.HealthCheck.too_slow],
)
hypothesis.settings.load_profile("any_machine")

# No test reads or changes what the developer has had remembered.
os.environ["WKTRIAGE_SETTINGS"] = "off"

# Newer Pythons warn about unpacking without a filter, and those before 3.11.4 have none.
if hasattr(tarfile, "data_filter"):
    tarfile.TarFile.extraction_filter = staticmethod(tarfile.data_filter)

# Lets tests import plugins without Ansible's collection loader.
for package, folder in (
    (ansible.modules, "modules"),
    (ansible.module_utils, "module_utils"),
    (ansible.plugins.action, "action"),
    (ansible.plugins.callback, "callback"),
    (ansible.plugins.inventory, "inventory"),
):
    package.__path__.append(str(Path(__file__).parents[1] / "plugins" / folder))


def _working(*commands: str) -> str | None:
    """Return None when all of these commands work, else which does not, and its last words."""
    for command in commands:
        try:
            done = subprocess.run(
                command.split(),
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=20,
            )
            output = done.stderr or done.stdout if done.returncode else None
        except (OSError, subprocess.TimeoutExpired) as error:
            output = str(error)
        if output is not None:
            return f"no {command} here: {(output.strip().splitlines() or ['no reason given'])[-1]}"
    return None


@functools.cache
def _missing(need: str) -> str | None:
    """Say why this machine cannot run tests with that marker, None when it can."""
    if need == "browser":
        names = ("chromium", "chromium-browser", "google-chrome", "chrome")
        return None if any(map(shutil.which, names)) else "no Chromium here: none on PATH"
    if need == "hosts":
        return sshhosts.missing()
    return _working(*NEEDS[need])


NEEDS = {
    "docker": ("docker info", "docker compose version"),
    "go": ("go version",),
    "prometheus": ("prometheus --version", "promtool --version"),
    "browser": (),
    "hosts": (),
}


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--full", action="store_true", help="also run the tests marked full")
    parser.addoption("--costs", type=int, metavar="N", help="show CPU seconds, and the top N tests")


def pytest_configure(config: pytest.Config) -> None:
    """Give all workers one folder for what is only made once, and measure what tests cost."""
    config.pluginmanager.register(costs.Meter())
    if not hasattr(config, "workerinput"):
        shared = tempfile.TemporaryDirectory(prefix="wktriage-tests-")
        config.add_cleanup(shared.cleanup)
        playbooks = Path(shared.name, "playbooks")
        playbooks.touch()
        config.pluginmanager.register(costs.Summary(config, playbooks))
        os.environ["PLAYBOOK_LOG"] = str(playbooks)
        os.environ["JUDGED_RECORDINGS"] = shared.name
        os.environ["ANSIBLE_CALLBACK_PLUGINS"] = str(Path(__file__).parent / "support/callbacks")


def pytest_report_header() -> str:
    """Say which interpreter host programs run under."""
    shown = subprocess.run([oldest_python(), "--version"], capture_output=True, text=True)
    return f"host programs run under {shown.stdout.strip()}: {oldest_python()}"


LONGEST = ("test_searches", "test_install", "test_molecule", "lint-ansible", "test_hosts")
"""Tests that take minutes, and so begin first."""

QUICK_WORKERS = ("gw0", "gw1")
"""These begin with the quick tests, so that a failure among them shows within a minute."""


class SharedFixtures(LoadScopeScheduling):
    """Gives the tests of a file to one worker if they share a fixture, and all others one by one.

    The marker ``xdist_group`` would do that, but has no effect with the locked pytest.
    """

    def _split_scope(self, nodeid: str) -> str:
        file = nodeid.partition("::")[0]
        return file if 'scope="module"' in (self.config.rootpath / file).read_text() else nodeid

    def _assign_work_unit(self, node: WorkerController) -> None:
        if node.gateway.id in QUICK_WORKERS:
            self.workqueue.move_to_end(next(reversed(self.workqueue)), last=False)
        super()._assign_work_unit(node)


def pytest_xdist_make_scheduler(config: pytest.Config, log: Producer) -> LoadScopeScheduling:
    """Build a wheel or start a Prometheus once, not on every worker."""
    return SharedFixtures(config, log)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out the repetitions unless they were asked for, and put the long tests first."""
    if not config.getoption("full"):
        config.hook.pytest_deselected(items=[i for i in items if i.get_closest_marker("full")])
        items[:] = [item for item in items if not item.get_closest_marker("full")]

    def rank(item: pytest.Item) -> tuple[bool, list[int], bool]:
        slow = item.path.parent.name in costs.SLOW_FOLDERS
        longest = [at for at, name in enumerate(LONGEST) if slow and name in item.nodeid]
        return not longest, longest, not slow

    items.sort(key=rank)


def pytest_collection_finish() -> None:
    """Spare the garbage collector all that is imported: it would stop every thread to look."""
    gc.freeze()
    collect_rarely()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Function,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Keep the output, logs and bundles of a failed end-to-end test in build/failed."""
    report = yield
    if report.failed and item.path.parent.name == "e2e":
        kept = item.config.rootpath / "build" / "failed" / re.sub(r"\W+", "-", item.name)[:100]
        shutil.rmtree(kept, ignore_errors=True)
        kept.mkdir(parents=True)
        (kept / "output.txt").write_text(f"{report.longreprtext}\n{report.capstdout}")
        for name, value in (item.funcargs or {}).items():
            folder = value if name == "tmp_path" else getattr(value, "folder", None)
            if folder:
                with suppress(OSError):  # sockets can't be copied; all else is
                    shutil.copytree(folder, kept / name, symlinks=True)
        report.sections.append(("logs and bundles are kept", str(kept)))
    return report


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip what the machine cannot run, or fail where it has to."""
    required = os.environ.get("WKTRIAGE_REQUIRE", "").split(",")
    for name in NEEDS:
        if item.get_closest_marker(name) and (why := _missing(name)):
            if name in required:
                pytest.fail(why, pytrace=False)
            pytest.skip(why)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Say in one line each what was not run and why."""
    reasons = Counter(
        str(report.longrepr[2]).removeprefix("Skipped: ")
        for report in terminalreporter.stats.get("skipped", [])
        if isinstance(report.longrepr, tuple)
    )
    for reason, count in reasons.items():
        terminalreporter.write_line(f"not run: {count} tests: {reason}")

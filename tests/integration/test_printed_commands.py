"""Commands that the tool prints, and those in the skill, work as they are.

Where one would start a cluster, its request goes through the checks of its playbook instead.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
from pathlib import Path
from typing import Any

import pytest
from ansible import context
from tests.contract.test_skill import SKILL, typed
from tests.corpus.test_incidents import CASES, USUAL
from tests.support import incidents
from tests.support.incidents import copied, mostly_in_full, recorded, wktriage
from tests.support.repositories import commit, git
from tests.support.stackfakes import make_checkout
from tests.support.verdictfakes import verdict_with

from wktriage import searches
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.cli import playbooks
from wktriage.cli.ansible import PlaybookOutcome
from wktriage.core import paths
from wktriage.core.commands import SEARCHES
from wktriage.core.errors import UsageError
from wktriage.diagnosis.document import Verdict
from wktriage.incidents.run_names import name_of, run_path
from wktriage.plugin_support import console, extra_vars, inventories
from wktriage.plugin_support.action_base import stack_options
from wktriage.report.text import terminal_output, verdict_text
from wktriage.request.request import StackHost, check_names
from wktriage.request.workload import offered
from wktriage.run import baseline, reproduce
from wktriage.run.bench import Bench
from wktriage.stack import drivers
from wktriage.trials.designs.experiment import validated
from wktriage.trials.designs.rates import RateSearch

RUN = "20260102T000000Z-custom-0001"
IN_SKILL = [code for code in typed(SKILL.read_text("utf-8")) if code.startswith("wktriage ")]
BUILDING = ("bisect", "regress", "history", "verify")

Requests = list[dict[str, Any]]
OPTIONS = {Path(s.PLAYBOOK).stem: s.OPTIONS for s in map(searches.named, SEARCHES)}
OPTIONS["reproduce"] = reproduce.Options


@pytest.fixture
def requests(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Requests:
    """The variables of the playbooks that a user starts in an empty directory."""
    accepted: Requests = []
    recorded("baseline")  # into the cache that all tests share, not into this user's

    def check(playbook: str, words: list[str], **_: bool) -> PlaybookOutcome:
        pairs = list(zip(words[::2], words[1::2], strict=True))
        values = extra_vars.read(word for flag, word in pairs if flag in ("-e", "--extra-vars"))
        accepted.append(values)
        if (program := Path(playbook).stem) in OPTIONS:
            values = OPTIONS[program].read(values).run
            assert program not in BUILDING or values["stack_build_command"]
        if "like" in values:
            given = {name: value for name, value in values.items() if name != "like"}
            accepted[-1] = values = reproduce.like(values["like"], given)[0]
        check_names(values)
        drivers.check_request(
            values,
            driver=Path(dict(pairs).get("--inventory", "compose")).name,
            benchmark_host=True,
            root=tmp_path,
            needs_stack=program not in ("teardown", "purge"),
            only_check=program == "check",
            hosts=[
                StackHost(
                    "localhost", "127.0.0.1", True, settings={**values, "wk_benchmark_host": True}
                )
            ],
        )
        return PlaybookOutcome(0, exit_code=0)

    monkeypatch.setattr(playbooks, "run_playbook", check)
    monkeypatch.setattr(paths, "INSTALLED", True)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)
    return accepted


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    return make_checkout(tmp_path / "my WuKongIM")


def run_printed(lines: list[str]) -> None:
    """Run the lines that are commands."""
    for line in lines:
        if re.match(r"  +(\S*wktriage|'[^']*/wktriage') ", line):
            for program, *words in map(shlex.split, line.split(" && ")):
                assert shutil.which(program)
                wktriage(*words)


def shown(verdict: Verdict, stack: dict[str, str], run: Path | None = None) -> list[str]:
    return terminal_output.lines(
        terminal_output.verdict_rows(verdict, run=run and str(run), stack=stack)
    )


@pytest.mark.parametrize("name", mostly_in_full(CASES, USUAL))
def test_the_commands_after_a_recording_can_be_copied(
    name: str, checkout: Path, request: pytest.FixtureRequest
) -> None:
    verdict, run = incidents.verdict(name), recorded(name)
    accepted = request.getfixturevalue("requests")  # moves the cache
    stack = console.variable_options(wukongim_checkout=checkout)
    if verdict["scenario"]["mode"] == "attached":
        stack = {"inventory": "--attach http://127.0.0.1:1"}
    run_printed(shown(verdict, stack, run))
    assert bool(accepted) == bool(verdict["next_experiment"]["command"])


def test_a_run_like_another_has_its_inputs_but_for_the_change(checkout: Path) -> None:
    given = {"concurrency": "7", "wukongim_checkout": str(checkout)}
    old = Bundle.open(recorded("commitwin"))
    (setting,) = (inputs := fingerprint_of(old)["inputs"])["node_env"]
    bench = Bench("compose", True, checkout.parent)
    same, unset = (
        bench.check(reproduce.like(str(old.root), given | {"node_env": env})[0])
        for env in ({}, {setting: "unset"})
    )
    assert (same.node_env, unset.node_env) == (inputs["node_env"], {})
    assert (same.workload["users"], same.workload["concurrency"]) == (
        inputs["workload"]["users"],
        7,
    )


def test_the_search_after_a_baseline_that_fills_the_host_needs_no_baseline(
    checkout: Path, request: pytest.FixtureRequest
) -> None:
    verdict, run = incidents.verdict("busy1"), recorded("busy1")
    accepted = request.getfixturevalue("requests")
    run_printed(shown(verdict, console.variable_options(wukongim_checkout=checkout), run))
    asked, bench = OPTIONS["capacity"].read(accepted[-1]), Bench("compose", True, checkout.parent)
    search = RateSearch(bench, asked.run, asked.p99, asked.max_rate, asked.foreign_load)
    assert not baseline.needed(bench.check(search._first_run()), baseline.COMPARISON)


def test_a_load_is_spread_over_more_channels_by_its_command(
    checkout: Path, request: pytest.FixtureRequest
) -> None:
    verdict, run = incidents.verdict("hot-channel"), recorded("hot-channel")
    accepted = request.getfixturevalue("requests")
    run_printed(shown(verdict, console.variable_options(wukongim_checkout=checkout), run))
    before, (after,) = Bundle.open(run).workload, accepted
    assert int(after["group_channels"]) == 10 * before["group_channels"]
    assert offered(after) == pytest.approx(offered(before))


@pytest.mark.usefixtures("requests")
@pytest.mark.parametrize("command", IN_SKILL)
def test_a_command_of_the_skill_runs(
    command: str, checkout: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    bundle = copied("baseline", tmp_path / "runs" / RUN)
    for name, value in {
        **dict.fromkeys(("GOOD", "BAD", "FIX"), "HEAD"),
        **dict.fromkeys(("SERVER", "WKBENCH"), "/bin/true"),
        "WUKONGIM_CHECKOUT": checkout,
        "BUILD_COMMAND": "true",
        "RUN": RUN,
        "CASE": "some-case",
        "FILE": bundle / "pprof/node1-goroutine.txt",
        "INVENTORY": "compose",
        "CLUSTER": "http://127.0.0.1:1",
    }.items():
        monkeypatch.setenv(name, str(value))
    monkeypatch.setattr("click.launch", lambda _page: 0)
    monkeypatch.setattr("click.confirm", lambda *_, **__: True)
    words = [os.path.expandvars(word) for word in shlex.split(command)[1:]]
    assert "$" not in "".join(words)
    if words[0] == "case" and "some-case" in words:  # only runs make a case
        with pytest.raises(UsageError, match="some-case"):
            wktriage(*words)
    else:
        assert wktriage(*words)[0] != UsageError.exit_code


def test_the_commands_after_a_colleagues_archive(
    requests: Requests, checkout: Path, tmp_path: Path
) -> None:
    git(checkout, "init")
    commit(checkout, "first")
    archive = shutil.copy(run_path("commitwin"), tmp_path / "from Li.tar.xz")
    run_printed(wktriage("classify", archive, "--wukongim-checkout", checkout)[1].splitlines())
    step = verdict_text.next_step(
        json.loads(wktriage("classify", archive, "--json")[1]), run=name_of(Path(archive))
    )
    wktriage(*shlex.split(step.experiment or "")[1:], "--wukongim-checkout", checkout)
    _triage, experiment = requests
    asked = OPTIONS["experiment"].read(experiment)
    # The control is found. This checkout is not at its commit, which the refusal names.
    with pytest.raises(UsageError, match="b249d3a6"):
        validated(asked, Bench("compose", True, tmp_path, stack=asked.stack))


def options_of(monkeypatch: pytest.MonkeyPatch, inventory: str, **given: Any) -> dict[str, str]:
    """Return the options that a playbook with this inventory and these extra vars hands on."""
    monkeypatch.setattr(context, "CLIARGS", {"inventory": (inventories.resolve(inventory),)})
    return stack_options(given)


def verdict(command: str) -> Verdict:
    return verdict_with(next_experiment={"variable": "mode", "command": command})


def test_the_next_look_is_at_the_same_cluster(
    requests: Requests, monkeypatch: pytest.MonkeyPatch
) -> None:
    urls = {"1": "http://127.0.0.1:1"}
    stack = options_of(monkeypatch, "attach", wk_api_urls=urls)
    run_printed(shown(verdict("wktriage triage --attach CLUSTER"), stack))
    assert requests == [{"wk_api_urls": urls}]


def test_later_runs_use_the_same_stack_but_a_clean_one_spares_the_old_data(
    requests: Requests, checkout: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    places = {"wukongim_checkout": str(checkout), "runs_dir": "kept", "data_root": "old"}
    stack = options_of(monkeypatch, "compose", duration=9, **places)
    clean = verdict("wktriage triage --data-root clean")
    run_printed(shown(clean, stack))
    run_printed(shown(verdict("wktriage experiment --extend c1"), stack))
    assert requests == [places | {"data_root": "clean"}, places | {"extend": "c1"}]


def test_no_secret_is_printed(monkeypatch: pytest.MonkeyPatch) -> None:
    given = {"stack_build_command": "make hunter22", "wk_api_urls": {1: "http://me:hunter22@im1"}}
    assert "hunter22" not in json.dumps(options_of(monkeypatch, "attach", **given))

"""The fault files, and the runs that the lab draws."""

from __future__ import annotations

import re
from pathlib import Path
from typing import get_args

import pytest
from click.testing import CliRunner
from tools.lab import __main__ as command
from tools.lab import actions, faults
from tools.lab.actions import LoadKind

from wktriage.core.errors import UsageError


def test_unknown_fault_and_parameter_are_refused_with_the_known_ones() -> None:
    with pytest.raises(UsageError, match="pause-node"):
        faults.load("gremlins")
    with pytest.raises(UsageError, match="it has cpus"):
        faults.load("cpu-quota-node", {"cores": "2"})


def test_a_draw_is_repeatable_runnable_and_varies_what_it_should() -> None:
    def drawn(seed: int) -> list[str]:
        done = CliRunner().invoke(command.lab, ["draw", "--seed", str(seed), "--count", "60"])
        assert done.exit_code == 0, done.output
        return done.output.splitlines()

    lines = drawn(3)
    assert lines == drawn(3) != drawn(4)
    for words in map(str.split, lines):
        assert words[1:4] == ["-m", "tools.lab", "run"]
        given = [words[i + 1] for i, word in enumerate(words) if word == "--set"]
        fault = faults.load(words[4], dict(setting.split("=", 1) for setting in given))
        assert given or not fault.parameters
        assert ("-e" in words) is not bool(fault.run)
    rates = {re.search(r"rate=(\S+)", line)[1] for line in lines if " overload " in line}  # type: ignore[index]
    assert all(re.fullmatch(r"\d+/s", rate) for rate in rates)
    assert len({w for line in lines for w in line.split() if w.startswith("scenario=")}) >= 4
    loads = re.findall(r"--beside (\w+)", "\n".join(lines))
    assert len(loads) == 30
    assert set(loads) == set(get_args(LoadKind))


def test_a_named_scenario_takes_no_workload_but_its_own() -> None:
    custom = command.run_parameters({"rate": "1/s"}, {"users": 5})
    assert (custom["scenario"], custom["rate"], custom["users"]) == ("custom", "1/s", 5)
    smoke = command.run_parameters({"rate": "1/s"}, {"scenario": "smoke-default"})
    assert smoke.keys().isdisjoint({"rate", "users", "concurrency"})
    assert command.hold_seconds(smoke) == 45 + 5 + command.HEAL_MARGIN_S


@pytest.mark.parametrize("name", faults.names())
def test_every_fault_file_loads_and_says_how_it_is_labelled(name: str) -> None:
    fault = faults.load(name)
    assert fault.labels
    if fault.at != "run":
        assert fault.inject
        assert fault.check is not None
    if any(label.names_target for label in fault.labels):
        assert fault.targets.startswith("nodes")


def test_parameters_replace_what_names_them() -> None:
    fault = faults.load("cpu-quota-node", {"cpus": "0.3"})
    assert fault.inject[0] == {"do": "update", "cpus": 0.3}
    assert fault.check == {"do": "limited", "cpus": 0.3}


def test_a_fault_with_a_volume_of_its_own_takes_no_other_data_root(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(actions, "require_tools", lambda _names: None)
    words = ["run", "stuck-volume", "-e", f"data_root={tmp_path}/data"]
    done = CliRunner().invoke(command.lab, [*words, "-e", f"runs_dir={tmp_path}/runs"])
    assert isinstance(done.exception, UsageError)
    assert "leave data_root out" in str(done.exception)
    assert list(tmp_path.iterdir()) == []

"""What may be asked, and the one clear error for everything else."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from tests.support.stackfakes import make_checkout

from wktriage.core.errors import UsageError
from wktriage.plugin_support.action_base import known_variables
from wktriage.request.request import Request, check_names, from_dict
from wktriage.stack.drivers import check_request

CUSTOM = {"scenario": "custom", "users": "20", "group_channels": "1"}


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    return make_checkout(tmp_path / "checkout")


def ask(
    tmp_path: Path,
    *,
    driver: str | None = "compose",
    benchmark_host: bool = True,
    needs_stack: bool = True,
    **raw: Any,
) -> Request:
    return check_request(
        raw,
        driver=driver,
        benchmark_host=benchmark_host,
        root=tmp_path,
        needs_stack=needs_stack,
    )


def test_defaults(tmp_path: Path, checkout: Path) -> None:
    asked = ask(tmp_path, wukongim_checkout=str(checkout))
    assert asked.scenario == "smoke-default"
    assert asked.mode == "clean"
    assert asked.duration >= 30
    assert asked.connect_rate == 1000
    assert asked.runs_dir == str(tmp_path / "runs")
    assert asked.workload["users"] == 1000
    assert from_dict(asked.as_dict()) == asked


def test_strings_of_the_command_line_become_values(tmp_path: Path, checkout: Path) -> None:
    asked = ask(
        tmp_path,
        wukongim_checkout=str(checkout),
        scenario="custom",
        duration="15",
        users="40",
        person_channels="10",
        group_channels="3",
        concurrency="16",
        rate="0.5/s",
        connect_rate="50",
        profile_seconds="0",
        keep_stack="true",
        quiet_window="true",
        node_env='{"WK_LOG_LEVEL": "debug", "WK_METRICS_ENABLE": true, "WK_X": 3}',
    )
    assert (asked.duration, asked.connect_rate, asked.profile_seconds) == (15, 50, 0)
    assert asked.workload["users"] == 40
    assert asked.workload["rate"] == "0.5/s"
    assert asked.keep_stack is True
    assert asked.quiet_window is True
    assert asked.node_env == {"WK_LOG_LEVEL": "debug", "WK_METRICS_ENABLE": "true", "WK_X": "3"}


@pytest.mark.parametrize(
    ("raw", "says"),
    [
        ({"scenario": "mixed-hirate"}, "did you mean 'mixed-highrate'"),
        ({"duration": "4"}, "from 5"),
        ({"duration": "1e3"}, "must be a whole number"),
        ({"duration": True}, "must be a whole number"),
        ({"mode": "dirty"}, "clean, accumulated"),
        ({"keep_stack": "maybe"}, "true or false"),
        ({"stack_project": "Bad Name"}, "lower-case"),
        ({"users": "10"}, "--scenario custom"),
        ({**CUSTOM, "users": None}, "needs users"),
        ({**CUSTOM, "group_channels": None}, "no channels"),
        ({"node_env": {"WK_SIM_USERS": "1"}}, "for the simulator"),
        ({"node_env": {"LOG_LEVEL": "1"}}, "named WK_"),
        ({"node_env": {"WK_LOG_DIR": "/x"}}, "sets itself"),
        ({"node_env": {"WK_X": ["a"]}}, "text or a number"),
        ({"node_env": {"WK_X": "REDACTED-1a2b3c4d"}}, "redacted in the bundle"),
        ({"node_env": "WK_X=1"}, "must be a mapping"),
        ({"incident": "p01"}, "replay inventory"),
        ({"wukongim_checkout": "/nonexistent"}, "has no docker-compose.yml"),
        ({"bundle_id": "../../x"}, "is not <yyyymmdd"),
        ({"data_root": "/"}, "home directory"),
    ],
)
def test_one_clear_error(tmp_path: Path, checkout: Path, raw: dict[str, Any], says: str) -> None:
    with pytest.raises(UsageError, match=says) as caught:
        ask(tmp_path, **{"wukongim_checkout": str(checkout), **raw})
    assert "\n" not in str(caught.value)


def test_no_checkout_says_how_to_name_one(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match=r"-e wukongim_checkout="):
        ask(tmp_path)
    assert ask(tmp_path, needs_stack=False).checkout is None


@pytest.mark.parametrize("driver", [None, "podman"])
def test_no_driver_is_chosen_silently(tmp_path: Path, driver: str | None) -> None:
    with pytest.raises(UsageError, match="stack_driver"):
        ask(tmp_path, driver=driver)


def test_clean_needs_a_declared_benchmark_host(tmp_path: Path, checkout: Path) -> None:
    asked = {"wukongim_checkout": str(checkout), "benchmark_host": False}
    with pytest.raises(UsageError, match="wk_benchmark_host"):
        ask(tmp_path, **asked)
    assert ask(tmp_path, mode="accumulated", **asked).mode == "accumulated"


def test_unknown_names_are_typing_errors() -> None:
    with pytest.raises(UsageError, match="did you mean 'duration'"):
        check_names(["durations"])
    with pytest.raises(UsageError, match="valid names are"):
        check_names(["zzz"])
    check_names(["scenario", "ansible_user", "evidence_settle", "users"])


def test_an_inventory_means_the_load_only_by_its_own_name() -> None:
    templar = Templar(DataLoader(), variables={"home": "/srv"})
    inventory = {
        "users": ["deploy"],
        "mode": "0644",
        "wk_rate": "1/s",
        "wk_warmup": "5s",
        "runs_dir": trust_as_template("{{ home }}/runs"),
    }
    assert known_variables(templar, inventory, {}) == {
        "rate": "1/s",
        "warmup": "5s",
        "runs_dir": "/srv/runs",
    }
    typed = {"users": "40", "rate": "2/s", "stack_build_command": "docker images -f '{{.ID}}'"}
    assert known_variables(templar, {**inventory, **typed, "mode": "split"}, typed) == {
        **typed,
        "warmup": "5s",
        "runs_dir": "/srv/runs",
    }


def test_data_without_marker_is_refused_only_when_it_would_be_emptied(
    tmp_path: Path, checkout: Path
) -> None:
    data = tmp_path / "data"
    data.mkdir()
    (data / "precious").write_text("x")
    asked = {"wukongim_checkout": str(checkout), "data_root": str(data)}
    with pytest.raises(UsageError, match="mode=clean will not empty"):
        ask(tmp_path, **asked)
    assert ask(tmp_path, mode="accumulated", **asked).data_root == str(data)


class Lazy(dict[str, Any]):
    """A mapping whose items are only resolved when they are asked for, as Ansible's are."""

    def __getitem__(self, key: str) -> Any:
        return super().__getitem__(key)()


class Tagged(int):
    """A number that remembers where it was written, as Ansible's are."""


def test_a_request_survives_the_values_of_ansible(tmp_path: Path, checkout: Path) -> None:
    asked = ask(tmp_path, wukongim_checkout=str(checkout), duration=Tagged(10))
    assert type(asked.as_dict()["duration"]) is int

    def lazy(value: Any) -> Any:
        if not isinstance(value, dict):
            return value
        return Lazy({key: partial(lazy, item) for key, item in value.items()})

    assert from_dict(lazy(asked.as_dict())) == asked


def test_a_request_with_an_unknown_key_is_refused(tmp_path: Path, checkout: Path) -> None:
    asked = ask(tmp_path, wukongim_checkout=str(checkout)).as_dict()
    with pytest.raises(UsageError, match="unknown key 'scenrio'; did you mean 'scenario'"):
        from_dict({**asked, "scenrio": "custom"})

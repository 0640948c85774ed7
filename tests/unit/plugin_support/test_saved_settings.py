"""Settings are given once, and a value that was meant for one run stays with that run."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible import constants, context
from ansible.inventory.data import InventoryData
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.inventory.remembered import InventoryModule
from tests.support.incidents import wktriage

from wktriage.core import settings
from wktriage.core.errors import UsageError
from wktriage.core.settings import CHECKOUT, COMMAND, INVENTORY
from wktriage.plugin_support import inventories, saved_settings
from wktriage.plugin_support.action_base import stack_options
from wktriage.request.code import Code
from wktriage.request.request import RequestBuilder
from wktriage.stack import drivers
from wktriage.stack.processes.programs import SERVER, requested


@pytest.fixture(autouse=True)
def _home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(settings.FILE)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.chdir(tmp_path)


def learn(driver: str = "processes", *, replace: bool = False, **typed: str) -> str:
    sources = [inventories.resolve(driver)]
    return " ".join(saved_settings.learn(typed, sources, drivers.named(driver), replace=replace))


def completed(driver: str = "processes", **given: str) -> dict[str, Any]:
    return saved_settings.completed(given, drivers.named(driver))[0]


def test_the_first_value_stays_until_it_is_replaced_or_forgotten(tmp_path: Path) -> None:
    assert str(tmp_path / "first") in learn(wukongim_checkout="first")
    learn("compose", wukongim_checkout="other")
    assert completed("compose") == {CHECKOUT: str(tmp_path / "first")}
    assert str(tmp_path / "first") in saved_settings.overview()[0]
    assert settings.inventory() == inventories.resolve("processes")
    assert completed(wukongim_checkout="given") == {CHECKOUT: "given"}
    learn(wukongim_checkout="/third", replace=True)
    assert completed() == {CHECKOUT: "/third"}
    wktriage("check", "--forget")
    assert completed() == {}


@pytest.mark.parametrize("driver", ["replay", "attach"])
def test_a_replay_and_a_running_cluster_neither_teach_nor_take(driver: str) -> None:
    learn(driver, wukongim_checkout="here", replace=True)
    assert settings.load() == {}
    learn(wukongim_checkout="here", stack_build_command="make")
    assert completed(driver) == {}


def test_no_secret_is_remembered() -> None:
    learn(stack_build_command="make TOKEN=q7Zk2Wm9")
    assert COMMAND not in settings.load()


def test_switched_off_nothing_is_read_or_written(monkeypatch: pytest.MonkeyPatch) -> None:
    learn(wukongim_checkout="/first")
    with monkeypatch.context() as patch:
        patch.setenv(settings.FILE, settings.OFF)
        learn(wukongim_checkout="/second", replace=True)
        assert completed() == {}
    assert completed() == {CHECKOUT: "/first"}


def test_a_damaged_file_is_named(tmp_path: Path) -> None:
    learn()
    (tmp_path / "config/wktriage/settings.json").write_text("{")
    with pytest.raises(UsageError, match=r"settings\.json"):
        completed()
    assert "settings.json" in inventories.no_hosts("wk_stack", [str(settings.DEFAULT_INVENTORY)])


def test_neither_a_build_nor_a_given_binary_is_replaced_by_a_remembered_one(tmp_path: Path) -> None:
    learn(wukongim_binary="host:/old", stack_build_command="make")
    asked = RequestBuilder(completed(), tmp_path, benchmark_host=True, only_check=True)
    assert requested(asked, None)[SERVER].file == "/old"
    (tmp_path / "wukongim").touch(0o755)
    build = Code("main", "0" * 40, "make", "/src", "image", str(tmp_path))
    assert requested(asked, build)[SERVER].file == str(tmp_path / "wukongim")
    assert COMMAND not in completed(wukongim_binary="with-counters")


def test_the_surrounding_checkout_is_the_default_only_after_it_was_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    learn(wukongim_checkout="/usual")
    top = tmp_path / "clone"
    for folder in (".git", "pkg/theirs"):
        (top / folder).mkdir(parents=True)
    monkeypatch.chdir(top / "pkg")
    (top / "go.mod").write_text("module example.org/other\n")
    assert completed()[CHECKOUT] == "/usual"
    (top / "go.mod").write_text("module github.com/WuKongIM/WuKongIM\n")
    for given in ({}, {"like": "72a3"}, {"bundle": "latest"}, {"case": "theirs"}):
        values, (note,) = saved_settings.completed(given, drivers.named("compose"))
        assert values[CHECKOUT] == "/usual"
        assert "--wukongim-checkout" in note
    assert settings.checkout() == "/usual"  # as for case eligible
    learn(wukongim_checkout="..")
    assert saved_settings.completed({}, drivers.named("compose")) == ({CHECKOUT: str(top)}, [])
    monkeypatch.chdir(tmp_path)
    assert completed()[CHECKOUT] == "/usual"


def test_a_later_command_names_only_what_is_not_remembered(monkeypatch: pytest.MonkeyPatch) -> None:
    learn(wukongim_binary="a", wkbench_binary="b", stack_build_command="make")
    monkeypatch.setattr(constants, "DEFAULT_HOST_LIST", [str(settings.DEFAULT_INVENTORY)])
    typed = {"wukongim_binary": "trial", "wkbench_binary": "b", COMMAND: "make"}
    for inventory, more in (("processes", set()), ("compose", {INVENTORY})):
        monkeypatch.setattr(context, "CLIARGS", {INVENTORY: (inventories.resolve(inventory),)})
        assert set(stack_options(typed)) == {"wukongim_binary", *more}


def test_playbooks_get_the_remembered_inventory_with_its_variables(tmp_path: Path) -> None:
    (tmp_path / "bench/group_vars").mkdir(parents=True)
    (tmp_path / "bench/hosts.yml").write_text(
        "wk_stack: {children: {wk_nodes: {hosts: {b: {own: 1}, a: {}}}}, vars: {flag: true, x: 1}}"
    )
    (tmp_path / "bench/group_vars/all.yml").write_text("{flag: false, own: 2}")
    settings.save({INVENTORY: str(tmp_path / "bench")})
    inventory = InventoryData()
    InventoryModule().parse(inventory, DataLoader(), str(settings.DEFAULT_INVENTORY))
    first, second = inventory.groups["wk_stack"].get_hosts()
    assert (first.name, first.vars["own"], second.vars["own"]) == ("b", 1, 2)
    assert (first.vars["flag"], inventory.groups["wk_stack"].vars["x"]) == (False, 1)


def test_remembered_hosts_are_named_before_any_task(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "hosts.yml").write_text("wk_stack: {hosts: {far1: {}, far2: {}}}")
    settings.save({INVENTORY: str(tmp_path / "hosts.yml")})
    InventoryModule().parse(InventoryData(), DataLoader(), str(settings.DEFAULT_INVENTORY))
    assert "far1, far2" in capsys.readouterr().err

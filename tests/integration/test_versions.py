"""Both drivers run every generation of WuKongIM, and refuse what a generation can't use."""

from __future__ import annotations

import gzip
import json
import tarfile
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible import context
from ansible.modules import wk_inspect
from msgspec import convert
from msgspec.structs import replace
from tests.support import generations
from tests.support.composefakes import stack
from tests.support.generations import AUGUST, BETA_8, BETA_13, BETA_25, install, pack
from tests.support.processfakes import DRIVER, ask, here, recorded, remote, report
from tests.support.stackfakes import FakeDocker, asks
from tests.support.stackfakes import docker as docker
from tests.support.standin import serving

from wktriage.core import git, topology, versions
from wktriage.core.errors import InfraError, UsageError
from wktriage.plugin_support import inventories
from wktriage.request import code as codes
from wktriage.request.request import Request
from wktriage.stack import drivers, releases
from wktriage.stack.driver import Site
from wktriage.stack.processes import programs as host_programs
from wktriage.stack.reports import HostReport

Programs = dict[str, str]
LINUX, MAC = ("Linux", "x86_64"), ("Darwin", "arm64")
GENERATIONS = pytest.mark.parametrize(
    ("programs", "command", "token_switch", "rebuilds_routes"),
    [
        (AUGUST, ("wkbench",), None, False),
        (BETA_8, ("wkbench",), "false", False),
        (BETA_25, ("wkcli", "bench"), None, True),
    ],
    ids=["august", "beta.8", "beta.25"],
)


def inspected(request: Request) -> dict[str, HostReport]:
    """Return the reports of a stack of processes on this machine, which runs Linux."""
    asked = DRIVER.inspection(request, "localhost")
    defaults = {"query": versions.QUERY, "image": None, "known_programs": {}}
    found = wk_inspect.run(defaults | asked, False)["report"] if asked else {}
    return {"localhost": convert(found | {"python": "py3", "platform": LINUX}, HostReport)}


@GENERATIONS
@pytest.mark.parametrize("where", ["", "host:"])
@pytest.mark.parametrize(("scenario", "verb"), [("smoke-default", "dev-sim"), ("churn", "worker")])
def test_processes_are_started_as_their_generation_requires(
    tmp_path: Path,
    programs: Programs,
    command: tuple[str, ...],
    token_switch: str | None,
    rebuilds_routes: bool,
    where: str,
    scenario: str,
    verb: str,
) -> None:
    files = {name: where + file for name, file in install(programs, tmp_path).items()}
    request = ask(tmp_path, here(), scenario=scenario, **files)
    site = recorded(request, tmp_path / "work", reports=inspected(request))
    node, load = DRIVER.place(request, site)["processes"]["localhost"]
    assert load["argv"][1:-2] == [*command[1:], verb]
    assert node["env"].get("WK_GATEWAY_TOKEN_AUTH_ON") == token_switch
    assert (
        yaml.safe_load(site.config("wk-sim").read_text())["identity"]["token_mode"] == "bench_api"
    )
    facts = DRIVER.create(request, site)
    assert set(facts["binaries"]) == set(programs)
    assert facts["node_env"] == {}, "what follows from the version must not block a comparison"
    written = topology.load(site.work_dir / "topology.json")
    assert written.load_generator == command
    assert versions.PRESENCE_RECOVERY.is_present(written.capabilities) == rebuilds_routes


@GENERATIONS
@pytest.mark.parametrize("in_file", ["wkbench", "wkcli"])
def test_any_compose_file_runs_the_image_of_any_generation(
    docker: FakeDocker,
    programs: Programs,
    command: tuple[str, ...],
    token_switch: str | None,
    rebuilds_routes: bool,
    in_file: str,
) -> None:
    file, docker.binaries = docker.checkout / "docker-compose.yml", programs
    file.write_text(file.read_text().replace("bin/wkbench", f"bin/{in_file}"))
    ours = stack(docker)
    assert set(ours.create()["binaries"]) == set(programs)
    services = ours.override()
    entrypoint = None if in_file == command[0] else [f"/usr/local/bin/{command[0]}", *command[1:]]
    assert services["wk-sim"].get("entrypoint") == entrypoint
    assert {service["user"] for service in services.values()} == {"0:0"}
    assert services["wk-node1"]["environment"].get("WK_GATEWAY_TOKEN_AUTH_ON") == token_switch
    assert yaml.safe_load(ours.preset())["identity"]["token_mode"] == "bench_api"
    written = topology.load(ours.work / "topology.json")
    assert versions.PRESENCE_RECOVERY.is_present(written.capabilities) == rebuilds_routes


def test_a_checkout_without_an_image_is_described_by_its_source(docker: FakeDocker) -> None:
    (package := docker.checkout / "cmd" / "wkcli").mkdir(parents=True)
    (package / "main.go").write_text(BETA_13["wukongim"])
    (package / "main_test.go").write_text(BETA_25["wukongim"])
    git.run(docker.checkout, "init")
    git.run(docker.checkout, "add", ".")
    site = Site(docker.checkout, reports={"localhost": HostReport()})
    detected = drivers.named("compose").detect(asks(docker.checkout), site)
    assert (detected.generator.command, detected.data_format) == (("wkcli", "bench"), 1)


def test_a_running_cluster_is_described_by_a_scrape_of_real_size(tmp_path: Path) -> None:
    scrape = b"# padding\n" * 100_000 + b"wukongim_presence_recovery_queued_calls 0\n"
    with serving({"/healthz": {}, "/metrics": scrape}) as node:
        hosts = here(wk_api_urls={1: node.url})
        request = drivers.check_request(
            {}, driver="attach", benchmark_host=False, root=tmp_path, hosts=hosts
        )
        detected = drivers.named("attach").detect(request, Site(tmp_path))
    assert detected.capabilities == {"presence_recovery": True}


def test_a_wkcli_without_a_simulator_is_never_used(tmp_path: Path) -> None:
    old = {"wukongim": AUGUST["wukongim"], "wkcli": generations.WKCLI_WITHOUT_SIMULATOR}
    with pytest.raises(UsageError, match="wkbench"):
        ask(tmp_path, here(), **install(old, tmp_path))
    for name in ("wkcli", "wkbench"):
        (tmp_path / name).touch(0o755)
        assert host_programs.find(tmp_path, host_programs.GENERATOR) == tmp_path / name


@pytest.mark.parametrize(("text", "version"), [("", None), ("wukongim version=%s", "3.1.0")])
def test_only_a_server_with_the_version_command_is_asked_for_it(
    tmp_path: Path, text: str, version: str | None
) -> None:
    script = f"""# {text}\ntouch "$0.ran"; echo '{{"version": "3.1.0"}}'\n"""
    files = install({**AUGUST, "wukongim": AUGUST["wukongim"] + script}, tmp_path)
    assert DRIVER.detect(ask(tmp_path, here(), **files), Site(tmp_path)).version == version
    assert (tmp_path / "server.ran").exists() == bool(version)


def write_data(directory: Path, data_format: int) -> None:
    (directory / "store").mkdir(parents=True)
    if data_format:
        (directory / "DATA-FORMAT.json").write_text(json.dumps({"format_version": data_format}))


@pytest.mark.parametrize(
    ("programs", "data_format", "refusal"),
    [
        (BETA_25, 0, "no format marker.*format 2"),
        (BETA_25, 1, "format 1.*format 2"),
        (BETA_13, 2, "format 2.*format 1"),
        (AUGUST, 2, "format 2.*no format marker"),
        (AUGUST, 0, None),
        (BETA_13, 0, None),
        (BETA_25, 2, None),
        (BETA_25, 3, None),  # a later server has the same markers
        (dict.fromkeys(AUGUST, "#!/bin/sh\n# a wrapper"), 2, None),
    ],
)
def test_incompatible_data_is_refused_and_kept(
    docker: FakeDocker, tmp_path: Path, programs: Programs, data_format: int, refusal: str | None
) -> None:
    root, docker.binaries = tmp_path / "data", programs
    (root / "node1").mkdir(parents=True)
    write_data(root / "node2", data_format)
    given = {"mode": "accumulated", "data_root": str(root)}
    request = ask(tmp_path, here(wk_node_count=3), **given, **install(programs, tmp_path))
    site = Site(tmp_path, reports=inspected(request))
    for start in (lambda: DRIVER.place(request, site), stack(docker, **given).create):
        if refusal:
            with pytest.raises(UsageError, match=f"node2.*{refusal}"):
                start()
        else:
            assert start()
    assert (root / "node2" / "store").exists()


def test_an_incompatible_snapshot_does_not_replace_the_data(
    docker: FakeDocker, tmp_path: Path
) -> None:
    docker.binaries = BETA_25
    stack(docker).create()
    write_data(tmp_path / "data" / "node1", 2)
    write_data(tmp_path / "data-snapshots" / "old" / "node1", 1)
    with pytest.raises(UsageError, match="format 1"):
        stack(docker, mode="accumulated", data_snapshot="old").create()
    assert (tmp_path / "data" / "node1" / "store").exists()


def test_each_host_gets_the_release_for_its_platform_from_the_cache(tmp_path: Path) -> None:
    request = ask(tmp_path, remote(2), wukongim_release="v3.0.0-beta.25")
    folder = "https://github.com/WuKongIM/WuKongIM/releases/download/v3.0.0-beta.25"
    for system, name in ((LINUX, "linux_amd64"), (MAC, "darwin_arm64")):
        wanted = releases.download(request.release, system)
        assert wanted["url"] == f"{folder}/wukongim_3.0.0-beta.25_{name}.tar.gz"
        assert wanted["checksums"] == f"{folder}/wukongim_3.0.0-beta.25_checksums.txt"
        pack({file: text + name for file, text in BETA_25.items()}, Path(wanted["dest"]))
        assert releases.download(request.release, system) == {}
    systems = {"n1": LINUX, "n2": MAC, "sim": MAC}
    reports = {host: replace(report(), platform=system) for host, system in systems.items()}
    copies = DRIVER.place(request, Site(tmp_path, reports=reports))["copies"]
    assert {host: Path(copy["src"]).read_text() for host, (copy,) in copies.items()} == {
        "n1": BETA_25["wukongim"] + "linux_amd64",
        "n2": BETA_25["wukongim"] + "darwin_arm64",
        "sim": BETA_25["wkcli"] + "darwin_arm64",
    }
    with pytest.raises(UsageError, match="riscv64"):
        releases.download(request.release, ("Linux", "riscv64"))


@pytest.mark.parametrize(
    ("name", "programs", "kept_bytes", "problem"),
    [
        ("wukongim_3.0.0_darwin_arm64", BETA_25, None, "linux_amd64"),
        ("early", {"wukongim": BETA_8["wukongim"]}, None, "--wkbench-binary"),
        ("source", {"../../../../../escaped": ""}, None, "does not contain"),
        ("truncated", BETA_25, 200, "unpacked"),
    ],
)
def test_an_unusable_archive_is_refused(
    tmp_path: Path, name: str, programs: Programs, kept_bytes: int | None, problem: str
) -> None:
    archive = pack(programs, tmp_path / f"{name}.tar.gz")
    archive.write_bytes(archive.read_bytes()[:kept_bytes])
    request = ask(tmp_path, here(), wukongim_release=str(archive))
    with pytest.raises(UsageError, match=problem):
        DRIVER.place(request, Site(tmp_path, reports=inspected(request)))
    assert not list(tmp_path.rglob("escaped"))


def test_a_replaced_archive_is_another_release_and_no_bundle_can_name_it(tmp_path: Path) -> None:
    for programs in (AUGUST, BETA_25):
        request = ask(tmp_path, here(), wukongim_release=pack(programs, tmp_path / "a.tar.gz"))
        site = recorded(request, tmp_path / "work", reports=inspected(request))
        facts = DRIVER.identify(request, site)
        assert set(facts["binaries"]) == set(programs)
        assert codes.built(facts) is None
        assert codes.build_of(facts) == Path(request.release.directory).name


@pytest.mark.parametrize(
    "given",
    [
        {"wukongim_release": "latest"},
        {"wukongim_release": "3.0.0/../../other"},
        {"wukongim_release": "missing.tar.gz"},
        {"wukongim_release": "3.0.0", "wukongim_release_url": "mirror"},
        {"wukongim_release": "3.0.0", "wukongim_release_url": "https://hunter22@mirror.example"},
        {"wukongim_release": "3.0.0", "wukongim_binary": "/bin/sh"},
    ],
)
def test_a_wrong_release_is_refused_with_the_request(tmp_path: Path, given: dict[str, str]) -> None:
    with pytest.raises(UsageError):
        ask(tmp_path, here(), **given)


@pytest.mark.parametrize(
    ("result", "error", "remedy"),
    [
        ({"msg": "Request failed", "status_code": 404}, UsageError, "version"),
        ({"msg": "The checksum for a did not match 0e; it was 5b."}, InfraError, "discarded"),
        ({"msg": "Request failed: <urlopen error timed out>"}, InfraError, "timed out"),
    ],
)
def test_a_failed_download_is_explained(
    tmp_path: Path, result: dict[str, Any], error: type[Exception], remedy: str
) -> None:
    mirror = "https://mirror.example"
    release = ask(tmp_path, here(), wukongim_release="3.0.0", wukongim_release_url=mirror).release
    item = {"ansible_loop_var": "item", "item": releases.download(release, LINUX)}
    with pytest.raises(error, match=remedy):
        releases.check_download(release, result | item)


@pytest.mark.parametrize(
    ("options", "inventory"),
    [
        (["wukongim_release=3.0.0-beta.25"], "processes"),
        (["base=v3.0.0-beta.24", "head=v3.0.0-beta.25"], "processes"),
        (["base=v3.0.0-beta.24", "stack_build_command=make"], "compose"),
        (["base=main"], "compose"),
    ],
)
def test_a_release_needs_no_inventory(
    monkeypatch: pytest.MonkeyPatch, options: list[str], inventory: str
) -> None:
    monkeypatch.setattr(context, "CLIARGS", {"extra_vars": options})
    assert inventories.short(inventories.default()) == inventory


def test_compose_refuses_a_release_instead_of_running_the_checkout(docker: FakeDocker) -> None:
    with pytest.raises(UsageError, match="-i processes"):
        asks(docker.checkout, wukongim_release="3.0.0")


@pytest.mark.parametrize("name", ["wukongim", "padding"])
def test_a_huge_release_is_refused_before_it_is_unpacked(tmp_path: Path, name: str) -> None:
    member, archive = tarfile.TarInfo(name), tmp_path / "huge.tar.gz"
    member.size = 3 << 30
    archive.write_bytes(gzip.compress(member.tobuf()))
    request = ask(tmp_path, here(), wukongim_release=str(archive))
    with pytest.raises(UsageError, match="too large"):
        DRIVER.place(request, Site(tmp_path, reports=inspected(request)))

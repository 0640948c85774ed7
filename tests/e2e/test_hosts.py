"""Four fresh hosts over SSH, with the example inventory as it is copied.

Runs that fail at their start are repetitions of Molecule's scenario pair, over SSH.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from tests.support import sshhosts
from tests.support.collectstack import until
from tests.support.programs import ROOT, run

pytestmark = [pytest.mark.hosts, pytest.mark.slow]


@dataclass
class Bench:
    """The hosts, and an inventory of them that lies in ``folder``."""

    folder: Path
    hosts: dict[str, sshhosts.Host]

    def inventory(self, **variables: object) -> str:
        """Copy the example, put the addresses in and these variables."""
        text = (ROOT / "inventory/remote.example/hosts.yml").read_text()
        document = yaml.safe_load(text)
        for group in document["wk_stack"]["children"].values():
            for name, values in group["hosts"].items():
                values["ansible_host"] = self.hosts[name].address
        known = f"-o UserKnownHostsFile={self.folder}/known_hosts -o StrictHostKeyChecking=yes"
        document["wk_stack"]["vars"] |= {
            "ansible_ssh_private_key_file": str(self.folder / "key"),
            "ansible_ssh_common_args": known,
            "ansible_python_interpreter": "/usr/bin/python3",
            "runs_dir": str(self.folder / "runs"),
            **variables,
        }
        file = self.folder / "bench.yml"
        file.write_text(json.dumps(document))
        return str(file)

    def say(self, command: str, inventory: str, *more: str) -> tuple[int, str]:
        """Run a command on the inventory; return its exit code and what it said."""
        done = run("wktriage", command, "-i", inventory, *more, TMPDIR=str(self.folder))
        return done.returncode, done.stdout + done.stderr

    def inside(self, host: str, command: str) -> None:
        """Run a command as root in the namespaces of a host."""
        pid = str(self.hosts[host].pid)
        enter = ["nsenter", "--mount", "--pid", "--net", "--target", pid]
        subprocess.run([*enter, "sh", "-ec", command], check=True)


@pytest.fixture(scope="module")
def bench(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Bench]:
    folder = tmp_path_factory.mktemp("hosts")
    for parent in (folder, *folder.parents[:2]):
        parent.chmod(0o755)
    with sshhosts.running(folder, 3) as hosts:
        yield Bench(folder, {host.name: host for host in hosts})


def test_a_check_tells_all_that_is_wrong_at_once(bench: Bench) -> None:
    places = {"data_root": "/srv/data", "host_dir": "/srv/files", "wk_address": "node.invalid"}
    code, output = bench.say("check", bench.inventory(**places))
    assert code != 0
    wrong = output[output.index("msg:") :].splitlines()
    for what in ("node.invalid", "benchmark host", "data_root: /srv is not"):
        assert len([line for line in wrong if what in line]) == 1, output


@pytest.mark.full
def test_a_full_disk_ends_the_run_and_purge_removes_what_was_copied(
    bench: Bench, tmp_path: Path
) -> None:
    inventory = bench.inventory(wk_benchmark_host=True)
    for name in ("wukongim", "wkbench"):
        (tmp_path / name).write_text(f"#!/bin/sh\n# {name}\n")
        (tmp_path / name).chmod(0o755)
    binaries = [f"-e{name}_binary={tmp_path / name}" for name in ("wukongim", "wkbench")]
    files = f"/home/{sshhosts.BENCH_USER}/wktriage/files"
    # Room for all that is made before the binary, and for nothing more.
    options = f"size=1g,nr_inodes=12,uid={sshhosts.BENCH_ID}"
    mount = f"mkdir -p {files}; mount -t tmpfs -o {options} tmpfs {files}"
    bench.inside("bench-node2", f"{mount}; chown {sshhosts.BENCH_ID} {files}/..")
    code, output = bench.say("triage", inventory, *binaries)
    assert code == 6, output
    assert "bench-node2: " in output
    assert "No space left on device" in output
    assert "Monitor the measurement" not in output
    home = bench.hosts["bench-node1"].folder / "home" / sshhosts.BENCH_USER / "wktriage"
    assert [path.name for path in (home / "files/.processes").iterdir()] == [".binaries"]
    (home / "data/node1/data").write_text("x" * 200_000)
    (home / "files/precious").touch()
    code, output = bench.say("teardown", inventory, "--purge", "--yes")
    assert code == 0, output
    # The locks of both stacks go when the command has ended, each by its own process.
    until(lambda: not list(home.glob("*.lock")))
    assert sorted(path.name for path in home.rglob("*") if path.is_file()) == [
        ".wktriage-data-root",
        "precious",
    ]


@pytest.mark.full
def test_a_node_that_keeps_exiting_ends_the_run_on_all_hosts(bench: Bench, tmp_path: Path) -> None:
    refuses = "echo 'unknown config key: delivery.recipient_worker_concurrency' >&2; exit 1"
    program = tmp_path / "program"
    program.write_text(f"#!/bin/sh\ncase $PWD in */wk-node3) {refuses};; esac\nexec sleep 600\n")
    program.chmod(0o755)
    binaries = [f"-e{name}_binary={program}" for name in ("wukongim", "wkbench")]
    places = {
        "data_root": "/tmp/data",
        "host_dir": "/tmp/files",
        "runs_dir": str(tmp_path / "runs"),
    }
    inventory = bench.inventory(wk_benchmark_host=True, **places)
    # Longer than the test may take: no host may sit this out.
    code, output = bench.say("triage", inventory, *binaries, "-eworkload_ready_seconds=3600")
    assert code == 5, output
    (bundle,) = (file.parent for file in tmp_path.glob("runs/2*/verdict.json"))
    verdict = json.loads((bundle / "verdict.json").read_text())
    assert verdict["nodes"] == ["wk-node3"]
    assert "roles/stack/templates/processes/node.toml.j2" in verdict["headline"]
    assert "keeps exiting" in json.loads((bundle / "window.json").read_text())["reason"]
    assert json.loads((bundle / "manifest.json").read_text())["complete"]

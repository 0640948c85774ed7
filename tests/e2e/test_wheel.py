"""The built wheel, installed as people install it: away from any checkout, from any directory."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
import sys
import sysconfig
import venv
from dataclasses import dataclass
from pathlib import Path

import pytest
from tests.support.incidents import copied, recorded
from tests.support.standin import node_answers, serving
from tools import wheel_contents

from wktriage.incidents import library

ROOT = Path(__file__).parents[2]
pytestmark = pytest.mark.slow


def build(target: Path) -> Path:
    subprocess.run(
        [sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory", target],
        cwd=ROOT,
        check=True,
        capture_output=True,
    )
    (wheel,) = target.glob("*.whl")
    return wheel


@dataclass(frozen=True)
class Installed:
    """A virtual environment with the wheel, and a user with an empty home and directory."""

    bin: Path
    package: Path
    home: Path
    cwd: Path

    @property
    def folder(self) -> Path:
        """What is kept if a test fails."""
        return self.cwd

    def run(self, *args: str) -> subprocess.CompletedProcess[str]:
        env = {"PATH": os.environ["PATH"], "HOME": str(self.home), "LC_ALL": "C.UTF-8"}
        return subprocess.run(
            [str(self.bin / "wktriage"), *args],
            cwd=self.cwd,
            env=env,
            capture_output=True,
            text=True,
            timeout=300,
        )

    def files(self) -> dict[str, int]:
        """Return what lies in the package; compiled code apart, which Python adds anywhere."""
        return {
            str(path.relative_to(self.package)): path.stat().st_mtime_ns
            for path in self.package.rglob("*")
            if "__pycache__" not in path.parts and path.is_file()
        }


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build(tmp_path_factory.mktemp("dist"))


@pytest.fixture(scope="module")
def installed(wheel: Path, tmp_path_factory: pytest.TempPathFactory) -> Installed:
    base = tmp_path_factory.mktemp("installed")
    venv.create(base / "venv", with_pip=False)
    python = base / "venv" / "bin" / "python"
    subprocess.run(
        [
            *(sys.executable, "-m", "pip", "--python", python, "install", "--quiet"),
            *("--disable-pip-version-check", "--no-index", "--no-deps", wheel),
        ],
        check=True,
    )
    packages = next((base / "venv" / "lib").glob("python*/site-packages"))
    # The dependencies are those of the tests: a path in a .pth file comes last, and the editable
    # install there is a .pth file of its own, which is not followed.
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib") + "\n")
    # What an installer makes of ansible-core's entry point.
    command = python.with_name("ansible-playbook")
    command.write_text(f"#!{python}\nfrom ansible.cli.playbook import main\nmain()\n")
    command.chmod(0o755)
    for name in ("home", "empty"):
        (base / name).mkdir()
    return Installed(python.parent, packages / "wktriage", base / "home", base / "empty")


def test_two_builds_give_the_same_bytes(wheel: Path, tmp_path: Path) -> None:
    assert build(tmp_path).read_bytes() == wheel.read_bytes()


def test_only_what_git_tracks_is_inside(tmp_path: Path) -> None:
    files = ("incidents/labels.jsonl", "src/wktriage/__init__.py", "inventory/replay/hosts.yml")
    for name in (*files, "inventory/bench/hosts.yml", "playbooks/id_rsa", "src/wktriage/key"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    for words in (["init", "-q"], ["add", *files]):
        subprocess.run(["git", *words], cwd=tmp_path, check=True)
    hook = wheel_contents.WheelContents(
        str(tmp_path),
        {"incidents": []},
        None,
        None,
        "",
        "wheel",  # type: ignore[arg-type]
    )
    build_data: dict[str, dict[str, str]] = {"force_include": {}}
    hook.initialize("standard", build_data)
    hook.finalize("standard", build_data, "")
    assert sorted(build_data["force_include"].values()) == [
        "wktriage/__init__.py",
        "wktriage/project/incidents/labels.jsonl",
        "wktriage/project/inventory/replay/hosts.yml",
    ]


def test_a_bundle_is_classified(installed: Installed) -> None:
    done = installed.run("classify", str(recorded(library.DEFAULT)), "--out", "verdict")
    assert "server_hot_path" in done.stdout, done.stdout + done.stderr
    verdict = json.loads((installed.cwd / "verdict" / "verdict.json").read_text())
    assert (verdict["category"], verdict["code_locations"][0]["line"]) == ("server_hot_path", 488)


def test_the_default_incident_is_played_and_nothing_is_written_inside(installed: Installed) -> None:
    before = installed.files()
    # Shorter than it was recorded, but with two publications of the counters.
    shorter = ("-e", "duration=25", "-e", "profile_seconds=0")
    (hint,) = (line for line in installed.run("incidents").stdout.splitlines() if " -i " in line)
    program, *printed = shlex.split(hint.partition(": ")[2])
    assert Path(program) == installed.bin / "wktriage"
    done = installed.run(*printed, "-e", "stack_project=e2e-wheel", *shorter)
    assert done.returncode == 3, done.stdout + done.stderr
    assert f"REPLAY of {library.DEFAULT}" in done.stdout
    (bundle,) = (p for p in (installed.cwd / "runs").iterdir() if not p.name.startswith("."))
    verdict = json.loads((bundle / "verdict.json").read_text())
    assert (verdict["category"], verdict["code_locations"][0]["line"]) == ("server_hot_path", 488)
    # Every output says what it is.
    manifest = json.loads((bundle / "manifest.json").read_text())
    for document in (manifest, verdict):
        assert (document["driver"], document["replay_of"]) == ("replay", library.DEFAULT)
    for name in ("summary.md", "report.html"):
        text = (bundle / name).read_text()
        assert "REPLAY" in text
        assert library.DEFAULT in text
    assert json.loads((bundle / "references" / "baseline.json").read_text())["healthy"] is True
    assert list((installed.home / ".cache" / "wktriage" / "incidents").iterdir())
    assert installed.files() == before


def test_attaching_needs_no_file(installed: Installed) -> None:
    with serving(node_answers()) as node:
        done = installed.run("check", "--attach", node.url)
    assert done.returncode == 0, done.stdout + done.stderr
    assert node.seen


def test_a_checkout_is_asked_for_by_its_name(installed: Installed) -> None:
    done = installed.run("triage", "-e", "scenario=smoke-default", "-e", "wukongim_checkout=nope")
    assert done.returncode == 2
    assert f"wukongim_checkout {installed.cwd / 'nope'}" in done.stdout


def test_runs_are_found_where_an_inventory_puts_them(installed: Installed) -> None:
    runs = installed.home / "kept"
    copied(library.DEFAULT, runs / "20260101T000000Z-custom-abcd")
    stack = {"hosts": {"localhost": {"ansible_connection": "local"}}}
    stack["vars"] = {"stack_driver": "replay", "runs_dir": str(runs)}
    (installed.home / "own.yml").write_text(json.dumps({"wk_stack": stack}))
    installed.run("teardown", "-i", str(installed.home / "own.yml"))
    assert "20260101T000000Z-custom-abcd" in installed.run("runs").stdout


def test_no_account_is_needed(installed: Installed, tmp_path: Path) -> None:
    stranger = ["unshare", "--user", "--map-user=12345"]
    if shutil.which("unshare") is None or subprocess.run([*stranger, "true"]).returncode:
        pytest.skip("no user namespaces here: nobody can be without an account")
    # Neither HOME nor USER, and a locale that Ansible does not start in.
    done = subprocess.run(
        [*stranger, installed.bin / "wktriage", "teardown", "-i", "replay"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        timeout=120,
        env={"PATH": os.environ["PATH"], "LC_ALL": "C", "TMPDIR": str(tmp_path)},
    )
    assert done.returncode == 0, done.stdout + done.stderr

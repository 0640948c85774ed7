"""Runs the commands of docs/how-to/install.md in a fresh clone with an empty home directory.

Nothing is downloaded. pip and uv get wheels made from the packages of this environment. `make
setup` checks hashes, which these don't have, so its .venv has those packages already.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import venv
import zipfile
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path

import pytest
from tests.support.incidents import copied
from tests.support.programs import ROOT, suite_variables
from tests.support.repositories import git
from tests.support.standin import node_answers, serving

from wktriage.incidents import library
from wktriage.verdict.classification import verdict_of

pytestmark = [pytest.mark.slow, pytest.mark.full]


def examples(page: str, language: str) -> list[str]:
    """Return the blocks of code in this language on a page of the documentation."""
    return re.findall(
        rf"```{language}\n(.*?)```", (ROOT / "docs/how-to" / page).read_text(), re.DOTALL
    )


# One more block on the page is an error here, until it has its test.
FROM_CHECKOUT, AS_COMMAND, AS_COLLECTION, WITH_COLLECTION, COMPLETION = examples(
    "install.md", "console"
)


def script(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


@pytest.fixture(scope="module")
def wheels(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a directory that stands in for the package index."""
    folder = tmp_path_factory.mktemp("wheels")
    locked = re.findall(r"^([\w.-]+)==", (ROOT / "requirements.lock").read_text(), re.MULTILINE)
    for package in (found for name in locked for found in metadata.distributions(name=name)):
        tag = re.findall(r"Tag: (.+)", package.read_text("WHEEL") or "")[-1]
        name = f"{re.sub(r'[-.]', '_', package.name)}-{package.version}-{tag}.whl"
        files = [f for f in package.files or () if ".." not in f.parts and f.suffix != ".pyc"]
        with zipfile.ZipFile(folder / name, "w", strict_timestamps=False) as wheel:
            for file in files:
                if file.name == "RECORD":
                    wheel.writestr(str(file), "".join(f"{each},,\n" for each in files))
                elif file.name not in {"INSTALLER", "REQUESTED"}:
                    wheel.write(str(file.locate()), str(file))
    return folder


@pytest.fixture(scope="module")
def clone(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a copy of the tracked files, with the packages of the locks in its .venv."""
    root = tmp_path_factory.mktemp("clone")
    names = [name for name in git(ROOT, "ls-files", "-z").split("\0") if name]
    for name in (name for name in names if os.path.lexists(ROOT / name)):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, root / name, follow_symlinks=False)
    git(root, "init", "-q")
    git(root, "add", "--intent-to-add", "--force", ".")
    venv.create(root / ".venv", symlinks=True)
    # Our editable install there is a .pth file of its own, which is not followed.
    (packages,) = root.glob(".venv/lib/python*/site-packages")
    (packages / "dependencies.pth").write_text(sysconfig.get_path("purelib") + "\n")
    for name in ("hatchling", "ansible-playbook"):
        code = Path(sys.executable).with_name(name).read_text().partition("\n")[2]
        script(root / ".venv/bin" / name, f"#!{root}/.venv/bin/python\n{code}")
    return root


@dataclass(frozen=True)
class User:
    """A user with an empty home, whose programs will be in ``bin``."""

    home: Path
    wheels: Path

    @property
    def folder(self) -> Path:
        """What is kept if a test fails."""
        return self.home / "runs"

    @property
    def bin(self) -> Path:
        return self.home / ".local/bin"

    def types(self, commands: str, cwd: Path) -> subprocess.CompletedProcess[str]:
        """Run commands in a shell, up to the first that fails."""
        ours = Path(sys.executable).parent
        others = (p for p in os.get_exec_path() if Path(p) != ours)
        env = {
            "PATH": os.pathsep.join([str(self.bin), *others]),
            "HOME": str(self.home),
            "LC_ALL": "C.UTF-8",
            # Only the suite's caches of compiled and packed modules.
            **suite_variables(),
            "PIP_CONFIG_FILE": os.devnull,
            "PIP_NO_INDEX": "1",
            "PIP_FIND_LINKS": str(self.wheels),
            "UV_NO_CONFIG": "1",
            "UV_OFFLINE": "1",
            "UV_FIND_LINKS": str(self.wheels),
            "UV_PYTHON": sys.executable,
        }
        done = subprocess.run(
            ["bash", "-ec", commands],
            cwd=cwd,
            env=env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=900,
        )
        # pytest shows this if the test fails.
        sys.stdout.write(f"{commands}\n{done.stdout}{done.stderr}")
        return done

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Run the installed command in the home directory."""
        return self.types(shlex.join(["wktriage", *words]), self.home)


def test_from_a_checkout(clone: Path, wheels: Path, tmp_path: Path) -> None:
    user = User(tmp_path, wheels)
    assert user.types(FROM_CHECKOUT, clone).returncode == 0
    assert user.types(".venv/bin/wktriage incidents", clone).stdout.count("\n") > 20


@pytest.fixture(scope="module")
def first_triage(
    clone: Path, wheels: Path, tmp_path_factory: pytest.TempPathFactory
) -> tuple[User, subprocess.CompletedProcess[str]]:
    user = User(tmp_path_factory.mktemp("home"), wheels)
    user.bin.mkdir(parents=True)
    (user.bin / "uv").symlink_to(Path(sys.executable).with_name("uv"))
    return user, user.types(AS_COMMAND, clone)


@pytest.fixture
def installed(first_triage: tuple[User, subprocess.CompletedProcess[str]]) -> User:
    return first_triage[0]


def test_as_a_command(first_triage: tuple[User, subprocess.CompletedProcess[str]]) -> None:
    user, done = first_triage
    assert done.returncode == 3, done.stdout + done.stderr
    assert f"REPLAY of {library.DEFAULT}" in done.stdout
    (bundle,) = (user.home / "runs").glob("2*")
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
    assert list((user.home / ".cache" / "wktriage" / "incidents").iterdir())


def test_a_triage_writes_nothing_into_the_package(installed: User, clone: Path) -> None:
    (package,) = installed.home.glob(".local/share/uv/tools/*/lib/*/site-packages/wktriage")
    files = (path for path in package.rglob("*") if "__pycache__" not in path.parts)
    found = {str(f.relative_to(package.parent)): f.read_bytes() for f in files if f.is_file()}
    with zipfile.ZipFile(next(clone.glob("dist/*.whl"))) as wheel:
        assert found == {n: wheel.read(n) for n in wheel.namelist() if n.startswith("wktriage/")}


def test_the_list_of_incidents_ends_with_a_command_that_is_accepted(installed: User) -> None:
    (hint,) = (line for line in installed.run("incidents").stdout.splitlines() if " -i " in line)
    assert installed.types(f"{hint.partition(': ')[2]} --check", installed.home).returncode == 0


def test_shell_completion(installed: User) -> None:
    for_bash = COMPLETION.splitlines()[0]
    assert installed.types(f"{for_bash}\ncomplete -p wktriage", installed.home).returncode == 0


def test_as_a_collection(clone: Path, wheels: Path, tmp_path: Path) -> None:
    user = User(tmp_path, wheels)
    # The Python environment for Ansible, with the pip of the tests.
    venv.create(user.bin.parent, symlinks=True)
    pip = shlex.join([sys.executable, "-m", "pip", "--python", str(user.bin / "python")])
    script(user.bin / "pip", f'#!/bin/sh\nexec {pip} "$@" --no-compile\n')
    assert user.types(AS_COLLECTION, clone).returncode == 0
    with tarfile.open(next(clone.glob("dist/*.tar.gz"))) as archive:
        tests = {name.split("/")[1] for name in archive.getnames() if name.startswith("tests/")}
    assert tests == {"sanity"}

    (user.home / "hosts.yml").write_text(examples("install.md", "yaml")[0])
    # Words that inventories have for other things, and a short run that passes whatever it finds.
    variables = {"users": ["deploy"], "mode": "0644", "stack_project": "e2e-collection"}
    variables |= {"wk_duration": 8, "wk_profile_seconds": 0, "wk_fail_on": "never"}
    (user.home / "group_vars").mkdir()
    (user.home / "group_vars/all.yml").write_text(json.dumps(variables))
    assert user.types(WITH_COLLECTION, user.home).returncode == 0
    (first,) = user.home.glob("runs/2*")
    assert (first / "report.html").is_file()

    # The playbook of docs/how-to/automation.md, with Ansible's default callback.
    (user.home / "ticket.yml").write_text(examples("automation.md", "yaml")[-1])
    (user.home / "ticket.txt.j2").write_text(examples("automation.md", "jinja")[0])
    assert user.types("ansible-playbook -i hosts.yml ticket.yml", user.home).returncode == 0
    (second,) = set(user.home.glob("runs/2*")) - {first}
    verdict = verdict_of(second)
    ticket = (user.home / "ticket.txt").read_text()
    assert ticket.startswith(f"{verdict['category']}: {verdict['headline']}\n")


def test_two_builds_give_the_same_bytes(installed: User, clone: Path, tmp_path: Path) -> None:
    build = [sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory"]
    subprocess.run([*build, tmp_path], cwd=clone, check=True, capture_output=True)
    (wheel,) = tmp_path.glob("*.whl")
    assert wheel.read_bytes() == (clone / "dist" / wheel.name).read_bytes()


def test_attaching_needs_no_file(installed: User) -> None:
    with serving(node_answers()) as node:
        done = installed.run("check", "--attach", node.url)
    assert done.returncode == 0, done.stdout + done.stderr
    assert node.seen


def test_a_checkout_is_asked_for_by_its_name(installed: User) -> None:
    done = installed.run("triage", "-e", "scenario=smoke-default", "-e", "wukongim_checkout=nope")
    assert done.returncode == 2
    assert f"wukongim_checkout {installed.home / 'nope'}" in done.stdout


def test_runs_are_found_where_an_inventory_puts_them(installed: User) -> None:
    runs = installed.home / "kept"
    copied(library.DEFAULT, runs / "20260101T000000Z-custom-abcd")
    stack = {"hosts": {"localhost": {"ansible_connection": "local"}}}
    stack["vars"] = {"stack_driver": "replay", "runs_dir": str(runs)}
    (installed.home / "own.yml").write_text(json.dumps({"wk_stack": stack}))
    installed.run("teardown", "-i", str(installed.home / "own.yml"))
    assert "20260101T000000Z-custom-abcd" in installed.run("runs").stdout


def test_no_account_is_needed(installed: User, tmp_path: Path) -> None:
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

"""Creates the stand-ins for WuKongIM that a scenario runs. They serve a recording.

``prepare.py binaries PROGRAM DIRECTORY HOME PYTHON`` creates executables, and
``prepare.py checkout PROGRAM DIRECTORY`` creates a checkout and an image. ``PROGRAM`` is the zipapp
that serves the recording. As separate Ansible tasks, these steps would take ten times as long.
"""

from __future__ import annotations

import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import jinja2

from wktriage.core.paths import PROJECT

INCIDENT = "h02"
IMAGE = "wktriage-standin:molecule"
TEMPLATES = jinja2.Environment(  # noqa: S701 (the output is not HTML)
    loader=jinja2.FileSystemLoader(PROJECT / "molecule/shared/templates"),
    undefined=jinja2.StrictUndefined,
    trim_blocks=True,
    keep_trailing_newline=True,
)


def binaries(program: Path, directory: Path, home: Path, python: Path) -> None:
    """Write ``wukongim`` and ``wkbench``, which run with ``python`` and read data in ``home``."""
    shutil.copytree(PROJECT / "tests/fixtures/go-counts", home / "go-counts", dirs_exist_ok=True)
    shutil.copyfile(program, home / "wkreplay.pyz")
    _unpack(program, home / "recording")
    for name in ("wukongim", "wkbench"):
        _render(
            "binary.py.j2",
            directory / name,
            binaries_python=shlex.quote(str(python)),
            binaries_home=home,
            binaries_incident=INCIDENT,
            binaries_metrics=(PROJECT / "tests/fixtures/wkbench-metrics.json").read_text(),
        )
        (directory / name).chmod(0o755)


def checkout(program: Path, directory: Path) -> None:
    """Write a checkout whose containers mount this machine's Python, so no registry is needed."""
    _render(
        "docker-compose.yml.j2",
        directory / "docker-compose.yml",
        standins_image=IMAGE,
        standins_first_port=25000,
        standins_incident=INCIDENT,
        standins_program=program,
        standins_python=Path(sys.executable).resolve(),
        standins_prefix=sys.base_prefix,
    )
    for number in (1, 2, 3):
        _render("node.toml.j2", directory / f"docker/conf/node{number}.toml", number=number)
    _render("dev-sim.yaml.j2", directory / "docker/sim/dev-sim.yaml")
    _unpack(program, directory / "recording")
    root = directory / "rootfs"
    (root / "tmp").mkdir(parents=True, exist_ok=True)
    _run("docker", "import", shutil.make_archive(str(root), "tar", root), IMAGE)


def _render(template: str, target: Path, **values: object) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(TEMPLATES.get_template(template).render(values))


def _unpack(program: Path, target: Path) -> None:
    if not target.exists():
        archive = PROJECT / f"incidents/shared/{INCIDENT}.tar.xz"
        _run(sys.executable, program, "unpack", archive, target)


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)


if __name__ == "__main__":
    paths = map(Path, sys.argv[2:])
    if sys.argv[1] == "binaries":
        binaries(*paths)
    else:
        checkout(*paths)

"""The cache of compiled modules never changes which code a Python runs."""

from __future__ import annotations

import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest
from tests.support.hostprograms import oldest_python
from tests.support.sshhosts import STARTUP


@pytest.fixture
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "startup").mkdir()
    shutil.copy(STARTUP, tmp_path / "startup")
    monkeypatch.setenv("PYTHONPATH", f"{tmp_path / 'startup'}:{tmp_path / 'own'}")
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    return tmp_path / "startup" / "__pycache__"


def output(program: Path, source: str) -> str:
    with zipfile.ZipFile(program, "w") as archive:
        archive.writestr("__main__.py", source)
    return subprocess.check_output([oldest_python(), program], text=True)


def test_a_zipped_program_runs_its_own_code_under_its_own_name(tmp_path: Path, cache: Path) -> None:
    for name, version in (("a.pyz", 1), ("b.pyz", 1), ("b.pyz", 2)):
        printed = output(tmp_path / name, f"print({version}, (lambda: 0).__code__.co_filename)")
        assert printed == f"{version} {tmp_path / name}/__main__.py\n"
    assert len(list(cache.glob("*.0.pyc"))) == 2


def test_a_damaged_entry_is_compiled_again(tmp_path: Path, cache: Path) -> None:
    output(tmp_path / "a.pyz", "print(1)")
    (entry,) = cache.glob("*.0.pyc")
    entry.write_bytes(b"")
    assert output(tmp_path / "a.pyz", "print(1)") == "1\n"
    assert entry.stat().st_size > 0


def test_nothing_is_written_if_the_user_forbids_bytecode(
    tmp_path: Path, cache: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")
    assert (output(tmp_path / "a.pyz", "print(1)"), cache.exists()) == ("1\n", False)


@pytest.mark.usefixtures("cache")
def test_the_own_sitecustomize_of_a_python_still_runs(tmp_path: Path) -> None:
    (tmp_path / "own").mkdir()
    (tmp_path / "own" / "sitecustomize.py").write_text("print('own')")
    assert output(tmp_path / "a.pyz", "print(1)") == "own\n1\n"

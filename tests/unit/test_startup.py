"""The cache of tests/startup never makes a test run other code than it was given."""

from __future__ import annotations

import subprocess
import zipfile
from pathlib import Path

from tests.hostprograms import oldest_python


def test_a_zipped_program_runs_its_own_code_under_its_own_name(tmp_path: Path) -> None:
    for name, version in (("a.pyz", 1), ("b.pyz", 1), ("b.pyz", 2)):
        with zipfile.ZipFile(tmp_path / name, "w") as archive:
            archive.writestr("__main__.py", f"print({version}, (lambda: 0).__code__.co_filename)")
        printed = subprocess.check_output([oldest_python(), tmp_path / name], text=True)
        assert printed == f"{version} {tmp_path / name}/__main__.py\n"

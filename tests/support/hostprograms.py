"""The oldest Python of this machine that host programs have to run under."""

from __future__ import annotations

import functools
import hashlib
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from wktriage.core import zipapps
from wktriage.core.paths import private_temporary

OLDEST = (3, 8)


@functools.cache
def oldest_python() -> str:
    """Return the oldest interpreter on PATH from 3.8 on, else the one that runs the tests."""
    for minor in range(OLDEST[1], sys.version_info.minor):
        path = shutil.which(f"python{OLDEST[0]}.{minor}")
        # A name on PATH may be a shim that has to be told which version is meant.
        versions = Path.home().glob(f".pyenv/versions/{OLDEST[0]}.{minor}.*/bin/python")
        for candidate in (path, *map(str, versions)):
            if (
                candidate
                and subprocess.run([candidate, "-c", ""], capture_output=True).returncode == 0
            ):
                return candidate
    return sys.executable


def zipapp(program: str) -> Path:
    """Return the path of the program's zipapp in a private directory of this user.

    Its name contains the hash of its content, so that an outdated file is never used.
    """
    packed = zipapps.content(program)
    folder = private_temporary()
    path = folder / f"{program}-{hashlib.sha256(packed).hexdigest()[:16]}.pyz"
    if not path.exists():
        with tempfile.NamedTemporaryFile(dir=folder, delete=False) as out:
            out.write(packed)
        Path(out.name).chmod(0o644)
        Path(out.name).replace(path)
    return path

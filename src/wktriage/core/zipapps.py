"""Packs the programs for hosts as zipapps, which run on Python 3.8 or newer."""

from __future__ import annotations

import hashlib
import tempfile
import zipfile
from importlib.util import find_spec
from io import BytesIO
from pathlib import Path

from wktriage.core.paths import private_temporary

PROGRAMS = ("wkcollect", "wkload", "wkreplay")
_MAIN = "import sys\n\nfrom {0}.__main__ import main\n\nsys.exit(main())\n"


def content(program: str) -> bytes:
    """Return a program's zipapp; the same code always gives the same bytes.

    The package is not imported. Raises ValueError when it is not installed.
    """
    spec = find_spec(program)
    if spec is None or not spec.submodule_search_locations:
        raise ValueError(f"{program} is not installed with wktriage: install wktriage again")
    root = Path(next(iter(spec.submodule_search_locations)))
    files = {f"{program}/{p.relative_to(root)}": p.read_bytes() for p in root.rglob("*.py")}
    files["__main__.py"] = _MAIN.format(program).encode()
    packed = BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name in sorted(files):
            # ZipInfo without a modification time keeps the bytes reproducible.
            archive.writestr(zipfile.ZipInfo(name), files[name], zipfile.ZIP_DEFLATED)
    return packed.getvalue()


def build(program: str) -> Path:
    """Return the path of the program's zipapp in a private directory of this user.

    Its name contains the hash of its content, so that an outdated file is never used.
    """
    packed = content(program)
    folder = private_temporary()
    path = folder / f"{program}-{hashlib.sha256(packed).hexdigest()[:16]}.pyz"
    if not path.exists():
        with tempfile.NamedTemporaryFile(dir=folder, delete=False) as out:
            out.write(packed)
        Path(out.name).chmod(0o644)
        Path(out.name).replace(path)
    return path

"""Packages the helper programs that run on cluster hosts as zipapps for Python 3.8 or newer."""

from __future__ import annotations

import zipfile
from io import BytesIO
from pathlib import Path

_MAIN = "import sys\n\nfrom {0}.__main__ import main\n\nsys.exit(main())\n"


def content(program: str) -> bytes:
    """Build an executable Python zip archive from a package such as "wkcollect".

    The build is reproducible, so the same source code always gives the same bytes.
    """
    root = Path(__file__).parents[2] / program
    files = {f"{program}/{p.relative_to(root)}": p.read_bytes() for p in root.rglob("*.py")}
    files["__main__.py"] = _MAIN.format(program).encode()
    packed = BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name in sorted(files):
            # ZipInfo without a modification time keeps the bytes reproducible.
            archive.writestr(zipfile.ZipInfo(name), files[name], zipfile.ZIP_DEFLATED)
    return packed.getvalue()

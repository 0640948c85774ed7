"""Stand-ins for the programs of several WuKongIM versions, and archives like its releases.

The strings are written out here, and not taken from ``core/versions.py``, so that a test notices
when a marker there no longer matches what upstream's programs contain.

``generations.py PROGRAM MIRROR/vVERSION`` publishes a script as both programs of a release.
"""

from __future__ import annotations

import hashlib
import io
import sys
import tarfile
from collections.abc import Mapping
from pathlib import Path

_MAIN = "#!/bin/sh\n# path\tgithub.com/WuKongIM/WuKongIM/cmd/{}\n"
_SERVER = _MAIN.format("wukongim") + "# WK_NODE_DATA_DIR\n"
_TOKENS = _SERVER + "# WK_GATEWAY_TOKEN_AUTH_ON\n"
_FORMAT_1 = _TOKENS + "# presence.(*AuthorityRecovery).Endpoints DATA-FORMAT.json\n"
_FORMAT_2 = _FORMAT_1 + "# %w: unregistered nonempty directory; OnSendBatchDeferred\n"
WKCLI_WITHOUT_SIMULATOR = _MAIN.format("wkcli")

AUGUST = {"wukongim": _SERVER, "wkbench": _MAIN.format("wkbench") + "# dev-sim\n"}
BETA_8 = {**AUGUST, "wukongim": _TOKENS}
BETA_13 = {"wukongim": _FORMAT_1, "wkcli": WKCLI_WITHOUT_SIMULATOR + "# dev-sim\n"}
BETA_25 = {**BETA_13, "wukongim": _FORMAT_2}


def install(programs: Mapping[str, str], directory: Path) -> dict[str, str]:
    """Write the programs under names that reveal nothing; return the extra vars that name them."""
    files = {"wukongim_binary": directory / "server", "wkbench_binary": directory / "load"}
    for file, text in zip(files.values(), programs.values(), strict=True):
        file.write_text(text)
        file.chmod(0o755)
    return {variable: str(file) for variable, file in files.items()}


def pack(programs: Mapping[str, str], archive: Path) -> Path:
    """Write an archive whose only directory has the archive's name, as in a release."""
    archive.parent.mkdir(parents=True, exist_ok=True)
    with tarfile.open(archive, "w:gz") as out:
        for name, text in programs.items():
            member = tarfile.TarInfo(f"{archive.name.removesuffix('.tar.gz')}/{name}")
            member.size = len(text.encode())
            out.addfile(member, io.BytesIO(text.encode()))
    return archive


def publish(program: Path, folder: Path) -> None:
    """Write a release's archives for Linux and their checksums."""
    prefix, lines = f"wukongim_{folder.name.removeprefix('v')}", []
    for platform in ("linux_amd64", "linux_arm64"):
        programs = dict.fromkeys(BETA_25, program.read_text())
        archive = pack(programs, folder / f"{prefix}_{platform}.tar.gz")
        lines.append(f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.name}\n")
    (folder / f"{prefix}_checksums.txt").write_text("".join(lines))


if __name__ == "__main__":
    publish(*map(Path, sys.argv[1:]))

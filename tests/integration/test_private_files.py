"""A file is whole whenever its writer is killed."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path


def test_killed_at_any_moment_the_file_is_whole(tmp_path: Path) -> None:
    target = tmp_path / "verdict.json"
    script = (
        "from pathlib import Path; from wktriage.core import private_files\n"
        "print('go', flush=True)\n"
        "for n in range(10**9):\n"
        f"    private_files.write(Path({str(target)!r}), str(n % 10).encode() * 200_000)\n"
    )
    for _ in range(5):
        process = subprocess.Popen([sys.executable, "-c", script], stdout=subprocess.PIPE)
        assert process.stdout is not None
        process.stdout.readline()
        while not target.exists():
            pass
        process.kill()
        process.communicate()
        data = target.read_bytes()
        assert data == data[:1] * 200_000

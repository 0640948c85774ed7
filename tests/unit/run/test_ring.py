"""The ring buffer of watch."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from wktriage.run.watch import Ring


def test_a_full_disk_stays_the_reason_when_rows_then_miss_their_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_args: object, **_keywords: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    ring = Ring(tmp_path, 1 << 20, lambda _name, _content: None)
    monkeypatch.setattr(os, "mkdir", full)
    ring.turn()
    ring.add_row("health", {})
    assert ring.failure is not None
    assert ring.failure.errno == errno.ENOSPC

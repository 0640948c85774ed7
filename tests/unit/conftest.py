"""The rule of this folder: a test that starts a program or sleeps fails."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

import pytest

FORBIDDEN = ("subprocess.Popen.__init__", "os.fork", "os.posix_spawn", "os.system", "time.sleep")


def _refuse(name: str, *args: object, **_options: object) -> None:
    # No `except Exception` in the code under test can swallow this.
    pytest.fail(f"a unit test called {name}{args}: move the test to tests/integration")


# For a whole file, so that the rule holds for its shared fixtures, too.
@pytest.fixture(scope="module", autouse=True)
def _no_programs_and_no_sleep() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        for name in FORBIDDEN:
            patch.setattr(name, partial(_refuse, name))
        yield

"""The rule of this folder: a test that starts a program or sleeps fails."""

from __future__ import annotations

import pkgutil
import threading
from collections.abc import Callable, Iterator

import pytest

FORBIDDEN = ("subprocess.Popen.__init__", "os.fork", "os.posix_spawn", "os.system", "time.sleep")


def _guarded(name: str) -> Callable[..., object]:
    original, own = pkgutil.resolve_name(name), threading.current_thread()

    def call(*args: object, **options: object) -> object:
        # A thread of an earlier test from another folder may still be ending.
        if threading.current_thread() is not own:
            return original(*args, **options)
        # No `except Exception` in the code under test can swallow this.
        pytest.fail(f"a unit test called {name}: move the test to tests/integration")

    return call


# For a whole file, so that the rule holds for its shared fixtures, too.
@pytest.fixture(scope="module", autouse=True)
def _no_programs_and_no_sleep() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        for name in FORBIDDEN:
            patch.setattr(name, _guarded(name))
        yield

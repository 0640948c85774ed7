"""Forces a race between two writers."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

import pytest


def overtake(
    patch: pytest.MonkeyPatch,
    owner: object,
    name: str,
    first: Callable[[], object],
    second: Callable[[], object],
) -> None:
    """Stop ``first`` where it calls ``owner.name``, and let ``second`` get as far as it can."""
    original, stopped, go_on = getattr(owner, name), threading.Event(), threading.Event()

    def stop_once(*args: Any) -> Any:
        if threading.current_thread().name.startswith("writer") and not stopped.is_set():
            stopped.set()
            go_on.wait()
        return original(*args)

    patch.setattr(owner, name, stop_once)
    with ThreadPoolExecutor(2, "writer") as pool:
        one = pool.submit(first)
        assert stopped.wait(60)
        other = pool.submit(second)
        # Only a writer that rightly waits for the first one uses up this time.
        wait([other], timeout=1)
        go_on.set()
    one.result()
    other.result()

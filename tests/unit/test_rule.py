"""The rule of this folder is enforced."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress

import pytest


@pytest.mark.parametrize(
    "forbidden",
    [lambda: subprocess.run(["true"]), lambda: os.system("true"), lambda: time.sleep(0)],
    ids=["subprocess", "shell", "sleep"],
)
def test_a_program_or_a_sleep_fails_even_where_errors_are_caught(
    forbidden: Callable[[], object],
) -> None:
    with pytest.raises(pytest.fail.Exception), suppress(Exception):
        forbidden()

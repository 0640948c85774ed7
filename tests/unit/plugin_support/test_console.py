"""What a person sees: nothing hidden, nothing that drives the terminal."""

from __future__ import annotations

import pytest

from wktriage.plugin_support import console


@pytest.mark.parametrize(
    ("tty", "env", "plain"),
    [
        (True, {"TERM": "xterm"}, False),
        (False, {"TERM": "xterm"}, True),
        (True, {"CI": "true"}, True),
        (True, {"TERM": "dumb"}, True),
        (True, {"WKTRIAGE_PLAIN": "1"}, True),
    ],
)
def test_plain_where_no_person_looks(tty: bool, env: dict[str, str], plain: bool) -> None:
    assert console.is_plain(tty, env) is plain


@pytest.mark.parametrize(
    ("seconds", "shown"),
    [(59.9, "0:59"), (3661, "1:01:01"), (-3, "0:00")],
)
def test_elapsed(seconds: float, shown: str) -> None:
    assert console.elapsed(seconds) == shown


def test_a_failure_tells_everything_it_knows() -> None:
    long = "\n".join(f"line {n}" for n in range(500))
    lines = console.cause_lines({"msg": "no", "rc": 3, "cmd": ["a", "b"], "stderr": long})
    assert lines[:4] == ["msg: no", "rc: 3", "cmd: a b", "stderr:"]
    assert lines[-1] == "  line 499"


def test_why_a_task_failed_tells_no_secret() -> None:
    result = {"cmd": ["wk", "--token", "q7Zk2Wm9"], "stderr": "dial redis://:hunter22@r:1: refused"}
    lines = console.cause_lines(result)
    assert lines == ["cmd: wk --token REDACTED", "stderr: dial redis://REDACTED@r:1: refused"]

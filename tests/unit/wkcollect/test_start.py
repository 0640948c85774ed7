"""Which restarts end a run before its load has begun."""

from __future__ import annotations

from pathlib import Path

import pytest

from wkcollect.start import FAILED_START, Start

EXITS = {
    "at once, every second": ([1, 2, 3, 4], True),
    "with the container engine's growing pauses": ([0.2, 0.5, 1, 2, 3.8], True),
    "each time after the cluster has formed": ([6, 12], True),
    "once": ([2], False),
    "until a port is free again": ([1, 2, 3], False),
    "once before the first sample, and after its next wait": ([-15, 19], False),
    "each time it has waited for slow peers": ([30, 61, 92], False),
}


@pytest.mark.parametrize("case", EXITS)
def test_a_process_exits(case: str, tmp_path: Path) -> None:
    exits, fails = EXITS[case]
    start = Start(str(tmp_path))
    for second in range(120):
        start.follow("wk-node1", sum(time <= second for time in exits), second)
        start.follow("wk-node2", None, second)
    assert start.failed() == (tmp_path / FAILED_START).exists() == fails
    assert ("wk-node1" in str(start.failure)) == fails


def test_the_exits_of_several_nodes_do_not_add_up(tmp_path: Path) -> None:
    start = Start(str(tmp_path))
    for number in (1, 2, 3):
        start.follow(f"wk-node{number}", 0, 0.0)
        start.follow(f"wk-node{number}", 1, 4.0 * number)
    assert not start.failed()

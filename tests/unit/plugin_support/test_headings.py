"""Headings say what happens to the cluster, and nothing that doesn't."""

from __future__ import annotations

import pytest

from wktriage.plugin_support.headings import heading


@pytest.mark.parametrize("state", ["created", "started", "absent"])
def test_an_attached_cluster_is_not_reported_to_start_or_stop(state: str) -> None:
    assert heading(["stack", "run"], state, nodes=3, attached=False)
    assert heading(["stack", "run"], state, nodes=3, attached=True) is None


def test_the_run_its_baseline_and_an_interrupted_run_can_be_distinguished() -> None:
    callers = (["run"], ["run", "baseline"], ["preflight"])
    texts = {heading(["stack", *roles], "absent", nodes=3, attached=False) for roles in callers}
    assert len(texts) == len(callers)

"""Flame graphs: right sums, differences per message, a bounded size, and harmless names."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from tests.support import fakebuild
from tests.support.recorded import Scenario

from wktriage.profiles.stacks import Frame, Stack
from wktriage.report.html import flames, page, plots
from wktriage.verdict.classification import analyze


def measured(calls: dict[str, float], factor: float | None = 1, nodes: int = 3) -> flames.Measured:
    stacks = [
        Stack(tuple(Frame(name, "x.go", line, True) for name in reversed(path.split())), value)
        for line, (path, value) in enumerate(calls.items())
    ]
    return flames.Measured(stacks, nodes, factor)


def by_path(graph: dict[str, Any]) -> dict[str, list[float]]:
    paths: list[str] = []
    for caller, function, *_ in graph["flame"]["boxes"]:
        name = graph["flame"]["functions"][function][0]
        paths.append(f"{paths[caller]} {name}".strip() if paths else "")
    return {path: box[2:] for path, box in zip(paths, graph["flame"]["boxes"], strict=True)}


def test_a_box_has_the_sum_of_its_callees_whatever_their_lines() -> None:
    graph = flames.graph("cpu", measured({"a b": 3, "a c": 2, "a": 1, "b": 4}), None, str)
    assert by_path(graph) == {"": [10], "a": [6], "a b": [3], "a c": [2], "b": [4]}
    assert [row["name"] for row in graph["functions"]] == ["b", "c", "a"]


def test_runs_are_compared_per_message() -> None:
    run, healthy = measured({"same": 80, "new": 20}, 0.1), measured({"same": 8, "gone": 1})
    graph = flames.graph("cpu", run, healthy, str)
    assert by_path(graph) == {"": [10, 9], "same": [8, 8], "new": [2, 0], "gone": [0, 1]}
    assert [row["amounts"] for row in graph["functions"]] == [["8 s", "8 s"], ["2 s", "0 ms"]]


@pytest.mark.parametrize("healthy", [measured({"a": 9}, None), measured({"a": 9}, nodes=2)])
def test_amounts_that_are_not_comparable_become_shares(healthy: flames.Measured) -> None:
    graph = flames.graph("cpu", measured({"a": 1, "b": 3}), healthy, str)
    assert (graph["flame"]["unit"], by_path(graph)["a"]) == ("share", [0.25, 1])


def test_a_huge_profile_keeps_its_total_and_its_widest_boxes() -> None:
    calls = {f"f{n} " * 20: 1.0 for n in range(500)} | {"deep " * 100: 100}
    boxes = by_path(flames.graph("cpu", measured(calls), None, str))
    assert len(boxes) == flames.MAX_BOXES
    assert (boxes[""], boxes[" ".join(["deep"] * 100)]) == ([600], [100])


def test_hostile_names_stay_text_and_lose_their_secrets(tmp_path: Path) -> None:
    secret = "ghp_" + "aB3dE6gH9" * 4
    name = f"evil<img src=x>\x1b\u202e {secret}"
    cpu = fakebuild.profile({"samples/count": 100, "cpu/nanoseconds": 10**9}, f"main.{name}")
    run = Scenario(tmp_path)
    (tmp_path / "pprof").mkdir()
    (tmp_path / "pprof" / "node1-cpu.pb.gz").write_bytes(cpu)
    bundle = run.bundle()
    verdict = dict(analyze(bundle))
    assert "evil" in json.dumps(flames.read(bundle, verdict, None)["graphs"])
    text = page.render(bundle, verdict)
    for harm in ("<img src=x", "\x1b", "\u202e", "\\u202e", secret):
        assert harm not in text


def test_heap_collections_and_goroutines_are_plotted(tmp_path: Path) -> None:
    def scrape(node: str, when: str) -> dict[str, float]:
        collections = 10 if when == "before" else 2 if node == "wk-node2" else 40
        gauges = {"go_goroutines": 700, "go_memstats_heap_inuse_bytes": 5e7}
        return {**gauges, "go_gc_duration_seconds_count": collections}

    bundle = Scenario(tmp_path, scrape=scrape).bundle()
    drawn = plots.read(bundle, plots.Axis.from_bundle(bundle), None)
    last = {plot["key"]: [line["y"][-1] for line in plot["lines"]] for plot in drawn}
    assert (last["heap"], last["goroutines"]) == ([50] * 3, [700] * 3)
    # Node 2 was restarted.
    assert last["collections"] == [30, 30]

"""Evidence that was cut, mixed up or taken away in part: less is known, and nothing else."""

from __future__ import annotations

import builtins
import json
import math
import os
import re
import shutil
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from tests.support import incidents
from tests.support.incidents import recorded

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom, usage
from wktriage.cli import main
from wktriage.request import scenarios
from wktriage.verdict.classification import analyze, verdict_of

FAMILIES = ("a_total", "b_seconds", "c_total", "d")
SCRAPE = b"""# HELP a_total A.
# TYPE a_total counter
a_total{x="1"} 5
a_total{x="2"} 7
# HELP b_seconds B.
# TYPE b_seconds histogram
b_seconds_bucket{le="1"} 2
b_seconds_bucket{le="+Inf"} 3
b_seconds_sum 4
b_seconds_count 3
# HELP d D.
# TYPE d gauge
d 1
# HELP e E.
# TYPE e gauge
e 1
"""


def analyzed(source: Path, target: Path, hurt: Callable[[Path], object]) -> dict[str, Any]:
    """Return the verdict of a copy to which something happened before it was sealed."""
    shutil.copytree(source, target)
    hurt(target)
    manifest.reseal(target)
    return verdict_of(target)


def rewritten(file: str, change: Callable[[bytes], bytes]) -> Callable[[Path], object]:
    return lambda root: (root / file).write_bytes(change((root / file).read_bytes()))


def test_a_cut_scrape_is_no_other_node(tmp_path: Path) -> None:
    half = rewritten("metrics/node1-before.prom", lambda data: data[: len(data) // 3])
    verdict = analyzed(recorded("paused-node"), tmp_path / "b", half)
    assert (verdict["category"], verdict["nodes"]) == ("send_path", ["wk-node2"])
    assert any("metrics/node1-before.prom" in text for text in verdict["inferred"])


def test_a_healthy_run_stays_healthy_in_any_order(tmp_path: Path) -> None:
    def hurt(root: Path) -> None:
        for file in root.glob("*.jsonl"):
            rows = file.read_bytes().splitlines(keepends=True)
            file.write_bytes(b"".join([*rows[30:60], *rows[:30], *rows[::-1]]))

    verdict = analyzed(recorded("baseline"), tmp_path / "b", hurt)
    assert verdict["category"] == "healthy"


def test_a_verdict_is_less_sure_without_what_it_cites(tmp_path: Path) -> None:
    whole = incidents.verdict("paused-node")
    cited = {c["file"] for reason in whole["reasons"] for c in reason["citations"]}
    assert "status.jsonl" in cited

    def hurt(root: Path) -> None:
        for file in cited - {"status.jsonl"}:
            (root / file).unlink()

    verdict = analyzed(recorded("paused-node"), tmp_path / "b", hurt)
    assert verdict["confidence"] <= whole["confidence"] - 0.05


def test_what_a_cut_scrape_lacks_is_unknown() -> None:
    whole = prom.parse(SCRAPE, FAMILIES)
    assert whole.known("c_total")
    assert all(whole.known(family) for family in FAMILIES)
    for at in range(len(SCRAPE)):
        for part in (SCRAPE[:at], SCRAPE[at:]):
            scrape = prom.parse(part, FAMILIES)
            for family in FAMILIES:
                if scrape.known(family):
                    assert scrape.points(family) == whole.points(family), part


def test_a_lost_or_moved_line_is_no_zero() -> None:
    whole = prom.parse(SCRAPE, FAMILIES)
    lines = SCRAPE.splitlines(keepends=True)
    later = prom.parse(re.sub(rb"(\d)\n", rb"\g<1>0\n", SCRAPE), FAMILIES)
    total = prom.increase(whole, later, "a_total")
    grown = prom.histogram(whole, later, "b_seconds", {})
    assert total is not None
    assert grown is not None
    assert (total[0], grown.count) == (108, 27)
    for at in range(len(lines)):
        hurt = re.sub(rb"(\d)\n", rb"\g<1>0\n", b"".join(lines[:at] + lines[at + 1 :]))
        scrape = prom.parse(hurt, FAMILIES)
        if scrape.known("c_total"):
            assert not scrape.points("c_total")
        assert prom.increase(whole, scrape, "a_total") in (None, total)
        assert prom.histogram(whole, scrape, "b_seconds", {}) in (None, grown)
        assert not scrape.known("d") or scrape.points("d")


def test_time_stamps_are_no_values() -> None:
    stamped = re.sub(rb"(?m)^([a-z].*)$", rb"\1 1770000000123", SCRAPE)
    seen: dict[str, prom.Point] = {}
    whole = prom.parse(SCRAPE, FAMILIES, known=seen)
    for known in (None, seen):
        scrape = prom.parse(stamped, FAMILIES, known=known)
        assert {f: scrape.points(f) for f in FAMILIES} == {f: whole.points(f) for f in FAMILIES}


def test_a_file_that_became_a_fifo_is_not_waited_for(tmp_path: Path) -> None:
    files = ("status.jsonl", "metrics/node1.prom", "logs/app/wk-node1.log", "window.json")
    for name in files:
        (tmp_path / name).parent.mkdir(exist_ok=True, parents=True)
        (tmp_path / name).write_text("{}\n")
    bundle = Bundle.open(tmp_path)
    for name in files:
        (tmp_path / name).unlink()
        os.mkfifo(tmp_path / name)

    # Opened as it was, it would wait for a writer for ever.
    for name in files:
        assert bundle.read_bytes(name) is None
        assert bundle.sha256(name) == ""
        assert list(bundle.lines(name)) == []
    assert analyze(bundle)["category"] == "insufficient_evidence"


def test_no_figure_depends_on_how_a_python_adds(monkeypatch: pytest.MonkeyPatch) -> None:
    """``sum`` of floats differs in the last digit since Python 3.12: ``exact_sum`` does not."""
    differing: list[str] = []

    def left_to_right(values: Iterable[Any], start: Any = 0) -> Any:
        items = list(values)
        total = start
        for item in items:
            total = total + item
        if isinstance(total, float) and total != math.fsum([start, *items]):
            caller = sys._getframe(1)
            differing.append(f"{caller.f_code.co_filename}:{caller.f_lineno}")
        return total

    monkeypatch.setattr(builtins, "sum", left_to_right)
    verdict_of(recorded("paused-node"))
    assert differing == []


def test_rows_are_read_in_order_of_time_and_once(tmp_path: Path) -> None:
    rows = [
        f'{{"Name": "wk-node1", "CPUPerc": "{n}%", "sample_time": "2026-01-01T00:00:{n:02}Z"}}\n'
        for n in range(20)
    ]
    found = []
    for name, written in (("a", rows), ("b", rows[5:] + rows[:9])):
        (tmp_path / name).mkdir()
        (tmp_path / name / "docker-stats.jsonl").write_text("".join(written))
        samples = usage.read(Bundle.open(tmp_path / name), ["wk-node1"])["wk-node1"].samples
        found.append([(sample.time, sample.cpu_cores) for sample in samples])
    assert found[0] == found[1]


def test_changed_counters_print_no_more_than_others(tmp_path: Path) -> None:
    def hurt(root: Path) -> None:
        file = root / "metrics/node1.prom"
        text = file.read_text()
        for series, value in (
            (r'replication_stage_duration_seconds_sum\{.*"quorum_local_end_to_end"\}', "1e6"),
            (r'pool_wait_duration_seconds_sum\{.*"channelv2-store-append".*"ok"\}', "-4e7"),
        ):
            text, changed = re.subn(f"({series}) .*", rf"\1 {value}", text)
            assert changed
        file.write_text(text)

    bundle = tmp_path / "b"
    analyzed(recorded("paused-node"), bundle, hurt)
    assert len(CliRunner().invoke(main.group, ["explain", str(bundle)]).output) < 20_000


@pytest.mark.parametrize(
    ("incident", "category", "nodes"),
    [("paused-node", "send_path", ["wk-node2"]), ("baseline", "healthy", [])],
)
def test_without_a_simulator_the_gateways_tell_how_users_fare(
    tmp_path: Path, incident: str, category: str, nodes: list[str]
) -> None:
    def attach(root: Path) -> None:
        (root / "status.jsonl").unlink()
        own = json.loads((root / "fingerprint.json").read_text())
        own["inputs"]["mode"], own["scenario"] = "attached", scenarios.load("attached").as_dict()
        (root / "fingerprint.json").write_text(json.dumps(own))
        listed = json.loads((root / "manifest.json").read_text()) | {"scenario": "attached"}
        (root / "manifest.json").write_text(json.dumps(listed))

    verdict = analyzed(recorded(incident), tmp_path / "b", attach)
    assert (verdict["category"], verdict["nodes"]) == (category, nodes)
    about_clients = [row for row in verdict["unknown"] if str(row["signal"]).startswith("sim_")]
    assert len(about_clients) == 1

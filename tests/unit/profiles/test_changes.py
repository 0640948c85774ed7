"""Which function changed between two profiles, and above all that none did between equal ones."""

from __future__ import annotations

import json
import random
from collections.abc import Mapping
from typing import Any

import pytest

from wktriage.bundle.comparability import CodeVersion
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.evidence import ProfileKind
from wktriage.diagnosis.findings.summary import LATENCIES, PARKED, RATE, Summary
from wktriage.profiles.changes import PathCost, ProfileDiff, Sampled, calls_of
from wktriage.profiles.stacks import Frame
from wktriage.redaction import Redactor

USUAL = {"loop send encode": 300, "loop send store": 500, "loop deliver encode": 3000, "tick": 200}


def profile(counts: Mapping[str, float], weight: float = 1, later: float = 0.2) -> Sampled:
    """A way is its functions from the outermost on, and after a colon that of a library."""
    costs = []
    for way, count in counts.items():
        own, _, library = way.partition(":")
        heavy, goes_on = weight if "new" in own else 1, later if "new" in own else 0.2
        costs.append(PathCost((*own.split(), library), count, count * heavy, count * goes_on))
    return Sampled([cost for cost in costs if cost.value], 1.0)


def changed(now: Sampled, kind: ProfileKind = "allocated_bytes") -> list[str]:
    found = ProfileDiff(profile(USUAL), now, comparison.TOLERANCES[kind]).changes
    return [f"{'+' if c.amount > 0 else '-'}{c.function}>{c.callee}" for c in found]


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        pytest.param({"loop send new:regexp": 40}, ["+new>regexp"], id="a new function"),
        pytest.param({"loop send new:regexp": 8}, [], id="too few samples"),
        pytest.param({"loop send outer new": 40}, ["+new>"], id="callers only inherit it"),
        pytest.param({"loop deliver:json": 40}, ["+deliver>json"], id="inside a large function"),
        pytest.param({"loop send encode": 700}, ["+send>encode"], id="a helper is called more"),
        pytest.param(
            {"loop send encode": 600, "loop deliver encode": 6000}, ["+encode>"], id="a helper"
        ),
        pytest.param({"loop send store": 100}, ["-store>"], id="a gain"),
        pytest.param({"loop send store": 0, "loop send save": 500}, [], id="renamed"),
        pytest.param({"loop send store": 0, "loop send wrap store": 500}, [], id="wrapped"),
        pytest.param(
            {"loop send store": 100, "loop deliver new": 40}, ["-store>", "+new>"], id="both"
        ),
    ],
)
def test_the_function_that_changed_is_named(edit: dict[str, int], expected: list[str]) -> None:
    assert changed(profile(USUAL | edit)) == expected


@pytest.mark.parametrize(
    ("edit", "expected"),
    [
        pytest.param({"loop deliver check": 0, "loop deliver verify": 101}, [], id="small part"),
        pytest.param({"tick": 0, "tock": 200}, [], id="a goroutine's first function"),
        pytest.param(
            {"loop deliver check": 0, "loop deliver a": 50, "loop deliver b": 50}, [], id="split"
        ),
        pytest.param(
            {"loop deliver check": 0, "loop deliver verify": 400}, ["verify"], id="and costlier"
        ),
    ],
)
def test_a_renamed_or_split_function_is_not_new(edit: dict[str, int], expected: list[str]) -> None:
    usual = USUAL | {"loop deliver check": 100}
    before, now = (
        Summary("run", CodeVersion(), {"cost_allocated": 1.0}, {"allocated_bytes": profile(counts)})
        for counts in (usual, usual | edit)
    )
    found = comparison.compare([before], [now]).changes
    assert [change.function for _, change in found][:1] == expected


@pytest.mark.parametrize(("also_before", "expected"), [("tick", "outer"), ("outer", "new")])
def test_new_code_is_named_by_its_first_function(also_before: str, expected: str) -> None:
    def run(allocated: Mapping[str, float]) -> Summary:
        profiles: dict[ProfileKind, Sampled] = {"cpu": profile({also_before: 50})}
        profiles["allocated_bytes"] = profile(allocated)
        return Summary("run", CodeVersion(), {"cost_allocated": 4000.0}, profiles)

    now = USUAL | {"loop send outer new": 40, "loop send outer other": 5}
    ((_, change),) = comparison.compare([run(USUAL)], [run(now)]).changes
    assert (change.function, change.now) == (expected, 45 if expected == "outer" else 40)


@pytest.mark.parametrize(
    ("library", "expected"),
    [
        ("pebble.(*Iterator).Next", ("db.scan", "engine.(*Iter).Next")),
        ("bytes.Clone", ("db.scan", "engine.(*Iter).Next", "bytes.Clone")),
    ],
)
def test_a_wrapper_of_a_library_counts_for_its_caller(
    library: str, expected: tuple[str, ...]
) -> None:
    names = {library: False, "engine.(*Iter).Next": True, "db.scan": True}
    assert calls_of(tuple(Frame(name, "x.go", 1, own) for name, own in names.items())) == expected


def test_cpu_time_is_compared_with_what_all_functions_drifted() -> None:
    slower = {way: 1.5 * count for way, count in USUAL.items()}
    assert changed(profile(slower), "cpu") == []
    assert changed(profile(slower | {"tick": 30_000}), "cpu") == ["+tick>"]


def test_one_large_sample_and_the_end_of_the_warm_up_are_no_change() -> None:
    counts = USUAL | {"loop send new": 40}
    assert changed(profile(counts, weight=40)) == changed(profile(counts, later=0)) == []
    assert changed(profile(USUAL | {"loop send new": 400}, later=0)) == ["+new>"]


def test_equal_builds_rarely_differ_by_chance() -> None:
    chance = random.Random(1)
    ways = [f"loop f{n % 7} g{n % 31} h{n}" for n in range(150)]

    def drawn() -> Sampled:
        samples = chance.choices(ways, [1 / n for n in range(1, 151)], k=2000)
        return profile({way: samples.count(way) for way in sorted(set(samples))})

    exact = comparison.TOLERANCES["allocations"]._replace(margin=1.0)
    assert sum(bool(ProfileDiff(drawn(), drawn(), exact).changes) for _ in range(40)) <= 1


def waiting(latency: float, waits: Mapping[str, float]) -> Summary:
    """A run with so many snapshots of each wait, each of which is a millisecond per message."""
    totals = {RATE: 100.0, LATENCIES[0]: latency}
    return Summary("run", CodeVersion(), totals, {"wait": profile(waits)._replace(scale=0.001)})


@pytest.mark.parametrize(("latency", "amounts"), [(0.1, [0.06]), (0.0125, [0.0025]), (0.009, [])])
def test_a_wait_explains_no_more_than_the_latency_rose(
    latency: float, amounts: list[float]
) -> None:
    before = waiting(0.01, {f"victim:{PARKED}": 5})
    now = waiting(latency, {"f:Lock": 60, f"victim:{PARKED}": 90})
    found = [change for _, change in comparison.compare([before], [now]).changes]
    assert [change.amount for change in found] == pytest.approx(amounts)


def test_a_wait_that_is_gone_was_no_longer_than_the_latency() -> None:
    before, now = waiting(3.0, {"f:Lock": 30_000}), waiting(0.3, {"g:Lock": 1})
    ((_, gain),) = comparison.compare([before], [now]).changes
    assert (gain.before, gain.now) == pytest.approx((2.7, 0))


def test_no_function_is_taken_for_a_secret() -> None:
    text = summary.encoded(waiting(0.01, {"auth.checkToken keycodec.AppendUint16": 60})).decode()
    assert Redactor().line(text) == text


@pytest.mark.parametrize(
    "damage",
    [
        {"functions": []},
        {"build": {"commit": "--output=x"}},
        {"totals": {RATE: 0}},
        {"profiles": {"wait": [0, []]}},
        {"profiles": {"wait": [1, [[[-1, 0], 1, 1, 0]]]}},
        {"profiles": {"wait": [1, [[[0, 1], 1e308, 0, 0]]]}},
        {"profiles": {"wait": [1, [[[0] * 1000, 1, 1, 0]]]}},
        {"run": "x" * summary.CAP},
    ],
)
def test_a_hostile_summary_is_not_read(damage: dict[str, Any]) -> None:
    run = waiting(0.01, {"f:Lock": 60})
    stored = json.loads(summary.encoded(run))
    assert summary.decoded(json.dumps(stored).encode()) == run
    assert summary.decoded(json.dumps(stored | damage).encode()) is None

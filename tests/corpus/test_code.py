"""From the stage to the line: what is accused, and above all what is not."""

from __future__ import annotations

import gzip
import json
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from tests.support import hostileplants, incidents
from tests.support.incidents import copied, recorded, wktriage
from tests.support.signalfakes import NODES, diagnose, element, observations, run

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.logs import innermost_error
from wktriage.core.model import Tri
from wktriage.diagnosis import detectors
from wktriage.diagnosis.decision import causes, worth_fixing
from wktriage.diagnosis.decision.result import decide
from wktriage.diagnosis.findings.finding import LEAKS, Finding, Gain, Proof
from wktriage.diagnosis.findings.ranking import ranked, stands_out
from wktriage.diagnosis.reading import read
from wktriage.diagnosis.signals import compute
from wktriage.diagnosis.text import LIKELY
from wktriage.plugin_support.exit_codes import exit_code
from wktriage.profiles import pprof
from wktriage.profiles.stacks import MODULE, Frame
from wktriage.report import summary
from wktriage.report.text import verdict_text
from wktriage.request import knobs
from wktriage.run import baseline
from wktriage.trials.designs.call_site import suspect
from wktriage.verdict.classification import analyze, verdict_of

SLOW = {"send_server_latency_mean": 1.0, "send_server_latency_p99": 2.4, "sendack_rate": 100}
CALLS = {
    "select": "runtime.gopark",
    "lock": "sync.runtime_SemacquireMutex",
    "sleep": "time.Sleep",
    "send": "runtime.chansend",
    "http": "net/http.(*Client).Do",
    "GC": "runtime.GC",
    "collector": "runtime.gcBgMarkWorker",
    "scrape": "github.com/prometheus/client_golang/prometheus/promhttp.HandlerFor.func1",
    "gather": "github.com/prometheus/client_golang/prometheus.(*Registry).Gather.func1",
    "wrapped": "github.com/prometheus/client_golang/prometheus.(*wrappingCollector).Collect.func1",
    "library": "example.com/store.Commit",
    "logger": f"{MODULE}internal/log.(*zapLogger).Info",
    "group": "sync.(*WaitGroup).Wait",
}
IDLE, FUTURE = "select next:1 loop:5", "select Await:1 a:1 b:1 serve:1"
EVEN = [1] * 12


def write(path: Path, stacks: Mapping[str, int], second: int, *kinds: str, period: int = 0) -> None:
    """Write a profile; a stack is its words from the innermost on: CALLS, or function:line."""
    message = pprof.parse(b"")
    message.time_nanos, message.period = second * 10**9, period

    def text(value: str) -> int:
        message.string_table.append(value.encode())
        return len(message.string_table) - 1

    for kind in kinds:
        message.sample_type.add(type=text(kind))
    for stack, value in stacks.items():
        sample = message.sample.add(value=[value] * len(kinds))
        for word in stack.split():
            name, _, line = word.partition(":")
            number, function = len(message.function) + 1, CALLS.get(word, f"{MODULE}pkg/p.{name}")
            file = f"{'store@v1.0.0' if word in CALLS else 'pkg/p'}/{name}.go"
            message.function.add(id=number, name=text(function), filename=text(file))
            message.location.add(id=number).line.add(function_id=number, line=int(line or 1))
            sample.location_id.append(number)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress(message.SerializeToString()))


def accused(root: Path, **signals: Any) -> str:
    """Return kind and line of the cause in a bundle's profiles, or ""."""
    found = run(**signals)
    place = diagnose(found, locations=detectors.find(Bundle.open(root), found)).code
    return f"{place.kind} {place.frame.position}" if place else ""


def sampled(root: Path, counts: Mapping[str, int | Sequence[int]]) -> Path:
    hostileplants.make(root)
    for n in range(len(EVEN)):
        stacks = {stack: c if isinstance(c, int) else c[n] for stack, c in counts.items()}
        write(root / f"pprof/series/node1/{100 + n}.pb.gz", stacks, 3 * n, pprof.GOROUTINES)
    return root


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        pytest.param({IDLE: 500}, "", id="idle workers"),
        pytest.param({IDLE: 500, FUTURE: 100}, "", id="waits for a future"),
        pytest.param({"lock f:3 loop:6": 80, "sleep f:4 loop:6": 1}, "lock f.go:3", id="holder"),
        pytest.param(
            {"lock f:3 loop:6": 80, "sleep g:9 f:4 loop:6": 1},
            "sleep g.go:9",
            id="what the holder calls",
        ),
        pytest.param(
            {FUTURE: 100, IDLE: 1, "sleep f:2 loop:6": 1}, "sleep f.go:2", id="one of two workers"
        ),
        pytest.param({FUTURE: 100, "sleep job:2": 1}, "", id="a periodic job"),
        pytest.param({FUTURE: 100, IDLE: 100, "sleep f:2 loop:6": 2}, "", id="a batch fills"),
        pytest.param({FUTURE: 100, "lock library f:2 loop:6": 4}, "", id="inside of a library"),
        pytest.param(
            {FUTURE: 400, IDLE: 15, "lock f:2 loop:6": [0] * 6 + [1] * 6},
            "stuck f.go:2",
            id="one never moves",
        ),
        pytest.param(
            {FUTURE: 400, IDLE: 15, "lock f:2 loop:6": [0, 1] * 6}, "", id="one that moves"
        ),
        pytest.param(
            {"select a:1 b:1 c:1 serve:1": 60, "select Await:1 a:2 b:1 c:1 serve:1": 40},
            "wait a.go:1",
            id="a timer before the work",
        ),
        pytest.param(
            {FUTURE: 200, IDLE: 90, "lock f:3 loop:6": 8, "sleep f:4 loop:6": 1},
            "lock f.go:3",
            id="a few goroutines behind a sleeping holder",
        ),
        pytest.param({IDLE: 20, "select group f:2 loop:6": 80}, "", id="a wait group"),
        pytest.param({IDLE: 20, "select f:2 loop:6": 80}, "wait f.go:2", id="nobody serves it"),
        pytest.param(
            {
                FUTURE: 400,
                IDLE: 15,
                "select Await:1 f:3 loop:6": [1] * 6 + [0] * 6,
                "lock f:2 loop:6": [0] * 6 + [1] * 6,
            },
            "stuck f.go:2",
            id="who passed earlier holds nothing",
        ),
        pytest.param({FUTURE: 100, "select http f:2 loop:6": 80}, "wait f.go:2", id="a webhook"),
        pytest.param({FUTURE: 100, "select GC f:2 loop:6": 80}, "wait f.go:2", id="runtime.GC"),
        pytest.param(
            {FUTURE: 400, IDLE: 15, "send f:2 loop:6": [0] * 6 + [1] * 6},
            "full_channel f.go:2",
            id="nobody receives",
        ),
    ],
)
def test_which_wait_is_the_cause(counts: dict[str, Any], expected: str, tmp_path: Path) -> None:
    assert accused(sampled(tmp_path, counts), **SLOW) == expected
    assert accused(tmp_path, sendack_rate=100) == "", "a run that meets its criteria has no cause"


@pytest.mark.parametrize(
    ("waited", "expected"), [(b"", ""), (b", 3 minutes", "stuck append.go:30")]
)
def test_one_dump_proves_a_deadlock_only_by_its_age(
    waited: bytes, expected: str, tmp_path: Path
) -> None:
    dump = (recorded("deadlock") / "pprof/node1-goroutine.txt").read_bytes()
    aged = re.sub(rb"\[sync.RWMutex.Lock[^\]]*", b"[sync.RWMutex.Lock" + waited, dump)
    (hostileplants.make(tmp_path) / "pprof/node1-goroutine.txt").write_bytes(aged)
    assert accused(tmp_path, **SLOW, host_cpu_busy=0.99) == expected


def test_in_one_dump_the_lone_waiter_comes_before_its_victims(tmp_path: Path) -> None:
    dump = "pprof/node1-goroutine.txt"
    (hostileplants.make(tmp_path) / dump).write_bytes((recorded("deadlock") / dump).read_bytes())
    assert detectors.find(Bundle.open(tmp_path), run())[0].frame.position == "append.go:30"


def test_a_full_host_does_not_explain_a_holder_that_is_stuck(tmp_path: Path) -> None:
    root = sampled(tmp_path, {"lock f:3 loop:6": 80, "lock f:4 loop:6": 1})
    assert accused(root, **SLOW, host_cpu_busy=0.99) == "lock f.go:3"


POOL = {FUTURE: 200, "select a:1 b:1 c:1 pool:1": 30}


@pytest.mark.parametrize(
    "chain",
    [
        POOL | {"select f:1 d:1 e:1 writer:1": 1},
        POOL | {"sleep f:1 loop:6": 12, IDLE: 50},
        POOL | {"select Call:1 d:1 e:1 rpc:1": 90, "select Call:2 d:1 e:1 rpc:1": 40},
        {FUTURE: 70, "select f:1 d:1 e:1 serve:0": [5, 30] * 6},
    ],
    ids=["the narrowest pool", "what it waits for", "before a call", "an earlier step"],
)
def test_the_lead_in_a_chain_of_waits_is_first_but_not_accused(
    chain: dict[str, Any], tmp_path: Path
) -> None:
    first = detectors.find(Bundle.open(sampled(tmp_path, chain)), run(**SLOW))[0]
    assert first.frame.position in ("f.go:1", "Call.go:1")
    assert first.proof is Proof.NONE


@pytest.mark.parametrize(
    ("seconds", "expected"),
    [
        (
            {"a:1 f:2 loop:1": 3, "b:1 f:3 loop:1": 2, "d:1 c:1 f:4 loop:1": 2},
            ["f.go:2", "loop.go:1"],
        ),
        ({"a:1 f:2 loop:1": 7, "b:1 f:3 loop:1": 1}, ["a.go:1", "f.go:2"]),
        ({"library logger f:2": 9}, ["f.go:2"]),
        ({"GC f:2": 1, "collector": 9}, ["f.go:2"]),
        ({f"a{n}:1 b{n}:1 c{n}:1 d{n}:1 dispatch:1": 2 for n in range(4)}, []),
        ({"Gather:1 scrape handle:1": 9}, []),
        ({"Collect:1 gather": 9}, []),
        ({"Collect:1 wrapped": 9}, []),
    ],
    ids=[
        "spread over helpers",
        "one helper",
        "its logging",
        "forced collections",
        "a dispatcher",
        "our scrape",
        "its collectors",
        "a wrapped collector",
    ],
)
def test_who_answers_for_cpu_time(
    seconds: dict[str, int], expected: list[str], tmp_path: Path
) -> None:
    others = {f"other{n}:1": 1 for n in range(8)}
    stacks = {stack: value * 10**9 for stack, value in (seconds | others).items()}
    write(hostileplants.make(tmp_path) / "pprof/node1-cpu.pb.gz", stacks, 0, pprof.CPU)
    found = detectors.find(Bundle.open(tmp_path), run(**SLOW, host_cpu_busy=0.99))
    assert [place.frame.position for place in found if stands_out(place)] == expected
    assert [place.frame.position for place in found if place.proof] == expected[:1]


@pytest.mark.parametrize(("seconds", "expected"), [(10, "cpu f.go:1"), (100, "")])
def test_a_function_that_fills_one_core_is_the_cause_on_an_idle_host(
    seconds: int, expected: str, tmp_path: Path
) -> None:
    file = hostileplants.make(tmp_path) / "pprof/node1-cpu.pb.gz"
    write(file, {"f:1": 8 * 10**9, "g:1": 10**9}, 0, pprof.CPU)
    profile = pprof.parse(gzip.decompress(file.read_bytes()))
    profile.duration_nanos = seconds * 10**9
    file.write_bytes(gzip.compress(profile.SerializeToString()))
    assert accused(tmp_path, **SLOW, host_cpu_busy=0.2) == expected


def test_a_job_that_slept_before_the_load_is_idle(tmp_path: Path) -> None:
    root = sampled(tmp_path, {FUTURE: 100, "sleep job:2": 50})
    write(root / "pprof/series/node1/idle.pb.gz", {"sleep job:2": 50}, 0, pprof.GOROUTINES)
    assert accused(root, **SLOW) == ""


@pytest.mark.parametrize(
    ("before", "inside", "expected"),
    [
        ([0] * 12, [200, 400, 600], "goroutine_leak f.go:1"),
        (range(0, 600, 50), [700, 700, 700], ""),
    ],
    ids=["growth in the window", "growth while the load starts"],
)
def test_only_the_samples_of_a_quiet_window_show_a_leak(
    before: Sequence[int], inside: Sequence[int], expected: str, tmp_path: Path
) -> None:
    series = hostileplants.make(tmp_path) / "pprof/series/node1"
    for n, count in enumerate(before):
        write(series / f"before-{100 + n}.pb.gz", {"select f:1": count}, n, pprof.GOROUTINES)
    for n, count in enumerate(inside):
        write(series / f"{200 + n}.pb.gz", {"select f:1": count}, 18 + 7 * n, pprof.GOROUTINES)
    assert accused(tmp_path) == expected


def test_samples_before_a_quiet_window_show_where_messages_wait(tmp_path: Path) -> None:
    root = sampled(tmp_path, {"lock f:3 loop:6": 80, "sleep f:4 loop:6": 1})
    for file in list((root / "pprof/series/node1").glob("1*")):
        file.rename(file.with_name(f"before-{file.name}"))
    assert accused(root, **SLOW) == "lock f.go:3"


@pytest.mark.parametrize(("most", "expected"), [(9999, "goroutine_leak f.go:1"), (300, "")])
def test_goroutines_leak_unless_they_level_off(most: int, expected: str, tmp_path: Path) -> None:
    counts = [min(most, 50 * n) for n in range(len(EVEN))]
    assert accused(sampled(tmp_path, {"select f:1": counts})) == expected


@pytest.mark.parametrize(("count", "kinds"), [(5000, ["goroutine_leak"]), (400, [])])
def test_a_crowd_in_a_single_dump_is_a_lead(count: int, kinds: list[str], tmp_path: Path) -> None:
    stacks = {IDLE: 500, "select f:1": count}
    write(hostileplants.make(tmp_path) / "pprof/series/node1/1.pb.gz", stacks, 0, pprof.GOROUTINES)
    leads = [place for place in detectors.find(Bundle.open(tmp_path), run()) if stands_out(place)]
    assert [place.kind for place in leads] == kinds
    assert all((place.frame.position, place.proof) == ("f.go:1", Proof.NONE) for place in leads)


def test_the_check_of_a_leak_fails_until_the_leak_is_gone(tmp_path: Path) -> None:
    kinds = pprof.LIVE, pprof.ALLOCATED, pprof.ALLOCATIONS
    for growth, expected in ((50, Tri.NO), (1, Tri.YES)):
        root = sampled(tmp_path / str(growth), {"select f:1": [growth * n for n in range(12)]})
        for when, size in (("before", 1), ("after", 1 + growth)):
            write(root / f"pprof/node1-heap-{when}.pb.gz", {"f:1": size * 10**6}, size, *kinds)
        measured = compute(Bundle.open(root))
        for leak in LEAKS:
            check = knobs.hypotheses()[f"code_{leak}"].experiment.check
            assert causes.condition(check, leak).evaluate(measured).tri is expected


@pytest.mark.parametrize(
    ("stack", "megabytes", "expected"),
    [
        ("f:1", (10, 70, 90), "heap_leak f.go:1"),
        ("f:1", (10, 70, 71), ""),
        ("library f:1", (10, 70, 90), ""),
        ("f:1", (70, 10, 90), ""),
    ],
    ids=["leak", "a cache that is full", "the storage engine's cache", "a restart"],
)
def test_which_growth_is_a_leak(
    stack: str, megabytes: Sequence[int], expected: str, tmp_path: Path
) -> None:
    root, kinds = hostileplants.make(tmp_path), (pprof.LIVE, pprof.ALLOCATED, pprof.ALLOCATIONS)
    for when, second, size in zip(("-before", "-after", ""), (0, 30, 40), megabytes, strict=True):
        write(root / f"pprof/node1-heap{when}.pb.gz", {stack: size * 10**6}, second, *kinds)
    assert accused(root) == expected


def found_in(root: Path, **signals: Any) -> list[str]:
    """Return kind and line of each finding in a bundle's profiles."""
    measured = run(**signals)
    places = detectors.find(Bundle.open(root), measured)
    found = worth_fixing.select(diagnose(measured, locations=places), places)
    return [f"{place.kind} {place.frame.position}" for place in found]


ROUND = "select round:1 c:1 d:1 replicate:1"


@pytest.mark.parametrize(
    ("counts", "expected"),
    [
        pytest.param({FUTURE: 5}, [], id="a future"),
        pytest.param(
            {FUTURE: 5, ROUND: 4, "select f:1 a:1 b:1 batch:1": 3}, ["wait f.go:1"], id="a timer"
        ),
        pytest.param({FUTURE: 5, ROUND: 4, "select Call:1 a:1 b:1 rpc:1": 3}, [], id="a call"),
        pytest.param(
            {FUTURE: 5, ROUND: 4, "select library f:1 a:1 b:1 commit:1": 2},
            ["wait f.go:1"],
            id="a library",
        ),
        pytest.param(
            {FUTURE: 5, "sleep f:1 a:1 b:1 serve:1": [1, 0, 0] * 4}, [], id="too few samples"
        ),
    ],
)
def test_which_wait_of_a_healthy_run_is_a_finding(
    counts: dict[str, Any], expected: list[str], tmp_path: Path
) -> None:
    fast = {"sendack_rate": 100, "send_server_latency_mean": 0.05}
    assert found_in(sampled(tmp_path, counts), **fast) == expected


def test_the_largest_gain_is_first_and_few_samples_count_less() -> None:
    def place(kind: Any, share: float, samples: float | None = None) -> Finding:
        return replace(BLOCKED, kind=kind, gain=Gain("send_time", share, samples=samples))

    best_first = [
        place("heap_leak", 0.05),
        place("cpu", 0.4, 200),
        place("sleep", 0.5, 4),
        place("allocated_bytes", 0.3),
        place("lock", 0.1),
        BLOCKED,
    ]
    assert ranked(reversed(best_first)) == best_first


def test_other_programs_on_the_host_hide_no_defect_and_make_none(tmp_path: Path) -> None:
    crowded = {**SLOW, "host_cpu_busy": 0.99, "foreign_cpu_of_host": 0.5}
    starved = {FUTURE: 100, IDLE: 2, "select library commit:2 a:1 loop:6": 2}
    assert found_in(sampled(tmp_path / "starved", starved), **crowded) == []
    root = sampled(tmp_path / "planted", starved | {"lock f:3 a:1 b:1 serve:1": [70, 50] * 6})
    assert (found_in(root, **crowded), accused(root, **crowded)) == (["lock f.go:3"], "")


@pytest.mark.parametrize(
    ("megabytes", "expected"),
    [((2, 10, 13), ["heap_leak f.go:1"]), ((2, 10, 10.1), []), ((200, 208, 211), [])],
    ids=["on all nodes", "it levels off", "within the noise"],
)
def test_a_slow_leak_is_a_finding_and_fails_no_run(
    megabytes: Sequence[float], expected: list[str], tmp_path: Path
) -> None:
    root, kinds = hostileplants.make(tmp_path), (pprof.LIVE, pprof.ALLOCATED, pprof.ALLOCATIONS)
    for when, second, size in zip(("-before", "-after", ""), (0, 30, 40), megabytes, strict=True):
        for node in (1, 2, 3):
            file = root / f"pprof/node{node}-heap{when}.pb.gz"
            write(file, {"f:1": round(size * 10**6)}, second, *kinds)
    assert [found for found in found_in(root) if "leak" in found] == expected
    assert accused(root) == ""


@pytest.mark.parametrize(
    ("period", "megabytes", "found"), [(2**16, 5, True), (2**19, 5, False), (2**16, 2, False)]
)
def test_a_finer_profile_shows_a_smaller_leak_but_no_cache_that_fills(
    period: int, megabytes: int, found: bool, tmp_path: Path
) -> None:
    root, kinds = hostileplants.make(tmp_path), (pprof.LIVE, pprof.ALLOCATED, pprof.ALLOCATIONS)
    for when, second in (("-before", 1), ("-after", 31), ("", 41)):
        size = {"f:1": second * megabytes * 10**6 // 30}
        write(root / f"pprof/node1-heap{when}.pb.gz", size, second, *kinds, period=period)
    assert ("heap_leak f.go:1" in found_in(root, sendack_rate=100)) == found


def test_a_few_goroutines_that_pile_up_are_a_finding(tmp_path: Path) -> None:
    root = sampled(tmp_path, {"select f:1": [4 * n for n in range(len(EVEN))]})
    assert (found_in(root), accused(root)) == (["goroutine_leak f.go:1"], "")


def test_a_function_that_fills_the_host_is_the_cause_of_failures_too(tmp_path: Path) -> None:
    stacks = {"f:1 caller:1": 8 * 10**9, "other:1": 10**9}
    write(hostileplants.make(tmp_path) / "pprof/node1-cpu.pb.gz", stacks, 0, pprof.CPU)
    failing = {"send_errors": 50, "send_error_ratio": 0.3, "host_cpu_busy": 0.99}
    assert accused(tmp_path, **failing, containers_cpu_of_host=0.95) == "cpu f.go:1"
    assert accused(tmp_path, **failing, containers_cpu_of_host=0.3) == ""
    assert found_in(tmp_path, host_cpu_busy=0.99) == ["cpu f.go:1"], "not its caller, too"
    places = detectors.find(Bundle.open(tmp_path), run(host_cpu_busy=0.99))
    paused = run({"wk-node2": {"node_paused": True}}, **failing, containers_cpu_of_host=0.95)
    diagnosis = diagnose(paused, locations=places)
    assert (element(diagnosis), worth_fixing.select(diagnosis, places)) == ("paused", [])


def test_the_first_finding_of_a_healthy_run_is_what_to_test_next() -> None:
    verdict = incidents.verdict("users-250-for-20s")
    first = verdict["findings"][0]
    name = first["function"].rpartition("/")[2]
    assert (verdict["category"], first["kind"]) == ("healthy", "allocated_bytes")
    assert len(verdict["findings"]) <= 3
    assert (exit_code(verdict), exit_code(verdict, "findings")) == (0, 3)
    assert exit_code({**verdict, "findings": []}, "findings") == 0
    assert name in verdict["hypothesis"]["statement"]
    assert first["gain"]["text"] in summary.render(verdict)
    assert verdict_text.next_step(verdict).command == first["command"]
    words = shlex.split(first["command"] or "")
    given = dict(zip(words[2::2], words[3::2], strict=True))
    assert (words[1], given["--bundle"]) == ("investigate", verdict["bundle"])
    tested = suspect(verdict, given["--function"])
    assert tested is not None
    assert (tested["kind"], tested["line"]) == (first["kind"], first["line"])


def test_classify_fails_on_findings_only_if_asked() -> None:
    bundle = recorded("users-250-for-20s")
    assert wktriage("classify", bundle)[0] == 0
    assert wktriage("classify", bundle, "--fail-on", "findings")[0] == 3


def test_a_recovered_panic_keeps_who_recovered_it() -> None:
    local = b"internal/channelappend: effect panic: append: runtime error: divide by zero"
    forwarded = b"internal/access/node: " + local
    assert innermost_error(local) == innermost_error(forwarded) == local


def test_an_error_of_starved_servers_is_not_accused() -> None:
    root = recorded("august-frames")
    failed = {"send_errors": compute(Bundle.open(root)).value("sendack_errors"), **SLOW}
    assert accused(root, **failed).startswith("error")
    assert accused(root, **failed, host_cpu_busy=0.99) == ""


BLOCKED = Finding("lock", Frame("p.f", "p/f.go", 1, True), 0.9, (), (), Proof.WEAK)
DISK = {"storage_commit_mean": 0.2, "storage_device_share": 0.95}


@pytest.mark.parametrize(
    ("proof", "signals", "node2", "expected"),
    [
        (Proof.FIRM, {}, {"node_paused": True}, "paused"),
        (Proof.FIRM, {}, {"peer_connects": 90}, "cluster_link"),
        (Proof.FIRM, {"in_flight_limit_binds": True}, {}, "client_concurrency"),
        (Proof.WEAK, DISK, {}, "data_device"),
        (Proof.WEAK, {"host_cpu_busy": 0.99}, {}, "host_cpu"),
        (Proof.FIRM, {"host_cpu_busy": 0.99}, {}, "code"),
        (Proof.WEAK, {"worker_saturation": 1.0}, {}, "code"),
        (Proof.NONE, {}, {}, ""),
    ],
)
def test_code_or_infrastructure(
    proof: Proof, signals: dict[str, Any], node2: dict[str, Any], expected: str
) -> None:
    found = diagnose(
        run({"wk-node2": node2}, **SLOW, **signals), locations=[replace(BLOCKED, proof=proof)]
    )
    assert ("code" if found.code else element(found)) == expected


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [((), "code"), (("wk-node2",), "code"), (("wk-node1", "wk-node3"), "cluster_link")],
)
def test_a_node_without_cpu_looks_like_a_bad_link(nodes: tuple[str, ...], expected: str) -> None:
    hot = replace(BLOCKED, kind="cpu", proof=Proof.FIRM, nodes=nodes)
    failing = {"push_errors_to": 4, "push_error_share_to": 1.0}
    found = diagnose(run({"wk-node2": failing}, **SLOW), locations=[hot])
    assert ("code" if found.code else element(found)) == expected


@pytest.mark.parametrize(("seconds", "expected"), [(1.0, "client_path"), (30.0, "code")])
def test_a_node_that_holds_its_sends_gets_few_new_ones(seconds: float, expected: str) -> None:
    node2 = {
        "sends_missing_vs_peers": 0.9,
        "sendack_errors": 0,
        "send_server_latency_mean": seconds,
    }
    found = diagnose(run({"wk-node2": node2}, **SLOW), locations=[BLOCKED])
    assert ("code" if found.code else element(found)) == expected


def test_a_full_host_is_only_likely_if_it_can_hide_nothing() -> None:
    bundle = Bundle.open(recorded("healthy"))
    usual = replace(BLOCKED, kind="cpu", gain=Gain("cpu_time", 0.15), proof=Proof.NONE)

    def likely(places: list[Finding], **more: Any) -> bool:
        found = observations(run(**SLOW, host_cpu_busy=0.99, **more), locations=places)
        return decide(bundle, found).confidence >= LIKELY

    assert likely([usual])
    assert not likely([])
    assert not likely([replace(usual, gain=Gain("cpu_time", 0.3))])
    assert not likely([usual], foreign_cpu_of_host=0.5)


@pytest.mark.parametrize(
    ("file", "component"),
    [("pkg/channel/reactor/a.go", "channel_append"), ("pkg/new/a.go", "none")],
)
def test_unknown_code_has_no_component(file: str, component: str) -> None:
    place = replace(BLOCKED, frame=BLOCKED.frame._replace(file=file))
    assert diagnose(run(**SLOW), locations=[place]).component == component


def test_a_cause_needs_evidence_of_its_own() -> None:
    fine = {"node_tcp_retransmit_ratio": 0, "peer_connects": 0, "push_errors": 0}
    fine |= {"push_errors_to": 0, "push_rpc_latency_to_vs_others": 1.03}
    nodes = {node: fine | {"push_rpc_latency_to_mean": 0.004} for node in NODES}
    nodes["wk-node2"] |= {"peers_reporting_failures": 2, "peer_reported_failure_share": 1.0}
    pool = {"append_pool_wait_share": 0.9, "worker_saturation": 0.178}
    assert element(diagnose(run(nodes, **SLOW, **pool))) == ""


@pytest.mark.parametrize(
    "deliveries",
    [
        {"delivery_delay": 4.0},
        {"deliveries_unacknowledged_ratio": 0.5},
        {"deliveries_per_message": 0, "verify_recv_on": False},
    ],
)
def test_sendacks_alone_make_no_run_healthy(deliveries: dict[str, Any]) -> None:
    assert diagnose(run(**deliveries)).category == "delivery_path"


def test_a_lighter_run_of_the_same_build_excuses_no_function(tmp_path: Path) -> None:
    lighter = copied("regexp", tmp_path / "lighter")
    file = lighter / "config/workload.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"rate": "0.001/s"}))
    failing = Bundle.open(recorded("regexp"))
    cause = read(failing, Bundle.open(lighter)).decision.diagnosis.code
    assert cause is not None
    assert cause == read(failing).decision.diagnosis.code


def test_a_reference_with_the_same_defect_does_not_hide_it() -> None:
    run, same = (Bundle.open(recorded("regexp")) for _ in range(2))
    verdict = analyze(run, same)
    assert verdict.pop("changes")["functions"] == []
    assert verdict == incidents.verdict("regexp")


def test_path_hypothesis_and_test_speak_of_the_line_even_behind_a_failed_baseline(
    tmp_path: Path,
) -> None:
    verdict = incidents.verdict("mutex")
    assert [step["level"] for step in verdict["walk"]] == ["symptom", "stage", "code"]
    assert all(step["seconds"] and step["citations"] for step in verdict["walk"])
    assert verdict["walk"][-1]["seconds"] == pytest.approx(2.1, abs=0.2)
    for text in (
        verdict["hypothesis"]["statement"],
        verdict["hypothesis"]["falsification_test"],
        verdict["fix_eligibility"]["required_regression_test"],
        verdict["evidence"]["pprof"],
    ):
        assert "submitSendBatchLane" in text
    target = copied("healthy", tmp_path / "target")
    reference = baseline.reference(recorded("mutex"), verdict)
    (target / "references/baseline.json").write_text(json.dumps(reference))
    manifest.reseal(target)
    gated = verdict_of(target)
    assert (gated["category"], gated["code_locations"][0]["line"]) == ("baseline_health", 488)


def test_a_crash_without_a_stack_is_listed_and_never_healthy(tmp_path: Path) -> None:
    root = copied("healthy", tmp_path / "crashed")
    with (root / "logs/compose/wk-node2.log").open("a") as log:
        log.write("fatal error: concurrent map writes\n")
    manifest.reseal(root)
    verdict = verdict_of(root)
    first = verdict["code_locations"][0]
    assert (first["kind"], first["nodes"], first["is_cause"]) == ("panic", ["wk-node2"], False)
    assert verdict["category"] != "healthy"

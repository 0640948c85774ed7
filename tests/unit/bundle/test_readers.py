"""Readers on hostile, damaged and ordinary evidence."""

from __future__ import annotations

import gzip
import json
import math
import re
from pathlib import Path

import pytest

from wktriage.bundle import logs
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import LINE_CAP, EvidenceFiles
from wktriage.bundle.readers import health, prom, usage
from wktriage.core.durations import parse_duration, parse_rate
from wktriage.core.times import iso, parse_time
from wktriage.profiles import pprof

PAUSED = Path(__file__).parents[2] / "fixtures" / "signals" / "paused"


def scrape(low: int, mid: int, count: int, total: int, ok: int, bad: int) -> bytes:
    """Return a histogram of ``count`` observations, a counter of two classes and a gauge."""
    return f"""# HELP a_seconds x
# TYPE a_seconds histogram
a_seconds_bucket{{k="v",le="0.1"}} {low}
a_seconds_bucket{{k="v",le="1"}} {mid}
a_seconds_bucket{{k="v",le="+Inf"}} {count}
a_seconds_sum{{k="v"}} {total}
a_seconds_count{{k="v"}} {count}
# HELP b_total x
# TYPE b_total counter
b_total{{c="ok"}} {ok}
b_total{{c="bad"}} {bad}
# HELP z_gauge x
# TYPE z_gauge gauge
z_gauge 1
""".encode()


BEFORE = scrape(10, 20, 20, 5, 100, 7)
WANTED = ("a_seconds", "b_total", "m_total", "zz_total")


def test_histogram_delta_interpolates_like_prometheus() -> None:
    old = prom.parse(BEFORE, WANTED)
    new = prom.parse(scrape(110, 220, 220, 65, 0, 0), WANTED)
    found = prom.histogram(old, new, "a_seconds", {})
    assert found is not None
    assert (found.count, found.total) == (200, 60)
    assert found.mean == pytest.approx(0.3)
    # 100 below 0.1, 100 in (0.1, 1]: rank 198 of 200 is 98 % into the second bucket.
    assert found.quantile(0.99) == pytest.approx(0.1 + 0.9 * 0.98)
    assert found.quantile(0.5) == pytest.approx(0.1)


def test_the_open_bucket_saturates() -> None:
    old = prom.parse(BEFORE, WANTED)
    new = prom.histogram(old, prom.parse(scrape(10, 20, 220, 9, 0, 0), WANTED), "a_seconds", {})
    assert new is not None
    assert new.quantile(0.99) == 1.0


def test_counters_going_backwards_are_a_restart_not_a_negative_rate() -> None:
    old = prom.parse(BEFORE, WANTED)
    new = prom.parse(scrape(5, 5, 5, 1, 40, 9), WANTED)
    grown = prom.increase(old, new, "b_total")
    assert grown is not None
    assert grown[0] == 40 + 2
    found = prom.histogram(old, new, "a_seconds", {})
    assert found is not None
    assert found.count == 5


def bundle_with(root: Path, **files: bytes) -> Bundle:
    (root / "status.jsonl").write_text("{}\n")
    for rel, content in files.items():
        path = root / rel
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    return Bundle.open(root)


CONSOLE = (
    b'2026-01-01 00:00:05.250\tWARN\t[delivery]\tapp/online.go:59\tincomplete\t{"event": '
    b'"internal.app.delivery.plan_incomplete", "phase": "owner_push", "ownerNodeID": 2}\n'
)
JSON = (
    b'{"time":"2026-01-01 00:00:06.500","level":"ERROR","module":"x","msg":"failed",'
    b'"event":"internal.access.gateway.send_failed","errorClass":"timeout"}\n'
)


def test_both_log_formats_become_templates(tmp_path: Path) -> None:
    bundle = bundle_with(
        tmp_path,
        **{
            "logs/warn/wk-node1.log": CONSOLE + b"stack line\n" + CONSOLE,
            "logs/error/wk-node1.log": JSON,
            "logs/compose/wk-node1.log": b"2026-01-01T00:00:07.123456789Z panic: boom\n"
            b"2026-01-01T00:00:05.250999999Z " + CONSOLE,
        },
    )
    start = parse_time("2026-01-01T00:00:05.000Z") or 0
    found = logs.scan(bundle, "wk-node1", (start, start + 10))
    incomplete = found.matching("plan_incomplete")[0]
    assert (incomplete.count, incomplete.in_window, incomplete.line) == (2, 2, 1)
    assert incomplete.first_in_window == start + 0.25
    assert found.targets["2"].in_window == 2
    failed = found.matching("send_failed")[0]
    assert failed.key.endswith("errorClass=timeout")
    assert failed.file == "logs/error/wk-node1.log"
    assert found.templates["panic"].count == 1
    assert found.templates["panic"].first_in_window == pytest.approx(start + 2.123)


def test_log_times_are_local_and_corrected(tmp_path: Path) -> None:
    bundle = bundle_with(tmp_path, **{"logs/warn/n.log": CONSOLE})
    start = parse_time("2026-01-01T00:00:05.000Z") or 0
    assert logs.scan(bundle, "n", (start, start + 1)).matching("plan")[0].in_window == 1
    moved = logs.scan(bundle, "n", (start - 7200, start - 7199), utc_offset=7200.0)
    assert moved.matching("plan")[0].in_window == 1


def test_hostile_logs_cost_no_memory_and_raise_nothing(tmp_path: Path) -> None:
    huge = b"2026-01-01 00:00:05.250\tWARN\t[x]\ta.go:1\t" + b"\x1b[31m{{ 7*7 }}" * 500_000 + b"\n"
    bundle = bundle_with(tmp_path, **{"logs/warn/n.log": huge + b"\xff\xfe\tERROR\t\n" + CONSOLE})
    found = logs.scan(bundle, "n", None)
    assert sum(t.count for t in found.templates.values()) >= 2
    assert all(len(t.key) < 400 and len(t.excerpt) <= 200 for t in found.templates.values())
    assert found.matching("plan_incomplete")[0].line == 3


def test_grep_counts_lines_of_any_length(tmp_path: Path) -> None:
    filler = b"x" * 999 + b"\n"
    text = filler * 2500 + b"mark one\n" + filler * 300 + b"y" * 3_000_000 + b"\nmark"
    bundle = bundle_with(tmp_path, **{"logs/app/n.log": text})
    found = list(bundle.grep("logs/app/n.log", b"mark", b"absent"))
    assert found == [(2501, b"mark one"), (2803, b"mark")]
    assert all(len(line) <= LINE_CAP for _, line in found)


def test_usage_of_either_layout(tmp_path: Path) -> None:
    rows = "".join(
        f'{{"sample_time":"2026-01-01T00:00:0{i}Z","name":"wk-node1","cpu_seconds":{cpu},'
        f'"kernel":{{"io_write_bytes":{i},"made_up":1}}}}\n'
        for i, cpu in enumerate([1.0, 1.5, 0.1, 0.4])
    )
    log = {"logs/app/wk-node1.log": b""}
    bundle = bundle_with(tmp_path, **{"resources.jsonl": rows.encode(), **log})
    samples = usage.read(bundle, bundle.nodes)["wk-node1"].samples
    # The counter that went backwards is a new process: no rate across it.
    assert [s.cpu_cores for s in samples] == [None, 0.5, None, pytest.approx(0.3)]
    # Names that nobody knows take no memory.
    assert samples[3].counters == {"io_write_bytes": 3}
    opened = Bundle.open(PAUSED)
    paused = usage.read(opened, opened.nodes)
    assert set(paused) == {"wk-node1", "wk-node2", "wk-node3", "wk-sim"}
    assert paused["wk-node2"].samples[-1].cpu_cores == 0.0
    assert paused["wk-node1"].samples[-1].memory_limit == pytest.approx(23.54 * 2**30)


def test_container_names_belong_to_the_longest_match() -> None:
    nodes = frozenset({"wk-node1", "wk-node10"})
    assert usage.owner("wk-wk-node10-1", nodes) == "wk-node10"
    assert usage.owner("/wktriage-wk-node1-1", nodes) == "wk-node1"
    assert usage.owner("wk-node11", nodes) is None


def test_probes_without_verdict_and_those_not_recorded_are_left_out(tmp_path: Path) -> None:
    row = b'{"sample_time":"2026-01-01T00:00:01Z","node":"n","probe":"healthz",'
    rows = [
        row + b'"ok":true,"took_ms":250}',
        b"not json",
        row + b'"ok":"yes"}',
        row + b'"ok":false,"http_status":501,"took_ms":1,"body":"not recorded"}',
        row + b'"ok":false,"http_status":503,"took_ms":1,"body":""}',
    ]
    found = health.read(bundle_with(tmp_path, **{"health.jsonl": b"\n".join(rows)}))["n"]
    assert [(p.line, p.ok, p.took) for p in found] == [(1, True, 0.25), (5, False, 0.001)]


def test_durations_and_rates_are_those_of_go_or_nothing() -> None:
    durations = {"10s": 10.0, "1m30s": 90.0, "250us": 0.00025, "0": 0.0, 2: 2.0}
    assert {text: parse_duration(text) for text in durations} == durations
    for text in ("soon", "10", "10s later", "9" * 400 + "s", 10**400, float("nan"), True, None):
        assert parse_duration(text) is None
    assert parse_rate("0.25/s") == 0.25
    for text in ("0.25", "inf/s", "9" * 400 + "/s", 3):
        assert parse_rate(text) is None


def test_times_survive_the_round_trip_and_reject_the_rest() -> None:
    assert iso(parse_time("2026-11-24T06:06:24.355Z")) == "2026-11-24T06:06:24.355Z"
    assert parse_time("2026-11-24T06:06:24.342160343Z") == pytest.approx(1795500384.34216)
    assert [parse_time("9999999999999999"), parse_time(5), iso(float("nan"))] == [None] * 3


@pytest.mark.parametrize(
    ("classic", "other"),
    [
        (b"\n", b"\r\n"),
        (b"} 7\n", b'} 7 # {trace_id="a b"} 1.0 1767225600.5\n'),
        (b'"0.1"} 10\n', b'"0.1"} 10 1767225600.5 # {trace_id="}"} 0.05\n'),
        (b'{c="bad"}', b'{"service.name"="im","c"="bad"}'),
        (b"b_total counter\n", b'b counter\n# UNIT b x\nb_created{c="bad"} 1.7e+09\n'),
        (b"# HELP z", b'# TYPE "my.metric" gauge\n{"my.metric"} 1\n# HELP z'),
    ],
)
def test_every_valid_form_of_a_scrape_has_the_same_values(classic: bytes, other: bytes) -> None:
    assert classic in BEFORE
    parsed = prom.parse(BEFORE.replace(classic, other), WANTED)
    assert parsed.whole
    assert [point.value for point in parsed.points("b_total", c="bad")] == [7]
    expected = prom.histogram(None, prom.parse(BEFORE, WANTED), "a_seconds", {})
    assert prom.histogram(None, parsed, "a_seconds", {}) == expected


def test_absent_is_zero_only_where_the_text_goes_past_it() -> None:
    found = prom.parse(BEFORE, WANTED)
    assert found.known("m_total")
    assert prom.increase(found, found, "m_total") == (0, [])
    assert not found.known("zz_total")
    assert prom.increase(found, found, "zz_total") is None
    cut = prom.parse(BEFORE[: BEFORE.index(b"b_total{c")], WANTED)
    assert not cut.known("m_total")
    half = prom.parse(BEFORE[: BEFORE.index(b'b_total{c="bad"') + 9], WANTED)
    assert not half.known("b_total")


@pytest.mark.parametrize("damage", [b"b_total{c=", b"b_total garbage", b"\xff\xff{} 1"])
def test_a_damaged_family_is_unknown_and_the_others_are_not(damage: bytes) -> None:
    found = prom.parse(BEFORE.replace(b'b_total{c="bad"} 7', damage), WANTED)
    assert not found.known("b_total")
    assert found.known("a_seconds")


def test_a_p99_needs_as_many_observations_as_the_documentation_says() -> None:
    page = (Path(__file__).parents[3] / "docs/how-to/experiments.md").read_text(encoding="utf-8")
    (needed,) = map(int, re.findall(r"(\d+) for a p99", page))
    few, enough = (prom.Histogram(n, n, ((1.0, n), (math.inf, 0))) for n in (needed - 1, needed))
    assert few.quantile(0.99) is None
    assert few.quantile(0.9) is not None
    assert enough.quantile(0.99) is not None


@pytest.mark.parametrize("data", [b"", b"\0" * 100, b"<html>502</html>", b"# TYPE \n", b"# TYPE a"])
def test_what_is_no_scrape_says_nothing(data: bytes) -> None:
    scrape = prom.parse(data, WANTED)
    assert not any(scrape.known(f) for f in WANTED)


def test_what_is_no_whole_profile_is_none() -> None:
    whole = gzip.decompress((PAUSED / "pprof" / "node1-cpu.pb.gz").read_bytes())
    damaged = (b"", b"\0", b"\xff" * 99, b"\x0a\x05\x08\x01", b"\x1a\xff\x01")
    assert pprof.decode(whole, ["samples"])
    assert not any(pprof.decode(data, ["samples"]) for data in (*damaged, whole[: len(whole) // 2]))


def test_what_was_not_recorded_or_tells_nothing_is_no_probe(tmp_path: Path) -> None:
    rows = (
        b'{"sample_time":"2026-01-01T00:00:01Z","node":"n","probe":"healthz","ok":false,'
        b'"http_status":501,"took_ms":1,"error":"HTTP 501","body":"not recorded"}\n'
        b'{"sample_time":"2026-01-01T00:00:02Z","node":"n","probe":"healthz","ok":false,'
        b'"http_status":503,"took_ms":250,"error":"HTTP 503","body":""}\nnot json\n'
        b'{"sample_time":"2026-01-01T00:00:03Z","node":"n","probe":"healthz","ok":"yes"}\n'
    )
    found = health.read(bundle_with(tmp_path, **{"health.jsonl": rows}))["n"]
    assert [(probe.line, probe.took) for probe in found] == [(2, 0.25)]


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("10s", 10.0),
        ("1m30s", 90.0),
        ("250us", 0.00025),
        ("0", 0.0),
        (2, 2.0),
        ("soon", None),
        ("10", None),
        ("10s later", None),
        ("9" * 400 + "s", None),
        (10**400, None),
        (float("nan"), None),
        (True, None),
        (None, None),
    ],
)
def test_go_durations(text: object, seconds: float | None) -> None:
    assert parse_duration(text) == seconds


def test_rates_need_their_unit() -> None:
    assert parse_rate("0.25/s") == 0.25
    assert parse_rate("0.25") is None
    assert parse_rate("inf/s") is None
    assert parse_rate("9" * 400 + "/s") is None
    assert parse_rate(3) is None


@pytest.mark.parametrize(("form", "cores"), [("arrays", 0.1018), ("rows", 0.0228)])
def test_stats_of_podman(tmp_path: Path, form: str, cores: float) -> None:
    """Both forms were printed by Podman 4.3. Its percentages are means since the start."""
    stats = (PAUSED.parents[1] / "podman" / f"{form}.txt").read_bytes()
    status = b'{"sample_time":"2026-01-01T00:00:00Z"}\n{"sample_time":"2026-01-01T00:00:02Z"}\n'
    bundle = bundle_with(tmp_path, **{"docker-stats.jsonl": stats, "status.jsonl": status})
    idle, busy = (u.samples[-1] for u in usage.read(bundle, ["wk-node1", "wk-node2"]).values())
    assert (idle.cpu_cores, busy.cpu_cores) == (0, pytest.approx(cores, rel=0.01))
    assert busy.memory_limit == pytest.approx(256 << 20, rel=0.001)


def test_cpu_seconds_that_fall_are_a_restart_and_no_negative_usage(tmp_path: Path) -> None:
    rows = (
        {"sample_time": f"2026-01-01T00:00:0{n}.000Z", "name": "wk-node1", "cpu_seconds": total}
        for n, total in enumerate((100, 100.5, 0.25, 0.5))
    )
    (tmp_path / "resources.jsonl").write_text("".join(f"{json.dumps(row)}\n" for row in rows))
    samples = usage.read(EvidenceFiles(tmp_path), ["wk-node1"])["wk-node1"].samples
    assert [sample.cpu_cores for sample in samples] == [None, 0.5, None, 0.25]

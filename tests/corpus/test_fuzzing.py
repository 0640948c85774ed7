"""Bundles damaged at random are judged or refused; tools/stress/fuzz.py runs for longer."""

from __future__ import annotations

from pathlib import Path

from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from tests.support import fuzzing

from wktriage.bundle import logs
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import health, host_cpu, log_entries, prom, status, usage
from wktriage.core import yaml_files
from wktriage.diagnosis.signals.metrics import FAMILIES
from wktriage.profiles import dumps, pprof, top

FRESH = [HealthCheck.function_scoped_fixture]
BYTES = st.binary(max_size=300) | st.lists(
    st.sampled_from(
        [
            *fuzzing.TOKENS[:10],
            *fuzzing.TOKENS[12:],
            b": ",
            b", ",
            b"{",
            b"}",
            b" 1\n",
            b'{"sample_time":"2026-01-01T00:00:00Z","status":',
            b"a_total",
        ]
    ),
    max_size=12,
).map(b"".join)
YAML = ("&a ", "*a", "<<: ", "[", "]", "{", "}", ": ", "- ", "\n", "a", "1", "!!set ", "!!int ")


@settings(max_examples=16, derandomize=True, suppress_health_check=FRESH)
@given(st.integers(0, 10**9))
def test_no_damage_makes_a_command_raise(tmp_path: Path, number: int) -> None:
    assert fuzzing.trial(number, tmp_path / str(number)) == []


@settings(max_examples=50, derandomize=True, suppress_health_check=FRESH)
@given(data=BYTES)
def test_no_bytes_make_a_reader_raise(tmp_path: Path, data: bytes) -> None:
    rows = ("status", "health", "resources", "docker-stats", "host", "cluster", "events")
    names = [
        *(f"{name}.jsonl" for name in rows),
        "env.txt",
        "window.json",
        "topology.json",
        "manifest.json",
        "logs/app/wk-node1.log",
        "logs/compose/wk-node1.log",
        "pprof/node1-goroutine.txt",
        "metrics/node1.prom",
        "compose-config.yml",
    ]
    for name in names:
        file = tmp_path / name
        file.parent.mkdir(exist_ok=True, parents=True)
        file.write_bytes(data)
    opened = Bundle.open(tmp_path)
    span = (0.0, 4e9)
    status.samples(opened)
    health.read(opened)
    usage.read(opened, ["wk-node1"])
    usage.events(opened, ["wk-node1"])
    for host in host_cpu.read(opened, span):
        host.busy()
    logs.scan(opened, "wk-node1", span)
    logs.starts(opened, "wk-node1")
    pprof.decode(data, [pprof.CPU])
    dumps.parse(enumerate(data.splitlines()))
    top.parse(enumerate(data.splitlines()))
    log_entries.parse(data)
    prom.parse(b"# TYPE go_goroutines gauge\n" + data, FAMILIES)


@settings(max_examples=150, derandomize=True)
@given(st.text(max_size=200) | st.lists(st.sampled_from(YAML), max_size=40).map("".join))
def test_yaml_of_evidence_is_a_value_or_a_value_error(text: str) -> None:
    try:
        yaml_files.parse_evidence(text)
    except ValueError:
        return

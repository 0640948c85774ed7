"""The figures that the collector reads from the kernel."""

from __future__ import annotations

import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from wkcollect.kernel import NAMES, KernelCounters, Proc, device_of, disk_counters
from wkcollect.usage import CpuUsers

SNMP = "Tcp: ActiveOpens AttemptFails EstabResets OutSegs RetransSegs\nTcp: 5 1 2 900 9\n"
DEV = (
    "Inter-|   Receive\n face |bytes\n"
    "    lo: 9 9 9 9 0 0 0 0 9 9 9 9 0 0 0 0\n"
    "  eth0: 100 2 0 1 0 0 0 0 50 3 0 7 0 0 0 0\n"
    "  eth1:1000 20 0 0 0 0 0 0 500 30 1 0 0 0 0 0\n"
)


def fake_host(root: Path, cgroup: str, files: dict[str, str]) -> Proc:
    """Return a Proc whose process 7 and control groups are the given files below ``root``."""
    everything = {
        "proc/7/cgroup": cgroup,
        "proc/7/limits": "Limit\nMax open files            120                  4096       files\n",
        "proc/7/fd/0": "",
        "proc/7/fd/1": "",
        "proc/7/ns/net": "",
        "proc/7/stat": "7 (a) b) S " + " ".join(str(n) for n in range(1, 30)),
        "proc/7/net/snmp": SNMP,
        "proc/7/net/dev": DEV,
        "proc/7/net/sockstat": "sockets: used 9\nTCP: inuse 12 orphan 1 tw 30 alloc 14 mem 2\n",
        **files,
    }
    for name, text in everything.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    proc = Proc()
    proc.root, proc.cgroups = str(root / "proc"), str(root / "cgroup")
    return proc


V1 = {
    "cgroup/memory/docker/ab12/cgroup.procs": "7\n8\n",
    "cgroup/blkio/docker/ab12/blkio.throttle.io_service_bytes": "254:0 Read 10\n254:0 Write 30\n"
    "254:0 Total 40\n7:1 Write 5\nTotal 45\n",
    "proc/7/task/7/schedstat": "5000 2000 1\n",
    "proc/7/task/9/schedstat": "5000 3000 1\n",
    "proc/8/task/8/schedstat": "5000 4000 1\n",
}
V2 = {
    "cgroup/ab12.scope/io.stat": "8:0 rbytes=1 wbytes=2 rios=3 wios=4\n8:16 wbytes=8 wios=6\n",
}


@pytest.mark.parametrize(
    ("cgroup", "files", "counted"),
    [
        (
            "5:memory:/docker/ab12\n4:blkio:/docker/ab12\n0::/\n",
            V1,
            {
                "descriptor_limit": 120,
                "tcp_segments_retransmitted": 9,
                "tcp_time_wait": 30,
                "link_rx_bytes": 1100,
                "link_tx_bytes": 550,
                "io_write_bytes": 35,
                "cpu_wait_us": 9,
            },
        ),
        (
            "0::/ab12.scope\n",
            V2,
            {
                "io_write_bytes": 10,
            },
        ),
    ],
)
def test_counters_of_a_container_by_version_of_control_groups(
    tmp_path: Path, cgroup: str, files: dict[str, str], counted: dict[str, int]
) -> None:
    counters = KernelCounters(fake_host(tmp_path, cgroup, files)).sample(7, "ab12") or {}
    assert counters.items() >= counted.items()
    assert counters.keys() <= set(NAMES)


def test_waiting_for_a_cpu_never_falls_and_is_unknown_where_nothing_counts(tmp_path: Path) -> None:
    proc = fake_host(tmp_path, "0::/\n", {"proc/7/task/7/schedstat": "0 0 0\n"})
    kernel = KernelCounters(proc)
    assert "cpu_wait_us" not in (kernel.sample(7) or {})
    waited = []
    for threads in ({"7": 3000, "8": 2000}, {"7": 4000}, {"7": 5000, "9": 1000}):
        shutil.rmtree(tmp_path / "proc/7/task")
        for thread, nanoseconds in threads.items():
            (tmp_path / "proc/7/task" / thread).mkdir(parents=True)
            (tmp_path / "proc/7/task" / thread / "schedstat").write_text(f"1 {nanoseconds} 1\n")
        waited.append((kernel.sample(7) or {})["cpu_wait_us"])
    assert waited == [5, 6, 8]


def test_who_uses_the_cpu_is_reported_by_name(tmp_path: Path) -> None:
    def use(pid: int, command: str, ticks: int, group: str = "0::/") -> None:
        directory = tmp_path / "proc" / str(pid)
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "stat").write_text(f"{pid} ({command}) S {'1 ' * 10}{ticks} {'0 ' * 20}")
        (directory / "cgroup").write_text(group)

    proc = Proc()
    proc.root, proc.ticks = str(tmp_path / "proc"), 100
    run: Any = SimpleNamespace(proc=proc, owners={"7": "wk-sim", "0::/ab12": "wk-node1"})
    users = CpuUsers(run)
    for ticks in (100, 300):
        use(7, "wkbench", ticks)
        use(8, "wukongim", 2 * ticks, "0::/ab12")
        use(9, "kworker/0:1", ticks // 4)
        use(10, "kworker/1:2", ticks // 4)
        use(11, "idle", 100)
        seconds = users.sample()
    assert seconds == {"wk-node1": 4.0, "wk-sim": 2.0, "kworker": 1.0}


def test_what_is_damaged_costs_itself_and_no_other(tmp_path: Path) -> None:
    files = {"proc/7/stat": "7 (a", "proc/7/net/snmp": "Tcp: A\n", "proc/7/net/dev": "a\nb\ne: x"}
    counters = KernelCounters(fake_host(tmp_path, "0::/\n", files)).sample(7) or {}
    assert (counters["descriptor_limit"], counters["tcp_time_wait"]) == (120, 30)
    assert not any(k.startswith(("link_", "tcp_segments")) for k in counters)


def test_devices_are_those_under_the_directories(tmp_path: Path) -> None:
    (tmp_path / "diskstats").write_text(
        " 8 0 sda 10 0 20 30 40 0 50 60 0 70 80 0 0 0 0 90 100\n 8 16 sdb 1 0 2 3 4 0 5 6 0 7 8\n"
    )
    proc = Proc()
    proc.root = str(tmp_path)
    sda, sdb = disk_counters(proc, {"sda": ["/data"], "sdb": ["/other"]}) or []
    assert sda == {
        "name": "sda",
        "paths": ["/data"],
        "reads": 10,
        "read_bytes": 10240,
        "read_ms": 30,
        "writes": 40,
        "write_bytes": 25600,
        "write_ms": 60,
        "in_flight": 0,
        "busy_ms": 70,
        "queued_ms": 80,
        "flushes": 90,
        "flush_ms": 100,
    }
    assert (sdb["busy_ms"], sdb["flushes"]) == (7, None)
    assert device_of("/proc") is None

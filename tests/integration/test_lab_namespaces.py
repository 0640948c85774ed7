"""What the lab does to a link, in a real network namespace: it works, and nothing of it stays."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from tests.support.labfakes import topology
from tools.lab import containers
from tools.lab.containers import Containers

from wktriage.core import topology as topologies

NEEDED = ("unshare", "nsenter", "ip", "tc", "iptables")
PORTS = Path("/proc/sys/net/ipv4/ip_local_port_range")
TRACES = f"tc qdisc; iptables -S; iptables -t nat -S; cat {PORTS}"
"""Everything that the lab could leave in a namespace."""


@pytest.mark.skipif(
    os.geteuid() != 0 or any(shutil.which(tool) is None for tool in NEEDED),
    reason="needs root and " + ", ".join(NEEDED),
)
@pytest.mark.parametrize(
    ("step", "undo"),
    [
        ({"do": "cap_link", "rate_kbit": 800, "port": 7000}, "uncap_link"),
        ({"do": "delay_link", "port": 7000, "delay_ms": 100}, "undelay_link"),
        ({"do": "port_range", "ports": 40}, "port_range_off"),
        (
            {"do": "firewall", "rule": ["-p", "tcp", "--dport", "7000", "-j", "DROP"]},
            "firewall_off",
        ),
    ],
)
def test_a_link_is_as_it_was(
    step: dict[str, object], undo: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, own = topologies.load(topology(tmp_path)).nodes[0], PORTS.read_text()
    link = "ip link add eth0 type veth peer eth1; ip link set eth0 up; echo ready; exec sleep 60"
    with subprocess.Popen(["unshare", "-n", "sh", "-c", link], stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == b"ready\n"
        monkeypatch.setattr(containers, "process_id", lambda _target: str(process.pid))

        def traces() -> bytes:
            inside = ["nsenter", "-t", str(process.pid), "-n", "sh", "-c", TRACES]
            return subprocess.run(inside, check=True, capture_output=True).stdout

        actions, before = Containers(), traces()
        actions.perform(step, [node])
        changed = traces()
        actions.perform({"do": undo}, [node])
        after = traces()
        process.kill()
    assert changed != before == after
    assert PORTS.read_text() == own

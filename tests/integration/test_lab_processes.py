"""Faults of processes: done on the host of each, with its own ports, and undone."""

from __future__ import annotations

import inspect
import json
from collections.abc import Sequence

import pytest
from msgspec.structs import replace
from tools.lab import actions
from tools.lab.containers import Containers
from tools.lab.processes import Processes

from wktriage.core.errors import UsageError
from wktriage.core.topology import Handle, Node


def node(number: int, address: str | None = None) -> Node:
    port = 21000 + 10 * number
    ports = {"api": port, "gateway": port + 1, "websocket": port + 2, "cluster": port + 3}
    return Node(
        name=f"wk-node{number}",
        id=number,
        host=f"n{number}",
        api_url=f"http://{address or f'10.0.0.{number}'}:{port}",
        handle=Handle(kind="process", ports=ports),
        data_dir=None,
        log_dir=None,
        verbs={
            verb: ["py", verb, f"/srv/wk-node{number}"]
            for verb in ("pause", "unpause", "restart", "state")
        },
    )


class Hosts:
    """Notes what is asked of which host."""

    def __init__(self) -> None:
        self.asked: list[tuple[str, str]] = []
        self.state: dict[str, object] = {"cpus": None}
        self.state.update(descriptors=1024, open=38, writes="", filled_mb_left=None)

    def __call__(self, host: str, argv: Sequence[str]) -> str:
        argv = [word for word in argv if word != "-c" and "\n" not in word]
        self.asked.append((host, " ".join(argv)))
        return json.dumps(self.state) if argv[1] == "state" else ""

    def rules(self) -> list[tuple[str, str]]:
        return [(host, text.partition(" -A ")[2]) for host, text in self.asked if " -A " in text]


def test_steps_take_the_same_arguments_as_those_of_containers() -> None:
    for name, method in vars(Processes).items():
        if not name.startswith("_") and hasattr(Containers, name):
            ours, theirs = (inspect.signature(m) for m in (method, getattr(Containers, name)))
            assert ours.parameters.keys() == theirs.parameters.keys(), name


def test_rules_name_the_ports_of_the_process() -> None:
    hosts = Hosts()
    rule = ["-p", "tcp", "--dport", "7000", "-j", "DROP"]
    Processes([], hosts).perform({"do": "firewall", "rule": rule}, [node(2)])
    assert hosts.rules() == [("n2", "WKTRIAGE-wk-node2 -p tcp --dport 21023 -j DROP")]
    with pytest.raises(UsageError, match="no listener for port 9000"):
        Processes([], hosts).perform({"do": "firewall", "rule": ["--dport", "9000"]}, [node(2)])


def test_a_partition_needs_addresses_that_differ() -> None:
    hosts = Hosts()
    Processes([], hosts).perform({"do": "part", "port": 7000}, [node(1), node(2)])
    assert hosts.rules() == [
        ("n1", "WKTRIAGE-wk-node1 -s 10.0.0.2 -p tcp --dport 21013 -j DROP"),
        ("n2", "WKTRIAGE-wk-node2 -s 10.0.0.1 -p tcp --dport 21023 -j DROP"),
    ]
    one_machine = [node(1, "127.0.0.1"), node(2, "127.0.0.1")]
    with pytest.raises(UsageError, match="a separate host for each node"):
        Processes([], hosts).perform({"do": "part", "port": 7000}, one_machine)


def test_verbs_are_done_on_the_host_of_each() -> None:
    hosts = Hosts()
    Processes([], hosts).perform({"do": "verb", "verb": "pause"}, [node(1), node(2)])
    assert sorted(hosts.asked) == [
        ("n1", "py pause /srv/wk-node1"),
        ("n2", "py pause /srv/wk-node2"),
    ]


def test_what_only_containers_have_is_refused_before_anything_is_done() -> None:
    hosts = Hosts()
    with pytest.raises(UsageError, match="disconnect can't be done to processes"):
        Processes([], hosts).perform({"do": "disconnect"}, [node(1)])
    assert hosts.asked == []


def test_limits_are_numbers_for_the_host_and_read_back() -> None:
    hosts = Hosts()
    steps = Processes([], hosts)
    steps.perform({"do": "update", "cpus": 0.2}, [node(1)])
    steps.perform({"do": "limit_descriptors", "count": 40}, [node(1)])
    steps.perform({"do": "unlimit_descriptors"}, [node(1)])
    assert [text for _, text in hosts.asked if "state" not in text] == [
        "py cpus /srv/wk-node1 0.2",
        "py descriptors /srv/wk-node1 40",
        "py descriptors /srv/wk-node1 0",
    ]
    assert steps.perform({"do": "limited", "cpus": 0.2}, [node(1)]) == ["wk-node1 has all CPUs"]
    assert steps.perform({"do": "descriptors_exhausted"}, [node(1)]) != []
    hosts.state.update(cpus=0.2, descriptors=38)
    assert steps.perform({"do": "limited", "cpus": 0.2}, [node(1)]) == []
    assert steps.perform({"do": "descriptors_exhausted"}, [node(1)]) == []
    with pytest.raises(UsageError, match="only its CPU can be limited"):
        steps.perform({"do": "update", "memory": "8g"}, [node(1)])


def test_a_slow_volume_is_the_disk_of_the_targets_own_data() -> None:
    hosts = Hosts()
    steps = Processes([], hosts)
    target = replace(node(1), data_dir="/srv/data/node1")
    steps.perform({"do": "throttle_writes", "iops": 20}, [target])
    assert hosts.asked == [("n1", "py writes /srv/wk-node1 20 /srv/data/node1")]
    assert steps.perform({"do": "writing_slowly", "iops": 20}, [target]) != []
    hosts.state.update(writes="8:0 20")
    assert steps.perform({"do": "writing_slowly", "iops": 20}, [target]) == []
    with pytest.raises(UsageError, match="no data"):
        steps.perform({"do": "throttle_writes", "iops": 20}, [node(1)])


def test_a_volume_is_filled_once_on_each_host_that_keeps_data() -> None:
    hosts = Hosts()
    nodes = [replace(node(n), data_dir=f"/srv/data/node{n}") for n in (1, 2)]
    second = replace(node(3), host="n1", data_dir="/srv/data/node3")
    steps = Processes([second, *nodes], hosts)
    steps.perform({"do": "fill", "leave_mb": 1.0}, [])
    assert sorted(hosts.asked) == [
        ("n1", "py fill /srv/wk-node1 1.0 /srv/data/node1"),
        ("n2", "py fill /srv/wk-node2 1.0 /srv/data/node2"),
    ]
    assert steps.perform({"do": "full", "leave_mb": 1.0}, []) == ["the volume of n1, n2 has space"]
    hosts.state.update(filled_mb_left=1.2)
    assert steps.perform({"do": "full", "leave_mb": 1.0}, []) == []
    steps.perform({"do": "unfill"}, [])
    assert hosts.asked[-1] == ("n2", "py unfill /srv/wk-node2")


def test_what_is_connected_to_a_port_of_the_process_is_severed() -> None:
    hosts = Hosts()
    steps = Processes([], hosts)
    steps.perform({"do": "sever", "port": 7000}, [node(1)])
    assert hosts.asked[0][1].startswith("ss -K")
    assert hosts.asked[0][1].endswith("( sport = :21013 )")
    assert steps.perform({"do": "severed"}, [node(1)]) == [
        "wk-node1 had no connection that could be destroyed"
    ]


def test_a_restart_is_identified_by_what_has_begun_since() -> None:
    states = iter(["running 11", "running 11", "running 12"])
    steps = Processes([], lambda *_: next(states))
    steps.remember([node(1)])
    assert steps.perform({"do": "restarted"}, [node(1)]) == ["wk-node1 did not restart"]
    assert steps.perform({"do": "restarted"}, [node(1)]) == []


def test_what_loads_this_machine_is_refused_when_the_stack_is_elsewhere() -> None:
    hog = {"do": "hog", "kind": "cpu", "count": 1, "seconds": 60}
    with pytest.raises(UsageError, match="needs a stack on this machine"):
        Processes([node(1)], Hosts()).perform(hog, [])
    here = Processes([node(1)], lambda _host, argv: actions.run(argv))
    here.perform(hog, [])
    here.perform({"do": "end_hogs"}, [])

"""A topology of one node."""

from __future__ import annotations

from wktriage.core import topology


def sample() -> topology.Topology:
    handle = topology.Handle(kind="container", id="x", name="n")
    node = topology.Node(
        name="wk-node1",
        id=1,
        host="localhost",
        api_url="http://127.0.0.1:15001",
        handle=handle,
        data_dir="/d/node1",
        log_dir=None,
        verbs=topology.container_verbs("x"),
    )
    sim = topology.Sim("wk-sim", "localhost", "http://127.0.0.1:19091/status", handle)
    return topology.Topology("compose", "wktriage", "/d", (node,), sim)

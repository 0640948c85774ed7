"""Polls the nodes and the load simulator over HTTP, and schedules all periodic samples.

The schedules are staggered so that the samplers do not all run at the same moment.
"""

from __future__ import annotations

import gzip
import re
import time
from collections.abc import Callable
from typing import Any

from wkcollect import limits
from wkcollect.clock import Slot
from wkcollect.containers import ContainerUsage, Events
from wkcollect.http import RequestError, get, get_object
from wkcollect.run import Row, Run, Target
from wkcollect.usage import HostUsage, ProcessUsage, sample_served

_CONNECTIONS = re.compile(
    rb"\nwukongim_gateway_connections_active.* (\d+(?:\.\d+)?(?:e\+\d\d)?)(?=\n)"
)


def start(run: Run) -> None:
    """Start all samplers, each in its own thread."""
    if run.spec["status_url"]:
        run.sample("status", run.interval, 0.0, sample_status, run)
    else:
        run.evidence.tally("status").settle("not_applicable")
    run.sample("host", run.interval, 0.05, HostUsage(run).take)
    slow = run.spec.get("slow_interval", limits.SLOW_INTERVAL)
    series = float(run.spec.get("series_interval", 10))
    for index, node in enumerate(run.nodes):
        share = index / len(run.nodes)
        turn = slow * share
        healthz = run, node, "healthz", limits.HEALTHZ_TIMEOUT
        run.sample("health", run.interval, 0.1 + 0.1 * share, sample_health, *healthz)
        readyz = run, node, "readyz", limits.SLOW_PROBE_TIMEOUT
        run.sample("health", slow, turn + 0.4, _costly, sample_health, *readyz)
        run.sample("cluster", slow, turn + 2.4, sample_cluster, run, node)
        # Scrape all nodes at the same time, so that their message counters can be compared.
        run.sample("metrics-series", series, 3.45, _costly, sample_metrics, run, node)
        if run.spec.get("idle_seconds"):
            run.spawn("metrics-series", sample_idle_metrics, run, node)
    kinds = {target["handle"].get("kind") for target in run.targets}
    for index, target in enumerate(run.targets):
        offset = 0.35 + 0.5 * index / len(run.targets)
        kind = target["handle"].get("kind")
        if kind == "container":
            run.sample("resources", run.interval, offset, ContainerUsage(run, target).take)
        elif kind == "process":
            run.sample("resources", run.interval, offset, ProcessUsage(run, target).take)
        elif kind == "http":
            run.sample("resources", run.interval, offset, sample_served, run, target)
    if "container" in kinds:
        run.spawn("events", Events(run).follow)
    else:
        run.evidence.tally("docker-stats").settle("not_applicable")
        if "http" not in kinds:
            run.evidence.tally("events").settle("not_applicable")


def _costly(sampler: Callable[..., None], run: Run, *arguments: Any) -> None:
    """Call a sampler, unless its request would distort what is being measured.

    That is the case in a window that measures costs, and in a short step of a capacity search.
    """
    if not ((run.quiet and run.window.opened) or run.window.latest.get("step_rate")):
        sampler(run, *arguments)


def sample_status(run: Run, slot: Slot) -> None:
    """Poll the load simulator's /status endpoint and update the measurement window.

    Every host polls the status to learn when the measurement starts. Only the lead host writes the
    responses to status.jsonl.
    """
    began = time.monotonic()
    row = {"sample_time": run.clock.iso(began), "seq": slot.number, "due": run.clock.iso(slot.due)}
    status, error = None, None
    try:
        status = get_object(run.spec["status_url"], "", limits.STATUS_TIMEOUT)
    except RequestError as failure:
        error = failure
    row["took_ms"] = round((time.monotonic() - began) * 1000, 1)
    row.update({"error": str(error)} if status is None else {"status": status})
    if run.sim:
        run.heard(run.sim, status is not None)
    if run.lead:
        run.add_sample("status", row, began, error)
    ended = run.window.latest.get("steps_ended", 0)
    if status is not None and status.get("steps_ended", 0) != ended:
        # No messages are sent between capacity steps, so these scrapes mark the step boundaries.
        for node in run.nodes:
            run.spawn("metrics-series", _scrape_step, run, node, int(status["steps_ended"]))
    unrouted = 0
    if status is not None and run.window.may_wait(status):
        unrouted = users_without_route(run.spec.get("presence_urls", []))
    run.window.follow(status, slot.due, began, slot.lateness, unrouted)


def users_without_route(urls: list[str]) -> int:
    """Count the connected users that have no presence route. Return 0 if a request fails.

    A presence route is WuKongIM's record of the node that a user is connected to. ``urls`` lists
    the API URLs of the nodes. The count is only used to decide whether to delay the measurement.
    """
    page, timeout = "/bench/v1/presence/snapshot", limits.STATUS_TIMEOUT
    try:
        nodes = [get_object(url, page, timeout) for url in urls]
        connected = sum(int(node["owner_routes_active"]) for node in nodes)
        return max(0, connected - sum(int(node["authority_routes_active"]) for node in nodes))
    except (RequestError, KeyError, TypeError, ValueError):
        return 0


def _scrape_step(run: Run, node: Target, number: int) -> None:
    name = f"metrics/steps/node{node['id']}/{number}.prom.gz"
    run.evidence.store("metrics-series", name, lambda: gzip.compress(scrape(run, node), 1))


def sample_health(run: Run, node: Target, probe: str, timeout: float, _slot: Slot) -> None:
    """Call a node's health endpoint and append the result to health.jsonl.

    ``probe`` is either "healthz" or "readyz".
    """
    began = time.monotonic()
    row: dict[str, Any] = {"sample_time": run.clock.iso(began), "node": node["name"]}
    row.update(probe=probe, ok=False, http_status=None, error=None, body=None)
    try:
        code, body = get(node["api_url"], f"/{probe}", timeout)
        row["http_status"] = code
        row["body"] = body.decode("utf-8", "replace")[: limits.MAX_BODY_FIELD]
        row["ok"] = code == 200
        row["error"] = None if code == 200 else f"HTTP {code}"
    except RequestError as failure:
        row["error"] = str(failure)
    row["took_ms"] = round((time.monotonic() - began) * 1000, 1)
    if probe == "healthz":
        run.heard(node, row["http_status"] is not None)
    # An unanswered probe is a result, not an error of the collector.
    run.add_sample("health", row, began)


def sample_cluster(run: Run, node: Target, _slot: Slot) -> None:
    """Sample a node's view of the cluster (/debug/cluster)."""

    def fill(row: Row) -> None:
        timeout, limit = limits.SLOW_PROBE_TIMEOUT, limits.CLUSTER_BODY
        try:
            row["cluster"] = get_object(node["api_url"], "/debug/cluster", timeout, limit)
        except RequestError as failure:
            row["error"] = str(failure)
            raise

    run.take("cluster", {"node": node["name"]}, fill)


def sample_idle_metrics(run: Run, node: Target) -> None:
    """Save a node's metrics twice before the load starts, to measure its usage while idle.

    The run's ``idle_seconds`` setting is the time between the two scrapes.
    """
    while not _ready(node):
        if run.sampling_over.wait(0.3):
            return
    # The first second after the start is not idle yet.
    for pause in (1.0, run.spec["idle_seconds"]):
        if run.sampling_over.wait(pause) or run.window.latest:
            return
        sample_metrics(run, node, None, "idle")


def _ready(node: Target) -> bool:
    try:
        return get(node["api_url"], "/readyz", limits.SLOW_PROBE_TIMEOUT)[0] == 200
    except RequestError:
        return False


def sample_metrics(run: Run, node: Target, _slot: Slot | None, folder: str = "series") -> None:
    """Scrape a node's /metrics endpoint and save the response as a gzip file.

    Failures before the measurement are ignored, because the node might still be starting.
    """
    began = time.monotonic()
    label = f"node{node['id']}"
    name = f"metrics/{folder}/{label}/{int(run.clock.wall(began) * 1000)}.prom"
    try:
        body = scrape(run, node)
    except RequestError as failure:
        if run.window.opened:
            run.evidence.add_error("metrics-series", name, failure, began)
        return
    run.connections[label] = gateway_connections(body)
    # Level 1 takes a third of the default's CPU time, for 10 % more bytes. zlib releases the
    # interpreter lock meanwhile.
    run.evidence.store("metrics-series", name + ".gz", lambda: gzip.compress(body, 1))


def scrape(run: Run, node: Target) -> bytes:
    """Return the body of a node's /metrics response. Raises RequestError if the request fails."""
    return run.ask(node, "/metrics", limits.METRICS_TIMEOUT)


def scrape_all(run: Run, collector: str, suffix: str) -> None:
    """Scrape all nodes in parallel and save each response as ``metrics/nodeN<suffix>.prom``."""

    def store(node: Target) -> None:
        name = f"metrics/node{node['id']}{suffix}.prom"
        run.evidence.store(collector, name, lambda: scrape(run, node))

    run.for_all("nodes", run.nodes, store)


def gateway_connections(body: bytes) -> int | None:
    """Return the number of active client connections in a node's /metrics response.

    Returns None if the metric ``wukongim_gateway_connections_active`` is missing.
    """
    found = _CONNECTIONS.findall(body)
    return sum(int(float(value)) for value in found) if found else None

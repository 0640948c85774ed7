"""Runs one wkbench coordinator per worker, and serves the combined status and result over HTTP."""

from __future__ import annotations

import contextlib
import copy
import datetime
import ipaddress
import json
import math
import os
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any
from urllib.parse import urlencode, urlsplit

from wkload.steps import (
    Document,
    counted,
    evaluate_step,
    next_rate,
    outcome,
    recovered,
    window_rate,
)

TOKEN = "WK_BENCH_WORKER_TOKEN"
# Counters are published at the start, which opens the window, and then at dev-sim's interval.
PUBLICATION_SECONDS = 10.0
# Extra run time that covers the delay until the window opens, and one final sample.
MARGIN_SECONDS = 3
# Extra run time with several workers, because they do not start at exactly the same moment.
SKEW_SECONDS = 3
#: How long the load goes on after the measured run: longer than the longest profile.
TAIL_SECONDS = 360
# The cool-down ends early once all messages are delivered. Four send attempts take 23 s.
COOLDOWN = "30s"
STEP_SECONDS, CONFIRM_SECONDS = 6, 10
# The pause between runs, in which every collector notices the end of a step and scrapes its nodes.
PAUSE_SECONDS = 1.5
# A longer pause, used if a run still had pending messages at the end of its cool-down.
BACKLOG_SECONDS = 15.0
# A coordinator polls its worker every 25 ms, and the worker sorts all latencies for each poll. That
# costs 0.07 cores even at 20 messages/s. We delay responses to reduce the polling rate, but stay
# well below the coordinator's timeout of 1 s.
HOLD_SECONDS = 0.3
ATTEMPTS = 3
INVALID_SCENARIO = 1  # an exit code of wkbench


def streams(scenario: Document) -> list[tuple[Document, Document]]:
    """Pair each traffic entry of a wkbench scenario with the channel profile that it sends to."""
    profiles = {profile["name"]: profile for profile in scenario["channels"]["profiles"]}
    return [(each, profiles[each["channel_ref"]]) for each in scenario["messages"]["traffic"]]


def channel_rate(traffic: Document) -> float:
    """Return the rate of a traffic entry, in messages per second per channel."""
    return float(traffic["rate_per_channel"].partition("/")[0])


def in_flight_limit(scenario: Document) -> int:
    """Return the maximum number of unacknowledged messages that a wkbench scenario allows.

    Each sender can have one message in flight. The ``concurrency`` setting of each traffic entry
    can lower the limit further.
    """
    total = 0
    for traffic, profile in streams(scenario):
        senders = profile["count"]
        if profile["channel_type"] == "group":
            share = profile.get("online", {}).get("member_ratio") or 1
            takes_turns = traffic.get("sender_pick") in ("round_robin", "weighted_80_20")
            online = round(profile["members"]["count"] * share) if takes_turns else 1
            senders = min(senders * max(1, online), scenario["online"]["total_users"])
        total += min(max(1, traffic.get("concurrency", 0)), senders)
    return total


class Worker:
    """Controls one wkbench worker, the process that sends the messages.

    For each run, this class starts a ``wkbench run`` process, called the coordinator, which tells
    the worker what load to generate.
    """

    def __init__(self, part: Document, spec: Document) -> None:
        self.name: str = part["name"]
        self.scenario: Document = part["scenario"]
        self.status: Document = {}
        self.coordinator: subprocess.Popen[bytes] | None = None
        self._part, self._spec = part, spec
        self._earlier = None

    def request(
        self, method: str, path: str, body: bytes, authorization: str, timeout: float
    ) -> tuple[int, bytes]:
        """Call the worker's control API and return the HTTP status and the response body.

        A connection error is returned as status 502.
        """
        connection = HTTPConnection(urlsplit(self._part["url"]).netloc, timeout=timeout)
        try:
            connection.request(method, path, body, {"Authorization": authorization})
            answer = connection.getresponse()
            return answer.status, answer.read()
        except (OSError, HTTPException, ValueError) as error:
            return 502, json.dumps({"error": str(error)}).encode()
        finally:
            connection.close()

    def ask(self, path: str, timeout: float = 2.0) -> Document | None:
        """Fetch a JSON object from the worker's control API. Return None if the request fails."""
        code, body = self.request("GET", path, b"", "Bearer " + os.environ[TOKEN], timeout)
        return dict(json.loads(body)) if code == 200 else None

    def begin(self, number: int, factor: float, seconds: int, warm: bool) -> None:
        """Start a ``wkbench run`` process that makes this worker generate load.

        Args:
            number: The sequence number of the run, which keeps message IDs unique.
            factor: The multiplier for the scenario's message rates.
            seconds: The duration of the load, excluding the warm-up.
            warm: Whether the cluster is already warmed up, so that the warm-up can be skipped.
        """
        scenario = copy.deepcopy(self.scenario)
        warmup = "0s" if warm else self._spec["warmup"]
        scenario.setdefault("run", {}).update(
            warmup=warmup, duration=f"{seconds}s", cooldown=COOLDOWN, report_dir=""
        )
        if not warm:
            scenario["online"].pop("churn", None)  # the run is shorter than its interval
        # Every run reuses the same users and channels, but message numbers must be unique.
        identity = scenario.setdefault("identity", {})
        identity["client_msg_prefix"] = identity.get("client_msg_prefix", "msg") + str(number)
        for traffic in scenario["messages"]["traffic"]:
            traffic["rate_per_channel"] = "%.9f/s" % (factor * channel_rate(traffic))
            # A worker reports live send counts only if retries are enabled.
            traffic["retry"] = {"enabled": True}
            if not warm:
                # A new cluster may lose deliveries (see Load.lead), and wkbench would wait 5 s for
                # each one.
                traffic["verify"] = {"recv": {"mode": "none"}}
        files = {"target": self._spec["target"], "workers": self._part["workers"]}
        files["scenario"] = scenario
        argv = [*self._spec["wkbench"], "run", "--phase-poll-timeout", "30s"]
        for kind, document in files.items():
            name = f"{self.name}-{kind}.yaml"
            with open(os.path.join(self._spec["files"], name), "w", encoding="utf-8") as out:
                # The container's user must be able to read the file. It contains no secrets.
                os.fchmod(out.fileno(), 0o644)
                json.dump(document, out, indent=1)
            seen_in = self._spec.get("files_mounted_at") or self._spec["files"]
            argv += ["--" + kind, os.path.join(seen_in, name)]
        self._earlier = self.status.get("assignment", {}).get("assignment_id") or self._earlier
        self.status = {}
        with open(self.name + ".err", "wb") as errors:
            self.coordinator = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stderr=errors)

    def poll_status(self) -> None:
        """Poll the worker, and update ``status`` if the response belongs to the current run."""
        status = self.ask("/v1/status") or {}
        assignment = status.get("assignment", {}).get("assignment_id")
        if assignment and assignment != self._earlier:
            self.status = status

    @property
    def ended(self) -> bool:
        """Whether this worker's ``wkbench run`` process has exited or was never started."""
        return self.coordinator is None or self.coordinator.poll() is not None

    @property
    def began(self) -> bool:
        """Whether the worker's latest status shows that it has finished its warm-up."""
        phases = self.status.get("active_phase"), self.status.get("completed_phase")
        return "run" in phases or "cooldown" in phases

    def error(self) -> str:
        """Return the error message of this worker's ``wkbench run`` process.

        The result is an empty string if the process is still running or has succeeded.
        """
        code = self.coordinator and self.coordinator.poll()
        if not code:
            return ""
        with open(self.name + ".err", encoding="utf-8", errors="replace") as source:
            text = " ".join(source.read(500).split())
        return f"{self.name}: {text or f'wkbench run ended with status {code}'}"

    def metrics(self) -> Document | None:
        """Return the metrics of the finished run, or None if the worker no longer provides them."""
        assignment = self.status.get("assignment")
        return self.ask("/v1/metrics?" + urlencode(assignment), 10.0) if assignment else None


class NotStarted(Exception):
    """Raised when ``wkbench run`` exits before its worker has started the measured load."""


class Load:
    """Coordinates the runs of all workers.

    The HTTP server reads ``status`` and ``result`` from other threads, so they are always replaced
    and never modified in place.
    """

    def __init__(self, spec: Document) -> None:
        self._spec, self._runs = spec, 0
        self.workers = [Worker(part, spec) for part in spec["parts"]]
        scenarios = [worker.scenario for worker in self.workers]
        pairs = [pair for scenario in scenarios for pair in streams(scenario)]
        self._written_rate = sum(channel_rate(t) * profile["count"] for t, profile in pairs)
        self.offered = float(spec["rate"])
        self.result: Document = {"schema_version": 1, "steps": []}
        self.status: Document = {
            "run_id": f"wkbench-{time.time_ns()}",
            "measuring": True,
            "steps_ended": 0,
            "last_error": "",
            "active_users": 0,
            "config": {
                "total_users": sum(scenario["online"]["total_users"] for scenario in scenarios),
                "in_flight_limit": sum(map(in_flight_limit, scenarios)),
            },
            # Workers count failed receives only at the end: they are in the result.
            **dict.fromkeys(("messages_sent", "send_errors", "recv_errors"), 0),
        }
        self._enter("waiting")

    def lead(self) -> None:
        """Run the warm-up, any capacity steps, the measured run, and the load for profiling."""
        spec = self._spec
        end = time.monotonic() + 20
        while time.monotonic() < end and not all(w.ask("/v1/info") for w in self.workers):
            time.sleep(0.2)
        try:
            # The warm-up is a separate run so that users reconnect afterwards. A new cluster moves
            # its slot leaders during this time, and users who connected earlier may receive no
            # messages.
            self._start(self.offered, 1, warm=False)
            drained = self._finish(self.offered, 1)["drained"]
            if spec["steps"]:
                self.offered = self._step(spec["steps"], drained)
            seconds = spec["seconds"] + MARGIN_SECONDS + SKEW_SECONDS * (len(self.workers) > 1)
            self.result = dict(self.result, offered_rate=self.offered)
            self._start(self.offered, seconds, warm=True)
            self._publish()
            self.result = dict(self.result, run=self._finish(self.offered, seconds))
            self._enter("waiting", measuring=False)
            self._start(self.offered, max(TAIL_SECONDS, seconds), warm=True, attempts=1)
            # A queue needs a moment to build up again.
            time.sleep(PAUSE_SECONDS)
            self._enter("running")
            self._await_end()
        except Exception as failure:
            # Report the error in the status, which is stored in the bundle. If this process exited,
            # it would be restarted and repeat the load.
            self._update(last_error=str(failure) if type(failure) is NotStarted else repr(failure))
        self._enter("stopped", measuring=False)

    def _step(self, plan: Document, drained: bool) -> float:
        """Run the steps of a capacity search; return the messages per second to measure afterwards.

        ``drained`` says whether the load before them ended without a backlog.
        """
        seconds = CONFIRM_SECONDS if plan["confirm"] else STEP_SECONDS
        steps: list[Document] = []
        connecting = 0.0  # nothing is sent meanwhile, so it is a part of the pause
        while True:
            self._update(steps_ended=self.status["steps_ended"] + 1)
            time.sleep(max(0.0, PAUSE_SECONDS - connecting) if drained else BACKLOG_SECONDS)
            rate = next_rate(steps, self.offered, plan)
            self._update(step_rate=rate)
            if rate is None:
                self.result = dict(self.result, recovered=recovered(steps, plan))
                return window_rate(steps, plan)
            began = time.monotonic()
            self._start(rate, seconds, warm=True)
            connecting = time.monotonic() - began
            steps.append(evaluate_step(self._finish(rate, seconds), plan["p99"]))
            self.result = dict(self.result, steps=counted(steps, plan))
            drained = steps[-1]["drained"]

    def _start(self, rate: float, seconds: int, warm: bool, attempts: int = ATTEMPTS) -> None:
        """Start a run, and wait until all workers are past their warm-up. Raises NotStarted."""
        for attempt in range(1, attempts + 1):
            self._runs += 1
            for worker in self.workers:
                worker.begin(self._runs, rate / self._written_rate, seconds, warm)
            while not any(worker.ended and not worker.began for worker in self.workers):
                if all(worker.began for worker in self.workers):
                    return
                time.sleep(0.2)
                self._poll_workers()
            error = self._errors() or "wkbench run ended before its load began"
            print(error, flush=True)  # noqa: T201
            coordinators = [worker.coordinator for worker in self.workers if worker.coordinator]
            invalid = any(each.poll() == INVALID_SCENARIO for each in coordinators)
            # Retry only if all coordinators have exited. Until then, their workers are busy.
            if invalid or attempt == attempts or not all(w.ended for w in self.workers):
                raise NotStarted(error)
            self._enter("retrying")
            time.sleep(5)

    def _publish(self) -> None:
        """Publish the counters until the run ends."""
        due = time.monotonic()
        while not self._await_end(due):
            self._poll_workers()
            lifecycles = [worker.status.get("lifecycle") or {} for worker in self.workers]
            traffic = [each.get("traffic") or {} for each in lifecycles]
            sent = sum(each.get("sendacks", 0) for each in traffic)
            failed = sum(t.get("retry_attempts", 0) + t.get("terminal_errors", 0) for t in traffic)
            self._update(
                messages_sent=max(sent, self.status["messages_sent"]),
                send_errors=max(failed, self.status["send_errors"]),
                active_users=sum(each.get("active_connections", 0) for each in lifecycles),
                last_error=self._errors(),
            )
            if self.status["state"] != "running":
                self._enter("running")
            due += PUBLICATION_SECONDS
        self._enter("waiting", last_error=self._errors())

    def _finish(self, rate: float, seconds: int) -> Document:
        """Wait for the end of a run; return what the workers measured."""
        self._await_end()
        if errors := self._errors():
            print(errors, flush=True)  # noqa: T201
        snapshots = {worker.name: worker.metrics() for worker in self.workers}
        return dict(outcome(snapshots, rate, seconds), drained=not errors)

    def _await_end(self, until: float = math.inf) -> bool:
        """Wait for all coordinators to exit.

        Return False if the monotonic deadline passes first.
        """
        while not all(worker.ended for worker in self.workers):
            if (left := until - time.monotonic()) <= 0:
                return False
            time.sleep(min(0.1, left))
        return True

    def _poll_workers(self) -> None:
        with ThreadPoolExecutor(len(self.workers)) as pool:
            list(pool.map(Worker.poll_status, self.workers))

    def _errors(self) -> str:
        return "; ".join(filter(None, (worker.error() for worker in self.workers)))

    def _enter(self, state: str, **changes: Any) -> None:
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        self._update(state=state, last_transition_at=now, **changes)

    def _update(self, **changes: Any) -> None:
        self.status = dict(self.status, **changes)


def serve(load: Load, url: str) -> ThreadingTCPServer:
    """Serve ``/status`` and ``/result`` at ``url`` in a background thread.

    These endpoints need no authentication, so they expose only figures and errors. Requests for
    ``/NAME/v1/…`` are proxied to the worker NAME with the caller's token.
    """
    workers = {worker.name: worker for worker in load.workers}

    class Handler(BaseHTTPRequestHandler):
        timeout = 5

        def do_GET(self) -> None:
            name, _, path = self.path[1:].partition("/")
            if name in workers:
                sent = self.rfile.read(min(int(self.headers.get("Content-Length", 0)), 1 << 26))
                token = self.headers.get("Authorization", "")
                code, body = workers[name].request(self.command, "/" + path, sent, token, 300.0)
                if b'"active_phase":"run"' in body or b'"active_phase":"warmup"' in body:
                    time.sleep(HOLD_SECONDS)
            else:
                document = load.result if name == "result" else load.status
                code, body = 200, json.dumps(document).encode()
            with contextlib.suppress(OSError):
                self.send_response(code)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        do_POST = do_GET  # noqa: N815

        def log_message(self, *_: Any) -> None:
            pass

    parts = urlsplit(url)
    try:
        address = str(ipaddress.ip_address(parts.hostname or ""))
    except ValueError:
        address = "0.0.0.0"  # a host's name may resolve to loopback on that host

    class Server(ThreadingTCPServer):
        address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        allow_reuse_address = daemon_threads = True
        request_queue_size = 128

    server = Server((address, parts.port or 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server

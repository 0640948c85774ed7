"""Runs a coordinator for each worker, run after run, and serves status and result."""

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

from wkload.steps import Document, counted, judged, next_rate, outcome, recovered, window_rate

TOKEN = "WK_BENCH_WORKER_TOKEN"
#: Counters are published at the start, which opens the window, and then as by dev-sim.
PUBLICATION_SECONDS = 10.0
#: The measured run outlasts the window by the time until that opens, and by one more sample.
MARGIN_SECONDS = 3
#: More for several workers, whose runs don't begin at the same moment.
SKEW_SECONDS = 3
#: How long the load goes on after the measured run: longer than the longest profile.
TAIL_SECONDS = 360
#: It ends as soon as all is acknowledged and delivered. Four attempts at a send take 23 s.
COOLDOWN = "30s"
STEP_SECONDS, CONFIRM_SECONDS = 6, 10
#: Between two runs, so that every collector sees the end of a step, and scrapes its nodes.
PAUSE_SECONDS = 1.5
#: In its place, after a run whose sends or deliveries did not end within its cool-down.
BACKLOG_SECONDS = 15.0
#: A coordinator asks for the status every 25 ms, and its worker sorts all latencies each time: that
#: took 0.07 cores at 20 messages/s. So answers are held back, well below its timeout of 1 s.
HOLD_SECONDS = 0.3
ATTEMPTS = 3
INVALID_SCENARIO = 1  # an exit code of wkbench


def streams(scenario: Document) -> list[tuple[Document, Document]]:
    """Return each traffic of a scenario with its channel profile."""
    profiles = {profile["name"]: profile for profile in scenario["channels"]["profiles"]}
    return [(each, profiles[each["channel_ref"]]) for each in scenario["messages"]["traffic"]]


def channel_rate(traffic: Document) -> float:
    """Return a traffic's messages per second and channel."""
    return float(traffic["rate_per_channel"].partition("/")[0])


def in_flight_limit(scenario: Document) -> int:
    """Return how many messages a worker can have in flight: one for each sender, at most."""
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
    """A worker, and the coordinator of its current run."""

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
        """Return status and body of an answer of its control API; 502 if there is none."""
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
        """Return a document of its control API, None if there is none."""
        code, body = self.request("GET", path, b"", "Bearer " + os.environ[TOKEN], timeout)
        return dict(json.loads(body)) if code == 200 else None

    def begin(self, number: int, factor: float, seconds: int, warm: bool) -> None:
        """Start a coordinator for ``factor`` times the scenario's rate."""
        scenario = copy.deepcopy(self.scenario)
        warmup = "0s" if warm else self._spec["warmup"]
        scenario.setdefault("run", {}).update(
            warmup=warmup, duration=f"{seconds}s", cooldown=COOLDOWN, report_dir=""
        )
        if not warm:
            scenario["online"].pop("churn", None)  # the run is shorter than its interval
        # The same users and channels in every run, but no message number twice.
        identity = scenario.setdefault("identity", {})
        identity["client_msg_prefix"] = identity.get("client_msg_prefix", "msg") + str(number)
        for traffic in scenario["messages"]["traffic"]:
            traffic["rate_per_channel"] = "%.9f/s" % (factor * channel_rate(traffic))
            # Only then does a worker count its sends while it runs.
            traffic["retry"] = {"enabled": True}
            if not warm:
                # A new cluster may lose deliveries (see lead), and each would be awaited for 5 s.
                traffic["verify"] = {"recv": {"mode": "none"}}
        files = {"target": self._spec["target"], "workers": self._part["workers"]}
        files["scenario"] = scenario
        argv = [*self._spec["wkbench"], "run", "--phase-poll-timeout", "30s"]
        for kind, document in files.items():
            name = f"{self.name}-{kind}.yaml"
            with open(os.path.join(self._spec["files"], name), "w", encoding="utf-8") as out:
                # For a container's user. The files have no secret, and the stack is private.
                os.fchmod(out.fileno(), 0o644)
                json.dump(document, out, indent=1)
            seen_in = self._spec.get("files_mounted_at") or self._spec["files"]
            argv += ["--" + kind, os.path.join(seen_in, name)]
        self._earlier = self.status.get("assignment", {}).get("assignment_id") or self._earlier
        self.status = {}
        with open(self.name + ".err", "wb") as errors:
            self.coordinator = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stderr=errors)

    def look(self) -> None:
        """Update ``status``, unless the worker is silent, not in this run yet, or a new process."""
        status = self.ask("/v1/status") or {}
        assignment = status.get("assignment", {}).get("assignment_id")
        if assignment and assignment != self._earlier:
            self.status = status

    @property
    def ended(self) -> bool:
        """Whether its coordinator has ended."""
        return self.coordinator is None or self.coordinator.poll() is not None

    @property
    def began(self) -> bool:
        """Whether this worker was seen to have finished its warm-up in the current run."""
        phases = self.status.get("active_phase"), self.status.get("completed_phase")
        return "run" in phases or "cooldown" in phases

    def error(self) -> str:
        """Return why its coordinator failed; empty if it has not."""
        code = self.coordinator and self.coordinator.poll()
        if not code:
            return ""
        with open(self.name + ".err", encoding="utf-8", errors="replace") as source:
            text = " ".join(source.read(500).split())
        return f"{self.name}: {text or f'wkbench run ended with status {code}'}"

    def metrics(self) -> Document | None:
        """Return the metrics of its finished run, None if it was lost."""
        assignment = self.status.get("assignment")
        return self.ask("/v1/metrics?" + urlencode(assignment), 10.0) if assignment else None


class NotStarted(Exception):
    """A run ended before all workers had sent their first measured message."""


class Load:
    """The runs of all workers. ``status`` and ``result`` are replaced, never changed in place."""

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
        """Do all runs."""
        spec = self._spec
        end = time.monotonic() + 20
        while time.monotonic() < end and not all(w.ask("/v1/info") for w in self.workers):
            time.sleep(0.2)
        try:
            # A run of its own, after which the users connect again. A new cluster moves the leaders
            # of slots meanwhile, and users who connected before that may get no deliveries.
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
            # Only the status reaches the bundle, and an exit would start the load all over again.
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
            steps.append(judged(self._finish(rate, seconds), plan["p99"]))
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
                self._look()
            error = self._errors() or "wkbench run ended before its load began"
            print(error, flush=True)  # noqa: T201
            coordinators = [worker.coordinator for worker in self.workers if worker.coordinator]
            invalid = any(each.poll() == INVALID_SCENARIO for each in coordinators)
            # The others would go on sending, and only their end frees their workers.
            if invalid or attempt == attempts or not all(w.ended for w in self.workers):
                raise NotStarted(error)
            self._enter("retrying")
            time.sleep(5)

    def _publish(self) -> None:
        """Publish the counters until the run ends."""
        due = time.monotonic()
        while not self._await_end(due):
            self._look()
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
        """Return whether all coordinators have ended by a monotonic time."""
        while not all(worker.ended for worker in self.workers):
            if (left := until - time.monotonic()) <= 0:
                return False
            time.sleep(min(0.1, left))
        return True

    def _look(self) -> None:
        with ThreadPoolExecutor(len(self.workers)) as pool:
            list(pool.map(Worker.look, self.workers))

    def _errors(self) -> str:
        return "; ".join(filter(None, (worker.error() for worker in self.workers)))

    def _enter(self, state: str, **changes: Any) -> None:
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        self._update(state=state, last_transition_at=now, **changes)

    def _update(self, **changes: Any) -> None:
        self.status = dict(self.status, **changes)


def serve(load: Load, url: str) -> ThreadingTCPServer:
    """Answer ``/status`` and ``/result`` at the address of a URL, in a thread.

    They need no token, so they have figures and errors, but never a scenario.
    Requests for ``/NAME/v1/…`` are passed on to that worker, with the caller's own token.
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

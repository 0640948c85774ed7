"""The program that leads wkbench run, with stand-ins for its coordinators and workers."""

from __future__ import annotations

import json
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
import yaml

from wkcollect.http import get, get_object
from wkload import leader, steps

FIXTURES = Path(__file__).parents[1] / "fixtures"
METRICS = json.loads((FIXTURES / "wkbench-metrics.json").read_text())
"""/v1/metrics of a real worker after its run."""
SCENARIO = yaml.safe_load((FIXTURES / "wkbench-scenario.yml").read_text())
TOKEN = "not-a-real-token"

COORDINATOR = """
import json, sys, urllib.request
files = {name: json.load(open(sys.argv[sys.argv.index("--" + name) + 1]))
         for name in ("workers", "scenario")}
if files["scenario"]["run"]["id"] == "invalid":
    sys.exit("config validation failed: no such key")
body = json.dumps(files["scenario"]).encode()
urllib.request.urlopen(files["workers"]["addr"] + "/v1/assign", body)
"""


class Worker(ThreadingHTTPServer):
    """Holds a coordinator until the leader has seen its run. A ``lost`` one has no metrics."""

    def __init__(self, *, lost: bool = False) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.lost, self.runs, self.seen = lost, list[dict[str, Any]](), threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    server: Worker

    def do_POST(self) -> None:
        self.server.seen.clear()
        self.server.runs.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.server.seen.wait(20)
        self.answer(200, {})

    def do_GET(self) -> None:
        if self.headers["Authorization"] != f"Bearer {TOKEN}":
            self.answer(401, {})
        elif self.path.startswith("/v1/metrics"):
            self.answer(409 if self.server.lost else 200, METRICS)
        else:
            runs = len(self.server.runs)
            self.answer(200, {"active_phase": "run", "assignment": {"assignment_id": runs}})
            if runs and self.path == "/v1/status":
                self.server.seen.set()

    def answer(self, code: int, document: object) -> None:
        self.send_response(code)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def log_message(self, *_: Any) -> None:
        pass


@pytest.fixture
def workers() -> Iterator[list[Worker]]:
    both = [Worker(), Worker()]
    yield both
    for worker in both:
        worker.shutdown()
        worker.server_close()


@pytest.fixture
def program(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    for name in ("PAUSE_SECONDS", "HOLD_SECONDS"):
        monkeypatch.setattr(leader, name, 0)
    monkeypatch.setenv(leader.TOKEN, TOKEN)
    monkeypatch.chdir(tmp_path)
    return leader


def load_of(program: Any, workers: list[Worker], run_id: str = "run", **more: Any) -> Any:
    scenario = {**SCENARIO, "run": {"id": run_id}}
    urls = [f"http://127.0.0.1:{worker.server_port}" for worker in workers]
    parts = [
        {"name": f"w{n}", "url": url, "workers": {"addr": url}, "scenario": scenario}
        for n, url in enumerate(urls, 1)
    ]
    spec = {"parts": parts, "target": {}, "rate": 44, "seconds": 10, "warmup": "3s", "steps": None}
    spec |= {"wkbench": [sys.executable, "-S", "-c", COORDINATOR]}
    return program.Load({**spec, "files": ".", **more})


def test_a_real_workers_metrics_are_summed_without_the_warm_up() -> None:
    warm = {key.replace("phase=run", "phase=warmup"): 7 for key in METRICS["counters"]}
    retried = {"retry_attempt_total{phase=run}": 3}
    one = steps.summary([METRICS])
    two = steps.summary([METRICS, {**METRICS, "counters": warm | METRICS["counters"] | retried}])
    assert one["sent"] == one["sendack"]["count"] > 0
    assert (two["sent"], two["send_errors"]) == (2 * one["sent"], one["send_errors"] + 3)
    assert 0 < two["sendack"]["p50"] < two["sendack"]["p99"] == one["sendack"]["p99"]


def test_a_lost_worker_is_named_and_costs_only_its_own_part(
    program: Any, workers: list[Worker]
) -> None:
    workers[1].lost = True
    load = load_of(program, workers)
    load.lead()
    run = load.result["run"]
    assert (run["lost"], list(run["workers"])) == (["w2"], ["w1"])
    assert run["sent"] == run["workers"]["w1"]["sent"] > 0


def test_steps_change_only_the_rate_and_stop_at_the_maximum(
    program: Any, workers: list[Worker]
) -> None:
    load = load_of(program, workers, steps={"max_rate": 66, "p99": 60, "confirm": False})
    load.lead()
    assert [step["offered_rate"] for step in load.result["steps"]] == [44, 66]
    assert load.result["offered_rate"] == 66
    runs = workers[0].runs
    chats = [program.channel_rate(run["messages"]["traffic"][0]) for run in runs]
    assert chats == [1, 1, 1.5, 1.5, 1.5], "warm-up, two steps, the measured run, that for profiles"
    verified = [run["messages"]["traffic"][0].get("verify") for run in runs]
    assert verified == [{"recv": {"mode": "none"}}, *[None] * 4], "only the warm-up is changed"
    assert all(run["channels"] == SCENARIO["channels"] for run in runs)
    assert len({run["identity"]["client_msg_prefix"] for run in runs}) == len(runs)


def test_a_refused_scenario_ends_the_run_at_once_with_the_reason(
    program: Any, workers: list[Worker]
) -> None:
    load = load_of(program, workers[:1], "invalid")
    load.lead()
    assert (load.status["state"], load.status["measuring"]) == ("stopped", False)
    assert "no such key" in load.status["last_error"]


def test_the_status_port_gives_nobody_the_token_or_the_scenario(
    program: Any, workers: list[Worker]
) -> None:
    server = program.serve(load_of(program, workers), "http://127.0.0.1:0/status")
    url = f"http://127.0.0.1:{server.server_address[1]}"
    try:
        public = json.dumps([get_object(url, path, 5) for path in ("/status", "/result")])
        assert TOKEN not in public
        assert "rate_per_channel" not in public
        assert get(url, "/w1/v1/info", 5)[0] == 401
        assert get(url, "/w1/v1/info", 5, authorization=f"Bearer {TOKEN}")[0] == 200
    finally:
        server.shutdown()
        server.server_close()

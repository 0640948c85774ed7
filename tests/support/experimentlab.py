"""A cluster that is a function: experiments run on it as a playbook runs them, without a stack."""

from __future__ import annotations

import copy
import hashlib
import itertools
import json
import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest
from tests.support.verdictfakes import verdict_with

from wktriage.bundle.bundle import Bundle
from wktriage.case import store
from wktriage.case.registration import BundleRef, MinEffect, Registration, Variable
from wktriage.case.store import Case
from wktriage.core.model import Signal, SignalSet
from wktriage.core.times import iso, parse_time
from wktriage.diagnosis import signals as catalogue_of
from wktriage.diagnosis.document import Verdict
from wktriage.plugin_support import search_steps
from wktriage.report.cases import case_page
from wktriage.request import code as codes
from wktriage.request.request import MEMPROFILERATE, Request, StackHost
from wktriage.request.verification import ClientOptions
from wktriage.run import baseline as baselines
from wktriage.run import reproduce
from wktriage.run.bench import Bench
from wktriage.searches import investigate
from wktriage.stack.builds import BuildError
from wktriage.trials import changes, engine, variables
from wktriage.trials.designs import commits, experiment, validation

QUIET = {
    "status_longest_gap": 1.0,
    "collector_window_valid": True,
    "collection_interrupted": False,
    "foreign_cpu_of_host": 0.2,
    "clock_step": 0.0,
    "send_errors": 0,
    "recv_errors": 0,
}
WORKLOAD = {
    "users": 1000,
    "person_channels": 500,
    "group_channels": 0,
    "group_members": 10,
    "rate": "0.25/s",
    "concurrency": 2,
    "warmup": "10s",
    "verify_recv": "none",
}
INPUTS: dict[str, Any] = {
    "scenario": "custom",
    "workload": WORKLOAD,
    "node_env": {},
    "node_config_sha256": "c" * 64,
    "mode": "clean",
    "image": "wukongim-dev:local",
    "git_revision": "a" * 40,
    "git_diff_sha256": "d" * 64,
    "driver": "compose",
    "hosts": ["localhost"],
    "connect_rate": 100,
    "profiled": "after",
    "memprofilerate": MEMPROFILERATE,
}
VERDICT: dict[str, Any] = {
    "category": "client_bottleneck",
    "component": "client",
    "confidence": 0.8,
    "nodes": [],
    "hypothesis": {"id": "raise_concurrency", "statement": "The limit in flight caps the rate."},
    "next_experiment": {
        "kind": "workload",
        "knob": "concurrency",
        "to": 128,
        "expect": "achieved_rate_ratio >= 0.95",
        "falsified_if": "not (achieved_rate_ratio >= 0.95)",
    },
    "hard_stops": [],
    "headline": "It is slow.",
    "findings": [],
    "code_locations": [],
    "scenario": {"name": "custom", "mode": "clean"},
}


TEN_PERCENT = MinEffect(0.1, relative=True)


def registered(expected: str = "achieved_rate_ratio >= 0.9", **changes: Any) -> Registration:
    parts: dict[str, Any] = {
        "question": "Why?",
        "statement": "It is so.",
        "cause": "x",
        "control": BundleRef("c", "0"),
        "variable": Variable("concurrency", "workload", "workload.concurrency", 2, 64),
        "expected": expected,
        "falsified_if": f"not ({expected})",
        "min_effect": TEN_PERCENT,
        "registered_at": "2026-11-26T10:00:00Z",
        "seed": 7,
        "duration": 60,
    }
    return Registration(**{**parts, **changes})


def changed(inputs: Mapping[str, Any], path: str, value: Any) -> dict[str, Any]:
    """Return inputs with one dotted path set."""
    result: dict[str, Any] = copy.deepcopy(dict(inputs))
    *parents, last = path.split(".")
    place = result
    for parent in parents:
        place = place[parent]
    place[last] = value
    return result


def bundle(
    root: Path,
    bundle_id: str,
    inputs: Mapping[str, Any] = INPUTS,
    *,
    replay_of: str | None = None,
    baseline: Mapping[str, Any] | None = None,
    manifest: Mapping[str, Any] | None = None,
    binaries: str | None = "sha256:2",
    **observed: Any,
) -> Bundle:
    """Write a small bundle with a manifest and open it."""
    directory = root / bundle_id
    (directory / "references").mkdir(parents=True)
    documents = {
        "fingerprint.json": {
            "schema_version": 1,
            "inputs": dict(inputs),
            "derived": {"image_digest": "sha256:1", "binaries": binaries},
            "observed": {"data_bytes_at_start": 0, **observed},
        },
        "window.json": {"start": "2026-11-24T09:00:00Z", "end": "2026-11-24T09:01:00Z"},
        "references/baseline.json": {"healthy": True} if baseline is None else dict(baseline),
    }
    for name, document in documents.items():
        (directory / name).write_text(json.dumps(document))
    (directory / "status.jsonl").write_text("")
    files = [
        {
            "path": path.relative_to(directory).as_posix(),
            "bytes": path.stat().st_size,
            "sha256": hashlib.sha256(path.read_bytes()).hexdigest(),
        }
        for path in sorted(directory.rglob("*"))
        if path.is_file()
    ]
    manifest = {
        "bundle_id": bundle_id,
        "scenario": inputs["scenario"],
        "driver": inputs["driver"],
        "replay_of": replay_of,
        "files": files,
        "complete": True,
        **(manifest or {}),
    }
    (directory / "manifest.json").write_text(json.dumps(manifest))
    return Bundle.open(directory)


def signals(**values: Any) -> SignalSet:
    """Return the signals of a quiet run with some values set; None is unknown."""
    known = catalogue_of.catalogue()
    made = SignalSet(names=known, nodes=("wk-node1", "wk-node2"))
    for name, value in {**QUIET, **values}.items():
        made.add(Signal(name, str(known[name]["unit"]), value))
    return made


class StandIn(Bench):
    """A bench without a stack: it takes any request as it is, and builds whatever it is told."""

    unbuildable: tuple[str, ...] = ()

    def check(self, values: Mapping[str, Any], *, built: bool = True) -> Request:
        """Return the request."""
        code = codes.requested(values, self.runs_dir)
        return Request(
            scenario=values.get("scenario", "smoke-default"),
            duration=values.get("duration", 60),
            code=code,
            mode=values.get("mode", "clean"),
            driver="compose",
            stack_build="auto",
            project="x",
            checkout=None,
            data_root="",
            node_env=dict(values.get("node_env", {})),
            connect_rate=values.get("connect_rate"),
            workload={k: type(usual)(values.get(k, usual)) for k, usual in WORKLOAD.items()},
            host_dir="",
            runs_dir="",
            fail_on="never",
            profile_seconds=values.get("profile_seconds", 10),
            keep_stack=False,
            incident=None,
            bundle_id="x",
            verification=ClientOptions(True, fault=values["fault"]) if "fault" in values else None,
        )

    def build(self, ref: str, *, counters: bool = False) -> tuple[str, bytes]:
        """Build nothing."""
        commit = self.revision(ref).commit
        if commit in self.unbuildable:
            raise BuildError("it does not build", commit, b"no")
        return f"build-{codes.short(commit)}.txt", b"built"


Shows = Callable[[Mapping[str, Any]], dict[str, Any]]


@dataclass
class Lab:
    """A directory of runs and cases, and what a run with given extra vars shows.

    What ``shows`` returns are signals; ``category`` among them is that of the verdict.
    """

    root: Path
    bench: StandIn
    monkeypatch: pytest.MonkeyPatch
    shows: Shows = lambda run: {"achieved_rate_ratio": 0.97 if run["concurrency"] > 50 else 0.5}
    inputs: dict[str, Any] = field(default_factory=lambda: copy.deepcopy(INPUTS))
    seen: dict[str, dict[str, Any]] = field(default_factory=dict)
    ran: list[Mapping[str, Any]] = field(default_factory=list)
    now: float = 1_000_000.0
    run_seconds: float = 100.0
    verdict: dict[str, Any] = field(default_factory=lambda: copy.deepcopy(VERDICT))
    """What verdicts say where the run was not healthy."""

    def __post_init__(self) -> None:
        """Put the lab in place of reading and judging bundles."""
        for module in (experiment, case_page, investigate):
            self.monkeypatch.setattr(module, "analyze", self.analyze)
        for module in (engine, changes, baselines):
            self.monkeypatch.setattr(
                module, "cached_verdict", lambda path: self.analyze(Bundle.open(path))
            )
        self.monkeypatch.setattr(
            catalogue_of, "compute", lambda bundle: signals(**self._signals(bundle.bundle_id))
        )
        self.monkeypatch.setattr(search_steps, "open_cached", Bundle.open)
        self.monkeypatch.setattr(search_steps.time, "time", lambda: self.now)
        self.monkeypatch.setattr(commits, "cache_dir", lambda: self.root / "cache")
        # Runs of one second would have the same id now and then.
        numbers = itertools.count()
        self.monkeypatch.setattr(secrets, "token_hex", lambda size: f"{next(numbers):0{2 * size}x}")

    def analyze(self, bundle: Bundle) -> Verdict:
        """Return the verdict on a bundle."""
        shown = self.seen.get(bundle.bundle_id, {})
        sent = shown.get("achieved_rate_ratio", 1.0 if "cost_cpu" in shown else 0.5)
        healthy = sent >= 0.95 and not shown.get("recv_errors") and not shown.get("send_errors")
        category = "healthy" if healthy else self.verdict["category"]
        if shown.get("send_errors", 0) is None:
            category = "insufficient_evidence"
        verdict = {**self.verdict, "category": shown.get("category", category)}
        verdict["signals"] = {
            name: {"value": value} for name, value in shown.items() if name != "hard_stops"
        }
        if healthy:
            verdict["code_locations"] = [
                {**p, "is_cause": False} for p in verdict["code_locations"]
            ]
        verdict |= {"bundle": bundle.bundle_id, "hard_stops": shown.get("hard_stops", [])}
        return verdict_with(**verdict)

    def _signals(self, bundle_id: str) -> dict[str, Any]:
        known = catalogue_of.catalogue()
        return {name: v for name, v in self.seen.get(bundle_id, {}).items() if name in known}

    def control(self, name: str = "control", **shows: Any) -> Bundle:
        """Return a run that failed, made before."""
        self.seen[name] = {"achieved_rate_ratio": 0.5, **shows}
        return bundle(self.root / "runs", name, self.inputs)

    def step(self, program: str, last: Mapping[str, Any], **asked: Any) -> dict[str, Any]:
        """Take one step, as the playbook does."""
        places = {"runs_dir": str(self.root / "runs")}
        if program == "reproduce":
            return {"run": {}, **reproduce.step({**places, **asked}, self.bench, last, dry=False)}
        places["cases_dir"] = str(self.root / "cases")
        return search_steps.take(program, {**places, **asked}, self.bench, last, dry=False)

    def play(self, program: str, most: int = 200, **asked: Any) -> dict[str, Any]:
        """Do the runs that are due, at most so many, and return the last step's result."""
        last: dict[str, Any] = {}
        for _ in range(most):
            last = self.step(program, last, **asked)
            if not last["run"]:
                break
            for values in filter(None, (last["run"], last.get("beside"))):
                self.run(values)
        return last

    def run(self, values: Mapping[str, Any]) -> None:
        """Do a run, as a stack would with these extra vars."""
        name = values["bundle_id"]
        workload = {key: type(usual)(values.get(key, usual)) for key, usual in WORKLOAD.items()}
        inputs = {**self.inputs, "workload": workload, "scenario": values["scenario"]}
        inputs["node_env"] = values.get("node_env", {})
        if not values.get("start_at_once"):
            inputs.pop("start_at_once", None)
        if code := codes.requested(values, self.root):
            inputs |= code.inputs()
        self.ran.append(values)
        self.seen[name] = self.shows({**values, **workload})
        manifest = bundle(self.root / "runs", name, inputs).root / "manifest.json"
        created = iso((parse_time(name.partition("-")[0]) or 0) + self.run_seconds)
        manifest.write_text(json.dumps({**json.loads(manifest.read_text()), "created": created}))
        self.now += self.run_seconds + engine.BETWEEN_SECONDS

    def case(self) -> Case:
        """Return the newest case."""
        found = store.cases(self.root / "cases")[0][1]
        assert isinstance(found, Case), found
        return found


def refusals(
    lab: Lab,
    *,
    variable: tuple[str, str] = ("concurrency", "64"),
    control: Mapping[str, Any] | None = None,
    treatment: Mapping[str, Any] | None = None,
    baseline: Mapping[str, Any] | None = None,
    data: int = 0,
    plan: Mapping[str, Any] | None = None,
    case: Case | None = None,
    code_only: bool = False,
    **verdict: Any,
) -> dict[str, str]:
    """Return why an experiment is refused; by default it is sound.

    ``control`` changes inputs of both sides and ``treatment`` those of one, by dotted path.
    ``data`` is the bytes that the control started with, ``plan`` changes the registration.
    """
    before = INPUTS
    for path, value in (control or {}).items():
        before = changed(before, path, value)
    one = variables.variable_of(*variable, before)
    after = variables.applied(before, one)
    for path, value in (treatment or {}).items():
        after = changed(after, path, value)
    run = validation.Control(
        bundle(lab.root / "runs", "control", before, baseline=baseline, data_bytes_at_start=data),
        verdict_with(**{**VERDICT, "next_experiment": {}, **verdict}),
        signals(achieved_rate_ratio=0.5),
    )
    registration = registered(variable=one, **(plan or {}))
    return validation.refusals(run, registration, after, case, lab.bench, code_only=code_only)


@pytest.fixture
def lab(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Lab:
    """Return a lab without runs."""
    hosts = (StackHost("localhost", "127.0.0.1", True),)
    return Lab(tmp_path, StandIn("compose", True, tmp_path, hosts), monkeypatch)

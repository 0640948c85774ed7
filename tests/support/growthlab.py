"""A server that is a formula: how often its lines run, and what its counters say, at each size."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from tests.support.experimentlab import WORKLOAD, Lab, bundle

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.durations import parse_duration
from wktriage.core.times import iso
from wktriage.profiles.stacks import MODULE
from wktriage.request import code as codes
from wktriage.request import workload
from wktriage.searches import scale
from wktriage.trials.designs import sizes

NODES = 3
BEGIN = 1_800_000_000.0
LEAD_IN = 10
"""Seconds of load before the window."""


@dataclass(frozen=True)
class Load:
    """What one node has of a run."""

    users: float
    channels: float
    members: int
    messages: float
    seconds: float
    code: str | None

    @property
    def heartbeats(self) -> float:
        """One for each user and full 30 s."""
        return self.users * (self.seconds // 30)


Server = Callable[[Load], Mapping[str, tuple[float, ...]]]
"""For each function (package.name): its calls, the runs of its loop, and of a branch in that."""

LOOP_LINE = 12


def usual(load: Load) -> dict[str, tuple[float, float]]:
    """Return the work of a server in which everything grows as it should."""
    return {
        "gateway.accept": (load.users, 4 * load.users),
        "gateway.eventLoop": (1, 3 * load.users + 3 * load.heartbeats + load.messages),
        "presence.flushHeartbeats": (load.seconds, load.heartbeats),
        "codec.readByte": (40 * (load.users + load.heartbeats + load.messages), 0),
        "channel.create": (load.channels, 30 * load.channels),
        "message.send": (load.messages, 10 * load.messages),
        "delivery.push": (load.messages, load.messages * load.members),
        "raft.tick": (100 * load.seconds, 25_600 * load.seconds),
    }


@dataclass
class Cluster:
    """Does the runs of a lab.

    Above ``most_users``, it acknowledges half of its load. Runs with ``slow_users`` last twice as
    long before their window. ``mode`` is Go's; None is a binary without counters. The warm-up
    reaches the share ``warmed`` of the channels, and the others are created after 20 s.
    """

    lab: Lab
    defects: Server = lambda _: {}
    calls: Callable[[Load], float] = lambda load: load.messages
    mode: str | None = "atomic"
    most_users: int = 10**9
    slow_users: int = 0
    warmed: float = 1.0
    node_env: dict[int, dict[str, str]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        """Take over the lab's runs."""
        self._plain = self.lab.run
        self.lab.shows = lambda _: {"achieved_rate_ratio": 1.0}
        self.lab.monkeypatch.setattr(self.lab, "run", self._run)
        for module in (scale, sizes):
            self.lab.monkeypatch.setattr(
                module, "cached_verdict", lambda path: self.lab.analyze(Bundle.open(path))
            )

    def _run(self, values: Mapping[str, Any]) -> None:
        if not values.get("counters"):
            return self._plain(values)
        lab, name = self.lab, values["bundle_id"]
        asked = {key: type(usual)(values.get(key, usual)) for key, usual in WORKLOAD.items()}
        asked["person_channels"] = values.get("person_channels", 0)
        inputs = {**lab.inputs, "workload": asked, "counters": True, "profiled": "during"}
        inputs["node_env"] = self.node_env.get(asked["users"], {})
        code = codes.requested(values, lab.root, counters=True)
        root = bundle(lab.root / "runs", name, inputs | (code.inputs() if code else {})).root
        lab.ran.append(values)
        lab.seen[name] = lab.shows(values)
        for file, text in self._files(asked, values["duration"], values.get("code")).items():
            (root / file).parent.mkdir(exist_ok=True)
            (root / file).write_text(text)
        document = json.loads((root / "manifest.json").read_text())
        files = (path for path in root.rglob("*.*") if path.name != "manifest.json")
        document["files"] = [
            {"path": str(path.relative_to(root)), "sha256": manifest.sha256(path)} for path in files
        ]
        (root / "manifest.json").write_text(json.dumps(document))
        return None

    def _files(self, asked: dict[str, Any], window: int, code: str | None) -> dict[str, str]:
        before = LEAD_IN * (2 if asked["users"] == self.slow_users else 1)
        warmup = parse_duration(asked["warmup"]) or 0.0
        rate = workload.offered(asked) / NODES / (2 if asked["users"] > self.most_users else 1)
        channels = (asked["person_channels"] + asked["group_channels"]) / NODES

        def after(seconds: float) -> Load:
            users, members = asked["users"] / NODES, asked["group_members"]
            created = channels * (self.warmed if seconds < 20 else 1)
            return Load(users, created, members, rate * seconds, warmup + seconds, code)

        warm = channels * self.warmed
        times = {"running_since": 0, "start": before, "end": before + window}
        files = {
            "window.json": json.dumps({key: iso(BEGIN + at) for key, at in times.items()}),
            "config/workload.json": json.dumps(asked),
        }
        for node in range(1, NODES + 1):
            files[f"metrics/node{node}-before.prom"] = self._scrape(after(before), warm)
            files[f"metrics/node{node}.prom"] = self._scrape(after(before + window), warm)
            if self.mode:
                files[f"counts/node{node}.jsonl"] = self._counts(after(before + window))
        return files

    def _scrape(self, load: Load, warm_up: float) -> str:
        commits = 'wukongim_storage_commit_batch_duration_seconds_count{stage="commit",store="a"}'
        series = {
            'wukongim_gateway_sendacks_total{class="none",reason="success"}': (
                warm_up + load.messages
            ),
            commits: load.messages,
            'wukongim_transport_rpc_total{result="ok",service="route lookup"}': self.calls(load),
            "wukongim_zz_end": 1,  # the last family of a scrape may be cut, so it is not read
        }
        return "".join(
            f"# TYPE {name.partition('{')[0].removesuffix('_count')} "
            f"{'histogram' if name == commits else 'counter'}\n{name} {round(value)}\n"
            for name, value in series.items()
        )

    def _counts(self, load: Load) -> str:
        rows: list[dict[str, Any]] = [{"mode": self.mode}]
        for name, (calls, loop, *branch) in {**usual(load), **self.defects(load)}.items():
            blocks = [[10, 12, 2, round(calls)], [LOOP_LINE, 14, 1, round(loop)]]
            blocks += [[14, 16, 1, round(runs)] for runs in branch]
            row = {"function": f"{MODULE}pkg/{name}", "file": f"pkg/{name.replace('.', '/')}.go"}
            rows.append({**row, "blocks": [block for block in blocks if block[3]]})
        return "".join(json.dumps(row) + "\n" for row in rows)

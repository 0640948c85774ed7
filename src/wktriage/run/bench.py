"""Builds and validates the extra vars that repeat or vary a run on the current stack."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.bundle.run_record import RunRecord
from wktriage.core.errors import UsageError
from wktriage.core.git import git_state
from wktriage.request import code as codes
from wktriage.request import node_settings, scenarios, verification
from wktriage.request.code import Code
from wktriage.request.load import P99
from wktriage.request.options import RunOptions
from wktriage.request.request import SIMULATOR_RATE, Request, StackHost, new_bundle_id, plain
from wktriage.request.workload import KEYS
from wktriage.run import planning
from wktriage.stack import builds, drivers
from wktriage.stack.driver import NOT_APPLICABLE

CONNECT_RATE, START_AT_ONCE = "connect_rate", "start_at_once"
_INCIDENTAL = frozenset({"bundle_id", "runs_dir", "host_dir", "fail_on", "keep_stack", codes.CODE})
"""Fields of a request that are left out of the hash of its inputs.

They change no result, except for the code to build, which a case records separately.
"""


@dataclass(frozen=True)
class Bench:
    """The environment in which runs are repeated or varied.

    ``driver`` and ``hosts`` come from the inventory. Default paths are relative to ``root``.
    ``stack`` contains the extra vars that all runs share. ``say`` prints a progress message.
    ``node_env`` contains the user's node settings, which supply the values that are not taken from
    a bundle.
    """

    driver: str
    benchmark_host: bool
    root: Path
    hosts: tuple[StackHost, ...] = ()
    stack: Mapping[str, Any] = field(default_factory=dict)
    say: Callable[[str], None] = lambda _: None
    node_env: object = None

    @property
    def runs_dir(self) -> Path:
        """The directory of bundles."""
        return Path.cwd() / Path(str(self.stack.get("runs_dir", self.root / "runs"))).expanduser()

    def with_options(self, options: RunOptions) -> Bench:
        """Return this bench with the user's variables for the stack and the nodes."""
        return replace(self, stack=options.stack, node_env=options.run.get("node_env"))

    def check(self, values: Mapping[str, Any], *, built: bool = True) -> Request:
        """Validate the extra vars of a run and return them as a Request.

        Pass ``built=False`` if the code has not been built yet. Raises UsageError for an invalid
        value.
        """
        return drivers.check_request(
            values,
            driver=self.driver,
            benchmark_host=self.benchmark_host,
            root=self.root,
            needs_stack=built,
            hosts=self.hosts,
        )

    def digest(self, values: Mapping[str, Any], *, built: bool = False) -> str:
        """Return a hash that changes when any input of the run changes.

        The hash covers the request, the inventory, the scenario and the scenario file. If ``built``
        is true, it also covers the binaries. Raises UsageError for an invalid value.
        """
        request = self.check(values, built=built)
        inputs = {name: each for name, each in request.as_dict().items() if name not in _INCIDENTAL}
        known = request.scenario in scenarios.names()  # a recording may have an unknown one
        scenario = scenarios.load(request.scenario).as_dict() if known else None
        hosts = [(h.name, h.address, sorted(h.groups), plain(h.settings)) for h in self.hosts]
        parts = [self.driver, hosts, inputs, scenario, values.get(codes.COMMAND)]
        if codes.RELEASE in values and (code := codes.requested(values, self.runs_dir)):
            parts.append(code.image)
        return codes.digest(json.dumps(parts, sort_keys=True, default=str))

    def request(self, original: Bundle, inputs: Mapping[str, Any], duration: int) -> dict[str, Any]:
        """Return the extra vars of a run with these inputs and a window of ``duration`` seconds.

        ``original`` is the bundle of the run to repeat or vary. Raises UsageError if this stack
        does not support the run.
        """
        values = {**self.stack, **request_of(inputs), "duration": duration}
        if not drivers.named(self.driver).replays:
            recorded = fingerprint_of(original)["inputs"].get("node_env")
            settings = node_settings.for_run(recorded, values.pop("node_env", {}), self.node_env)
            values |= {"node_env": settings} if settings else {}
        profiled = fingerprint.profiled(inputs.get("profiled"))
        if profiled == "none":
            values["profile_seconds"] = 0
        elif profiled == "during":
            values["profile"] = profiled
        if codes.CODE not in values:
            values |= drivers.named(self.driver).recall(original, inputs)
        return values

    def named(self, values: Mapping[str, Any]) -> dict[str, Any]:
        """Add a new bundle id to the extra vars. An unhealthy verdict won't fail the play."""
        scenario = values.get("scenario") or self.check(values).scenario
        return {**values, "fail_on": "never", "bundle_id": new_bundle_id(str(scenario))}

    def predict(self, values: Mapping[str, Any], control: Mapping[str, Any]) -> dict[str, Any]:
        """Return the fingerprint inputs that a run with these extra vars will have.

        Some inputs, such as the image, are only known after a build. They are copied from
        ``control``, which contains the inputs of the control run. Raises UsageError for an invalid
        value.
        """
        request = self.check(values)
        document = planning.run_document(request, purpose="experiment", boot_id=None)
        hosts = [host.name for host in self.hosts] or control.get("hosts") or ["localhost"]
        predicted = fingerprint.inputs_of(RunRecord.from_document(document), request.driver, hosts)
        for name in ("image", "git_revision", "git_diff_sha256", "node_config_sha256"):
            predicted[name] = control.get(name)
        if not drivers.named(self.driver).replays:
            predicted["memprofilerate"] = request.memprofilerate
        old_image = request.stack_build == "never" and predicted["git_revision"] == NOT_APPLICABLE
        if request.code is not None:
            predicted |= request.code.inputs()
        elif request.checkout is not None and not old_image:
            state = git_state(Path(request.checkout))
            predicted |= {"git_revision": state.revision, "git_diff_sha256": state.diff_sha256}
        return predicted

    def code(self, ref: str, *, counters: bool = False) -> Code:
        """Resolve a git ref and how to build it. Raises UsageError when that isn't possible."""
        code = codes.requested(self.stack, self.runs_dir, ref, counters=counters)
        if code is None:
            raise UsageError("no git ref given")
        return code

    def revision(self, name: str, *, counters: bool = False) -> Code:
        """Resolve a release, or else a git ref. Raises UsageError when that isn't possible."""
        values = {**self.stack, codes.CODE: name}
        code = codes.requested(values, self.runs_dir, counters=counters)
        if code is None:
            raise UsageError("no revision given")
        return code

    def build(self, ref: str, *, counters: bool = False) -> tuple[str, bytes]:
        """Build a git ref; return the file name for the build's output, and the output.

        Raises BuildError.
        """
        code = self.revision(ref, counters=counters)
        if code.is_release:  # role stack downloads it
            return f"{Path(code.directory).name}.txt", f"{code.name} needs no build.\n".encode()
        output = builds.build(code, drivers.named(self.driver), self.say)
        return f"build-{code.commit[:12]}.txt", output


def window_of(bundle: Bundle) -> int:
    """Return the length of a run's window in seconds. Raises UsageError if it has none."""
    asked = (bundle.read_json("window.json") or {}).get("asked_seconds")
    if isinstance(asked, int | float) and asked >= 1:
        return round(asked)
    if bundle.window is None:
        raise UsageError(f"{bundle.bundle_id} has no measured window. Repeat that run.")
    return round(bundle.window[1] - bundle.window[0])


def scenario_of(inputs: Mapping[str, Any]) -> str:
    """Return the scenario of these inputs, or ``custom`` if their workload differs from it."""
    name = str(inputs.get("scenario"))
    if name not in scenarios.names() or name == scenarios.CUSTOM:
        return scenarios.CUSTOM
    own = msgspec.structs.asdict(scenarios.load(name).workload)
    workload = inputs.get("workload") or {}
    same = all(str(workload.get(key)) == str(own[key]) for key in KEYS)
    return name if same else scenarios.adjustable(name)


def request_of(inputs: Mapping[str, Any]) -> dict[str, Any]:
    """Return the extra vars of a run with these fingerprint inputs."""
    name = scenario_of(inputs)
    request = {"scenario": name, "mode": inputs.get("mode"), codes.CODE: codes.built(inputs)}
    if name == scenarios.adjustable(name):
        request |= {key: (inputs.get("workload") or {}).get(key) for key in KEYS}
    load = inputs.get("load") or {}
    # Accept only inline content. A path in an untrusted bundle must not select a local file.
    if str(load.get("file")).startswith("{"):
        request |= {"wkbench_scenario": load["file"]}
    if steps := load.get("steps"):
        request |= {"steps_up_to": steps.get("max_rate"), P99: steps.get("p99")}
        request |= {"steps_confirm": steps.get("confirm")}
    request |= {"node_env": inputs.get("node_env") or None}
    request |= verification.recorded_options(inputs)
    flags = ("counters", "quiet_window", START_AT_ONCE)
    request |= {flag: True for flag in flags if inputs.get(flag) is True}
    request |= {CONNECT_RATE: inputs.get(CONNECT_RATE) or SIMULATOR_RATE}
    return {name: value for name, value in request.items() if value is not None}

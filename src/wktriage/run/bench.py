"""Builds the Ansible extra vars for repeating an earlier run, with or without changes."""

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
from wktriage.diagnosis.advice.inputs import scenario_of as recorded_scenario
from wktriage.request import code as codes
from wktriage.request import node_settings, scenarios, verification
from wktriage.request.code import Code
from wktriage.request.load import P99
from wktriage.request.options import RunOptions
from wktriage.request.request import (
    LIMITS,
    SIMULATOR_RATE,
    Request,
    StackHost,
    new_bundle_id,
    plain,
)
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
    """The test environment that a command uses for all of its runs.

    Attributes:
        driver: The name of the driver that provides the cluster.
        benchmark_host: Whether the cluster's data may be deleted.
        root: The directory that default paths are relative to.
        hosts: The hosts from the inventory.
        stack: The Ansible extra vars that all runs share.
        say: A function that prints a progress message.
        node_env: The environment variables that the user set for the nodes.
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
        """The absolute path of the directory in which bundles are stored."""
        return Path.cwd() / Path(str(self.stack.get("runs_dir", self.root / "runs"))).expanduser()

    def with_options(self, options: RunOptions) -> Bench:
        """Return a copy that uses the stack variables and node settings from ``options``."""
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
        """Return the Ansible extra vars that repeat an earlier run, possibly with changes.

        Args:
            original: The bundle of the earlier run.
            inputs: The inputs that the new run should have, in the format of fingerprint.json.
            duration: The length of the new run's measurement window, in seconds.

        Raises:
            UsageError: The run cannot be repeated on this stack.
        """
        values = {**self.stack, **request_of(inputs), "duration": duration}
        values = limits_of(original, values) | values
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
        """Return a copy of a run's extra vars with a new bundle id.

        The copy also sets ``fail_on=never``, so that an unhealthy run does not stop the playbook.
        """
        scenario = values.get("scenario") or self.check(values).scenario
        return {**values, "fail_on": "never", "bundle_id": new_bundle_id(str(scenario))}

    def predict(self, values: Mapping[str, Any], control: Mapping[str, Any]) -> dict[str, Any]:
        """Predict the inputs that a run will record in its fingerprint, without starting the run.

        ``values`` contains the run's extra vars. Some inputs, such as the image, are unknown until
        the code is built. Those inputs are copied from ``control``, which holds the inputs of an
        earlier run. Raises UsageError if an extra var is invalid.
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
        """Resolve a git ref to a commit and its build settings.

        If ``counters`` is true, the build will include Go's coverage counters. Raises UsageError if
        the ref is unknown, or if no repository or build command is configured.
        """
        code = codes.requested(self.stack, self.runs_dir, ref, counters=counters)
        if code is None:
            raise UsageError("no git ref given")
        return code

    def revision(self, name: str, *, counters: bool = False) -> Code:
        """Resolve a release version, an archive path or a git ref to the code to run.

        Raises UsageError if the name cannot be resolved.
        """
        values = {**self.stack, codes.CODE: name}
        code = codes.requested(values, self.runs_dir, counters=counters)
        if code is None:
            raise UsageError("no revision given")
        return code

    def build(self, ref: str, *, counters: bool = False) -> tuple[str, bytes]:
        """Build a git ref, and return the build log as ``(file name, contents)``.

        If ``ref`` names a release, nothing is built. Raises BuildError if the build fails.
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
    """Return the name of the scenario to use for repeating a run with the given inputs.

    The result is normally the recorded scenario. The result is "custom" if that scenario is unknown
    or does not allow the workload in ``inputs``.
    """
    name = str(inputs.get("scenario"))
    if name not in scenarios.names() or name == scenarios.CUSTOM:
        return scenarios.CUSTOM
    own = msgspec.structs.asdict(scenarios.load(name).workload)
    workload = inputs.get("workload") or {}
    same = all(str(workload.get(key)) == str(own[key]) for key in KEYS)
    return name if same else scenarios.adjustable(name)


def limits_of(original: Bundle, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the success limits of an earlier run that differ from its scenario's defaults.

    ``values`` contains the extra vars of the new run. A limit is left out if the new run's scenario
    has no such criterion.
    """
    recorded = recorded_scenario(original)
    defaults = allowed = _limits(scenarios.load(values["scenario"]))
    if "wkbench_scenario" in values:
        defaults = {}  # The file has its own defaults.
    elif recorded.name in scenarios.names():
        defaults = _limits(scenarios.load(recorded.name))
    return {k: v for k, v in _limits(recorded).items() if k in allowed and v != defaults.get(k)}


def _limits(scenario: scenarios.Scenario) -> dict[str, Any]:
    criteria = scenario.success.get("all", ())
    return {c["signal"]: c["value"] for c in criteria if c.get("signal") in LIMITS and "value" in c}


def request_of(inputs: Mapping[str, Any]) -> dict[str, Any]:
    """Convert the inputs in a run's fingerprint to the extra vars that would repeat the run."""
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

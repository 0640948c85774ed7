"""The stack that experiments run on, and the extra vars of their runs."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.run_record import RunRecord
from wktriage.core.errors import UsageError
from wktriage.core.git import git_state
from wktriage.core.json_files import read_object
from wktriage.core.times import parse_time
from wktriage.experiment import variables
from wktriage.experiment.compare import fingerprint_of
from wktriage.request import code as codes
from wktriage.request import node_settings
from wktriage.request.code import Code
from wktriage.request.request import Request, StackHost, new_bundle_id
from wktriage.run import planning
from wktriage.stack import builds, drivers

BETWEEN_SECONDS = 8
"""Time between two runs, for preflight, verdict and report."""

OVERHEAD = 60
"""Estimated seconds that a run takes beyond its window, used until a run has finished."""


@dataclass(frozen=True)
class Due:
    """What to run next: the extra vars of one run, or of two that run at the same time.

    They belong to the case itself, or to its experiment or comparison ``number`` (from 1).
    """

    what: str
    runs: Sequence[Mapping[str, Any]]
    part: Literal["case", "experiment", "comparison", "place"] = "case"
    number: int = 0


@dataclass(frozen=True)
class Bench:
    """The inventory's driver and hosts, and the directory for default paths.

    ``stack`` has the extra vars for the stack, which all runs share. ``say`` prints a line of
    progress. ``node_env`` is the user's, for the settings that are not taken from a bundle.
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

    def check(self, values: Mapping[str, Any]) -> Request:
        """Return the checked request of a run. Raises UsageError."""
        return drivers.check_request(
            values,
            driver=self.driver,
            benchmark_host=self.benchmark_host,
            root=self.root,
            hosts=self.hosts,
        )

    def request(self, original: Bundle, inputs: Mapping[str, Any], duration: int) -> dict[str, Any]:
        """Return the extra vars of a run with these inputs and a window of ``duration`` seconds.

        ``original`` is the run that it repeats or varies. Raises UsageError if this stack
        can't do the run.
        """
        values = {**self.stack, **variables.request_of(inputs), "duration": duration}
        if drivers.named(self.driver).applies_settings:
            recorded = fingerprint_of(original)["inputs"].get("node_env")
            settings = node_settings.for_run(recorded, values.pop("node_env", {}), self.node_env)
            values |= {"node_env": settings} if settings else {}
        profiled = fingerprint.profiled(inputs.get("profiled"))
        if profiled == "none":
            values["profile_seconds"] = 0
        elif profiled in ("onset", "during"):
            values["profile"] = profiled
        if codes.CODE not in values:
            values |= drivers.named(self.driver).recall(original, inputs)
        return self.named(values)

    def named(self, values: Mapping[str, Any]) -> dict[str, Any]:
        """Add a new bundle id to the extra vars. An unhealthy verdict won't fail the play."""
        scenario = values.get("scenario") or self.check(values).scenario
        return {**values, "fail_on": "never", "bundle_id": new_bundle_id(str(scenario))}

    def predict(self, values: Mapping[str, Any], control: Mapping[str, Any]) -> dict[str, Any]:
        """Return the fingerprint inputs that a run with these extra vars will have.

        Those that are only known after a build are taken from the control. Raises UsageError.
        """
        request = self.check(values)
        document = planning.run_document(request, purpose="experiment", boot_id=None)
        hosts = [host.name for host in self.hosts] or control.get("hosts") or ["localhost"]
        predicted = fingerprint.inputs_of(RunRecord.of(document), request.driver, hosts)
        for name in ("image", "git_revision", "git_diff_sha256", "node_config_sha256"):
            predicted[name] = control.get(name)
        if request.code is not None:
            predicted |= request.code.inputs()
        elif request.checkout is not None:
            state = git_state(Path(request.checkout))
            predicted |= {"git_revision": state.revision, "git_diff_sha256": state.diff_sha256}
        return predicted

    def code(self, ref: str) -> Code:
        """Resolve a git ref and how to build it. Raises UsageError when that isn't possible."""
        code = codes.of(self.stack, self.runs_dir, ref)
        if code is None:
            raise UsageError("no git ref given")
        return code

    def build(self, ref: str) -> tuple[str, bytes]:
        """Build a git ref; return the file name for the build's output, and the output.

        Raises BuildError.
        """
        build = builds.build(self.code(ref), drivers.named(self.driver), self.say)
        return f"build-{build.code.commit[:12]}.txt", build.output

    def run_seconds(self, bundle_ids: list[str], duration: int) -> float:
        """Estimate how long a run takes, from the latest of these bundles or else its window."""
        for name in reversed(bundle_ids):
            manifest = read_object(self.runs_dir / name / "manifest.json") or {}
            began, ended = parse_time(name.partition("-")[0]), parse_time(manifest.get("created"))
            if began is not None and ended is not None:
                return ended - began + BETWEEN_SECONDS
        return duration + OVERHEAD


def window_of(bundle: Bundle) -> int:
    """Return the length of a run's window in seconds. Raises UsageError if it has none."""
    asked = (bundle.read_json("window.json") or {}).get("asked_seconds")
    if isinstance(asked, int | float) and asked >= 1:
        return round(asked)
    if bundle.window is None:
        raise UsageError(f"{bundle.bundle_id} has no measured window: record it again")
    return round(bundle.window[1] - bundle.window[0])

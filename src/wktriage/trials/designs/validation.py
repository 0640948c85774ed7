"""Validates an experiment before it runs, and rejects it if the result would be meaningless."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import (
    at,
    differing,
    fingerprint_of,
    incompatibilities,
    measured_mode,
)
from wktriage.case.registration import Registration, Variable, parse
from wktriage.case.results import Outcome
from wktriage.case.store import Case
from wktriage.core import commands
from wktriage.core.categories import ABSTAIN
from wktriage.core.durations import parse_rate
from wktriage.core.git import git_state
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis.advice.next_experiment import BASELINES
from wktriage.diagnosis.document import Verdict
from wktriage.request import code as codes
from wktriage.request import scenarios
from wktriage.run.baseline import earlier_runs
from wktriage.run.bench import Bench
from wktriage.trials import variables

DURABILITY = {
    "WK_CLUSTER_COMMIT_COORDINATOR_SYNC": "commits are no longer synced to disk",
    "WK_CLUSTER_REPLICATION_MODE": "the size of a quorum changes",
    "WK_CLUSTER_CHANNEL_BOOTSTRAP_DEFAULT_MIN_ISR": "fewer replicas must hold a message",
    "WK_CLUSTER_CHANNEL_REPLICA_N": "fewer replicas hold a message",
    "WK_CLUSTER_SLOT_REPLICA_N": "fewer replicas hold the metadata",
    "WK_CLUSTER_GROUP_REPLICA_N": "fewer replicas hold the metadata",
    "WK_CLUSTER_CONTROLLER_REPLICA_N": "fewer replicas hold the cluster's state",
}
"""Node settings that trade durability for speed, and what is lost."""
FILES_SHOWN = 5
STACK = (
    "driver",
    "hosts",
    "image",
    "git_revision",
    "git_diff_sha256",
    "node_config_sha256",
    "node_env",
)
"""Fingerprint inputs that an isolated run must share with the mixed one."""


@dataclass(frozen=True)
class Control:
    """The run that an experiment starts from, with its verdict and signals."""

    bundle: Bundle
    verdict: Verdict
    signals: SignalSet

    @property
    def fingerprint(self) -> Mapping[str, Any]:
        """The recorded inputs of the control run. Raises UsageError if they are missing."""
        return fingerprint_of(self.bundle)


def refusals(
    control: Control,
    registration: Registration,
    treatment: Mapping[str, Any],
    case: Case | None,
    bench: Bench,
    *,
    code_only: bool,
) -> dict[str, str]:
    """Return the reasons why an experiment must not run.

    The result maps the name of each violated rule to an error message. The rules are listed in
    docs/how-to/experiments.md. ``treatment`` contains the inputs that the runs with the change
    would have.

    Normally, the user must try workload and configuration changes before a code change. Pass
    ``code_only=True`` to skip that rule.
    """
    variable, verdict, then = registration.variable, control.verdict, control.fingerprint
    scenario = control.bundle.scenario
    found: dict[str, str | None] = {**incompatibilities(then, {"inputs": treatment})}
    if verdict["category"] == ABSTAIN:
        found["unclassified"] = (
            "The control could not be classified because its evidence is insufficient. Repeat "
            "the run, and use a run with a verdict as the control."
        )
    found["baseline"] = without_baseline(control.bundle)
    checkout = bench.stack.get("wukongim_checkout")
    found["inputs"] = other_inputs(then, variable, treatment, checkout)
    if (why := weakens_durability(variable)) and not registration.attribution_only:
        found["durability"] = (
            f"With {variable.knob} = {variable.after}, {why}, so a faster run would prove nothing. "
            "Don't change it, or add --attribution-only just to find out where time goes."
        )
    if not resets(variable) and not (code_only and variable.kind == "code"):
        found["workload_first"] = _simpler_first(verdict, registration, case)
        if verdict["next_experiment"].get("kind") == "isolate":
            found["isolate"] = _isolated_first(scenario, then, bench.runs_dir)
    result = parse(registration.expected, "expect").evaluate(control.signals)
    if result.tri is Tri.YES:
        found["satisfied"] = (
            f"The control already meets the expectation: {registration.expected}. "
            "Choose one that it does not meet."
        )
    elif result.tri is Tri.UNKNOWN:
        missing = ", ".join(result.undecided) or registration.expected
        found["satisfied"] = f"The control has no value for {missing}. Use a signal that it has."
    stop_if = registration.stop_if
    if stop_if and parse(stop_if, "stop_if").evaluate(control.signals).tri is Tri.YES:
        found["stop"] = f"The control already meets the stop condition: {stop_if}. Choose another."
    before, after = parse_rate(variable.before), parse_rate(variable.after)
    if variable.knob == "rate" and before is not None and after is not None and after <= before:
        found["same_prediction"] = (
            "A lower rate helps with almost any cause, so it proves nothing. Change the variable "
            "that your hypothesis is about."
        )
    return {name: why for name, why in found.items() if why}


def without_baseline(control: Bundle) -> str | None:
    """Return an error message if the control run was not preceded by a healthy baseline run.

    Returns None if the baseline was healthy, or if the run's scenario needs no baseline.
    """
    baseline = control.read_json("references/baseline.json") or {}
    if control.scenario in BASELINES or baseline.get("healthy") is True:
        return None
    return (
        "The control ran without a healthy baseline of its stack. Run smoke-default on this "
        "stack until it is healthy, then repeat the control run."
    )


def other_inputs(
    then: Mapping[str, Any], variable: Variable, treatment: Mapping[str, Any], checkout: str | None
) -> str | None:
    """Return an error message unless the tested variable is the only input that changes.

    ``then`` is the fingerprint of the control run, and ``treatment`` contains the inputs of the
    planned run. Returns None if the two runs differ in exactly the tested variable.
    """
    inputs = then["inputs"]
    paths = fingerprint.compare({"inputs": inputs}, {"inputs": treatment})
    unknown = [path for path in paths if at(inputs, path) is None and at(treatment, path) is None]
    if unknown:
        names = ", ".join(unknown)
        return (
            f"These inputs are unknown on both sides, so they may differ: {names}. Run the "
            "control again."
        )
    changed = differing(paths, inputs, treatment)
    if changed == [variable.fingerprint_input]:
        return None
    if not changed:
        return "Nothing would change. Change one variable."
    others = [path for path in changed if path != variable.fingerprint_input]
    back = f"Restore the control's {' and '.join(others)}"
    code = f": {other_code(then, treatment, checkout)}" if "code" in others else ""
    names = ", ".join(changed)
    return f"The treatment would differ in {names}, not in {variable.knob} alone. {back}{code}."


def other_code(then: Mapping[str, Any], now: Mapping[str, Any], checkout: str | None) -> str:
    """Return a hint that helps the user restore the code that the control run used.

    ``then`` is the fingerprint of the control run, and ``now`` contains the current inputs. If the
    revision differs, the hint is a ``git checkout`` command. Otherwise, the hint names the files or
    the image that changed.
    """
    inputs = then["inputs"]
    revision = commands.name(inputs.get("git_revision"), "REVISION")[:12]
    before = (then.get("derived") or {}).get("changed_files") or {}
    if inputs.get("git_revision") != now.get("git_revision"):
        return commands.line("git", "checkout", revision) + (
            f", with its changes of {_some(before)}" if before else ""
        )
    if inputs.get("git_diff_sha256") == now.get("git_diff_sha256"):
        return f"image {inputs.get('image')} instead of {now.get('image')}"
    changed = git_state(Path(checkout).expanduser()).changed if checkout else {}
    files = {name for name in {*before, *changed} if before.get(name) != changed.get(name)}
    undo = " (git stash -u)" if inputs.get("git_diff_sha256") == codes.CLEAN_DIFF else ""
    return f"{revision} is checked out, but its working tree differs in {_some(files)}{undo}"


def _some(files: Collection[str]) -> str:
    more = " and others" if len(files) > FILES_SHOWN else ""
    return (", ".join(sorted(files)[:FILES_SHOWN]) or "files that the control did not name") + more


def resets(variable: Variable) -> bool:
    """Return whether a change restores a node setting to its default value."""
    knob = variables.knob_of(variable.knob)
    default = None if knob is None else str(knob.default)
    # An environment variable is "true" where Python says "True".
    shipped = (None, default, default and default.lower())
    return (
        variable.kind == "config" and variable.after in shipped and variable.before not in shipped
    )


def weakens_durability(variable: Variable) -> str | None:
    """Describe how a setting change makes data less durable, or return None if it does not.

    An example result is "commits are no longer synced to disk".
    """
    why = DURABILITY.get(variable.fingerprint_input.removeprefix("node_env."))
    if why is None or resets(variable) or str(variable.after).lower() == "true":
        return None
    counts = str(variable.before), str(variable.after)
    if all(re.fullmatch(r"\d+", count) for count in counts) and int(counts[1]) >= int(counts[0]):
        return None
    return why


def _simpler_first(verdict: Verdict, registration: Registration, case: Case | None) -> str | None:
    """Refuse to change configuration or code before the verdict's simpler experiment is decided."""
    cause = verdict["hypothesis"]["id"]
    knob = variables.knob_of(str(verdict["next_experiment"]["knob"]))
    before = {"config": ("workload",), "code": ("workload", "config")}
    if knob is None or knob.kind not in before.get(registration.variable.kind, ()):
        return None
    tried = case.experiments if case is not None else ()
    decided = [
        each.registration.cause
        for each in tried
        if each.outcome in (Outcome.SUPPORTED, Outcome.REFUTED)
    ]
    if cause in (registration.cause, *decided):
        return None
    return (
        f"An experiment on {knob.name}, which the verdict proposes, could still explain the "
        "problem. Try that first (--proposal 1). Change the workload first, then the "
        "configuration, then the code."
    )


def _isolated_first(scenario: str, control: Mapping[str, Any], runs_dir: Path) -> str | None:
    """Refuse experiments on mixed traffic until each of its parts has run alone."""
    isolates = scenarios.load(scenario).isolates if scenario in scenarios.names() else ()
    waiting = [name for name in isolates if not _has_run(name, control, runs_dir)]
    if not waiting:
        return None
    return (
        f"{scenario} mixes several kinds of traffic, and one of them may be the cause. Run "
        f"{' and '.join(waiting)} first, on the same stack and in the same mode, without "
        "interruption."
    )


def _has_run(scenario: str, control: Mapping[str, Any], runs_dir: Path) -> bool:
    """Return whether a scenario has a result on the stack of the control, given by fingerprint."""

    def fits(manifest: Mapping[str, Any], prints: Mapping[str, Any]) -> bool:
        return (
            prints["inputs"]["scenario"] == scenario
            and all(prints["inputs"][name] == control["inputs"][name] for name in STACK)
            and measured_mode(prints) == measured_mode(control)
            and manifest.get("purpose") != "lab"
        )

    no_result = (ABSTAIN, "baseline_health")
    return any(run.category not in no_result for run in earlier_runs(runs_dir, fits))

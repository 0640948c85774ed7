"""Repeats an earlier run with its recorded settings, and compares the two results."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.paths import runs_dir, work_dir
from wktriage.diagnosis import verdict_files
from wktriage.importers.archive import opened
from wktriage.incidents.run_names import LATEST, run_path
from wktriage.request import code as codes
from wktriage.request import node_settings
from wktriage.request.load import P99
from wktriage.request.options import RECORDED, RunOptions
from wktriage.request.request import RequestBuilder
from wktriage.request.workload import KEYS
from wktriage.run import differences
from wktriage.run.bench import Bench, limits_of, window_of
from wktriage.run.bench import request_of as recorded
from wktriage.stack import drivers

_NOT_TAKEN = (codes.CODE, "counters", "quiet_window", "steps_up_to", "steps_confirm", P99)


class Options(RunOptions, frozen=True):
    """The options of the ``reproduce`` command. ``bundle`` names the run to repeat."""

    FIXED = RECORDED

    bundle: str = LATEST


def step(
    extra_vars: Mapping[str, Any], bench: Bench, last: Mapping[str, Any], *, dry: bool
) -> dict[str, Any]:
    """Return the Ansible task result for the next step of a reproduction.

    On the first call, ``last`` is empty and the result describes the run to start. After that run,
    call the function again with the first result as ``last``. The second call compares the new run
    with the original. Raises UsageError if the run cannot be repeated.
    """
    options = Options.read(extra_vars)
    bench = bench.with_options(options)
    # Looked up once: after the run, "latest" is another one.
    original = last.get("original") or str(run_path(options.bundle, bench.runs_dir))
    with opened(Path(original)) as directory:
        old = Bundle.open(directory)
        if not last:
            values = bench.named(request_of(old, bench))
            # Show only the names of the nodes' variables, since values may be secrets.
            chosen = {**values, "node_env": ", ".join(values.get("node_env", {})) or "none"}
            shown = ", ".join(f"{k}={v}" for k, v in chosen.items() if k not in bench.stack)
            say = [f"repeating {old.bundle_id}", shown]
            return {"changed": True, "run": values, "original": original, "say": say}
        if dry:
            return {"changed": True}
        new = bench.runs_dir / last["run"]["bundle_id"]
        compared = differences.compare(old, Bundle.open(new))
    file = verdict_files.target(new, None, bench.runs_dir) / "reproduction.json"
    private_files.write(file, msgspec.json.format(msgspec.json.encode(compared), indent=2))
    outcome, code, message = "agree", 0, "both runs have the same verdict and cause"
    if compared.refused:
        outcome, code, message = "not_compared", 4, "the runs can't be compared"
    elif not compared.agree:
        outcome, code, message = "differ", 3, "the runs differ in verdict or cause"
    return {
        "changed": True,
        "outcome": outcome,
        "say": [*differences.lines(compared), message],
        "ending": {"exit_code": code, "message": message},
    }


def request_of(old: Bundle, bench: Bench) -> dict[str, Any]:
    """Return the extra vars to repeat the run ``old`` on this stack.

    Raises UsageError if the bundle lacks a required value, or if it contains node settings that the
    user must confirm.
    """
    inputs = _inputs(old)
    revision = codes.built(inputs)
    available = codes.COMMAND in bench.stack
    if revision and codes.is_release(revision):
        available = drivers.named(bench.driver).runs_releases
    if revision and (codes.RELEASE in bench.stack or not available):
        # The revision can't or shouldn't be used, so run the stack's own code, which may differ.
        inputs["image"] = None
    values = bench.request(old, inputs, window_of(old))
    # The bundle may come from somebody else, so its values are checked like user input.
    bench.check(values)
    return values


def like(name: str, given: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Copy the load, success limits and node settings of the named run, as ``--like`` does.

    The extra vars in ``given`` override the copied values. The git revision is not copied, so that
    changed code can be tested under the same load.

    Returns:
        A tuple of the extra vars for the new run and a list of notes to show to the user.

    Raises:
        UsageError: The named run cannot be read, or ``given`` also selects a scenario.
    """
    if "scenario" in given:
        raise UsageError("--like and --scenario both choose the load. Use only one of them.")
    place = runs_dir(given["runs_dir"]) if given.get("runs_dir") else None
    with opened(run_path(name, place)) as directory:
        old = Bundle.open(directory)
        inputs = _inputs(old)
        inputs["workload"] = {**inputs["workload"], **{k: given[k] for k in KEYS if k in given}}
        values = {k: v for k, v in recorded(inputs).items() if k not in _NOT_TAKEN}
        limits = limits_of(old, values)
        if given.get("fault", values.get("fault")) != values.get("fault"):
            # The nodes and the length of one fault may not suit another.
            values = {k: v for k, v in values.items() if k not in ("fault_node", "fault_seconds")}
        with suppress(UsageError):  # it may have failed before its window
            values["duration"] = window_of(old)
    if (profiled := fingerprint.profiled(inputs.get("profiled"))) is not None:
        values["profile"] = profiled
    had = values.get("node_env")
    had = had if isinstance(had, Mapping) else {}
    own = RequestBuilder(given, work_dir(), benchmark_host=False).node_env()
    env = {k: v for k, v in had.items() if node_settings.is_known(k, v)} | own
    notes = [f"Using the load and node settings of {name}."]
    if copied := [f"{k}={v!a}" for k, v in limits.items() if k not in given]:
        notes.append(f"The limits of that run also apply: {', '.join(copied)}.")
    if left_out := [setting for setting in had if setting not in env]:
        notes.append(
            "These node settings of the bundle are not known to be safe, so they were ignored: "
            f"{ascii(left_out)[:400]}. Add the ones that you trust with --node-env."
        )
    env = {k: v for k, v in env.items() if v != node_settings.UNSET}
    return {**values, **limits, **given, "node_env": env}, notes


def _inputs(old: Bundle) -> dict[str, Any]:
    inputs = dict(fingerprint_of(old)["inputs"])
    workload = inputs.get("workload")
    if not isinstance(workload, Mapping) or all(workload.get(key) is None for key in KEYS):
        raise UsageError(
            "This run cannot be repeated, because its fingerprint.json does not say which "
            "workload ran. Record a new run with wktriage triage."
        )
    return inputs

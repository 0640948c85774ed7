"""Takes the steps of an experiment or search between the runs of a playbook."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle.archive import opened
from wktriage.bundle.bundle import Bundle
from wktriage.core import private_files
from wktriage.diagnosis import verdict_files
from wktriage.experiment import (
    bisect,
    case_view,
    compare,
    comparison,
    history,
    investigate,
    light_load,
    options,
    regress,
    reproduce,
    runner,
    verification,
)
from wktriage.experiment.bench import Bench, Due
from wktriage.experiment.case import Answer, Case, Run
from wktriage.experiment.options import Options
from wktriage.incidents.run_names import LATEST, run_path
from wktriage.plugin_support import exit_codes
from wktriage.run import baseline

LOOPS = {
    "investigate": investigate,
    "bisect": bisect,
    "regress": regress,
    "history": history,
    "verify": verification,
}
"""Each module has ``begin``, which returns the case, and ``step``: the next run or the answer."""

PROGRAMS = ("experiment", *LOOPS, "reproduce")
PURPOSES = {"case": "target", "experiment": "experiment"}


def take(
    program: str, extra_vars: Mapping[str, Any], bench: Bench, last: Mapping[str, Any], *, dry: bool
) -> dict[str, Any]:
    """Return the next run, or the outcome, as the result of a task.

    ``last`` is the result of the previous step, whose run has finished; empty for the first step.
    With ``dry``, only check the request and write nothing. Raises TriageError.
    """
    asked = options.read(program, extra_vars, bench.root)
    if program == "investigate" and asked.case is not None:
        earlier = Case.load(Path(asked.cases_dir), asked.case).document.request
        asked = asked.after(earlier.asked)
    bench = replace(bench, stack=asked.stack, node_env=asked.run.get("node_env"))
    if program == "reproduce":
        return _reproduce(asked, bench, last, dry=dry)
    if dry:
        if program != "experiment":
            LOOPS[program].begin(asked, bench, dry=True)
        elif asked.extend is None:
            runner.validated(asked, bench)
        return {"changed": True, "run": {}}
    number, say = 0, []
    case: Case | None
    if last:
        case = Case.load(Path(asked.cases_dir), last["case"])
        say += _record(case, last, bench)
        number = last["number"]
    elif program == "experiment":
        case, number = runner.register(asked, bench)
    else:
        case = LOOPS[program].begin(asked, bench)
        assert case is not None  # noqa: S101 (only None if dry)
    began = last.get("began") or time.time()
    if program == "experiment":
        due = runner.next_run(case, number, bench) or runner.conclude(case, number, bench).answer
    else:
        due = LOOPS[program].step(case, asked, bench, began + asked.seconds - time.time())
        case = Case.load(case.directory.parent, case.id)
        if program == "verify":
            case.save(verification=due if isinstance(due, Answer) else None)
        else:
            case.save(answer=due if isinstance(due, Answer) else None)
    page = case_view.write(case)
    if isinstance(due, Due):
        if due.part == "experiment" and due.number != last.get("number"):
            lines = case_view.experiment_lines(case, due.number)[1:]
            say += [f"case {case.id}, experiment {due.number}", *(t for _, t in lines)]
        return {
            "changed": True,
            "case": case.id,
            "began": began,
            "what": due.what,
            "number": due.number,
            "part": due.part,
            "purpose": PURPOSES.get(due.part, baseline.COMPARISON),
            "run": dict(due.runs[0]),
            "beside": dict(due.runs[1]) if due.runs[1:] else {},
            "hides_verdicts": True,
            "say": [*say, due.what],
        }
    if program == "experiment":
        lines = case_view.experiment_lines(case, number)
        control = case.experiments[number - 1].registration.control.open(bench.runs_dir).root
        case_view.link(case, control, bench.runs_dir)
    elif program == "verify":
        lines = [("fix", due.outcome.replace("_", " ")), *case_view.answer_lines(case, due)[1:]]
    else:
        lines = case_view.answer_lines(case)
    return {
        "changed": True,
        "run": {},
        "outcome": due.outcome,
        "outcome_lines": [list(line) for line in lines],
        "case_file": str(page),
        "hides_verdicts": True,
        "say": say,
        "ending": {"exit_code": exit_codes.of_answer(due.outcome), "message": due.why},
    }


def _record(case: Case, last: Mapping[str, Any], bench: Bench) -> list[str]:
    """Add the runs of the last step to their part of the case; return a line about each."""
    names = [values["bundle_id"] for values in (last["run"], last["beside"]) if values]
    runs: Sequence[Run] = [runner.finished(name, last["what"], bench) for name in names]
    match last["part"]:
        case "experiment":
            runs = runner.take(case, last["number"], runs, bench)
        case "comparison":
            comparison.take(case, last["number"], runs)
        case "place":
            light_load.take(case, runs[0], bench)
        case _:
            case.save(runs=(*case.document.runs, *runs))
    return [
        f"{run.bundle.bundle_id} "
        + (f"does not count and is repeated: {run.excluded}" if run.excluded else "is recorded")
        for run in runs
    ]


def _reproduce(
    asked: Options, bench: Bench, last: Mapping[str, Any], *, dry: bool
) -> dict[str, Any]:
    """Return the request to repeat a bundle's run; after that run, compare both."""
    # Looked up once: after the run, "latest" is another one.
    original = last.get("original") or str(run_path(asked.bundle or LATEST, bench.runs_dir))
    with opened(Path(original)) as directory:
        old = Bundle.open(directory)
        if not last:
            values = reproduce.request_of(old, bench)
            # Show only the names of the nodes' variables, since values may be secrets.
            chosen = {**values, "node_env": ", ".join(values.get("node_env", {})) or "none"}
            shown = ", ".join(f"{k}={v}" for k, v in chosen.items() if k not in bench.stack)
            say = [f"repeating {old.bundle_id}", shown]
            return {"changed": True, "run": values, "original": original, "say": say}
        if dry:
            return {"changed": True, "run": {}}
        new = bench.runs_dir / last["run"]["bundle_id"]
        compared = compare.compare(old, Bundle.open(new))
    file = verdict_files.target(new, None, bench.runs_dir) / "reproduction.json"
    private_files.write(file, msgspec.json.format(msgspec.json.encode(compared), indent=2))
    outcome, message = "agree", "both runs have the same verdict and cause"
    if compared.refused:
        outcome, message = "not_compared", "the runs can't be compared"
    elif not compared.agree:
        outcome, message = "differ", "the runs differ in verdict or cause"
    return {
        "changed": True,
        "run": {},
        "outcome": outcome,
        "say": [*compare.lines(compared), message],
        "ending": {"exit_code": exit_codes.of_answer(outcome), "message": message},
    }

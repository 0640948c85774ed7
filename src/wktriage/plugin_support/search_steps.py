"""Advances a search, such as ``bisect``, by recording the finished runs and planning the next."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

import msgspec

from wktriage import searches
from wktriage.case.document import Answer, Trial
from wktriage.case.store import Case
from wktriage.plugin_support.exit_codes import INCONCLUSIVE
from wktriage.report.cases import case_page
from wktriage.run.bench import Bench
from wktriage.run.verdicts import open_cached
from wktriage.stack import drivers
from wktriage.trials import engine, validity
from wktriage.trials.search import Search


def take(
    name: str, extra_vars: Mapping[str, Any], bench: Bench, last: Mapping[str, Any], *, dry: bool
) -> dict[str, Any]:
    """Advance a search, such as ``bisect``, by one step.

    Args:
        name: The name of the search.
        extra_vars: The user's options.
        bench: The driver and the hosts on which the search runs.
        last: The result of the previous call, or an empty dict for the first call. The runs that
            the previous call requested must have finished.
        dry: Whether to only validate the options, without writing anything.

    Returns:
        An Ansible task result that contains either the next runs to perform or the final answer.

    Raises:
        TriageError: The options are invalid, or the search cannot continue.
    """
    kind, began = searches.named(name), last.get("began") or time.time()
    trial = msgspec.json.decode(str(last["trial"]), type=Trial) if last else None
    search = kind(kind.OPTIONS.read(extra_vars), bench, trial, time.time() - began)
    case = Case.load(search.options.cases, last["case"]) if last else search.begin(dry=dry)
    if dry or case is None:
        return {"changed": True, "run": {}}
    if drivers.named(bench.driver).replays and not case.document.replayed:
        case.save(replayed=True)
    with case.guarded():
        return _step(search, case, last, began)


def _step(search: Search[Any], case: Case, last: Mapping[str, Any], began: float) -> dict[str, Any]:
    trial, say, stop = search.last, [], None
    if trial is not None:
        names = [values["bundle_id"] for values in (last["run"], last["beside"]) if values]
        roots = [search.bench.runs_dir / bundle_id for bundle_id in names]
        trial = engine.record(case, trial, [*map(open_cached, roots)], search.bench)
        again = f"is invalid and will be repeated: {trial.excluded}"
        say = [f"{each} {again if trial.excluded else 'is recorded'}" for each in names]
        stop = engine.too_disturbed(case, trial)
    found = stop or search.step(case)
    case = Case.load(case.directory.parent, case.id)
    if isinstance(found, Answer):
        supporting = search.supporting(case, found) if search.exit_code(found) == 0 else ()
        found = validity.checked(found, supporting, case.document.trials)
    search.keep(case, found if isinstance(found, Answer) else None)
    page = case_page.write(case)
    result = {"changed": True, "run": {}, "hides_verdicts": True, "say": say}
    if isinstance(found, Answer):
        code = INCONCLUSIVE if (known := search.exit_code(found)) is None else known
        answer = {"case": case.id, "page": str(page), "replay": case.document.replayed}
        answer |= msgspec.to_builtins(found)
        answer |= msgspec.to_builtins(search.figures(case))
        return result | {
            "outcome": found.outcome,
            "outcome_lines": [list(line) for line in search.lines(case, found)],
            "case_file": str(page),
            "ending": {"exit_code": code, "message": found.why, "answer": answer},
        }
    introduction = found.introduction if trial is None or trial.series != found.series else ()
    trial, runs, progress = engine.schedule(case, found, search.bench)
    return result | {
        "case": case.id,
        "began": began,
        "trial": msgspec.json.encode(trial).decode(),
        "purpose": found.purpose,
        "reported": found.reported,
        "run": runs[0],
        "beside": runs[1] if runs[1:] else {},
        "say": [*say, *found.news, *introduction, progress],
    }

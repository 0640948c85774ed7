"""Describes the recommended actions for verdict.json, using the templates in advice.yml."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import msgspec

from wktriage.core.categories import SERVERS
from wktriage.diagnosis.advice.eligibility import names_failing_part
from wktriage.diagnosis.advice.hard_stops import Stop
from wktriage.diagnosis.advice.next_experiment import ProposedStep
from wktriage.diagnosis.document import (
    CodeLocation,
    Eligibility,
    FixCondition,
    HardStop,
    Hypothesis,
    NextExperiment,
)
from wktriage.diagnosis.signals.window import NO_TWIN
from wktriage.request import knobs
from wktriage.verdict.wording.sentences import SentenceContext
from wktriage.verdict.wording.templates import say

_OF_ISOLATION = ("variable", "from", "to", "expected_result", "stop_condition")
_LATER = ("experiments", "regression_test", "semantics", "verification")
"""The conditions for changing code that only a case can meet."""


def hard_stop(stop: Stop) -> HardStop:
    """Convert a hard stop to an entry for the ``hard_stops`` list in verdict.json.

    A hard stop reports a basic problem that the user must fix first, such as a failed baseline.
    """
    text = say(stop.name, no_clean_run=stop.needs_clean_run and NO_TWIN)
    return {"id": stop.name, "text": text, "citations": [c.as_dict() for c in stop.citations]}


def eligibility(
    category: str,
    component: str,
    confidence: float,
    nodes: Sequence[str],
    code: CodeLocation | None = None,
    *,
    by_environment: bool = False,
) -> Eligibility:
    """Build the ``fix_eligibility`` section of verdict.json.

    The section lists the conditions that must be met before a code change is justified. Most
    conditions need experiments or tests, so a single run is never eligible on its own.

    ``code`` is the source location that the verdict blames, if any. Set ``by_environment`` if that
    code merely reports an external problem, such as a full disk.
    """
    named = names_failing_part(category, component, confidence, in_code=code is not None)
    facts = {"component": component, "nodes": nodes, "code": code, "servers": category in SERVERS}
    part = say("failing_part", named=named, category=category, confidence=confidence, **facts)
    conditions = [FixCondition(id="named_failure_mode", met="yes" if named else "no", text=part)]
    conditions += [FixCondition(id=name, met="unknown", text=say(f"no_{name}")) for name in _LATER]
    unmet = conditions[1 if named else 0]
    crashed = code is not None and code["kind"] == "panic"
    return {
        "eligible": False,
        "code_change_needed": "no",
        "reason": say("crash", by_environment=by_environment) if crashed else unmet["text"],
        "first_unmet": unmet["id"],
        "conditions": conditions,
        "required_regression_test": say("regression_test", **facts),
    }


def next_step(step: ProposedStep, context: SentenceContext) -> tuple[Hypothesis, NextExperiment]:
    """Build the ``hypothesis`` and ``next_experiment`` sections of verdict.json.

    The text comes from the templates of the step's hypothesis. ``context`` supplies the values for
    those templates.
    """
    entry, setting, change = knobs.hypotheses()[step.hypothesis], step.setting, step.change
    words = {"setting": setting.name, "value": setting.value}
    words["shipped"] = setting.shipped or "not known"
    fill = replace(context, words={**context.words, **words}).text
    variable = fill(change.variable) if change.kind == "state" else change.variable
    action = getattr(entry.experiment, "person", None) or getattr(entry.experiment, "action", None)
    experiment = {
        "kind": change.kind,
        "variable": variable,
        "from": change.before,
        "to": change.after,
        "command": change.command,
        "expected_result": fill(entry.expected_result),
        "stop_condition": fill(entry.stop_condition),
        "action": action and fill(action),
        "falsified_if": step.expect and f"not ({step.expect})",
        **{key: getattr(step, key) for key in ("by", "check", "experiment", "knob", "expect")},
    }
    if step.isolated_run:
        experiment |= {key: say(f"isolate_{key}", run=step.run) for key in _OF_ISOLATION}
        experiment |= {"kind": "isolate", "command": step.isolated_run, "action": None}
    hypothesis: Hypothesis = {
        "id": step.hypothesis,
        "statement": fill(entry.statement),
        "falsification_test": fill(entry.falsification_test),
        "variable": variable,
    }
    return hypothesis, msgspec.convert(experiment, NextExperiment)

"""Validates the variable that an experiment changes, and applies the change to a run's inputs."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from wktriage.case.registration import Setting, Variable
from wktriage.core.durations import parse_duration, parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.redaction import HIDDEN, redact_text
from wktriage.request import code as codes
from wktriage.request import knobs
from wktriage.request.request import NODE_ENV, whole_number
from wktriage.run.bench import CONNECT_RATE, START_AT_ONCE, scenario_of

_SHIPPED = frozenset({"", "not set", "shipped", "default", "none", "unset"})
"""Values that remove a node setting, so that its default applies."""


def variable_of(name: str, value: Any, inputs: Mapping[str, Any]) -> Variable:
    """Return a ``Variable`` that holds the old and the new value of an experiment's setting.

    Args:
        name: The name of a knob, or of an environment variable of the nodes.
        value: The new value. For the knob "code", the value is a commit hash.
        inputs: The recorded inputs of the control run, which provide the old value.

    Raises:
        UsageError: The name is unknown, or the new value is invalid or equal to the old value.
    """
    knob = knob_of(name)
    text = str(value).strip()
    after: Setting = text
    if knob is None and name == CONNECT_RATE:
        after = whole_number(name, text, 1, 100_000)
        variable = Variable(name, "stack", name, inputs.get(name), after)
    elif name == START_AT_ONCE:
        if text.lower() not in ("true", "false"):
            raise UsageError(f"{name}={text} is invalid. It must be true or false.")
        # A fingerprint has this input only if it is set.
        variable = Variable(name, "stack", name, inputs.get(name), text.lower() == "true" or None)
    elif (knob is not None and knob.kind == "config") or (
        knob is None and NODE_ENV.match(name) and not name.startswith(("WK_SIM_", "WK_BENCH_"))
    ):
        env = knob.env if knob is not None else name
        if text.lower() in _SHIPPED:
            after = None
        elif knob is not None:
            after = _checked(knob, text)
        elif HIDDEN in redact_text(f"{env}={text}"):
            raise UsageError(
                f"The value of {env} contains a secret, which would be visible in the case. "
                "Choose another value or variable."
            )
        before = (inputs.get("node_env") or {}).get(env)
        variable = Variable(knob.name if knob else name, "config", f"node_env.{env}", before, after)
    elif knob is None:
        raise UsageError(
            f"unknown variable {name!r}: must be a knob or a node setting (WK_…, GOMEMLIMIT, …)"
            f"{did_you_mean(name, [*knobs.load(), CONNECT_RATE, START_AT_ONCE])}"
        )
    elif knob.kind == "code":
        variable = Variable(knob.name, "code", "code", codes.built(inputs), text)
    else:
        checked = _checked(knob, text)
        after = int(checked) if knob.type == "integer" else checked
        before = (inputs.get("workload") or {}).get(knob.name)
        variable = Variable(knob.name, "workload", f"workload.{knob.name}", before, after)
    if variable.before == variable.after:
        raise UsageError(f"{variable}: the control has that value already; choose another one")
    return variable


def knob_of(name: str) -> knobs.Knob | None:
    """Look up a knob by its name or its environment variable. Return None if it is unknown."""
    known = knobs.load()
    return known.get(name) or next((knob for knob in known.values() if knob.env == name), None)


def applied(inputs: Mapping[str, Any], variable: Variable) -> dict[str, Any]:
    """Return a copy of a run's inputs in which the variable is set to its new value."""
    changed: dict[str, Any] = copy.deepcopy(dict(inputs))
    if variable.kind == "code":
        return changed | codes.inputs_for_commit(changed, str(variable.after))
    *parents, name = variable.fingerprint_input.split(".")
    section = changed
    for parent in parents:
        section[parent] = section = dict(section.get(parent) or {})
    section[name] = str(variable.after) if variable.kind == "config" else variable.after
    if variable.after is None:
        del section[name]
    changed["scenario"] = scenario_of(changed)
    return changed


def _checked(knob: knobs.Knob, text: str) -> str:
    if knob.type == "boolean":
        return text.lower()
    allowed = [str(value) for value in knob.allowed]
    if allowed and text not in allowed:
        raise UsageError(f"{knob.name}={text} is invalid. It must be one of {', '.join(allowed)}.")
    low, high = knob.minimum, knob.maximum
    if knob.type == "integer":
        return str(whole_number(knob.name, text, int(low or 0), int(high or 2**31)))
    if knob.type in ("rate", "duration"):
        number = parse_rate(text) if knob.type == "rate" else parse_duration(text)
        if number is None or number < (low or 0) or (high is not None and number > high):
            example = "0.25/s" if knob.type == "rate" else "500us, 1ms or 10s"
            limits = f", from {low or 0:g}" + (f" to {high:g}" if high is not None else "")
            raise UsageError(
                f"{knob.name}={text} is invalid. It must be a {knob.type} such as {example}{limits}"
            )
    return text

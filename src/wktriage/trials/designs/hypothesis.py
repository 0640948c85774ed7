"""Defines an experiment from the user's options, or from the proposal in a verdict.

The definition is called a registration. It fixes the change and the expected result before any run
starts.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from typing import Annotated, Any

from msgspec import Meta

from wktriage.case.registration import (
    DISTURBED,
    REPEATS,
    BundleRef,
    MinEffect,
    Registration,
    Variable,
    exclusion_rule,
    parse,
)
from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.core.times import utc_now
from wktriage.diagnosis.advice.next_experiment import SHIPPED
from wktriage.diagnosis.document import Hypothesis, NextExperiment
from wktriage.request import code as codes
from wktriage.request.options import RECORDED, described
from wktriage.request.verification import recorded_options
from wktriage.run.bench import START_AT_ONCE, Bench, window_of
from wktriage.trials import duet, search, variables
from wktriage.trials.designs.validation import Control

MIN_EFFECT = "10%"
OWN = "--variable … --value … --expect … --min-effect …"


Seed = Annotated[
    Annotated[int, Meta(ge=0, lt=2**62)] | None, described("Seed for the order of runs.")
]


class Options(search.ComparisonOptions, frozen=True):
    """The options that define an experiment. See docs/how-to/experiments.md for details."""

    FIXED = RECORDED - {"duration"}

    control: Annotated[str | None, described("The run to start from.")] = None
    proposal: Annotated[
        Annotated[int, Meta(ge=1, le=1)] | None,
        described("Use 1 to run the experiment that the control run's verdict proposes."),
    ] = None
    variable: Annotated[str | None, described("The knob or WK_ setting to change.")] = None
    value: Annotated[
        str, described("The variable's new value. An empty value removes the setting.")
    ] = ""
    expect: Annotated[
        str | None, described("A condition that a good run meets, such as 'send_errors == 0'.")
    ] = None
    min_effect: Annotated[str, described("The smallest effect that matters.")] = MIN_EFFECT
    falsified_if: Annotated[str | None, described("A condition that refutes the hypothesis.")] = (
        None
    )
    stop_if: Annotated[str | None, described("A condition that stops the experiment early.")] = None
    statement: Annotated[str | None, described("The hypothesis in your words.")] = None
    question: Annotated[str | None, described("The question of the case in your words.")] = None
    cause: Annotated[str | None, described("The name of the cause that is tested.")] = None
    seed: Seed = None
    extend: Annotated[str | None, described("An inconclusive case to add runs to.")] = None
    attribution_only: Annotated[bool, described("Allow a change that weakens durability.")] = False
    code_only: Annotated[bool, described("Change code without trying configuration first.")] = False


def registration_of(options: Options, bench: Bench, control: Control) -> Registration:
    """Create the definition of an experiment from the user's options.

    The definition includes the variable to change, the expected result and the number of runs.

    Raises UsageError if the options are invalid, or if they select a proposed experiment that
    requires a manual step.
    """
    verdict, inputs = control.verdict, control.fingerprint["inputs"]
    proposal = verdict["next_experiment"]
    blamed = verdict["hypothesis"]
    expected = options.expect
    if options.proposal is not None:
        variable = _proposed(proposal, inputs)
        expected = expected or str(proposal["expect"])
    elif options.variable is None or expected is None:
        raise UsageError(
            f"Define an experiment with {OWN}, or add --proposal 1 to run the experiment that the "
            "verdict proposes."
        )
    else:
        value = options.value
        if options.variable == codes.CODE:
            value = _commit(bench, value, inputs)
        variable = variables.variable_of(options.variable, value, inputs)
    falsified_if = options.falsified_if or f"not ({expected})"
    conditions = {"expected": expected, "falsified_if": falsified_if, "stop_if": options.stop_if}
    for name, text in conditions.items():
        if text is not None:
            parse(text, name)
    cause = _cause(variable, blamed, proposal)
    statement = blamed.get("statement") if cause == blamed.get("id") else None
    scenario = verdict["scenario"]["name"]
    category = verdict["category"].replace("_", " ")
    if variable.knob == START_AT_ONCE and options.schedule == "together":
        raise UsageError(
            "start_at_once cannot be tested in parallel runs, because both loads would wait for "
            "settled leaders. Remove --schedule."
        )
    fault = recorded_options(inputs).get("fault")
    together = duet.possible(options.schedule, bench, str(inputs.get("mode")), fault) and (
        options.schedule == "together"
        or duet.fits_in_parallel(control.signals, str(verdict["component"]), variable)
    )
    return Registration(
        question=options.question or f"Why was {scenario} classified as {category}?",
        statement=options.statement or statement or f"{variable.knob} causes it.",
        cause=options.cause or cause,
        control=BundleRef.from_bundle(control.bundle),
        variable=variable,
        expected=expected,
        falsified_if=falsified_if,
        stop_if=options.stop_if,
        min_effect=MinEffect.parse(options.min_effect),
        registered_at=utc_now(),
        seed=secrets.randbits(62) if options.seed is None else options.seed,
        duration=options.duration or window_of(control.bundle),
        repeats=options.repeats or REPEATS,
        # Side by side, other programs disturb both alike.
        disturbed_if=DISTURBED
        if together
        else exclusion_rule(control.signals.number("foreign_cpu_of_host"), options.foreign_load),
        together=together,
        stops=tuple(stop["id"] for stop in verdict["hard_stops"]),
        attribution_only=options.attribution_only,
    )


def _proposed(proposal: NextExperiment, inputs: Mapping[str, Any]) -> Variable:
    name, expect = proposal.get("knob"), proposal.get("expect")
    if isinstance(name, str) and isinstance(expect, str):
        return variables.variable_of(name, proposal.get("to"), inputs)
    if proposal.get("kind", "none") == "none":
        raise UsageError(f"the verdict proposes no experiment; define your own with {OWN}")
    by_hand = proposal.get("action") or f"set {proposal.get('variable')} to {proposal.get('to')}."
    then = f" Then run: {proposal['command']}." if proposal.get("command") else ""
    raise UsageError(
        f"the verdict proposes a step that only you can take: {by_hand}{then} "
        f"To run an experiment of your own, add {OWN}"
    )


def _cause(variable: Variable, blamed: Hypothesis, proposal: NextExperiment) -> str:
    """Return the id of the hypothesis that this variable tests, or else the knob's name."""
    names = (variable.knob, variable.fingerprint_input.removeprefix("node_env."))
    away = blamed.get("id") == SHIPPED and variable.after is not None
    if blamed.get("id") and proposal.get("knob") in names and not away:
        return str(blamed["id"])
    return variable.knob


def _commit(bench: Bench, ref: str, inputs: Mapping[str, Any]) -> str:
    """Return the commit of a ref. Raises UsageError if the control was built in another way."""
    code = bench.code(ref)
    before = codes.built(inputs)
    if before is not None and codes.inputs_for_commit(inputs, code.commit)["image"] == code.image:
        return code.commit
    why = "was not built from a git ref" if before is None else "was built in another way"
    ref = commands.name(before or inputs.get("git_revision"), "REF")
    raise UsageError(
        f"refused: The control {why}, so the builds would differ in more than their code. Repeat "
        f"the control run with {commands.options(code=ref)} --stack-build-command '…' added to its "
        "command. Then use the new run as the control."
    )

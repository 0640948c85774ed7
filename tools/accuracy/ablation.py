"""Disables each signal, cause, rule and threshold in turn, and counts the verdicts that change.

    python -m tools.accuracy.ablation              # the recordings in incidents/
    python -m tools.accuracy.ablation BUNDLE...    # these bundles, archives or standalone files

The tool removes a rule or a cause from its list. It sets a threshold or a numeric constant to an
extreme value in each direction. It makes a signal unknown to the decision, after the detectors and
the other signals have read it. An item is no longer tried after it changed three verdicts.

docs/measurements/ablation.md explains when to keep an item that changes no verdict.
"""

from __future__ import annotations

import ast
import inspect
import math
from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from types import ModuleType
from unittest import mock

import click

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import health
from wktriage.core.budget import Budget
from wktriage.core.errors import UsageError
from wktriage.core.model import SignalSet, Tri
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.diagnosis import detectors, signals
from wktriage.diagnosis.advice import inputs
from wktriage.diagnosis.decision import (
    breakdown,
    causes,
    checks,
    confidence,
    drilldown,
    rules,
    symptom,
)
from wktriage.diagnosis.decision.causes import Cause, State
from wktriage.diagnosis.decision.result import Decision
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.findings.ranking import ranked
from wktriage.diagnosis.predicates import Predicate
from wktriage.diagnosis.reading import Reading, decide, read
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.importers.archive import open_input
from wktriage.incidents import library

NAMED = 3
"""Most recordings that are looked for, and named, for each row."""


def outcome(decision: Decision) -> object:
    """Return what must not change: category, cause, nodes, confidence and the findings' order."""
    diagnosis = decision.diagnosis
    lines = [f and (f.kind, f.frame) for f in (diagnosis.code, *decision.worth_fixing)]
    cause = diagnosis.cause and diagnosis.cause.element, diagnosis.stage
    return diagnosis.category, cause, decision.nodes, decision.confidence, lines


Variants = Iterator[tuple[str, Callable[[], Decision]]]
"""What is switched off, each with a function that analyzes the recording without it."""


def changes(reading: Reading, settled: Container[str] = ()) -> dict[str, bool]:
    """Return for each rule and threshold whether the verdict is another one without it."""
    usual, changed = outcome(reading.decision), defaultdict[str, bool](bool)
    with (
        _cached(Metrics, "histogram"),
        _cached(Metrics, "cite_histogram"),
        _cached(health, "read"),
        _cached(checks, "_contradiction"),
    ):
        for switch in (_without_rules, _without_causes, _without_signals, _without_numbers):
            for name, analyze in switch(reading):
                if name not in settled and not changed[name]:
                    changed[name] = _outcome_of(analyze) != usual
    return changed


def _cached(owner: object, name: str) -> AbstractContextManager[object]:
    """Cache a slow function that uses no ablated item. Its first argument is the evidence."""
    function, results = getattr(owner, name), {}

    def cached(evidence: object, *args: object, **options: object) -> object:
        key = repr((args, options))
        if key not in results:
            results[key] = function(evidence, *args, **options)
        return results[key]

    return mock.patch.object(owner, name, cached)


def _outcome_of(analyze: Callable[[], Decision]) -> object:
    try:
        return outcome(analyze())
    except (LookupError, StopIteration, ArithmeticError, ValueError):
        return "there is no verdict"


def _decided(reading: Reading, states: Sequence[State]) -> Decision:
    """Decide about a recording again, with these results of its causes."""
    observed = replace(reading.decision.observed, states=states)
    return decide(reading.decision.bundle, observed, reading.paths)


def _without_rules(reading: Reading) -> Variants:
    for listed in ("EXCLUSIONS", "RULES"):
        every = getattr(rules, listed)
        for rule in every:
            with mock.patch.object(rules, listed, [each for each in every if each is not rule]):
                yield (
                    f"rule {rule.__name__}",
                    partial(_decided, reading, reading.decision.observed.states),
                )


def _without_signals(reading: Reading) -> Variants:
    observed = reading.decision.observed
    usual, findings = observed.signals, [*observed.changes, *observed.findings]
    with mock.patch.object(usual, "require") as require:
        _read_again(reading, usual, findings, set())
    read_by_code = {call.args[0] for call in require.call_args_list}

    def without(name: str) -> Decision:
        index = {key: signal for key, signal in usual._index.items() if key[0] != name}
        measured = replace(usual, _index=index, _by_node={**usual._by_node, name: {}})
        using = (state for state in observed.states if name in _signals_of(state.element))
        if name in read_by_code or any(_may_hold(state, measured) for state in using):
            return _read_again(reading, measured, findings, {name})
        return reading.decision

    for name in signals.catalogue():
        yield f"signal {name}", partial(without, name)


def _may_hold(state: State, measured: SignalSet) -> bool:
    """Return whether a cause holds with the usual signals or with these, so that it can matter."""
    return Tri.YES in (state.tri, state.cause.state(measured).tri)


@cache
def _signals_of(element: str) -> frozenset[str]:
    cause = causes.load()[element]
    return frozenset(name for tree in (cause.when, *cause.nodes) for name in tree.signals())


def _without_numbers(reading: Reading) -> Variants:
    deciding = (checks, symptom, breakdown, drilldown, confidence)
    for module in (*deciding, *detectors.DETECTORS, *signals.AREAS):
        for name, number in _numbers(module).items():
            for value in (0, 10**9):
                with mock.patch.object(module, name, type(number)(value)):
                    label = f"number {module.__name__.partition('diagnosis.')[2]}.{name}"
                    yield label, partial(_again, reading, module)


@cache
def _numbers(module: ModuleType) -> dict[str, float]:
    """Return the numbers that a module defines itself."""
    statements = ast.parse(inspect.getsource(module)).body
    targets = (t for s in statements if isinstance(s, ast.Assign) for t in ast.walk(s.targets[0]))
    values = {t.id: getattr(module, t.id) for t in targets if isinstance(t, ast.Name)}
    return {name: value for name, value in values.items() if type(value) in (int, float)}


def _again(reading: Reading, module: ModuleType) -> Decision:
    """Analyze a recording again, but only repeat the step of this module and the decision."""
    bundle, observed = reading.decision.bundle, reading.decision.observed
    if module in signals.AREAS:
        return _with_signals(reading, _measured_again(bundle))
    findings = [*observed.changes, *observed.findings]
    if module in detectors.DETECTORS:
        with mock.patch.object(detectors, "DETECTORS", [module]):
            own = detectors.find(bundle, observed.signals, reading.compared, reading.paths)
        others = (f for f in findings if type(f.facts[0]).__module__ != module.__name__)
        findings = ranked([*own, *others])
    return _read_again(reading, observed.signals, findings, set())


def _with_signals(reading: Reading, measured: SignalSet) -> Decision:
    """Decide again with other signals, unless they are equal to the usual ones."""
    observed = reading.decision.observed
    pairs = ((signal, observed.signals.get(signal.name, signal.node)) for signal in measured)
    changed = {new.name for new, old in pairs if new is not old and new != old}
    if not changed:
        return reading.decision
    return _read_again(reading, measured, [*observed.changes, *observed.findings], changed)


def _read_again(
    reading: Reading, measured: SignalSet, findings: Sequence[Finding], changed: set[str]
) -> Decision:
    """Decide with these signals and findings. Only causes with a changed signal are evaluated."""
    usual = {state.element: state for state in reading.decision.observed.states}
    evaluate = Cause.state

    def state(cause: Cause, signal_set: SignalSet) -> State:
        used = _signals_of(cause.entry.element)
        if cause.entry.element in usual and changed.isdisjoint(used):
            return usual[cause.entry.element]
        return evaluate(cause, signal_set)

    with (
        mock.patch.object(signals, "compute", _always(measured)),
        mock.patch.object(detectors, "find", _always(findings)),
        mock.patch.object(comparison, "with_references", _always((None, None))),
        mock.patch.object(summary, "paths_with_reference", _always(reading.paths)),
        mock.patch(f"{read.__module__}.advise", _always(reading.advice)),
        mock.patch.object(inputs, "read_inputs", _always(reading.run)),
        mock.patch.object(Cause, "state", state),
    ):
        return read(reading.decision.bundle).decision


def _always(result: object) -> Callable[..., object]:
    """Return a stub, which is much faster to create than a mock."""
    return lambda *_, **__: result


def _measured_again(bundle: Bundle) -> SignalSet:
    """Compute the signals from the parsed files, without what signals have cached."""
    parsed, derived = bundle.once, {}

    def once(what: str, compute: Callable[[], object]) -> object:
        if what in ("metrics", "logs") or signals.__name__ not in compute.__module__:
            return parsed(what, compute)
        if what not in derived:
            derived[what] = compute()
        return derived[what]

    with mock.patch.object(bundle, "once", once):
        return signals.compute(bundle)


def _without_causes(reading: Reading) -> Variants:
    def changed(position: int, when: Predicate) -> Decision:
        states = list(reading.decision.observed.states)
        state = states[position]
        states[position] = other = replace(state.cause, when=when).state(
            reading.decision.observed.signals
        )
        same = (other.tri, other.nodes) == (state.tri, state.nodes)
        return reading.decision if same else _decided(reading, states)

    for position, state in enumerate(reading.decision.observed.states):
        others = [each for each in reading.decision.observed.states if each is not state]
        yield f"cause {state.element}", partial(_decided, reading, others)
        for label, when in _moved(state.cause.when):
            yield f"threshold {state.element}: {label}", partial(changed, position, when)


def _moved(tree: Predicate) -> Iterator[tuple[str, Predicate]]:
    """Yield each comparison with a threshold twice, with the whole condition without it."""
    if tree.op[0] in "<>" and tree.other is None:
        for value in (-math.inf, math.inf):
            yield f"{tree.name} {tree.op} {tree.value}", replace(tree, value=value)
    for position, child in enumerate(tree.children):
        for label, other in _moved(child):
            children = (*tree.children[:position], other, *tree.children[position + 1 :])
            yield label, replace(tree, children=children)


@click.command(help=__doc__)
@click.argument("paths", nargs=-1, type=click.Path(exists=True, path_type=Path))
def main(paths: tuple[Path, ...]) -> None:
    """Print a row for each rule and threshold."""
    incidents = () if paths else library.list_incidents(PROJECT / "incidents")
    decided: dict[str, list[str]] = defaultdict(list)
    for path in paths or (library.unpacked(each, cache_dir() / "incidents") for each in incidents):
        try:
            with open_input([path]) as folder:
                reading = read(Bundle.open(folder, Budget(seconds=math.inf)))
                settled = {name for name, shown in decided.items() if len(shown) >= NAMED}
                for name, changed in changes(reading, settled).items():
                    decided[name] += [path.name] * changed
        except UsageError as error:
            print(f"{path} is left out: {error}")
    for name, recordings in decided.items():
        print(f"{name}: {' '.join(recordings) or 'NONE'}")
    print(f"{sum(not each for each in decided.values())} of {len(decided)} change no verdict.")


if __name__ == "__main__":
    main()

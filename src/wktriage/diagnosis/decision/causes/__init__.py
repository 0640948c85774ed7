"""Loads the definitions of known causes, such as a full disk, and detects them in a run.

The definitions are in the YAML files in this directory. The files are processed in the order given
by :data:`KINDS`, and each file is processed from top to bottom.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from wkload.steps import OFFER_MET_SHARE
from wktriage.core.categories import CategoryName, ComponentName
from wktriage.core.declarations import Declared, Purpose, shown
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.suggestions import require_known
from wktriage.core.yaml_files import load_typed
from wktriage.diagnosis import predicates, signals, typed_predicates
from wktriage.diagnosis.decision.breakdown import StageName
from wktriage.diagnosis.decision.symptom import ANY, SymptomKind
from wktriage.diagnosis.predicates import Predicate, PredicateResult
from wktriage.diagnosis.signals.verification import has_history
from wktriage.request import knobs, scenarios

DIRECTORY = Path(__file__).parent

KINDS = ("run", "anomaly", "recovery", "client", "event", "limit", "link", "start", "wait")
"""The order in which causes are checked. Invalid runs come first, then the verifying client's
results. Simulator limits follow, so that servers are not blamed for a client bottleneck. Recorded
events come before conclusions from measurements, and causes of slow stages come last."""


class Clause(Declared, frozen=True):
    """An optional sentence in the description of a cause.

    The text in the ``say`` key is shown only when the condition in the ``if`` key is true.
    """

    if_: str = msgspec.field(name="if")
    say: Purpose = ""


class Everywhere(Declared, frozen=True):
    """The category and component to report when a cause is detected on every node.

    In that situation, no single node is at fault, so the cause's usual classification would be
    misleading. The category is replaced only if the symptom is "capacity".
    """

    category: CategoryName
    component: ComponentName


class CauseEntry(Declared, frozen=True):
    """The YAML definition of a known cause of problems, such as a full disk.

    Attributes:
        element: The name of the cause.
        when: The condition that detects the cause, such as ``send_errors > 0``.
        node: Whether the condition is evaluated for each node instead of for the whole run.
        nodes: Additional conditions that identify the faulty nodes after the cause was detected for
            the whole run. The first condition that matches any node is used.
        category: The verdict category to report for each kind of symptom.
        message: The sentences that describe the cause to the user. A sentence is omitted if it
            contains an unknown or zero value.
        incidents: The names of recorded runs or published findings (tests/fixtures/findings.yml)
            that have this cause. If a name ends in ``/plain``, the run is first converted to the
            file layout of WuKongIM's own script.
        serves: The message processing stages that the cause slows down.
        seconds: The name of the signal that measures the mean delay per message.
        by_load: Whether the cause results from high load or contention.
        inferred: Whether the cause is deduced from the nodes' behavior, without a direct record.
        consequence: Whether the cause can be a side effect of another problem. For example, slow
            code makes a worker pool busy. If the other problem is found, it is reported instead.
    """

    element: Annotated[str, Meta(pattern="^[a-z_]+$")]
    title: Annotated[str, Meta(min_length=5)]
    component: ComponentName
    when: str
    category: dict[SymptomKind, CategoryName]
    message: Annotated[tuple[str | Clause, ...], Meta(min_length=1)]
    incidents: tuple[str, ...]
    hypothesis: str
    node: bool = False
    nodes: tuple[str, ...] = ()
    everywhere: Everywhere | None = None
    serves: tuple[StageName | Literal["delivery"], ...] = ()
    seconds: str = ""
    by_load: bool = False
    inferred: bool = False
    consequence: bool = False


class CauseFile(Declared, frozen=True):
    """The contents of a ``causes/<kind>.yml`` file, which defines known causes of problems."""

    schema_version: Literal[1]
    causes: Annotated[tuple[CauseEntry, ...], Meta(min_length=1)]


@dataclass(frozen=True)
class Cause:
    """A known cause of problems, such as a full disk, and the conditions that detect it."""

    entry: CauseEntry
    kind: str
    when: Predicate
    nodes: tuple[Predicate, ...]

    def state(self, signal_set: SignalSet) -> State:
        """Test a run's measurements for this cause, and identify the affected nodes."""
        evaluation = self.when.evaluate(signal_set)
        named = evaluation.nodes if self.entry.node else ()
        if evaluation.tri is Tri.YES and not named:
            named = next((on for p in self.nodes if (on := p.evaluate(signal_set).nodes)), ())
        # If it holds on every node, no single one is at fault.
        everywhere = len(signal_set.nodes) > 1 and len(named) == len(signal_set.nodes)
        applies = evaluation.tri is Tri.YES
        return State(self, evaluation, named if applies and not everywhere else (), everywhere)


@dataclass(frozen=True)
class State:
    """The result of testing a run for one known cause, such as a full disk.

    ``nodes`` lists the affected nodes. It is empty if the cause affects all nodes or is not
    specific to a node.
    """

    cause: Cause
    evaluation: PredicateResult
    nodes: tuple[str, ...] = ()
    everywhere: bool = False

    @property
    def tri(self) -> Tri:
        """Whether the cause was detected (YES, NO or UNKNOWN)."""
        return self.evaluation.tri

    @property
    def element(self) -> str:
        """The name of the cause."""
        return self.cause.entry.element

    @property
    def component(self) -> str:
        """The part of the system that is at fault."""
        entry = self.cause.entry
        elsewhere = self.everywhere and entry.everywhere is not None
        return entry.everywhere.component if elsewhere and entry.everywhere else entry.component

    @property
    def disrupts_clients(self) -> bool:
        """Whether the cause can make sends fail, or lose or duplicate live deliveries."""
        return self.cause.kind in ("event", "link") or self.component == "presence"

    @property
    def citations(self) -> tuple[Citation, ...]:
        """References to the evidence that shows this cause on the affected nodes."""
        holding = [leaf for leaf in self.evaluation.leaves if leaf.result is Tri.YES]
        mine = [x for x in holding if x.node is None or x.node in self.nodes or not self.nodes]
        return tuple(dict.fromkeys(c for leaf in mine for c in leaf.citations[:2]))

    @property
    def moments(self) -> list[tuple[str, str]]:
        """The time ranges in which the signs of this cause first appeared.

        Each range is a (latest, earliest) pair of ISO timestamps in UTC.
        """
        holding = (leaf for leaf in self.evaluation.leaves if leaf.result is Tri.YES)
        mine = (leaf for leaf in holding if leaf.node is None or leaf.node in self.nodes)
        return [(leaf.since, leaf.since_not_before or leaf.since) for leaf in mine if leaf.since]

    def category(self, kind: SymptomKind) -> str | None:
        """Return the verdict category to use when this cause produces the given kind of symptom.

        Returns None if the cause cannot produce that symptom.
        """
        entry = self.cause.entry
        if self.everywhere and entry.everywhere is not None and kind == "capacity":
            return entry.everywhere.category
        return entry.category.get(kind, entry.category.get(ANY))


@cache
def load(directory: Path = DIRECTORY) -> Mapping[str, Cause]:
    """Load the known causes into a mapping from name to cause, in order of priority.

    Raises:
        UsageError: A definition is invalid. The message gives the location of the mistake.
    """
    found: dict[str, Cause] = {}
    for kind in KINDS:
        path = directory / f"{kind}.yml"
        for position, entry in enumerate(load_typed(path, CauseFile).causes):
            where = f"{shown(path)}: at /causes/{position}"
            if entry.element in found:
                raise UsageError(f"{where}/element: duplicate cause {entry.element}")
            require_known(
                entry.hypothesis, knobs.hypotheses(), f"{where}/hypothesis: unknown hypothesis"
            )
            found[entry.element] = Cause(
                entry,
                kind,
                condition(entry.when, f"{where}/when", of_node=entry.node),
                tuple(condition(text, f"{where}/nodes", of_node=True) for text in entry.nodes),
            )
    return found


def states(signal_set: SignalSet) -> list[State]:
    """Test a run for each known cause, and return the results in order of priority.

    If a fault was injected on purpose, effects such as a stopped node are expected. Such a run is
    only tested for mishandled messages and failed recovery.
    """
    if signal_set.value("fault_took_effect"):
        kinds = {"recovery"}
    else:
        kinds = set(KINDS) - {"anomaly", "recovery"}
    if has_history(signal_set):
        kinds.add("anomaly")
    return [cause.state(signal_set) for cause in load().values() if cause.kind in kinds]


def condition(text: str, where: str, *, of_node: bool = False) -> Predicate:
    """Parse a condition such as ``send_errors > 0``.

    If ``of_node`` is true, the condition is evaluated for each node and is met if any node matches.

    Raises:
        UsageError: The condition is invalid. ``where`` is used as the prefix of the message.
    """
    tree = typed_predicates.tree(text.replace(scenarios.OFFER_MET, str(OFFER_MET_SHARE)), where)
    return predicates.parse(tree, where, signals.catalogue(), of_node=of_node)

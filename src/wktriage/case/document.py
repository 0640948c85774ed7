"""The data types of case.json.

Every run of a case belongs to one of its ``trials``. Experiments, comparisons and call site tests
store only their plan and result. They refer to their trials by a series id.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import takewhile
from statistics import fmean
from typing import Annotated, Any, Literal

import msgspec

from wktriage.case.registration import BundleRef, Registration, Side, Snapshot, Variable
from wktriage.case.results import Effect, Evaluation, Outcome, known
from wktriage.diagnosis import signals
from wktriage.diagnosis.document import CodeLocation
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.scaling.document import Fit, GrowthEntry, amount
from wktriage.diagnosis.scaling.fit import EXCESS_EXPONENT
from wktriage.diagnosis.text import show
from wktriage.profiles.stacks import Frame
from wktriage.request.dimensions import DIMENSIONS, TEST_SIZE_FACTOR, Along

VERSION = 2
CALL_SITE_SERIES, UNSEEN_SERIES = "call_site", "unseen"

LATENCY, TAIL = "send_server_latency_mean", "send_server_latency_p99"
DELIVERY = "traced_delivery_time"
LIMITS = {
    "cost_cpu": 0.05,
    "cost_allocations": 0.03,
    "cost_allocated": 0.05,
    "cost_calls": 0.05,
    "cost_sent": 0.05,
    LATENCY: 0.2,
    TAIL: 0.8,
    DELIVERY: 0.4,
}
"""The signals that decide a comparison, each with its tolerance as a fraction (0.05 is 5 %).

The result "same" means that a change of this size was ruled out. A change is reported if it is at
least half this size. The values are what a few pairs of runs can resolve.
"""
WEAK = ("delivery_delay", "cost_written", "cost_commits", "cost_collections", "sent_rate")
"""Signals that are shown in a comparison but do not affect its result.

The delivery delay is estimated from queue samples, and varies by 50 % between identical builds.
Batch sizes depend on the host's load, and the send rate simply follows the offered rate. A side
with late deliveries is treated as failed instead.
"""


class InvalidReason(msgspec.Struct, frozen=True):
    """A crash, error, loss or lack of evidence that keeps a run from counting as a success.

    ``text`` completes a sentence that begins with the run's name.
    """

    kind: Literal["crash", "errors", "lost_deliveries", "missing_evidence"]
    text: str


class WaitChange(msgspec.Struct, frozen=True):
    """A call site at which head waits ``seconds`` longer than base; negative if base waits longer.

    ``signal`` is the latency that the wait is part of, and ``position`` its file and line.
    """

    signal: str
    function: str
    position: str
    seconds: float


class Suspect(msgspec.Struct, frozen=True):
    """A wait that is suspected of causing a rise in latency.

    ``pairs`` is the number of pairs of runs, and ``seen_in`` counts the pairs in which the wait
    grew. ``confirmed`` is true if that count is too high to be chance.
    """

    wait: WaitChange
    seen_in: int
    pairs: int
    confirmed: bool


class Run(msgspec.Struct, frozen=True):
    """A finished run, with the category of its verdict.

    ``failure`` explains why the run did not sustain its load or meet the trial's expectation.
    ``measured`` is false if there is not enough evidence to decide that. A run with a ``flaw``
    either has a failure or is not measured.

    ``values`` maps signal names to values, ``idle`` contains the costs per second without load,
    and ``stops`` maps the ids of hard stops to their messages. When commits are compared, the head
    run's ``waits`` lists the waits that differ from the base run. It is None until the execution
    traces have been compared.
    """

    bundle: BundleRef
    category: str
    failure: str | None = None
    measured: bool = True
    values: dict[str, float] = {}
    idle: dict[str, float] = {}
    stops: dict[str, str] = {}
    flaw: InvalidReason | None = None
    waits: tuple[WaitChange, ...] | None = None

    @property
    def lacks_evidence(self) -> bool:
        """Whether the run's evidence is too incomplete to rule out crashes, errors and losses."""
        return self.flaw is not None and self.flaw.kind == "missing_evidence"

    @property
    def passed(self) -> bool:
        """Whether the evidence shows that the run sustained its load or met its expectation."""
        return self.measured and self.failure is None


class Rules(msgspec.Struct, frozen=True, omit_defaults=True):
    """Conditions that a trial declares in advance and that are checked after its runs.

    A control run must have the same inputs as ``reference``, and a treatment run may differ only in
    ``variable``. If there is no reference, the trial's own control is used. The inputs in
    ``varied`` may also differ, because a change of size affects several inputs. Every run starts
    with the data in ``snapshot``. ``disturbed_if`` and ``expect`` are predicates over signals.
    """

    reference: BundleRef | None = None
    variable: Variable | None = None
    snapshot: Snapshot | None = None
    disturbed_if: tuple[str, ...] = ()
    expect: str | None = None
    varied: tuple[str, ...] = ()


class Trial(msgspec.Struct, frozen=True, omit_defaults=True):
    """A single run, or two runs in parallel.

    A trial is identified by its ``series`` and its ``number`` in that series, starting at 1.
    ``title`` is for display. ``excluded`` is the reason why the trial is ignored, or None if it is
    valid.
    """

    series: str
    number: int
    title: str
    sides: tuple[Side, ...]
    rules: Rules = Rules()
    runs: tuple[Run, ...] = ()
    excluded: str | None = None
    disturbed: bool = False

    @property
    def by_side(self) -> list[tuple[Side, Run]]:
        """The trial's runs with their sides, in the order in which they were started."""
        return list(zip(self.sides, self.runs, strict=True))


@dataclass(frozen=True)
class Series:
    """The trials that belong together, in the order in which they ran."""

    trials: Sequence[Trial]

    @property
    def counted(self) -> list[Trial]:
        """The valid trials, without those that were excluded."""
        return [trial for trial in self.trials if trial.excluded is None]

    @property
    def runs(self) -> list[Run]:
        """The runs of all trials that were not excluded."""
        return [run for trial in self.counted for run in trial.runs]

    @property
    def pairs(self) -> list[tuple[Run, Run]]:
        """Control and treatment of each finished pair."""
        return list(
            zip(self.counted_runs(Side.CONTROL), self.counted_runs(Side.TREATMENT), strict=False)
        )

    @property
    def disturbed_in_a_row(self) -> int:
        """How many of the last trials were disturbed."""
        return len(list(takewhile(lambda trial: trial.disturbed, reversed(self.trials))))

    def counted_runs(self, side: Side) -> list[Run]:
        """Return the control's or the treatment's runs, without those of excluded trials."""
        return [run for trial in self.counted for its, run in trial.by_side if its is side]


class Answer(msgspec.Struct, frozen=True):
    """The result of a search.

    ``outcome`` is a short code and ``why`` explains it. ``next`` lists suggested next steps, and
    ``details`` lists additional findings. ``command`` performs the last suggested step, and does
    not yet include the options that select the user's cluster.
    """

    outcome: str
    why: str
    next: tuple[str, ...] = ()
    details: tuple[str, ...] = ()
    command: str = ""


Direction = Literal["worse", "better", "same", "unclear"]
MOVED: tuple[Direction, ...] = ("worse", "better")


class SignalChange(msgspec.Struct, frozen=True):
    """The change in one signal from base to head.

    ``idle`` contains the values of base and head without load. ``functions`` lists the functions
    that account for the change. If a latency rose, ``suspect`` is the call site that the execution
    traces point to.
    """

    effect: Effect = msgspec.field(name="comparison")
    change: Direction
    idle: tuple[float | None, float | None] = (None, None)
    functions: tuple[str, ...] = ()
    suspect: Suspect | None = None

    @property
    def signal(self) -> str:
        """The signal's name."""
        return self.effect.signal

    @property
    def title(self) -> str:
        """The display name of the signal."""
        return signals.title(self.signal)

    @property
    def decides(self) -> bool:
        """Whether this signal affects the result of the comparison."""
        return self.signal in LIMITS

    @property
    def means(self) -> list[str]:
        """The values of base and head, with their unit."""
        sides = map(known, (self.effect.control, self.effect.treatment))
        return [self._shown(fmean(side) if side else None) for side in sides]

    @property
    def difference(self) -> str:
        """The change in percent."""
        return self.effect.amount(self.effect.shift)

    @property
    def interval(self) -> str:
        """The confidence interval of the change."""
        ends = self.effect.low, self.effect.high
        return "unknown" if None in ends else " to ".join(map(self.effect.amount, ends))

    @property
    def idle_parts(self) -> str:
        """What base and head cost without any load, with the unit; empty if not measured."""
        return ", ".join(map(self._shown, self.idle)) if any(self.idle) else ""

    def _shown(self, value: float | None) -> str:
        return show(value, signals.catalogue()[self.signal]["unit"])


class Comparison(msgspec.Struct, frozen=True):
    """A comparison of two commits, in which base is the control and head is the treatment.

    The commits run in parallel if ``together`` is true, and sequentially otherwise. ``share`` is
    the fraction of the scenario's load that is used. ``probes`` lists the numbers of the trials
    whose load was unsuitable for this machine. ``learning`` is true if the machine's noise had not
    been measured before.
    """

    base: str
    head: str
    together: bool
    share: float
    expect: str | None = None
    snapshot: Snapshot | None = None
    probes: tuple[int, ...] = ()
    learning: bool = False
    rows: tuple[SignalChange, ...] = ()
    answer: Answer | None = None

    @property
    def series(self) -> str:
        """The id of the series with this comparison's trials."""
        return comparison_series(self.base, self.head, self.expect)

    @property
    def result(self) -> Answer:
        """The comparison's answer; "unclear" until it has finished."""
        return self.answer or Answer("unclear", "The comparison has not finished.")

    @property
    def findings(self) -> tuple[str, ...]:
        """A line for each signal whose change is traced to functions."""
        return tuple(
            f"{row.title}: {', '.join(row.functions)}" for row in self.rows if row.functions
        )


def comparison_series(base: str, head: str, expect: str | None = None) -> str:
    """Return the id of the series that compares two commits, by costs or by an expectation."""
    return "/".join(filter(None, ("commits", base, head, expect)))


SHORT = "/short"
"""The id suffix of a series that only collects execution counts and is too short for a verdict."""


def experiment_series(number: int) -> str:
    """Return the id of the series of a case's experiment, counted from 1."""
    return f"experiment/{number}"


class CallSiteTest(msgspec.Struct, frozen=True):
    """A test of whether a suspected call site causes a problem, registered before its first run.

    After ``variable`` is changed, the call site must still have a share of at least ``least_share``
    in every run. ``settings`` lists node settings that may affect the call site and must also be
    ruled out.
    """

    control: BundleRef
    location: CodeLocation
    variable: Variable
    least_share: float
    settings: tuple[str, ...]
    registered_at: str
    shares: tuple[float | None, ...] = ()
    outcome: Outcome | None = None
    why: str = ""

    @property
    def name(self) -> str:
        """The function and line, formatted for messages."""
        site = self.location
        return named(Frame(site["function"], site["file"], site["line"], own=True)).strip()

    @property
    def expectation(self) -> str:
        """What is changed and expected, as a sentence."""
        share = show(self.least_share, "share")
        return f"With {self.variable}, {self.name} must keep a share of at least {share}."


class Growth(msgspec.Struct, frozen=True):
    """The result of ``scale``: how costs grow along one dimension.

    ``control`` is the run at the largest size in the fit. ``planned`` lists the sizes that were
    tried first, and ``at`` is the size to extrapolate to.
    """

    along: Along
    planned: tuple[int, ...]
    control: BundleRef
    fit: Fit
    at: int

    def extrapolated(self, cost: GrowthEntry) -> float:
        """Return a cost extrapolated to the size ``at``."""
        return cost.at(self.at / self.fit.sizes[-1])

    def extrapolation(self, cost: GrowthEntry) -> str:
        """Return a message with the extrapolated cost and the largest measured cost."""
        items, largest = DIMENSIONS[self.along].items, self.fit.sizes[-1]
        return (
            f"Extrapolation predicts {amount(self.extrapolated(cost), cost.unit)} with {self.at} "
            f"{items}. The measurement with {largest} {items} showed "
            f"{amount(cost.values[-1], cost.unit)}."
        )


class GrowthTest(msgspec.Struct, frozen=True):
    """A test of a growth prediction at a new ``size``, registered before its run.

    ``fixed`` contains the finding's values with the most recently tested fix, one for each size in
    the fit.
    """

    finding: GrowthEntry
    size: int
    items: str
    predicted: float
    registered_at: str
    measured: float | None = None
    outcome: Outcome | None = None
    why: str = ""
    fixed: tuple[float, ...] = ()

    @property
    def name(self) -> str:
        """The function and line, formatted for messages."""
        return self.finding.name

    @property
    def expectation(self) -> str:
        """The prediction and what would refute it, as sentences."""
        cost = self.finding
        least = cost.values[-1] * TEST_SIZE_FACTOR ** (cost.expected_exponent + EXCESS_EXPONENT)
        return (
            f"With {self.size} {self.items}, the fit predicts {amount(self.predicted, cost.unit)} "
            f"for {cost.name}. Less than {amount(least, cost.unit)} would refute its growth."
        )


class Subject(msgspec.Struct, frozen=True, omit_defaults=True):
    """The request that identifies a case. A later command with the same subject resumes the case.

    ``program`` is the name of the search, and ``build`` is a hash of the build command. ``run``
    contains the extra vars that define a run, and ``asked`` contains all options of an
    investigation. ``inputs`` is a hash of everything else that the runs depend on.
    """

    program: str = "experiment"
    commits: tuple[str, str] = ("", "")
    build: str = ""
    schedule: str = ""
    expect: str | None = None
    run: dict[str, Any] = {}
    asked: dict[str, Any] = {}
    inputs: str = ""


class Experiment(msgspec.Struct, frozen=True):
    """An experiment with its registered plan and its results.

    ``sha256`` is the hash of the registration, taken before the first run. ``repeats`` increases
    when the experiment is extended. ``stopped`` is the reason why it ended early, if it did.
    ``outcomes`` has one entry for each time the results were evaluated.
    """

    registration: Registration
    sha256: str
    repeats: Annotated[int, msgspec.Meta(ge=1, le=10_000)]
    stopped: str | None = None
    outcomes: tuple[Evaluation, ...] = ()

    @property
    def final_evaluation(self) -> Evaluation | None:
        """The evaluation of all runs; None while runs are left, or if the experiment stopped."""
        last = self.outcomes[-1] if self.outcomes else None
        complete = last is not None and len(last.held.treatment) >= self.repeats
        return last if complete and not self.stopped else None

    @property
    def outcome(self) -> Outcome | None:
        """The experiment's outcome; None while it is under way, or if it stopped early."""
        return self.final_evaluation.outcome if self.final_evaluation else None

    @property
    def answer(self) -> Answer:
        """The experiment's outcome with the reason, once no run is left."""
        if self.final_evaluation is None:
            return Answer("stopped", str(self.stopped))
        return Answer(str(self.final_evaluation.outcome), self.final_evaluation.why)


class Condition(msgspec.Struct, frozen=True):
    """A precondition for a code change. ``file`` is the supporting file in the case directory."""

    id: str
    met: bool
    text: str
    file: str | None = None


class CaseFile(msgspec.Struct, frozen=True):
    """The contents of case.json.

    ``foreign`` is true if the case was created elsewhere and is therefore untrusted.
    ``verified_with`` is a hash of the inputs of the runs that verify the fix. ``replayed`` is true
    if the case used recorded incidents instead of a real cluster.
    """

    id: str
    question: str
    created_at: str
    schema_version: int
    request: Subject = Subject()
    trials: tuple[Trial, ...] = ()
    experiments: tuple[Experiment, ...] = ()
    call_site: CallSiteTest | None = None
    growth: Growth | None = None
    growth_test: GrowthTest | None = None
    comparisons: tuple[Comparison, ...] = ()
    answer: Answer | None = None
    eligibility: tuple[Condition, ...] = ()
    verification: Answer | None = None
    verified_with: str = ""
    finding: str | None = None
    foreign: bool = False
    replayed: bool = False

    def series(self, name: str) -> Series:
        """Return the trials of a series; there may be none yet."""
        return Series([trial for trial in self.trials if trial.series == name])

    @property
    def counted(self) -> Series:
        """All trials of the case that were not excluded."""
        return Series(Series(self.trials).counted)

    @property
    def steps(self) -> list[Trial]:
        """The trials that are plain scenario runs, outside any experiment or comparison."""
        compared = {each.series for each in self.comparisons}
        return [t for t in self.trials if t.rules.variable is None and t.series not in compared]

    @property
    def proven(self) -> CallSiteTest | GrowthTest | None:
        """The test of a suspected line of code, if it confirmed that line; or else None."""
        test = self.call_site or self.growth_test
        return test if test and test.outcome is Outcome.SUPPORTED else None

    @property
    def open_settings(self) -> list[str]:
        """The settings that may affect the confirmed call site and have not been ruled out yet."""
        refuted = [
            each.registration.variable.fingerprint_input
            for each in self.experiments
            if each.outcome is Outcome.REFUTED
        ]
        settings = self.call_site.settings if self.call_site and self.proven else ()
        return [name for name in settings if f"node_env.{name}" not in refuted]

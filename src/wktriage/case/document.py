"""The data types of case.json, the record of an investigation.

A case stores all its runs in a list of trials. A trial is a single run, or two runs in parallel.
Related trials form a series. Experiments and comparisons store only their plan and result, and use
a series id to find their trials.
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
    """The reason why a run cannot count as a success, such as a crash or missing evidence.

    ``text`` is a sentence without a subject. Callers put the run's name in front of it.
    """

    kind: Literal["crash", "errors", "lost_deliveries", "missing_evidence"]
    text: str


class WaitChange(msgspec.Struct, frozen=True):
    """The difference in waiting time at one call site between the base and head commits.

    Attributes:
        signal: The name of the latency signal that includes this wait.
        function: The function that waits.
        position: The file and line of the call site.
        seconds: The extra waiting time in the head commit. A negative value means a shorter wait.
    """

    signal: str
    function: str
    position: str
    seconds: float


class Suspect(msgspec.Struct, frozen=True):
    """A call site whose waiting time is suspected of causing a rise in latency.

    Attributes:
        wait: The call site and the change in its waiting time.
        seen_in: The number of run pairs in which the waiting time grew.
        pairs: The total number of run pairs.
        confirmed: Whether the waiting time grew in too many pairs to be a coincidence.
    """

    wait: WaitChange
    seen_in: int
    pairs: int
    confirmed: bool


class Run(msgspec.Struct, frozen=True):
    """The result of one finished run in a case.

    Attributes:
        category: The category of the run's verdict.
        failure: The reason why the run did not sustain its load or meet the trial's expectation.
        measured: Whether there is enough evidence to decide if the run passed.
        values: The measured values, as ``{signal name: value}``.
        idle: The costs per second while the cluster had no load.
        stops: The run's blocking problems (hard stops), as ``{id: message}``.
        flaw: A crash, error, message loss or gap in the evidence. A run with a flaw never passes.
        waits: The waiting times that differ from the base commit's run. This field is set only for
            the head commit's run, after the execution traces have been compared.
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
    """The requirements that the runs of a trial must meet.

    The rules are declared before the trial starts and are checked after its runs.

    Attributes:
        reference: The run whose inputs the trial must reproduce. The default is the trial's own
            control run.
        variable: The one setting that the treatment run changes.
        snapshot: The saved data that every run starts with.
        disturbed_if: Conditions that make a run invalid, such as ``clock_step > 0.5``.
        expect: The condition that a run must meet to pass.
        varied: Other inputs that are allowed to differ. For example, changing the size of the
            workload affects several inputs at once.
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
        """A (side, run) pair for each run, in start order. The side is control or treatment."""
        return list(zip(self.sides, self.runs, strict=True))


@dataclass(frozen=True)
class Series:
    """A chronological list of related trials, such as all trials of one experiment."""

    trials: Sequence[Trial]

    @property
    def counted(self) -> list[Trial]:
        """The trials that were not excluded from the results."""
        return [trial for trial in self.trials if trial.excluded is None]

    @property
    def runs(self) -> list[Run]:
        """The runs of all trials that were not excluded."""
        return [run for trial in self.counted for run in trial.runs]

    @property
    def pairs(self) -> list[tuple[Run, Run]]:
        """The finished (control run, treatment run) pairs. Excluded trials are skipped."""
        return list(
            zip(self.counted_runs(Side.CONTROL), self.counted_runs(Side.TREATMENT), strict=False)
        )

    @property
    def disturbed_in_a_row(self) -> int:
        """The number of consecutive disturbed trials at the end of the series.

        A trial is disturbed if an outside influence, such as background load, made it invalid.
        """
        return len(list(takewhile(lambda trial: trial.disturbed, reversed(self.trials))))

    def counted_runs(self, side: Side) -> list[Run]:
        """Return the runs on one side (control or treatment). Excluded trials are skipped."""
        return [run for trial in self.counted for its, run in trial.by_side if its is side]


class Answer(msgspec.Struct, frozen=True):
    """The result of a search command, such as ``wktriage bisect``.

    Attributes:
        outcome: A short result code, such as "worse".
        why: An explanation of the outcome.
        next: The suggested next steps.
        details: Additional findings.
        command: A command line that performs the last suggested step. The options that select the
            user's cluster are added later.
    """

    outcome: str
    why: str
    next: tuple[str, ...] = ()
    details: tuple[str, ...] = ()
    command: str = ""


Direction = Literal["worse", "better", "same", "unclear"]
MOVED: tuple[Direction, ...] = ("worse", "better")


class SignalChange(msgspec.Struct, frozen=True):
    """The change in one signal between the base commit and the head commit.

    Attributes:
        idle: The signal's values without load, as a (base, head) pair.
        functions: The functions that account for the change.
        suspect: The call site that probably caused a rise in latency, according to the execution
            traces.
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
    def label(self) -> str:
        """The result to show in a table, such as "worse" or "within 5 %".

        The tolerance replaces the word "same", which would mislead next to a p99 that fell by 60 %.
        """
        if not self.decides:
            return "does not decide"
        tolerance = show(self.effect.min_effect, "share")
        return f"within {tolerance}" if self.change == "same" else self.change

    @property
    def means(self) -> list[str]:
        """The mean values for the base commit and the head commit, formatted with their unit."""
        sides = map(known, (self.effect.control, self.effect.treatment))
        return [self._shown(fmean(side) if side else None) for side in sides]

    @property
    def difference(self) -> str:
        """The estimated change as text, such as "+12.5 %"."""
        return self.effect.amount(self.effect.shift)

    @property
    def interval(self) -> str:
        """The confidence interval of the change."""
        ends = self.effect.low, self.effect.high
        return "unknown" if None in ends else " to ".join(map(self.effect.amount, ends))

    @property
    def idle_parts(self) -> str:
        """The idle costs of the base commit and the head commit, as comma-separated text.

        An idle cost is measured without load. The text is empty if neither cost was measured.
        """
        return ", ".join(map(self._shown, self.idle)) if any(self.idle) else ""

    def _shown(self, value: float | None) -> str:
        return show(value, signals.catalogue()[self.signal]["unit"])


class Comparison(msgspec.Struct, frozen=True):
    """A performance comparison of two commits.

    Attributes:
        base: The commit that serves as the control.
        head: The commit under test.
        together: Whether the two commits run in parallel rather than sequentially.
        share: The fraction of the scenario's load that is applied.
        probes: The trial numbers at which the load proved unsuitable for this machine.
        learning: True if this machine's measurement noise was not yet known.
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
        """The series id under which the case stores this comparison's trials."""
        return comparison_series(self.base, self.head, self.expect)

    @property
    def result(self) -> Answer:
        """The result of the comparison. An unfinished comparison has the outcome "unclear"."""
        return self.answer or Answer("unclear", "The comparison has not finished.")

    @property
    def findings(self) -> tuple[str, ...]:
        """Lines of text that name the functions responsible for each changed signal."""
        return tuple(
            f"{row.title}: {', '.join(row.functions)}" for row in self.rows if row.functions
        )


def comparison_series(base: str, head: str, expect: str | None = None) -> str:
    """Return the series id for the trials that compare two commits.

    The id has the form ``commits/<base>/<head>``. If ``expect`` is given, that condition is
    appended as a fourth part.
    """
    return "/".join(filter(None, ("commits", base, head, expect)))


SHORT = "/short"
"""The id suffix of a series that only collects execution counts and is too short for a verdict."""


def experiment_series(number: int) -> str:
    """Return the series id for an experiment's trials, such as "experiment/1" for the first."""
    return f"experiment/{number}"


class CallSiteTest(msgspec.Struct, frozen=True):
    """A test of whether a suspected line of code causes a problem.

    The test changes one variable, such as the load, and checks that the line still stands out in
    the profiles. The plan is recorded before the first run.

    Attributes:
        least_share: The minimum share of the profiled cost that the line must have in every run.
        settings: Node settings that could affect the line. Separate experiments must rule out these
            settings as the cause.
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
        """A sentence that states the change under test and the expected result."""
        share = show(self.least_share, "share")
        return f"With {self.variable}, {self.name} must keep a share of at least {share}."


class Growth(msgspec.Struct, frozen=True):
    """The result of ``wktriage scale``, which measures how costs grow with the workload's size.

    Attributes:
        along: The dimension that was increased, such as the number of users.
        planned: The sizes that were tried first.
        control: The run with the largest size that the fit uses.
        fit: The growth curves that were fitted to the measurements.
        at: The target size for which costs are predicted.
    """

    along: Along
    planned: tuple[int, ...]
    control: BundleRef
    fit: Fit
    at: int

    def extrapolated(self, cost: GrowthEntry) -> float:
        """Predict the value of a cost at the target size, ``self.at``."""
        return cost.at(self.at / self.fit.sizes[-1])

    def extrapolation(self, cost: GrowthEntry) -> str:
        """Return a message with the extrapolated cost and the largest measured cost."""
        items, largest = DIMENSIONS[self.along].items, self.fit.sizes[-1]
        return (
            f"With {largest} {items}, the measured cost was {amount(cost.values[-1], cost.unit)}. "
            f"With {self.at} {items}, it would be about "
            f"{amount(self.extrapolated(cost), cost.unit)}."
        )


class GrowthTest(msgspec.Struct, frozen=True):
    """A test that checks a predicted cost by measuring it with a larger workload.

    The prediction is recorded before the run starts.

    After a fix has been tested, ``fixed`` contains the costs that were measured with the latest
    fix. There is one value for each workload size in the original measurements.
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
        """A message that states the predicted cost and the result that would refute the growth."""
        cost = self.finding
        least = cost.values[-1] * TEST_SIZE_FACTOR ** (cost.expected_exponent + EXCESS_EXPONENT)
        return (
            f"With {self.size} {self.items}, the fit predicts {amount(self.predicted, cost.unit)} "
            f"for {cost.name}. Less than {amount(least, cost.unit)} would refute its growth."
        )


class Subject(msgspec.Struct, frozen=True, omit_defaults=True):
    """The request that started a case. Repeating the same request resumes the case.

    Attributes:
        program: The name of the search command, such as "bisect".
        build: A hash of the build command.
        run: The Ansible extra vars that define a run.
        asked: All options that were passed to an investigation.
        inputs: A hash of everything else that the runs depend on.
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
        """The evaluation of all runs, or None if the experiment is unfinished or stopped early."""
        last = self.outcomes[-1] if self.outcomes else None
        complete = last is not None and len(last.held.treatment) >= self.repeats
        return last if complete and not self.stopped else None

    @property
    def outcome(self) -> Outcome | None:
        """The final outcome, or None if the experiment is unfinished or stopped early."""
        return self.final_evaluation.outcome if self.final_evaluation else None

    @property
    def answer(self) -> Answer:
        """The outcome and its explanation. Use this property only after the experiment ends."""
        if self.final_evaluation is None:
            return Answer("stopped", str(self.stopped))
        return Answer(str(self.final_evaluation.outcome), self.final_evaluation.why)


class Condition(msgspec.Struct, frozen=True):
    """A requirement that must be met before a code change is justified.

    ``file`` is the path of the supporting evidence, relative to the case directory.
    """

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
        """Return the trials in the named series. The result is empty if none has run yet."""
        return Series([trial for trial in self.trials if trial.series == name])

    @property
    def counted(self) -> Series:
        """All trials of the case that were not excluded."""
        return Series(Series(self.trials).counted)

    @property
    def steps(self) -> list[Trial]:
        """The trials that run a plain scenario and are not part of an experiment or comparison."""
        compared = {each.series for each in self.comparisons}
        return [t for t in self.trials if t.rules.variable is None and t.series not in compared]

    @property
    def proven(self) -> CallSiteTest | GrowthTest | None:
        """The test that confirmed a suspected line of code, or None if no line is confirmed."""
        test = self.call_site or self.growth_test
        return test if test and test.outcome is Outcome.SUPPORTED else None

    @property
    def open_settings(self) -> list[str]:
        """The node settings that experiments must still rule out as the cause of the problem.

        The list is empty until a suspected call site has been confirmed.
        """
        refuted = [
            each.registration.variable.fingerprint_input
            for each in self.experiments
            if each.outcome is Outcome.REFUTED
        ]
        settings = self.call_site.settings if self.call_site and self.proven else ()
        return [name for name in settings if f"node_env.{name}" not in refuted]

"""The types of verdict.json. ``schemas/verdict.schema.json`` is generated from them."""

from enum import StrEnum
from typing import Annotated, Any, Literal, NotRequired, TypedDict

from msgspec import Meta

from wktriage.core.categories import CategoryName, ComponentName
from wktriage.core.model import Cited, Value
from wktriage.diagnosis.client_document import ClientResult
from wktriage.diagnosis.path_document import ChangedWait, CriticalPath

Text = Annotated[str, Meta(min_length=1)]
Time = Annotated[str, Meta(pattern=r"^\d{4}-\d\d-\d\dT[0-9:.]+Z$")]
Share = Annotated[float, Meta(ge=0, le=1)]
Budget = Literal[
    "send_time",
    "delivery_time",
    "worker_time",
    "cpu_time",
    "allocated_bytes",
    "allocations",
    "memory",
    "goroutines",
    "failures",
    "work",
]
CostName = Annotated[
    str,
    Meta(
        pattern="^(sent_rate|send_server_latency_(mean|p99)|delivery_delay|traced_delivery_time"
        "|live_heap|cost_(cpu|allocated|allocations|calls))$"
    ),
]
Caveat = Literal["paths_not_compared", "other_foreign_load"]
DeliveryStep = Literal["owed", "handed", "recipients", "bound", "written", "received"]
Level = Literal["symptom", "stage", "resource", "code"]
Kind = Literal[
    "lock",
    "sleep",
    "full_channel",
    "system_call",
    "stuck",
    "wait",
    "cpu",
    "allocated_bytes",
    "allocations",
    "heap",
    "heap_leak",
    "goroutine_leak",
    "error",
    "panic",
    "growth",
]
StopName = Literal[
    "baseline_failed",
    "classify_before_optimisation",
    "evidence_class",
    "client_is_the_limit",
    "isolate_before_mixed",
]
Check = Literal[
    "run",
    "gate_files",
    "client",
    "sends",
    "deliveries",
    "delivery_steps",
    "connections",
    "counters",
    "goroutine_leaks",
    "heap_leaks",
    "metrics",
    "profiles",
    "samples",
    "logs",
]


def one_of(*values: str) -> Meta:
    """List the values of a text in the schema."""
    return Meta(extra_json_schema={"enum": list(values)})


class MeasuredLine(TypedDict):
    """A line of the server's code, and what was measured there."""

    kind: Kind
    function: str
    file: str
    line: int
    share: Share
    per_message: float | None
    nodes: list[str]
    text: Text
    citations: list[Cited]


class CodeLocation(MeasuredLine):
    """A line of the server's code. Unless is_cause is true, it is only worth a look.

    The share is of a message's time, of the CPU, of the memory or of the failures, and per_message
    is in seconds, bytes or a count, both depending on the kind. For an error, file and line are
    where it was logged, and the function is empty. No nodes means all.
    """

    callers: list[str]
    error: str | None
    is_cause: bool


class MostGain(TypedDict):
    """The most that removing a finding could save (Amdahl), as a share of one budget.

    per_message is the same in seconds, bytes or a count; null if that is unknown.
    """

    of: Budget
    share: Share
    per_message: float | None
    text: Text


class WorthFixing(MeasuredLine):
    """Something worth fixing, which a healthy run can have, too.

    Share and per_message are as in its entry of code_locations. The command tests it; there is
    none if the run can't be repeated by this tool, if a hard stop comes first, for an error, or for
    one of the changes, which have theirs.
    """

    gain: MostGain
    command: Text | None


class ChangedCost(TypedDict):
    """What a message costs in the reference and in this run: a signal, or the whole live_heap.

    If profiles were compared by_function, a new one is seen from the cost in resolution on.
    A latency rose if it is higher beyond its noise, or by a wait that was found.
    """

    name: CostName
    before: float
    now: float
    by_function: bool
    resolution: float | None
    rose: NotRequired[bool]


class ChangedFunction(TypedDict):
    """A function's part of a cost, with its callees, but without the other changed functions.

    The change leaves out what all functions drifted, and the error is its standard deviation. Most
    of it is in the callee, if one is named. Callers begin with the nearest. A gain has no file.
    A change on the critical path has its wait.
    """

    cost: CostName
    function: str
    file: str
    line: int
    callee: str
    callers: list[str]
    before: float
    now: float
    change: float
    error: float
    wait: NotRequired[ChangedWait]


class Changes(TypedDict):
    """The run beside its reference, whose commit may have been edited. The command proves it."""

    reference: str
    commit: Annotated[str, Meta(pattern="^[0-9a-f]{40}$")] | None
    edited: bool
    costs: list[ChangedCost]
    functions: list[ChangedFunction]
    caveats: NotRequired[list[Caveat]]
    command: Text | None


class WalkStep(TypedDict):
    """A step from the symptom to the cause, with the seconds of a message that it accounts for."""

    level: Level
    name: str
    text: Text
    seconds: float | None
    citations: list[Cited]


class Reason(TypedDict):
    """A claim with its evidence."""

    rule: str
    text: Text
    citations: list[Cited]


class Alternative(TypedDict):
    """Another category, and why it was ruled out."""

    category: CategoryName
    confidence: Share
    why_not: Text


class Unknown(TypedDict):
    """Missing evidence that could have changed the verdict: a signal, or a whole check.

    If a check was due, the run can't be healthy without it.
    """

    signal: str | None
    check: Check | None
    due: bool
    what: str
    why: str


class HardStop(TypedDict):
    """What must not be done after this run."""

    id: StopName
    text: Text
    citations: list[Cited]


class PastedHypothesis(StrEnum):
    """The ids of the hypotheses about pasted files. The verdict of a run never has one of them."""

    CRASH = "pasted_crash"
    COLLECT_MORE = "collect_more"


class Hypothesis(TypedDict):
    """What is believed, and the test that would refute it."""

    id: Annotated[str, Meta(pattern="^[a-z0-9_]+$")]
    statement: Text
    falsification_test: Text
    variable: Text


# A class cannot have a field named "from".
NextExperiment = TypedDict(
    "NextExperiment",
    {
        "kind": Literal["isolate", "workload", "config", "state", "recur", "none"],
        "by": Literal["harness", "person", "nobody"],
        "variable": Text,
        "knob": str | None,
        "from": Value,
        "to": Value,
        "expected_result": Text,
        "stop_condition": Text,
        "expect": str | None,
        "falsified_if": str | None,
        "check": str | None,
        "command": Text | None,
        "experiment": str | None,
        "action": str | None,
    },
)


class FixCondition(TypedDict):
    """A condition for changing code."""

    id: str
    met: Literal["yes", "no", "unknown"]
    text: Text


class Eligibility(TypedDict):
    """Whether code may be changed."""

    eligible: bool
    code_change_needed: Literal["yes", "no"]
    reason: Text
    first_unmet: str | None
    conditions: Annotated[list[FixCondition], Meta(min_length=5, max_length=5)]
    required_regression_test: Text


class ChangedSetting(TypedDict):
    """A setting that differs from the shipped configuration or from the scenario's workload."""

    name: str
    kind: Annotated[str, one_of("config", "workload")]
    value: str
    shipped: str | None
    affects: str


class Criterion(TypedDict):
    """A success criterion; whether it is met may be unknown."""

    signal: str
    title: Text
    limit: str
    value: str
    met: bool | None


class RunScenario(TypedDict):
    """What was run."""

    name: str
    workload: dict[str, Any]
    mode: Annotated[str, one_of("clean", "accumulated", "attached")]
    duration_s: float | None
    success_criteria: list[Criterion]


class Impact(TypedDict):
    """What users noticed, as shares of the offered messages."""

    kind: Annotated[
        str,
        one_of(
            "none",
            "failed_sends",
            "failed_receives",
            "capacity",
            "deliveries",
            "miscounted_deliveries",
            "anomaly",
            "recovery",
            "unknown",
        ),
    ]
    missed: list[str]
    signs: list[str]
    shares: dict[str, float | None]
    since: Time | None
    since_not_before: Time | None


class CountedStep(TypedDict):
    """A step from sender to receiver, with what it counted in the window, as deliveries.

    The difference is to the last step before it that is known. It adds_up within the tolerance,
    which can be in flight; null if that was not checked.
    """

    step: DeliveryStep
    title: Text
    deliveries: int | None
    difference: int | None
    tolerance: int | None
    adds_up: bool | None
    citations: list[Cited]


class MiscountedStep(TypedDict):
    """Deliveries that were lost or repeated on the way to a step, and their share of all."""

    kind: Literal["lost", "repeated"]
    step: DeliveryStep
    deliveries: int
    share: float
    node: str | None
    since: Time | None
    until: Time | None
    text: Text


class MissingRoutes(TypedDict):
    """The most users who had no presence route at one time, and when all routes were back."""

    users: int
    connected: int
    moved_slots: list[int]
    back: Time | None
    text: Text
    citations: list[Cited]


class DeliveryAccount(TypedDict):
    """What became of the acknowledged messages. There are no steps if they could not be counted."""

    acknowledged: int | None
    steps: list[CountedStep]
    miscounts: list[MiscountedStep]
    missing_routes: MissingRoutes | None


class SignalComparison(TypedDict):
    """A signal compared with a threshold."""

    signal: str
    node: str | None
    op: str
    threshold: Value
    value: Value
    result: Annotated[str, one_of("yes", "no")]
    citations: list[Cited]


class CheckedCause(TypedDict):
    """A known cause with what was compared for it."""

    element: Text
    title: Text
    kind: str
    component: str
    result: Annotated[str, one_of("cause", "holds", "no", "unknown")]
    nodes: list[str]
    comparisons: list[SignalComparison]


class Measurement(TypedDict):
    """A signal of the run, and of each node."""

    unit: str
    value: Value
    since: NotRequired[str]
    why_unknown: NotRequired[str]
    nodes: NotRequired[dict[str, Value]]


class StageTime(TypedDict):
    """The mean seconds of a message in one stage."""

    stage: Text
    title: Text
    seconds: float | None
    share: float | None
    baseline_share: float | None
    nodes: dict[str, float | None]


class Failures(TypedDict):
    """The failures that one node counted in one place."""

    where: Text
    node: Text
    count: float
    reason: Text | None


class Times(TypedDict):
    """The latency breakdown."""

    whole_s: float | None
    stages: list[StageTime]
    failures: list[Failures]


Party = Literal["servers", "load_generator", "machine", "nobody", "unknown"]


class GateAnswer(TypedDict):
    """About a run of WuKongIM's own gate, whose own verdict is the outcome.

    The texts say which of its thresholds were missed, who is at fault, where we disagree with it,
    and what changed since the reference. All but the first may be empty.
    """

    outcome: str | None
    at_fault: Party
    criteria: Text
    fault: str
    disagreement: str
    changed: str


class Verdict(TypedDict):
    """What the evidence says. People read a confidence of 0.85 as likely, 0.5 as possible."""

    schema_version: Literal[2]
    bundle: Text
    manifest_sha256: str | None
    mismatches: list[Text]
    driver: str
    replay_of: str | None
    headline: Text
    category: CategoryName
    component: ComponentName
    confidence: Share
    nodes: list[str]
    since: Time | None
    since_not_before: Time | None
    findings: list[WorthFixing]
    gate: NotRequired[GateAnswer]
    changes: NotRequired[Changes]
    changes_since_oldest: NotRequired[Changes]
    critical_path: NotRequired[CriticalPath]
    code_locations: list[CodeLocation]
    reasons: Annotated[list[Reason], Meta(min_length=1)]
    alternatives: Annotated[list[Alternative], Meta(min_length=1)]
    unknown: list[Unknown]
    missing_metrics: dict[str, list[str]]
    hard_stops: list[HardStop]
    hypothesis: Hypothesis
    next_experiment: NextExperiment
    fix_eligibility: Eligibility
    symptom: Impact
    deliveries: NotRequired[DeliveryAccount]
    client: NotRequired[ClientResult]
    breakdown: Times
    walk: list[WalkStep]
    decided_by: Text
    causes: list[CheckedCause]
    scenario: RunScenario
    settings: list[ChangedSetting]
    evidence: dict[str, Text]
    inferred: list[str]
    signals: dict[str, Measurement]

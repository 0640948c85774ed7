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
    "load_recovery",
    "steady_state",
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
    """Return an annotation that lists a string field's allowed values in the JSON schema."""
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
    """A line of the server's code. Unless is_cause is true, it is only possibly related.

    Depending on the kind, share is a fraction of the latency, CPU time, memory or failures, and
    per_message is in seconds, bytes or a count. For an error, file and line show where it was
    logged, and function is empty. An empty list of nodes means all nodes.
    """

    callers: list[str]
    error: str | None
    is_cause: bool


class MostGain(TypedDict):
    """The maximum saving from fixing a finding (Amdahl's law), as a share of a total cost.

    per_message is the saving in seconds, bytes or a count, or null if it is unknown.
    """

    of: Budget
    share: Share
    per_message: float | None
    text: Text


class WorthFixing(MeasuredLine):
    """A finding that is worth fixing. A healthy run can also have findings.

    The fields share and per_message mean the same as in code_locations. The command tests the
    finding. It is null if wktriage cannot repeat the run, if a hard stop applies, or if the finding
    is an error. For a change since the reference run, use changes.command.
    """

    gain: MostGain
    command: Text | None


class ChangedCost(TypedDict):
    """A cost per message (or the total live_heap) in the reference run and in this run.

    If by_function is true, profiles were compared, and resolution is the smallest cost at which a
    new function is detected. For a latency, rose is true if the increase exceeds the noise or a
    longer wait was found.
    """

    name: CostName
    before: float
    now: float
    by_function: bool
    resolution: float | None
    rose: NotRequired[bool]


class ChangedFunction(TypedDict):
    """A function whose cost changed, including callees that are not listed separately.

    The field change excludes the drift common to all functions, and error is its standard
    deviation. If callee is set, it accounts for most of the change. Callers are listed nearest
    first. The file is empty if the cost fell. The field wait is set for changes on the critical
    path.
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
    """The differences between this run and its reference run.

    The field edited is true if the reference had uncommitted changes. Run the command to confirm
    the differences.
    """

    reference: str
    commit: Annotated[str, Meta(pattern="^[0-9a-f]{40}$")] | None
    edited: bool
    costs: list[ChangedCost]
    functions: list[ChangedFunction]
    caveats: NotRequired[list[Caveat]]
    command: Text | None


class WalkStep(TypedDict):
    """A step from the symptom to the cause, with the latency in seconds that it explains."""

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

    If due is true, the check is required, and the run cannot be healthy without it.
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


class StandaloneHypothesis(StrEnum):
    """The hypothesis ids for standalone files. They never appear in the verdict of a run."""

    CRASH = "pasted_crash"
    COLLECT_MORE = "collect_more"


class Hypothesis(TypedDict):
    """The suspected cause, and the test that would refute it."""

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
    """A step from sender to receiver, with the deliveries counted during the measurement.

    The difference is relative to the previous step with a known count. The tolerance allows for
    deliveries in flight. adds_up is true if the difference is within the tolerance, and null if it
    was not checked.
    """

    step: DeliveryStep
    title: Text
    deliveries: int | None
    difference: int | None
    tolerance: int | None
    adds_up: bool | None
    citations: list[Cited]


class MiscountedStep(TypedDict):
    """The number and share of deliveries that were lost or duplicated before a step."""

    kind: Literal["lost", "repeated"]
    step: DeliveryStep
    deliveries: int
    share: float
    node: str | None
    since: Time | None
    until: Time | None
    text: Text


class MissingRoutes(TypedDict):
    """The peak number of users without a presence route, and when all routes were restored."""

    users: int
    connected: int
    moved_slots: list[int]
    back: Time | None
    text: Text
    citations: list[Cited]


class DeliveryAccount(TypedDict):
    """The delivery counts of acknowledged messages. The steps are empty if counting failed."""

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
    """A known cause, with the signal comparisons that were used to check it."""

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
    """The mean time in seconds that a message spends in one stage."""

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
    """The analysis of a run of WuKongIM's gate. The outcome is the gate's own result.

    The texts state which thresholds were not met (criteria), what is at fault (fault), where
    wktriage disagrees with the gate (disagreement), and what changed since the reference run
    (changed). All except criteria may be empty.
    """

    outcome: str | None
    at_fault: Party
    criteria: Text
    fault: str
    disagreement: str
    changed: str


class Verdict(TypedDict):
    """The result of the analysis. A confidence of 0.85 means likely, and 0.5 means possible."""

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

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
    """A line of the server's source code, and the cost or problem that was measured there."""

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
    """A line of the server's source code that may explain the problem in a run.

    Attributes:
        kind: The type of problem, such as "lock" or "cpu". If the kind is "error", the location is
            the line that logged the error, and the function name is empty.
        share: The fraction of the latency, CPU time, memory or failures that this line causes.
        per_message: The cost per message. Depending on the kind, it is a time in seconds, a size in
            bytes or a count.
        nodes: The affected nodes. An empty list means all nodes.
        is_cause: True if the line was identified as the cause, and false if it is only suspected.
    """

    callers: list[str]
    error: str | None
    is_cause: bool


class MostGain(TypedDict):
    """An upper limit on how much a fix can save, according to Amdahl's law.

    For example, optimizing a function that uses 20 % of the CPU time can save at most 20 %.

    Attributes:
        of: The type of cost that the fix reduces, such as "cpu_time".
        share: The largest possible saving, as a fraction of the total cost.
        per_message: The saving per message (seconds, bytes or a count), or null if unknown.
    """

    of: Budget
    share: Share
    per_message: float | None
    text: Text


class WorthFixing(MeasuredLine):
    """A line of server code that is worth improving, even if the run was healthy.

    Attributes:
        share: The fraction of the latency, CPU time, memory or failures that this line causes.
        per_message: The cost per message (seconds, bytes or a count).
        gain: The largest saving that a fix can achieve.
        command: A shell command that confirms the finding with an experiment. It is null if no
            experiment is available, for example because wktriage cannot repeat the run. To confirm
            a change since an earlier run, use the verdict's ``changes.command`` instead.
    """

    gain: MostGain
    command: Text | None


class ChangedCost(TypedDict):
    """A comparison of one cost, such as CPU time, between this run and an earlier reference run.

    Resource costs are per message, except for "live_heap", which is a total.

    Attributes:
        before: The value in the reference run.
        now: The value in this run.
        by_function: Whether profiles were used to compare individual functions.
        resolution: The smallest cost that a new function must have to be detected.
        rose: Whether a latency increased by more than the measurement noise. It is also true if a
            specific wait in the code became longer.
    """

    name: CostName
    before: float
    now: float
    by_function: bool
    resolution: float | None
    rose: NotRequired[bool]


class ChangedFunction(TypedDict):
    """A function whose cost differs between this run and an earlier reference run.

    The cost includes calls to other functions, unless those functions have their own entries.

    Attributes:
        file: The source file of the function. It is empty if the cost decreased.
        callee: The called function that causes most of the change, or an empty string.
        callers: The calling functions, starting with the direct caller.
        change: The difference in cost. Effects that apply to all functions alike, such as a slower
            machine, are subtracted.
        error: The standard error of the difference.
        wait: Details of the changed wait, if the change was found in execution traces.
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
    """The differences between this run and an earlier healthy run with the same load.

    Attributes:
        reference: The id of the earlier run.
        commit: The git commit that the earlier run tested.
        edited: Whether the code of the earlier run had uncommitted changes.
        command: A shell command that confirms the differences.
    """

    reference: str
    commit: Annotated[str, Meta(pattern="^[0-9a-f]{40}$")] | None
    edited: bool
    costs: list[ChangedCost]
    functions: list[ChangedFunction]
    caveats: NotRequired[list[Caveat]]
    command: Text | None


class WalkStep(TypedDict):
    """One step in the reasoning that leads from a symptom to its cause.

    The ``seconds`` field is the amount of latency that this step explains.
    """

    level: Level
    name: str
    text: Text
    seconds: float | None
    citations: list[Cited]


class Reason(TypedDict):
    """A statement that supports the verdict, with references to the evidence."""

    rule: str
    text: Text
    citations: list[Cited]


class Alternative(TypedDict):
    """A problem category that was not chosen for the verdict, and the reason for rejecting it."""

    category: CategoryName
    confidence: Share
    why_not: Text


class Unknown(TypedDict):
    """A measurement or check that lacked evidence and could have changed the verdict.

    If ``due`` is true, the check is mandatory, so the run cannot be reported as healthy.
    """

    signal: str | None
    check: Check | None
    due: bool
    what: str
    why: str


class HardStop(TypedDict):
    """A rule that blocks a conclusion or a tuning step until a more basic problem is solved.

    For example, you should not tune performance while the cluster fails its smoke test.
    """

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
    """A requirement that must be met before wktriage recommends changing the server's code."""

    id: str
    met: Literal["yes", "no", "unknown"]
    text: Text


class Eligibility(TypedDict):
    """The decision on whether the evidence justifies a change to the server's code."""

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
    """One success criterion of a scenario, with its limit and the measured value.

    The ``met`` field is null if there was not enough evidence to check the criterion.
    """

    signal: str
    title: Text
    limit: str
    value: str
    met: bool | None


class RunScenario(TypedDict):
    """The scenario that a run used, including its workload and success criteria."""

    name: str
    workload: dict[str, Any]
    mode: Annotated[str, one_of("clean", "accumulated", "attached")]
    duration_s: float | None
    success_criteria: list[Criterion]


class Impact(TypedDict):
    """The problems that users would have noticed during a run, such as failed or slow sends.

    Attributes:
        kind: The main problem.
        missed: The kinds of problem that were severe enough to fail a success criterion.
        signs: The names of the measurements that failed a criterion.
        shares: The fraction of messages that each kind of problem affected, or null if unknown.
        since: The latest possible start time of the problem.
        since_not_before: The earliest possible start time of the problem.
    """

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
    """The number of deliveries that reached one step on the way from sender to receiver.

    Comparing consecutive steps shows where deliveries were lost or duplicated.

    Attributes:
        deliveries: The count during the measurement, or null if unknown.
        difference: The change in the count since the previous step that has a known count.
        tolerance: The largest difference that deliveries still in flight can explain.
        adds_up: Whether the difference is within the tolerance, or null if it was not checked.
    """

    step: DeliveryStep
    title: Text
    deliveries: int | None
    difference: int | None
    tolerance: int | None
    adds_up: bool | None
    citations: list[Cited]


class MiscountedStep(TypedDict):
    """Deliveries that were lost or duplicated on the way from sender to receiver.

    The ``step`` field names the delivery step at which the wrong count was noticed.
    """

    kind: Literal["lost", "repeated"]
    step: DeliveryStep
    deliveries: int
    share: float
    node: str | None
    since: Time | None
    until: Time | None
    text: Text


class MissingRoutes(TypedDict):
    """A period in which connected users received no messages because they had no presence route.

    A presence route is WuKongIM's record of the node that a user is connected to.

    Attributes:
        users: The highest number of users without a route.
        connected: The total number of connected users at that moment.
        back: The time at which all routes were restored, or null if they were not restored.
    """

    users: int
    connected: int
    moved_slots: list[int]
    back: Time | None
    text: Text
    citations: list[Cited]


class DeliveryAccount(TypedDict):
    """The result of checking whether acknowledged messages reached their receivers.

    Deliveries are counted at each step between sender and receiver. The ``steps`` list is empty if
    the deliveries could not be counted.
    """

    acknowledged: int | None
    steps: list[CountedStep]
    miscounts: list[MiscountedStep]
    missing_routes: MissingRoutes | None


class SignalComparison(TypedDict):
    """The result of comparing a measured value with a threshold, such as ``send_errors > 0``."""

    signal: str
    node: str | None
    op: str
    threshold: Value
    value: Value
    result: Annotated[str, one_of("yes", "no")]
    citations: list[Cited]


class CheckedCause(TypedDict):
    """The result of testing a run for one known cause, such as a full disk.

    Attributes:
        element: The name of the cause.
        result: "cause" if the verdict blames this cause, and "holds" if it was detected but not
            blamed. The result is "no" if it was ruled out, and "unknown" if evidence is missing.
        comparisons: The measured values and the thresholds that they were compared with.
    """

    element: Text
    title: Text
    kind: str
    component: str
    result: Annotated[str, one_of("cause", "holds", "no", "unknown")]
    nodes: list[str]
    comparisons: list[SignalComparison]


class Measurement(TypedDict):
    """The value of one signal, which is a named measurement such as ``send_errors``.

    The ``value`` field describes the whole run. The ``nodes`` field has the value for each node.
    """

    unit: str
    value: Value
    since: NotRequired[str]
    why_unknown: NotRequired[str]
    nodes: NotRequired[dict[str, Value]]


class StageTime(TypedDict):
    """The mean time that a message spends in one processing stage of the server, in seconds."""

    stage: Text
    title: Text
    seconds: float | None
    share: float | None
    baseline_share: float | None
    nodes: dict[str, float | None]


class Failures(TypedDict):
    """The number of failures that a node reported for one part of its message processing."""

    where: Text
    node: Text
    count: float
    reason: Text | None


class Times(TypedDict):
    """The mean send latency (``whole_s``, in seconds), split into processing stages."""

    whole_s: float | None
    stages: list[StageTime]
    failures: list[Failures]


Party = Literal["servers", "load_generator", "machine", "nobody", "unknown"]


class GateAnswer(TypedDict):
    """The analysis of a gate run. The gate is the load test that WuKongIM runs in its own CI.

    Attributes:
        outcome: The result that the gate itself reported.
        at_fault: The part of the test setup that is responsible for a failure.
        criteria: A text that says which thresholds were not met.
        fault: A text that explains the failure. It can be empty.
        disagreement: A text that says where wktriage disagrees with the gate. It can be empty.
        changed: A text that describes the changes since an earlier run. It can be empty.
    """

    outcome: str | None
    at_fault: Party
    criteria: Text
    fault: str
    disagreement: str
    changed: str


class Verdict(TypedDict):
    """The result of analyzing a run, as stored in verdict.json.

    A verdict says whether the run was healthy, what caused any problem, and what to do next. The
    ``confidence`` field ranges from 0 to 1. A cause is reported as "likely" at 0.85 and as
    "possible" at 0.5.
    """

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

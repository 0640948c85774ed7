"""Fix eligibility: server code may only be changed when five conditions are met."""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.core.categories import ABSTAIN, HEALTHY, SERVERS
from wktriage.diagnosis.document import CodeLocation, Condition, Eligibility
from wktriage.diagnosis.text import POSSIBLE, confidence_word, join

FAULT_COMPONENTS = frozenset({"node_process", "transport", "host"})
"""Components that usually fail because of the machine, the network or an operator."""

_TESTS = {
    "gateway": "a gateway test that fills the send queue and asserts bounded dispatch wait",
    "channel_append": "a channel runtime test that appends under this load and asserts no timeout",
    "storage_commit": "a commit coordinator test that asserts request latency with a slow device",
    "replication": "a replication test that delays one follower and asserts that commits go on",
    "slot_raft": "a slot test that forces an election and asserts that sends find the new leader",
    "controller": "a controller test that saturates the step queue and asserts bounded wait",
    "delivery": "a delivery test with recipients on two nodes that asserts every push and receive",
    "presence": "a presence test that drops a session and asserts that its routes expire",
    "connections": "a gateway test that resets connections and asserts session repair",
    "transport": "a transport test that drops packets to one peer and asserts bounded retries",
    "node_process": "a cluster test that stops one node of three and asserts that sends recover",
}

_CODE_TESTS = {
    "cpu": "benchmarks it and asserts a bound on its time and allocations per call",
    "stuck": "runs many calls at once and asserts that each returns before a deadline",
    "heap_leak": "calls it many times and asserts that the live heap does not grow",
    "goroutine_leak": "asserts that no goroutine is left when its work is done",
    "error": "sends such a message across nodes and asserts that no error comes back",
    "panic": "repeats the input and asserts that it does not panic",
}

_NOT_NAMED = {
    HEALTHY: "The run met its criteria.",
    ABSTAIN: "There is not enough evidence to say whether the server has a defect.",
}

_CRASH = (
    "Not yet, though this crash is a defect in the code: write a test that repeats it, and fix "
    "the code once that test fails."
)
_ENVIRONMENT = "The message names a cause outside the code. Remove that first."

_OPEN = {
    "experiments": "No experiment has ruled out load and settings yet.",
    "regression_test": "No regression test has been run and seen to fail.",
    "semantics": "There is no fix to check yet.",
    "verification": (
        "No run of the target scenario, smoke-default and sampled-correctness is planned."
    ),
}
"""Conditions that can't be checked in a bundle: ``case/eligibility.py`` does that later."""


def assess(
    category: str,
    component: str,
    confidence: float,
    nodes: Sequence[str],
    code: CodeLocation | None = None,
    *,
    by_environment: bool = False,
) -> Eligibility:
    """Return the ``fix_eligibility`` part of a verdict, as far as one bundle can show it.

    ``code`` is the line that the verdict names as the cause, if it does. ``by_environment``: it
    only reports something else, such as a full disk.
    """
    in_server = code is not None or (category in SERVERS and component != "none")
    named = in_server and confidence >= POSSIBLE
    where = f" on {join(nodes)}" if nodes else ""
    part = code["file"] if code and component == "none" else component.replace("_", " ")
    text = f"The failing part is known: {part}{where}."
    conditions: list[Condition] = [
        {
            "id": "named_failure_mode",
            "met": "yes" if named else "no",
            "text": text if named else _unnamed(category, confidence),
        },
        *(Condition(id=name, met="unknown", text=text) for name, text in _OPEN.items()),
    ]
    unmet = conditions[1 if named else 0]
    reason = unmet["text"]
    if code is not None and code["kind"] == "panic":
        reason = _ENVIRONMENT if by_environment else _CRASH
    return {
        "eligible": False,
        "code_change_needed": "no",
        "reason": reason,
        "first_unmet": unmet["id"],
        "conditions": conditions,
        "required_regression_test": _test_of(code) if code else _test(category, component, nodes),
    }


def _unnamed(category: str, confidence: float) -> str:
    if category not in SERVERS:
        return _NOT_NAMED.get(
            category, "This run can't show a defect in the server until its cause is removed."
        )
    return f"Which part of the server fails is {confidence_word(confidence)}."


def _test_of(code: CodeLocation) -> str:
    asserts = _CODE_TESTS.get(
        code["kind"], "runs many calls at once and asserts a bound on their time"
    )
    subject = code["function"].rpartition("/")[2] or f"the path to {code['file']}:{code['line']}"
    return f"a test of {subject} that {asserts}"


def _test(category: str, component: str, nodes: Sequence[str]) -> str:
    if category not in SERVERS:
        return "none: this category gives no reason to change server code"
    text = _TESTS.get(component, "a focused test of the failing path")
    if component in FAULT_COMPONENTS:
        # A dead machine or network is no defect in the code, but the cluster's reaction may be.
        text += "; only if the cluster reacts wrongly once the fault itself is ruled out"
    single = " (a single node is a one-node cluster on the same path)" if not nodes else ""
    return text + single

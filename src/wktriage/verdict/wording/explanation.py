"""Writes the explanatory text of a verdict and attaches citations of the evidence."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.core import commands
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.unwrap import unwrap
from wktriage.diagnosis import signals
from wktriage.diagnosis.client_document import ClientResult
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.decision.breakdown import Breakdown
from wktriage.diagnosis.decision.causes import Clause, State
from wktriage.diagnosis.decision.checks import Gap
from wktriage.diagnosis.decision.drilldown import DELIVERY, TITLES, Diagnosis, Hop
from wktriage.diagnosis.decision.result import BASELINE, Decision
from wktriage.diagnosis.decision.symptom import RECOVERY, Symptom
from wktriage.diagnosis.document import (
    Alternative,
    CheckedCause,
    CodeLocation,
    Criterion,
    NextExperiment,
    Reason,
    SignalComparison,
    Unknown,
    WalkStep,
)
from wktriage.diagnosis.findings.finding import WAITS, named
from wktriage.diagnosis.findings.ranking import first_of, is_worth_fixing, stands_out
from wktriage.diagnosis.text import clean
from wktriage.request import knobs
from wktriage.verdict.wording import client, deliveries, findings
from wktriage.verdict.wording.evidence_summary import evidence_lines
from wktriage.verdict.wording.sentences import Sentence, SentenceContext, explanations, stated_value
from wktriage.verdict.wording.templates import describe_gap, say, variable_names

MAX_CITATIONS = 4
"""Maximum number of citations per reason."""

SKEWED_APPENDS_RATIO = 1.15
"""A node with at least this ratio of appends to its peers leads too many channels."""

OTHERS_LISTED = 3
"""Maximum number of alternatives that are listed."""

GROWTH = (
    "node_heap_growth",
    "node_data_growth",
    "node_descriptors_growth",
    "node_goroutines_growth",
    "node_queue_growth",
    "node_cost_growth",
)
"""Signals for slow growth on a node."""

DETAILS = {
    "worst_achieved_rate_ratio": "achieved_rate_ratio",
    "send_server_latency_p99": "send_server_latency_mean",
}
"""A missed criterion (key) is omitted if the more general one (value) was also missed."""


_CALL_SITE = re.compile(r"[\w./*()\[\]-]+(?::\d+| \([\w.-]*(?::\d+)?\))")
_NOT_QUOTED = re.compile(r'[^\w :.,/=*()<>"…-]+')
_MESSAGE_OR_ERROR = re.compile(r'\.go:\d+\t([^\t…]+)|"error": ?"([^"]+)')


class Wording(NamedTuple):
    """The headline, reasons, next step and evidence summary of a verdict.

    These parts are grouped because their text depends on the input, which is either a complete run
    or standalone files such as logs.
    """

    headline: str
    reasons: list[Reason]
    next_step: NextExperiment
    evidence: dict[str, str]


def answer(decision: Decision, proposed: NextExperiment, criteria: Sequence[Criterion]) -> Wording:
    """Return the headline, reasons, next step and evidence summary of a run."""
    missed = [row for row in criteria if row["met"] is False]
    result, headline = client_result(decision), _headline(decision)
    fault, diagnosis = result and result["fault"], decision.diagnosis
    recovered = fault and diagnosis.category == HEALTHY
    reasons = [] if recovered else _reasons(decision, missed)
    reasons += _client_reasons(decision, result)
    if not fault:
        reasons += _delivery_reasons(decision)
        reasons += _profile_reasons(decision)
        reasons += _growing(decision.observed.signals)
    elif recovered or (diagnosis.cause and diagnosis.cause is _cause_of_delay(decision)):
        headline = fault["recovery"]
    return Wording(
        headline,
        reasons,
        {**proposed, "action": _step_of_baseline(decision) or proposed["action"]},
        evidence_lines(decision.bundle, decision.observed.signals, decision.listed),
    )


def client_result(decision: Decision) -> ClientResult | None:
    """Build the ``client`` section of verdict.json, which has the verifying client's results.

    Returns None if the bundle has no usable client history.
    """
    signal_set = decision.observed.signals
    delay = _cause_of_delay(decision)
    why = _message(delay, signal_set)[0].text if delay else ""
    return client.document(decision.bundle, signal_set, why)


def _cause_of_delay(decision: Decision) -> State | None:
    """Return what explains the recovery time after a fault, even if that is within its limit."""
    return next((s for s in decision.observed.holding if RECOVERY in s.cause.entry.category), None)


def _client_reasons(decision: Decision, result: ClientResult | None) -> list[Reason]:
    """Return the anomalies with their examples, and the response to a requested fault."""
    if result is None:
        return []
    signal_set = decision.observed.signals
    stated = [
        Reason(rule="anomaly", text=f"{a['text']} {a['example']}", citations=a["citations"])
        for a in result["anomalies"]
        if a["fails_run"]
    ]
    if (fault := result["fault"]) and (affected := signal_set.get("affected_channels")):
        texts = (result["durability"], fault["impact"])
        stated.append(_reason("fault", [Sentence(text, affected.citations) for text in texts]))
    if (delay := _cause_of_delay(decision)) and delay is not decision.diagnosis.cause:
        stated.append(_reason(delay.element, _message(delay, signal_set), delay.citations))
    return stated


def step_context(decision: Decision) -> SentenceContext:
    """Return the context for rendering the text of the recommended next step.

    The context provides template variables such as the faulty nodes and the suspected function.
    """
    context = _context(decision.observed.signals, decision.diagnosis.cause)
    code = decision.lead
    call_site, error = (named(code.frame), code.error or "") if code else ("", "")
    words = step_words(decision.bundle, context.nodes, call_site, error)
    words["function"] = code.frame.name if code else ""
    return replace(context, words={**context.words, **words})


def step_words(bundle: Bundle, nodes: Sequence[str], call_site: str, error: str) -> dict[str, str]:
    """Return sanitized template variables for the text of the recommended next step.

    Users copy commands from that text, so untrusted evidence must not be able to inject a command.
    Malformed node names and code locations are replaced with generic phrases, such as "the affected
    node".

    ``call_site`` is a code location. ``error`` is a logged error message, from which unsafe
    characters are removed.
    """
    if not _CALL_SITE.fullmatch(call_site):
        call_site = "the code that the report names"
    words = {"call_site": call_site, "error": _NOT_QUOTED.sub("…", error)}
    if not all(map(commands.is_name, nodes)):
        words["nodes"] = "the affected node" + "s" * (len(nodes) > 1)
    recorded = {node.name: node.handle for node in bundle.topology.nodes}
    handles = [recorded.get(node) for node in nodes]
    if any(handle and handle.kind == "process" for handle in handles):
        return words | {"unpause": "kill -CONT PID", "start": "with its original command"}
    containers = [
        commands.name((handle and handle.name) or node, "CONTAINER")
        for node, handle in zip(nodes, handles, strict=True)
    ]
    return words | {
        verb: commands.line("docker", verb, *containers or ["CONTAINER"])
        for verb in ("unpause", "start")
    }


def _step_of_baseline(decision: Decision) -> str:
    """Return the manual step that fixes a failed baseline, or "" if no step is known.

    The bundle is untrusted, so it can only select one of the project's own templates.
    """
    hypothesis = knobs.hypotheses().get(str(decision.failed_baseline.get("hypothesis")))
    plan = hypothesis.experiment if hypothesis else None
    if not isinstance(plan, knobs.StateChange) or plan.person is None:
        return ""
    cause = next((p for p in _code_of_baseline(decision) if p["is_cause"]), None)
    call_site, error = (f"{cause['file']}:{cause['line']}", cause["error"]) if cause else ("", "")
    words = step_words(decision.bundle, decision.nodes, call_site, error or "")
    context = SentenceContext(decision.observed.signals, decision.nodes, words)
    sentence = context.sentence(plan.person)
    return sentence.text if sentence else ""


def _context(signal_set: SignalSet, state: State | None) -> SentenceContext:
    """Return a context for a cause, with its nodes and start time."""
    nodes = () if state is None else state.nodes or (signal_set.nodes if state.everywhere else ())
    host = signal_set.value("busiest_host")
    words = {"host": f"Host {clean(host, 80)}" if host else "The host", "at": ""}
    if state is not None:
        moment = min((m for m, _ in state.moments), default=None)
        words["at"] = f" at {moment[11:19]}" if moment else ""
    return SentenceContext(signal_set, nodes, words)


def _message(state: State, signal_set: SignalSet) -> list[Sentence]:
    """Return the sentences about a cause. Sentences that need an unknown value are omitted."""
    entry = state.cause.entry
    templates = [
        part.say if isinstance(part, Clause) else part
        for part in entry.message
        if not isinstance(part, Clause) or _holds(part.if_, signal_set)
    ]
    sentences = _known_sentences(templates, _context(signal_set, state))
    return sentences or [Sentence(say("cause", title=entry.title), state.citations)]


def _holds(condition: str, signal_set: SignalSet) -> bool:
    return causes.condition(condition, "message").evaluate(signal_set).tri is Tri.YES


def _known_sentences(part: Iterable[str], context: SentenceContext) -> list[Sentence]:
    """Return those of these sentences whose values are known."""
    return [sentence for sentence in map(context.sentence, part) if sentence]


def _headline(decision: Decision) -> str:
    """Return what happened in one sentence; for a failed baseline, add its own headline."""
    diagnosis, signal_set = decision.diagnosis, decision.observed.signals
    if diagnosis.cause is None and decision.bundle.only_clients:
        return _clients_headline(decision.observed.symptom, signal_set)
    if decision.unchecked:
        return say("unchecked", gaps=[say("Gap", gap=gap) for gap in decision.unchecked])
    others = [_message(state, signal_set)[0].text for state in diagnosis.other_failures]
    if diagnosis.code is not None:
        return " ".join([findings.text(diagnosis.code), *others])
    account = deliveries.document(decision.bundle)
    if diagnosis.miscounted:
        return " ".join(each["text"] for each in account["miscounts"][:2])
    if diagnosis.component == "presence" and (routes := account["missing_routes"]):
        return routes["text"]
    if diagnosis.cause is not None:
        own = clean(decision.failed_baseline.get("headline") or "")
        return " ".join([_message(diagnosis.cause, signal_set)[0].text, *others, own]).strip()
    if diagnosis.category == HEALTHY:
        gaps = [describe_gap(g.why) for g in decision.observed.gaps if g.check == "heap_leaks"]
        first = next(map(findings.text, decision.worth_fixing), "")
        return say("healthy", no_leak_check=gaps, count=len(decision.worth_fixing), first=first)
    return _without_cause(decision) if diagnosis.path else say("undecided")


def _clients_headline(symptom: Symptom, signal_set: SignalSet) -> str:
    """Return the headline of a report of the clients alone."""
    templates = explanations("only_clients")
    figures = _known_sentences(templates["figures"], SentenceContext(signal_set))
    result = "missed" if symptom.signs else "met" if symptom.kind == "none" else "unknown"
    return " ".join([templates[result], *(each.text for each in figures), templates["limit"]])


def _without_cause(decision: Decision) -> str:
    """Return the headline of a path that ends at the symptom, or at a stage."""
    diagnosis = decision.diagnosis
    blames_servers = diagnosis.category != ABSTAIN
    leads = (f for f in decision.listed if f.kind in (*WAITS, "cpu") and is_worth_fixing(f))
    if diagnosis.stage and blames_servers and (lead := next(leads, None)):
        return say("best_lead", lead=findings.text(lead))
    problem = explanations("problems")[diagnosis.path[0].name if blames_servers else "too_few"]
    stage, seconds = TITLES.get(diagnosis.stage), diagnosis.path[-1].seconds
    return say("open", problem=problem, stage=stage, seconds=seconds)


def _reasons(decision: Decision, missed: Sequence[Criterion]) -> list[Reason]:
    """Return the symptom and its cause with their citations; ``missed`` are success criteria."""
    diagnosis, signal_set = decision.diagnosis, decision.observed.signals
    state, context = diagnosis.cause, _context(signal_set, diagnosis.cause)
    if state is None and diagnosis.category == HEALTHY:
        return [_reason(HEALTHY, _known_sentences(explanations("healthy"), context))]
    if state is None and diagnosis.category == ABSTAIN and not diagnosis.path:
        return [_undecided(decision.bundle, signal_set, decision.observed.gaps)]
    stated, extra = list[Reason](), list[Reason]()
    if state is not None and state.cause.kind == "run":
        quotes = _refused_starts(signal_set) if state.element != "node_keeps_exiting" else []
        extra = quotes + _baseline_reasons(decision.bundle)
    else:
        noticed = _known_sentences(
            explanations("symptoms").get(decision.observed.symptom.kind, ()), context
        )
        noticed = noticed or _missed(missed, signal_set)
        stated += [_reason("symptom", noticed)] if noticed else []
    if code := diagnosis.code:
        stated.append(_reason("code", [Sentence(findings.text(code), code.citations)]))
    elif state is None and not diagnosis.miscounted:
        stated.append(_unexplained(diagnosis, signal_set))
    of_causes = [
        _reason(each.element, _message(each, signal_set), each.citations)
        for each in filter(None, (state, *diagnosis.other_failures))
    ]
    stated = [*extra[:1], *stated, *of_causes[:1], *extra[1:], *of_causes[1:]]
    # Claims without a citation are left out.
    return [r for r in stated if r["citations"]] or stated[:1]


def _delivery_reasons(decision: Decision) -> list[Reason]:
    """Return where deliveries were lost or repeated, whatever the main symptom is."""
    account = deliveries.document(decision.bundle)
    cited = {step["step"]: step["citations"] for step in account["steps"]}
    stated = [
        Reason(rule="deliveries", text=each["text"], citations=cited[each["step"]] or cited["owed"])
        for each in account["miscounts"][:OTHERS_LISTED]
    ]
    routes = account["missing_routes"]
    if routes and decision.observed.signals.value("routes_explain_loss"):
        stated.append(Reason(rule="routes", text=routes["text"], citations=routes["citations"]))
    return stated


def _profile_reasons(decision: Decision) -> list[Reason]:
    """Return where time and CPU go, if the cause is unknown or the host is CPU-saturated."""
    diagnosis, listed = decision.diagnosis, decision.listed
    if diagnosis.category == HEALTHY or (diagnosis.category != "local_capacity" and diagnosis.kind):
        return []
    if diagnosis.miscounted:
        return []  # Profiles show what is done, and not what is left out.
    largest = first_of(listed, () if diagnosis.kind else WAITS, ["cpu"], ["allocated_bytes"])
    largest = [f for f in listed[:1] if stands_out(f) and f not in largest] + largest
    return [
        _reason("profiles", [Sentence(say("worth_a_look", text=findings.text(f)), f.citations)])
        for f in (largest if diagnosis.path else listed[:OTHERS_LISTED])
        if f not in decision.worth_fixing
    ]


def code_locations(decision: Decision) -> list[CodeLocation]:
    """Build the ``code_locations`` list of verdict.json.

    If the baseline run failed and has code locations, those locations are returned instead of the
    current run's locations.
    """
    cause = decision.diagnosis.code
    own = [findings.code_location(f, is_cause=f is cause) for f in decision.listed]
    return _code_of_baseline(decision) or own


def _code_of_baseline(decision: Decision) -> list[CodeLocation]:
    baseline = decision.failed_baseline
    try:
        listed = baseline.get("code_locations") if baseline.get("category") else []
        lines = msgspec.convert(listed, list[CodeLocation])[:OTHERS_LISTED]
    except msgspec.ValidationError:
        return []
    for position, line in enumerate(lines):
        pointer = f"/code_locations/{position}/line"
        cited = decision.bundle.cite(BASELINE, pointer=pointer, value=line["line"])
        line["citations"] = [cited.as_dict()]
    return lines


def _growing(signal_set: SignalSet) -> list[Reason]:
    """Return what grows slowly on each node, whatever the verdict is."""
    stated = []
    for name in GROWTH:
        for node, signal in signal_set.per_node(name).items():
            if signal.value not in (None, "none"):
                holder = name == GROWTH[0] and signal_set.value("node_heap_holder", node)
                text = say("growth", node=node, forecast=stated_value(signal), holder=holder)
                stated.append(_reason("growth", [Sentence(text, signal.citations)]))
    return stated


def _missed(rows: Sequence[Criterion], signal_set: SignalSet) -> list[Sentence]:
    """Return a sentence for each missed criterion, with its value and limit."""
    return [
        Sentence(say("missed", **row), s.citations if (s := signal_set.get(row["signal"])) else ())
        for row in rows
        if row["limit"] and DETAILS.get(row["signal"]) not in {other["signal"] for other in rows}
    ]


def _reason(rule: str, sentences: Sequence[Sentence], more: Iterable[Citation] = ()) -> Reason:
    """Combine sentences into one reason; the first citations of each sentence come first."""
    first = [c for s in sentences for c in s.citations[:2]]
    ordered = list(dict.fromkeys([*first, *(c for s in sentences for c in s.citations), *more]))
    citations = [citation.as_dict() for citation in ordered[:MAX_CITATIONS]]
    return Reason(rule=rule, text=" ".join(s.text for s in sentences), citations=citations)


def _unexplained(diagnosis: Diagnosis, signal_set: SignalSet) -> Reason:
    """Without a known cause, return the slowest stage."""
    sentences = [Sentence(say("unproven"))]
    if diagnosis.stage:
        text = say("slowest_stage", stage=TITLES[diagnosis.stage])
        latency = signal_set.get("send_server_latency_mean")
        sentences.append(Sentence(text, latency.citations if latency else ()))
    sentences += _known_sentences(explanations("unexplained"), SentenceContext(signal_set))
    return _reason("unexplained", sentences)


def _undecided(bundle: Bundle, signal_set: SignalSet, gaps: Sequence[Gap]) -> Reason:
    names = ("send_errors", "achieved_rate_ratio", "send_server_latency_mean", "workload_ran")
    missing = [signals.title(n) for n in names if signal_set.value(n) is None]
    missing[:0] = [say("Gap", gap=gap) for gap in gaps if gap.due]
    known = tuple(c for n in names if (s := signal_set.get(n)) for c in s.citations[:1])
    if not known:
        readable = (rel for rel in bundle.files if bundle.sha256(rel))
        known = tuple(bundle.cite(rel) for rel in itertools.islice(readable, 1))
    return _reason(ABSTAIN, [Sentence(say("undecided", missing=missing), known)])


def _refused_starts(signal_set: SignalSet) -> list[Reason]:
    """Return the nodes that failed to start, with a log line of one of them."""
    failed = {n: s for n, s in signal_set.per_node("node_start_failed").items() if s.value is True}
    quoted = next(((n, c) for n, s in failed.items() for c in s.citations if c.excerpt), None)
    if quoted is None:
        return []
    everybody = len(failed) == len(signal_set.nodes) > 1
    node, line = quoted[0], quoted[1].excerpt
    words = ": ".join(message or error for message, error in _MESSAGE_OR_ERROR.findall(line))
    words = words or unwrap(line.encode(errors="replace")).text.decode(errors="replace")
    text = say("start_failed", everybody=everybody, nodes=failed, node=node, words=words)
    cited = tuple(c for s in failed.values() for c in s.citations[:1])
    return [_reason("start_failed", [Sentence(text, cited)])]


def _baseline_reasons(bundle: Bundle) -> list[Reason]:
    reference = bundle.read_json(BASELINE) or {}
    if reference.get("category") in (None, HEALTHY):
        return []
    text = say("baseline", bundle=reference.get("bundle_id", "of unknown name"))
    cite = bundle.cite(BASELINE, pointer="/category", value=clean(reference["category"], 80))
    return [_reason("baseline", [Sentence(text, (cite,))])]


# -- steps from the symptom to the cause -----------------------------------------------------------


def walk(decision: Decision) -> list[WalkStep]:
    """Return the steps of reasoning that lead from the symptom to the cause.

    Each step contains a description and citations of the evidence.
    """
    diagnosis, signal_set = decision.diagnosis, decision.observed.signals

    def text(hop: Hop) -> str:
        if hop.level == "code" and diagnosis.code:
            found, waited = findings.text(diagnosis.code), diagnosis.code.per_message or 0.0
            stage = next((each.seconds for each in diagnosis.path if each.level == "stage"), None)
            exceeds = diagnosis.code.kind in WAITS and stage and waited > stage
            return say("whole_stage", finding=found) if exceeds else found
        if hop.level == "resource" and diagnosis.cause:
            return _message(diagnosis.cause, signal_set)[0].text
        if hop.level == "stage":
            return _stage(hop, decision.observed.breakdown, signal_set)
        problem, late = explanations("problems")[hop.name], diagnosis.stage == DELIVERY
        cluster = decision.observed.breakdown.cluster
        outside = hop.seconds == cluster.whole and cluster.stages.get("client")
        return say(
            "symptom", problem=problem, seconds=hop.seconds, of_deliveries=late, outside=outside
        )

    return [
        WalkStep(
            level=hop.level,
            name=hop.name,
            text=text(hop),
            seconds=hop.seconds,
            citations=[citation.as_dict() for citation in hop.citations[:MAX_CITATIONS]],
        )
        for hop in diagnosis.path
    ]


def _stage(hop: Hop, breakdown: Breakdown, signal_set: SignalSet) -> str:
    """Return the time of a stage, its slowest node, and what serves it there."""
    by_node = {a.node: s for a in breakdown.nodes if (s := a.stages.get(hop.name))}
    slowest = max(by_node, key=lambda n: by_node[n], default=None)
    text = say(
        "stage", seconds=hop.seconds, stage=TITLES[hop.name], by_node=by_node, slowest=slowest
    )
    context = SentenceContext(signal_set, (slowest,) if slowest else ())
    skewed = (signal_set.number("appends_vs_peers", slowest) or 0) >= SKEWED_APPENDS_RATIO
    templates = [
        t
        for t in explanations("servers").get(hop.name, ())
        if skewed or "appends_vs_peers" not in variable_names(t)
    ]
    return " ".join([text, *(sentence.text for sentence in _known_sentences(templates, context))])


# -- alternatives, unknowns and all causes ---------------------------------------------------------


def alternatives(decision: Decision) -> list[Alternative]:
    """Return other verdict categories that were considered, and why each was rejected."""
    stated: dict[str, str] = {}
    diagnosis, signal_set = decision.diagnosis, decision.observed.signals
    category = diagnosis.category
    if diagnosis.cause is not None:
        failures = {state.element for state in diagnosis.other_failures}
        for other in (state for state in diagnosis.others if state.element not in failures):
            name = other.category(decision.observed.symptom.kind)
            if name not in (None, category) and other.cause.kind not in ("run", "wait"):
                stated.setdefault(str(name), say("also_seen", title=other.cause.entry.title))
    for entry in explanations("ruled_out"):
        applies = _holds(entry["if"], signal_set)
        sentence = SentenceContext(signal_set).sentence(entry["say"]) if applies else None
        if sentence is not None and entry["category"] not in (category, *stated):
            stated[entry["category"]] = sentence.text
    kept = list(stated.items())[:OTHERS_LISTED] or [(HEALTHY, say("not_healthy"))]
    each = round((1 - decision.confidence) / len(kept), 2)
    return [{"category": name, "confidence": each, "why_not": why} for name, why in kept]


def unknowns(decision: Decision) -> list[Unknown]:
    """Build the ``unknown`` list of verdict.json, which describes gaps in the evidence.

    The list starts with the checks that could not be performed. It also includes missing
    measurements that could have changed the verdict.
    """
    states, signal_set = decision.observed.states, decision.observed.signals
    rows = _disturbances(signal_set)
    cause = decision.diagnosis.cause
    before = states[: states.index(cause)] if cause in states else states
    for state in before:
        if state.tri is not Tri.UNKNOWN or not state.evaluation.undecided:
            continue
        name = state.evaluation.undecided[0]
        signal = signal_set.get(name) or next(iter(signal_set.per_node(name).values()), None)
        why = clean((signal.why_unknown if signal else None) or "this value was not recorded", 200)
        what = state.cause.entry.title
        rows.append(_unknown(name, what, f"{why.rstrip('.')}."))
    # That there was no simulator is said only once.
    if decision.observed.symptom.at_gateways:
        others = [row for row in rows if not str(row["signal"]).startswith(("sim_", "workload_"))]
        by_reason: dict[str, Unknown] = {}
        for row in others:
            first = by_reason.setdefault(row["why"], row)
            if first is not row:
                first["what"] += f", {row['what']}"
        rows = [_unknown(**explanations("clients_unseen")), *by_reason.values()]
    return [*map(_gap_entry, decision.observed.gaps), *rows[:12]]


def _gap_entry(gap: Gap) -> Unknown:
    why = f"{clean(describe_gap(gap.why)).rstrip('.')}."
    return Unknown(signal=None, check=gap.check, due=gap.due, what=say("Gap", gap=gap), why=why)


def _unknown(signal: str, what: str, why: str) -> Unknown:
    return Unknown(signal=signal, check=None, due=False, what=what, why=why)


def _disturbances(signal_set: SignalSet) -> list[Unknown]:
    """Return what is unknown because of a host, a clock or the collector itself."""
    rows: list[Unknown] = []
    context = SentenceContext(signal_set)
    for entry in explanations("disturbances"):
        what, why = context.sentence(entry["what"]), context.sentence(entry["why"])
        if signal_set.value(entry["signal"]) not in (None, 0, "none") and what and why:
            text = what.text[:1].lower() + what.text[1:]
            rows.append(_unknown(entry["signal"], text, why.text))
    return rows


def causes_table(diagnosis: Diagnosis, states: Sequence[State]) -> list[CheckedCause]:
    """Build the ``causes`` list of verdict.json, with one entry for each cause that was checked.

    An entry says whether the cause matches the evidence. It also lists the measured values and the
    thresholds that they were compared with.
    """
    cause = diagnosis.cause
    results = {Tri.YES: "holds", Tri.NO: "no", Tri.UNKNOWN: "unknown"}
    return [
        {
            "element": state.element,
            "title": state.cause.entry.title,
            "kind": state.cause.kind,
            "component": state.component,
            "result": "cause" if state is cause else results[state.tri],
            "nodes": list(state.nodes),
            "comparisons": _comparisons(state),
        }
        for state in states
    ]


def _comparisons(state: State) -> list[SignalComparison]:
    rows: dict[tuple[Any, ...], SignalComparison] = {}
    for leaf in state.evaluation.leaves:
        key = (leaf.signal, leaf.node, leaf.op, str(leaf.threshold))
        if leaf.op == "known" or key in rows or leaf.result is Tri.UNKNOWN:
            continue
        rows[key] = {
            "signal": leaf.signal,
            "node": leaf.node,
            "op": leaf.op,
            "threshold": leaf.threshold,
            "value": leaf.value,
            "result": leaf.result.value,
            "citations": [c.as_dict() for c in leaf.citations[:1]]
            if state.tri is Tri.YES and leaf.result is Tri.YES
            else [],
        }
    return list(rows.values())

"""Explains a verdict in sentences with citations."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Sequence
from functools import cache
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.core import commands
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.yaml_files import read_mapping
from wktriage.diagnosis import causes, signals
from wktriage.diagnosis.breakdown import Breakdown
from wktriage.diagnosis.causes import Clause, State
from wktriage.diagnosis.checks import Gap
from wktriage.diagnosis.code.location import WAITS, Location, first_of
from wktriage.diagnosis.code.ranking import is_finding, stands_out
from wktriage.diagnosis.document import (
    Alternative,
    CheckedCause,
    CodeLocation,
    Comparison,
    Criterion,
    Reason,
    Step,
    Unknown,
)
from wktriage.diagnosis.drilldown import DELIVERY, TITLES, Diagnosis, Hop
from wktriage.diagnosis.signals.start import NODE_ENV
from wktriage.diagnosis.symptom import (
    Symptom,
    SymptomKind,
)
from wktriage.diagnosis.text import Sentence, SentenceFormatter, clean, counted, join, show
from wktriage.request import knobs

CITATIONS = 4
"""Citations of one reason: enough to check it, few enough to read."""

SKEWED = 1.15
"""From this ratio of appends to its peers on, a node leads too many channels."""

BASELINE = "references/baseline.json"

OTHERS = 3
"""Most alternatives that are listed."""

GROWTH = (
    "node_heap_growth",
    "node_data_growth",
    "node_descriptors_growth",
    "node_goroutines_growth",
    "node_queue_growth",
    "node_cost_growth",
)
"""Signals for slow growth on a node."""

CONSEQUENCE = "That is a consequence of the cause, or minor compared with it."

DETAILS = {
    "worst_achieved_rate_ratio": "achieved_rate_ratio",
    "send_server_latency_p99": "send_server_latency_mean",
}
"""Criteria that are not listed if the other one was missed, too."""


@cache
def _templates(part: str) -> Any:
    """Return a part of explanation.yml."""
    return read_mapping(Path(__file__).with_suffix(".yml"))[part]


_PLACE = re.compile(r"[\w./*()\[\]-]+(?::\d+| \([\w.-]*(?::\d+)?\))")
_NOT_QUOTED = re.compile(r'[^\w :.,/=*()<>"…-]+')
_LOG_TIMES = re.compile(r"^(?:[\w.-]+ +\| ?)?(?:\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+Z?\s+)*")
_STRUCTURED = re.compile(r"\.go:\d+ ([^{]+)(?:\{|$)")
_COMPONENT = re.compile(r'"component": ?"([^"]+)"')
_ERROR = re.compile(r'"error": ?"([^"]*)("?)')
_SHORTEST_ERROR = 10
"""A truncated error message with fewer characters is left out."""
_REFUSED_SETTING = re.compile(r"unknown config env:? \"?(WK_[A-Z0-9_]{1,80})")


def step_words(bundle: Bundle, nodes: Sequence[str], place: str, error: str) -> dict[str, str]:
    """Return what the sentences about the next step take from evidence.

    People copy commands from these sentences, so each word must have the form of what it stands
    for. ``place`` is a line of code, ``error`` a logged text that the sentence puts in quotes.
    """
    words = {
        "place": place if _PLACE.fullmatch(place) else "the code that the report names",
        "error": _NOT_QUOTED.sub("…", error),
    }
    if not all(map(commands.is_name, nodes)):
        words["nodes"] = "the affected node" + "s" * (len(nodes) > 1)
    recorded = {node.name: node.handle for node in bundle.topology.nodes}
    handles = [recorded.get(node) for node in nodes]
    if any(handle and handle.kind == "process" for handle in handles):
        return words | {"unpause": "kill -CONT PID", "start": "the command that started it before"}
    containers = [
        commands.name((handle and handle.name) or node, "CONTAINER")
        for node, handle in zip(nodes, handles, strict=True)
    ]
    return words | {
        verb: commands.line("docker", verb, *containers or ["CONTAINER"])
        for verb in ("unpause", "start")
    }


def step_of_baseline(
    bundle: Bundle, diagnosis: Diagnosis, signal_set: SignalSet, nodes: Sequence[str]
) -> str:
    """Return what a person has to do about the failed baseline; "" if that is not known.

    The bundle only chooses one of our own sentences.
    """
    hypothesis = knobs.hypotheses().get(of_baseline(bundle, diagnosis, "hypothesis"))
    plan = hypothesis.experiment if hypothesis else None
    if not isinstance(plan, knobs.StateChange) or plan.person is None:
        return ""
    cause = next((p for p in code_of_baseline(bundle, diagnosis) if p["is_cause"]), None)
    place, error = (f"{cause['file']}:{cause['line']}", cause["error"]) if cause else ("", "")
    words = step_words(bundle, nodes, place, error or "")
    sentence = SentenceFormatter(signal_set, tuple(nodes), words).format(plan.person)
    return sentence.text if sentence else ""


def formatter_for(signal_set: SignalSet, state: State | None) -> SentenceFormatter:
    """Return a formatter for a cause, with its nodes and start time."""
    named = () if state is None else state.nodes or (signal_set.nodes if state.everywhere else ())
    host = signal_set.value("busiest_host")
    words = {"host": f"Host {clean(host, 80)}" if host else "The host", "at": ""}
    if state is not None:
        moment = min((m for m, _ in moments(state)), default=None)
        words["at"] = f" at {moment[11:19]}" if moment else ""
    return SentenceFormatter(signal_set, named, words)


def moments(state: State) -> list[tuple[str, str]]:
    """Return the latest and earliest possible start of each sign of a cause (ISO times in UTC)."""
    return [
        (leaf.since, leaf.since_not_before or leaf.since)
        for leaf in state.evaluation.leaves
        if leaf.result is Tri.YES and leaf.since and (leaf.node is None or leaf.node in state.nodes)
    ]


def message(state: State, signal_set: SignalSet) -> list[Sentence]:
    """Return the sentences about a cause, without those with unknown values."""
    formatter = formatter_for(signal_set, state)
    sentences = []
    for part in state.cause.entry.message:
        if isinstance(part, Clause):
            applies = causes.condition(part.if_, "message").evaluate(signal_set).tri is Tri.YES
            sentences.append(formatter.format(part.say) if applies else None)
        else:
            sentences.append(formatter.format(part))
    return [s for s in sentences if s is not None] or [
        Sentence(f"This is {state.cause.entry.title}.", state.citations)
    ]


def unchecked(due: Sequence[Gap]) -> str:
    """Return the headline of a run that only these checks keep from being healthy, else ""."""
    if not due:
        return ""
    return f"No problem was seen, but this could not be checked: {'; '.join(g.what for g in due)}."


def of_clients(
    bundle: Bundle, diagnosis: Diagnosis, symptom: Symptom, signal_set: SignalSet
) -> str:
    """Return the headline of a report of the clients alone, if no cause is known; else ""."""
    if diagnosis.cause is not None or not bundle.only_clients:
        return ""
    templates = _templates("only_clients")
    figures = (SentenceFormatter(signal_set).format(each) for each in templates["figures"])
    result = templates[
        "missed" if symptom.signs else "met" if symptom.kind == "none" else "unknown"
    ]
    return " ".join([result, *(each.text for each in figures if each), templates["limit"]])


def headline(
    bundle: Bundle,
    diagnosis: Diagnosis,
    signal_set: SignalSet,
    locations: Sequence[Location],
    gaps: Sequence[Gap],
) -> str:
    """Return what happened in one sentence; for a failed baseline, add its own headline."""
    if diagnosis.code is not None:
        others = (message(state, signal_set)[0].text for state in diagnosis.other_failures)
        return " ".join([diagnosis.code.text, *others])
    if diagnosis.cause is not None:
        states = (diagnosis.cause, *diagnosis.other_failures)
        sentences = " ".join(message(state, signal_set)[0].text for state in states)
        return f"{sentences} {of_baseline(bundle, diagnosis, 'headline')}".strip()
    if diagnosis.category == HEALTHY:
        if signal_set.value("delivery_delay") is None:
            return "Sends meet all criteria. The servers delivered nothing."
        found = f", with {counted(len(locations), 'finding')}" if locations else ""
        if skipped := next((gap for gap in gaps if gap.check == "heap_leaks"), None):
            return f"All criteria are met{found}. Leaks were not checked: {skipped.why}."
        if locations:
            return f"All criteria are met{found}. {locations[0].text}"
        return "The run is healthy: all criteria are met."
    if not diagnosis.path:
        return "There is not enough evidence to decide."
    problem = _templates("problems")[
        "too_few" if diagnosis.category == ABSTAIN else diagnosis.path[0].name
    ]
    if not diagnosis.stage:
        return f"{problem} The cause is open."
    longest = f"{show(diagnosis.path[-1].seconds, 's')} ({TITLES[diagnosis.stage]})"
    leads = (place for place in locations if place.kind in (*WAITS, "cpu") and is_finding(place))
    if diagnosis.category != ABSTAIN and (lead := next(leads, None)):
        return f"{lead.text} That is the best lead, but no cause is proven."
    return f"{problem} The slowest stage takes {longest}. The cause is open."


def of_baseline(bundle: Bundle, diagnosis: Diagnosis, key: str) -> str:
    """Return a value from the verdict of the failed baseline, "" if it did not fail."""
    if diagnosis.cause is None or diagnosis.cause.element != "baseline_failed":
        return ""
    return clean((bundle.read_json(BASELINE) or {}).get(key) or "")


def reasons(
    bundle: Bundle,
    diagnosis: Diagnosis,
    symptom: Symptom,
    missed: Sequence[Criterion],
    signal_set: SignalSet,
    gaps: Sequence[Gap],
) -> list[Reason]:
    """Return the symptom and its cause with their citations.

    ``missed`` are the success criteria that were not met, as returned by :func:`text.criteria`.
    """
    state = diagnosis.cause
    if state is None and diagnosis.category == HEALTHY:
        return [_healthy(signal_set)]
    if state is None and diagnosis.category == ABSTAIN and not diagnosis.path:
        return [_undecided(bundle, signal_set, gaps)]
    gate = state is not None and state.cause.kind == "run"
    formatter = formatter_for(signal_set, state)
    symptom_sentences = (
        []
        if gate
        else [s for t in _templates("symptoms").get(symptom.kind, ()) if (s := formatter.format(t))]
    )
    symptom_sentences += [] if symptom_sentences or gate else _missed(missed, signal_set)
    stated = [_reason("symptom", symptom_sentences)] if symptom_sentences else []
    if diagnosis.code is not None:
        stated.append(_reason("code", [Sentence(diagnosis.code.text, diagnosis.code.citations)]))
    elif state is None:
        stated.append(_unexplained(diagnosis, signal_set))
    if state is not None:
        sentences = message(state, signal_set)
        quotes = _refused_starts(signal_set) if state.element != "node_keeps_exiting" else []
        extra = quotes + _of_baseline(bundle) if gate else []
        stated = [
            *extra[:1],
            *stated,
            _reason(state.element, sentences, state.citations),
            *extra[1:],
        ]
    for other in diagnosis.other_failures:
        stated.append(_reason(other.element, message(other, signal_set), other.citations))
    # Claims without a citation are left out.
    return [r for r in stated if r["citations"]] or stated[:1]


def worth_a_look(
    diagnosis: Diagnosis, locations: Sequence[Location], findings: Sequence[Location]
) -> list[Reason]:
    """Return where time and CPU go, if the cause is open or the servers fill their host."""
    if diagnosis.category == HEALTHY or (diagnosis.category != "local_capacity" and diagnosis.kind):
        return []
    largest = first_of(locations, () if diagnosis.kind else WAITS, ["cpu"], ["allocated_bytes"])
    largest = [p for p in locations[:1] if stands_out(p) and p not in largest] + largest
    shown = [p for p in (largest if diagnosis.path else locations[:OTHERS]) if p not in findings]
    return [_reason("profiles", [Sentence(f"Worth a look: {p.text}", p.citations)]) for p in shown]


def code_of_baseline(bundle: Bundle, diagnosis: Diagnosis) -> list[CodeLocation]:
    """Return the places in the code that the verdict of the failed baseline lists."""
    if not of_baseline(bundle, diagnosis, "category"):
        return []
    try:
        listed = (bundle.read_json(BASELINE) or {}).get("code_locations")
        places = msgspec.convert(listed, list[CodeLocation])[:OTHERS]
    except msgspec.ValidationError:
        return []
    for position, place in enumerate(places):
        pointer = f"/code_locations/{position}/line"
        place["citations"] = [bundle.cite(BASELINE, pointer=pointer, value=place["line"]).as_dict()]
    return places


def growing(signal_set: SignalSet) -> list[Reason]:
    """Return what grows slowly on each node, whatever the verdict is."""
    return [
        _reason("growth", [Sentence(f"{node}'s {clean(signal.value)}{by}.", signal.citations)])
        for name in GROWTH
        for node, signal in signal_set.per_node(name).items()
        if signal.value not in (None, "none")
        for holder in [name == GROWTH[0] and signal_set.value("node_heap_holder", node)]
        for by in [f". Most of the new memory is held by {clean(holder)}" if holder else ""]
    ]


def _missed(rows: Sequence[Criterion], signal_set: SignalSet) -> list[Sentence]:
    """Return a sentence for each missed criterion, with its value and limit."""
    return [
        Sentence(
            f"{str(row['title']).capitalize()}: {row['value']} (limit: {row['limit']}).",
            signal.citations if (signal := signal_set.get(row["signal"])) else (),
        )
        for row in rows
        if row["limit"] and DETAILS.get(row["signal"]) not in {other["signal"] for other in rows}
    ]


def _reason(rule: str, sentences: Sequence[Sentence], more: Iterable[Citation] = ()) -> Reason:
    """Combine sentences into one reason; the first citations of each sentence come first."""
    first = [c for s in sentences for c in s.citations[:2]]
    kept = list(dict.fromkeys([*first, *(c for s in sentences for c in s.citations), *more]))[
        :CITATIONS
    ]
    return {
        "rule": rule,
        "text": " ".join(s.text for s in sentences),
        "citations": [c.as_dict() for c in kept],
    }


def _healthy(signal_set: SignalSet) -> Reason:
    sentences = [
        SentenceFormatter(signal_set).format(text)
        for text in (
            "The simulator sent {sent_rate} of the {offered_rate} offered, and nothing failed.",
            "A send took {send_server_latency_mean} (p99 {send_server_latency_p99}).",
            "Clients waited {client_latency_mean} for it (p99 {client_latency_p99}).",
        )
    ]
    return _reason(HEALTHY, [s for s in sentences if s is not None])


def _unexplained(diagnosis: Diagnosis, signal_set: SignalSet) -> Reason:
    """Without a known cause, return the slowest stage and the most frequent log message."""
    formatter = SentenceFormatter(signal_set)
    sentences = [Sentence("No cause is proven.")]
    if diagnosis.stage:
        text = f"Messages spend most of their time here: {TITLES[diagnosis.stage]}."
        latency = signal_set.get("send_server_latency_mean")
        sentences.append(Sentence(text, latency.citations if latency else ()))
    top = signal_set.get("log_top_template")
    if top is not None and top.value not in (None, "none"):
        text = f'The most frequent log message: "{show(top.value)}".'
        sentences.append(Sentence(text, top.citations))
    sentences += [s for s in [formatter.format("{send_errors:send} failed.")] if s is not None]
    return _reason("unexplained", sentences)


def _undecided(bundle: Bundle, signal_set: SignalSet, gaps: Sequence[Gap]) -> Reason:
    names = ("send_errors", "achieved_rate_ratio", "send_server_latency_mean", "workload_ran")
    missing = [signals.title(n) for n in names if signal_set.value(n) is None]
    missing[:0] = [gap.what for gap in gaps if gap.due]
    text = f"There is not enough evidence to decide. Unknown: {'; '.join(missing) or 'the cause'}."
    known = tuple(c for n in names if (s := signal_set.get(n)) for c in s.citations[:1])
    if not known:
        readable = (rel for rel in bundle.files if bundle.sha256(rel))
        known = tuple(bundle.cite(rel) for rel in itertools.islice(readable, 1))
    return _reason(ABSTAIN, [Sentence(text, known)])


def _refused_starts(signal_set: SignalSet) -> list[Reason]:
    """Return the nodes that failed to start, with a log line of one of them."""
    failed = {n: s for n, s in signal_set.per_node("node_start_failed").items() if s.value is True}
    quoted = next(((n, c) for n, s in failed.items() for c in s.citations if c.excerpt), None)
    if quoted is None:
        return []
    everybody = len(failed) == len(signal_set.nodes) > 1
    who = "No node started" if everybody else f"{join(failed)} did not start"
    text = f'{who}. {quoted[0]} logged: "{own_words(quoted[1].excerpt)}".'
    cited = tuple(c for s in failed.values() for c in s.citations[:1])
    return [_reason("start_failed", [Sentence(text, cited)])]


def own_words(excerpt: str) -> str:
    """Return a log line's message, component and error, without time, source and other fields."""
    line = _LOG_TIMES.sub("", clean(excerpt))
    structured = _STRUCTURED.search(line)
    if structured is None:
        return clean(line, 300)
    component, error = _COMPONENT.search(line), _ERROR.search(line)
    words = structured.group(1).strip()
    if component is not None:
        words += f" (component {component.group(1)})"
    if error is not None and len(error.group(1)) >= _SHORTEST_ERROR:
        words += f": {error.group(1)}" + ("" if error.group(2) else "…")
    return clean(words, 300)


def refused_settings(signal_set: SignalSet) -> tuple[str, ...]:
    """Return the settings that nodes name in the log when they refuse to start."""
    lines = [
        citation.excerpt
        for signal in signal_set.per_node("node_start_failed").values()
        if signal.value is True
        for citation in signal.citations
    ]
    named = [m.group(1) for line in lines if (m := _REFUSED_SETTING.search(line)) is not None]
    for about in signal_set.per_node("node_last_words_about").values():
        setting, _, where = str(about.value).partition(" in ")
        named += [setting] if where == NODE_ENV else []
    return tuple(dict.fromkeys(named))


def _of_baseline(bundle: Bundle) -> list[Reason]:
    reference = bundle.read_json(BASELINE) or {}
    if reference.get("category") in (None, HEALTHY):
        return []
    name = clean(reference.get("bundle_id", "of unknown name"), 80)
    cite = bundle.cite(BASELINE, pointer="/category", value=clean(reference["category"], 80))
    return [_reason("baseline", [Sentence(f"The baseline was the run {name}.", (cite,))])]


# -- steps from the symptom to the cause -----------------------------------------------------------


def walk(diagnosis: Diagnosis, breakdown: Breakdown, signal_set: SignalSet) -> list[Step]:
    """Return each hop of the descent in words."""

    def text(hop: Hop) -> str:
        if hop.level == "code" and diagnosis.code:
            return diagnosis.code.text
        if hop.level == "resource" and diagnosis.cause:
            return message(diagnosis.cause, signal_set)[0].text
        if hop.level == "stage":
            return _stage(hop, breakdown, signal_set)
        one = "A delivery" if diagnosis.stage == DELIVERY else "A message"
        takes = f" {one} takes {show(hop.seconds, 's')}." if hop.seconds else ""
        return f"{_templates('problems')[hop.name]}{takes}"

    return [
        Step(
            level=hop.level,
            name=hop.name,
            text=text(hop),
            seconds=hop.seconds,
            citations=[citation.as_dict() for citation in hop.citations[:CITATIONS]],
        )
        for hop in diagnosis.path
    ]


def _stage(hop: Hop, breakdown: Breakdown, signal_set: SignalSet) -> str:
    """Return the time of a stage, its slowest node, and what serves it there."""
    by_node = {a.node: s for a in breakdown.nodes if (s := a.stages.get(hop.name))}
    slowest = max(by_node, key=lambda n: by_node[n], default=None)
    text = f"{show(hop.seconds, 's')} of it: {TITLES[hop.name]}"
    if slowest is not None and len(by_node) > 1:
        text += f", longest on {slowest} ({show(by_node[slowest], 's')})"
    formatter = SentenceFormatter(signal_set, (slowest,) if slowest else ())
    skewed = float(signal_set.value("appends_vs_peers", slowest) or 0) >= SKEWED
    templates = [
        t
        for t in _templates("servers").get(hop.name, ())
        if skewed or "{appends_vs_peers}" not in t
    ]
    return " ".join([f"{text}.", *(s.text for s in map(formatter.format, templates) if s)])


# -- alternatives, unknowns and all causes ---------------------------------------------------------


def alternatives(
    diagnosis: Diagnosis,
    kind: SymptomKind,
    signal_set: SignalSet,
    confidence: float,
) -> list[Alternative]:
    """Return other possible categories, and why they were ruled out."""
    stated: dict[str, str] = {}
    category = diagnosis.category
    if diagnosis.cause is not None:
        failures = {state.element for state in diagnosis.other_failures}
        for other in (state for state in diagnosis.others if state.element not in failures):
            name = other.category(kind)
            if name not in (None, category) and other.cause.kind not in ("run", "wait"):
                title = other.cause.entry.title
                stated.setdefault(str(name), f"Also seen: {title}. {CONSEQUENCE}")
    for entry in _templates("ruled_out"):
        applies = causes.condition(entry["if"], "ruled_out").evaluate(signal_set).tri is Tri.YES
        sentence = SentenceFormatter(signal_set).format(entry["say"]) if applies else None
        if sentence is not None and entry["category"] not in (category, *stated):
            stated[entry["category"]] = sentence.text
    kept = list(stated.items())[:OTHERS] or [
        (HEALTHY, "A success criterion was missed or not measured.")
    ]
    return [
        {"category": name, "confidence": round((1 - confidence) / len(kept), 2), "why_not": why}
        for name, why in kept
    ]


def unknowns(
    diagnosis: Diagnosis,
    states: Sequence[State],
    signal_set: SignalSet,
    *,
    at_gateways: bool = False,
) -> list[Unknown]:
    """Return missing evidence that could have changed the verdict.

    ``at_gateways`` means that there was no simulator; this is mentioned only once.
    """
    rows = _disturbances(signal_set)
    if diagnosis.category == HEALTHY and signal_set.value("delivery_delay") is None:
        rows.append(_unknown(**_templates("deliveries_unseen")))
    cause = diagnosis.cause
    before = states[: states.index(cause)] if cause in states else states
    for state in before:
        if state.tri is not Tri.UNKNOWN or not state.evaluation.undecided:
            continue
        name = state.evaluation.undecided[0]
        signal = signal_set.get(name) or next(iter(signal_set.per_node(name).values()), None)
        why = clean((signal.why_unknown if signal else None) or "it is not recorded", 200)
        what = state.cause.entry.title
        rows.append(_unknown(name, what, f"{why.rstrip('.')}."))
    if at_gateways:
        others = [row for row in rows if not str(row["signal"]).startswith(("sim_", "workload_"))]
        by_reason: dict[str, Unknown] = {}
        for row in others:
            first = by_reason.setdefault(row["why"], row)
            if first is not row:
                first["what"] += f", {row['what']}"
        rows = [_unknown(**_templates("clients_unseen")), *by_reason.values()]
    return rows[:12]


def _unknown(signal: str, what: str, why: str) -> Unknown:
    return Unknown(signal=signal, check=None, due=False, what=what, why=why)


def _disturbances(signal_set: SignalSet) -> list[Unknown]:
    """Return what is unknown because of a host, a clock or the collector itself."""
    rows: list[Unknown] = []
    formatter = SentenceFormatter(signal_set)
    for entry in _templates("disturbances"):
        what, why = formatter.format(entry["what"]), formatter.format(entry["why"])
        if signal_set.value(entry["signal"]) not in (None, 0, "none") and what and why:
            text = what.text[:1].lower() + what.text[1:]
            rows.append(_unknown(entry["signal"], text, why.text))
    return rows


def causes_table(diagnosis: Diagnosis, states: Sequence[State]) -> list[CheckedCause]:
    """Return every cause with its result and the comparisons behind it."""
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


def _comparisons(state: State) -> list[Comparison]:
    rows: dict[tuple[Any, ...], Comparison] = {}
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

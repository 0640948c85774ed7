"""Texts about a verdict, for the terminal, the summary and the page.

They quote evidence, so callers must escape them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from wktriage.core import commands
from wktriage.diagnosis.document import NextExperiment, Verdict
from wktriage.diagnosis.text import LIKELY, clean, confidence_word, counted, rough_percent, show
from wktriage.verdict.queries import by_position, cause, is_pasted, signal

FAMILIES_SHOWN = 4
NODES_SHOWN, MISMATCHES_SHOWN, DIGEST_SHOWN = 6, 5, 16
IMPACTS = {
    "failed": ("failed_sends",),
    "not received": ("failed_receives",),
    "not sent": ("displaced", "not_sent"),
    "late": ("slow",),
}
"""What happened to messages, with the kinds of the symptom that count for it."""

DELIVERY_IMPACTS = {
    "delivery_delay": ("deliveries take {}", "s"),
    "deliveries_unacknowledged_ratio": ("{} of deliveries not acknowledged", "share"),
    "deliveries_per_message": ("only {} deliveries per message", "ratio"),
    "users_without_route_ratio": ("{} of the connected users got no deliveries", "share"),
}
"""Words and unit for each criterion of deliveries that can be missed."""

MISCOUNT_IMPACTS = {
    "lost": "never happened",
    "repeated": "happened twice",
    "received": "were not acknowledged",
}
"""Words for each kind of miscount. At the last step, the client may be the one who is at fault."""

LEAK_IMPACTS = {"heap_leak": "memory keeps growing", "goroutine_leak": "goroutines keep piling up"}

CERTAIN = "certain"
_OF_RUNS = ("impact", "where", "how sure", "expected", "category", "why not", "code", "bundle")
_UNKNOWN_CLUSTER = commands.options(attach="CLUSTER")
_NOT_FOR = {
    "triage": ("cases_dir",),
    "experiment": ("code",),
    "investigate": ("code",),
    "regress": ("code", "wukongim_binary"),
    "verify-fix": ("wukongim_binary",),
}
"""Options for the stack that a command does not have, or takes from its run."""

NOTES = {
    "--base REVISION": "REVISION is the commit that the reference ran.",
    "--wkbench-scenario FILE": "FILE is your scenario file.",
    _UNKNOWN_CLUSTER: "CLUSTER is its Compose project, or the API URLs of its nodes.",
    "YOUR_BUILD_COMMAND": "Put your build command in again: it may contain a secret.",
    **dict.fromkeys(
        ("--control RUN", "--bundle RUN", "--like RUN"),
        "The path of this run is not safe in a command: rename it, and put it in.",
    ),
    "--mode accumulated": "This uses the existing data: add --data-root DIR if it is elsewhere.",
}
"""Explanations for parts of a command."""


@dataclass(frozen=True)
class NextStep:
    """What to do next, the command for it, and the command that repeats it as an experiment.

    ``command`` is None if there is nothing to run.
    """

    change: str
    command: str | None = None
    note: str = ""
    experiment: str | None = None


def percent(share: float | None) -> str:
    """Format a share (0 to 1) in percent; None is unknown."""
    if share is None:
        return "unknown"
    return "< 0.1 %" if 0 < share < 0.001 else f"{100 * share:.3g} %"


def impact(verdict: Verdict) -> str:
    """Return the impact on users as shares of the messages; "none" only if that was measured."""
    symptom = verdict["symptom"]
    shares = {kind: share for kind, share in symptom["shares"].items() if share is not None}
    parts = []
    for words, kinds in IMPACTS.items():
        share = sum(shares.get(kind, 0.0) for kind in kinds)
        if share >= 0.001 or (share > 0 and symptom["kind"] in kinds):
            parts.append(f"{_rounded(share)} {words}")
    parts[:1] = [part.replace("%", "% of messages") for part in parts[:1]]
    # Failed receives are the same losses, as the clients counted them.
    miscounted = _miscounted(verdict) if symptom["kind"] != "failed_receives" else []
    parts += miscounted
    # Messages that were not accepted are not delivered either: that needs no mention.
    if symptom["kind"] == "deliveries" or (
        symptom["kind"] == "miscounted_deliveries" and not miscounted
    ):
        parts += [
            words.format(show(signal(verdict, name), unit))
            for name, (words, unit) in DELIVERY_IMPACTS.items()
            if name in symptom["signs"]
        ]
    if (place := cause(verdict)) and place["kind"] in LEAK_IMPACTS:
        parts.append(LEAK_IMPACTS[place["kind"]])
    if parts:
        return ", ".join(parts)
    simulated = signal(verdict, "workload_ran")
    if simulated is False and signal(verdict, "sim_ever_running") is not None:
        return "no message was sent"
    # Only a simulator also counts the messages of users whose node has failed.
    counted_all = simulated and verdict["category"] != "insufficient_evidence"
    unharmed = verdict["category"] == "healthy" or (counted_all and symptom["kind"] == "none")
    return "none" if unharmed else "unknown"


def _miscounted(verdict: Verdict) -> list[str]:
    shares: dict[str, float] = {}
    for each in verdict["deliveries"]["miscounts"] if "deliveries" in verdict else ():
        words = MISCOUNT_IMPACTS.get(each["step"], MISCOUNT_IMPACTS[each["kind"]])
        shares[words] = shares.get(words, 0.0) + each["share"]
    return [f"{rough_percent(share)} of the deliveries {words}" for words, share in shares.items()]


def _rounded(share: float) -> str:
    return f"{100 * share:.0f} %" if share >= 0.01 else percent(share)


def nodes(verdict: Verdict) -> str:
    """Return the names of the first few nodes at fault, and how many more there are."""
    return ", ".join(_first(verdict["nodes"], NODES_SHOWN, "more node"))


def _first(texts: Sequence[str], most: int, noun: str) -> list[str]:
    """Return the first texts, followed by the number of the others."""
    shown = list(texts)
    return shown[:most] + ([counted(len(shown) - most, noun)] if len(shown) > most else [])


def headline(verdict: Verdict) -> str:
    """Return category and nodes as one phrase."""
    named = nodes(verdict)
    return verdict["category"] + (f" on {named}" if named else "")


def findings(verdict: Verdict) -> list[str]:
    """Return each finding with its gain, except the cause, which the headline has."""
    return [
        f"{finding['text']} {finding['gain']['text']}"
        for position, finding in by_position(verdict).items()
        if not verdict["code_locations"][position]["is_cause"]
    ]


def where(verdict: Verdict) -> str:
    """Return the nodes, and the line of code if one is the cause, else the component."""
    component = verdict["component"].replace("_", " ")
    component = {"none": "", "client": "simulator"}.get(component, component)
    if (place := cause(verdict)) and place["file"]:
        logged = "logged at " if place["kind"] == "error" else ""
        component = f"{logged}{place['file']}:{place['line']}"
    parts = [nodes(verdict), component]
    nowhere = "" if verdict["category"] == "healthy" else "unknown"
    if verdict["category"] == "healthy" and verdict["findings"]:
        return "{file}:{line}".format_map(verdict["findings"][0])
    return ", ".join(filter(None, parts)) or nowhere


def since(verdict: Verdict) -> str:
    """Return when the problem began (UTC), or between which times; empty if there is none."""
    first, earliest = (verdict["since"] or "")[:19], (verdict["since_not_before"] or "")[:19]
    day, _, time = first.partition("T")
    if earliest and earliest != first:
        return f"{day} between {earliest[11:]} and {time} UTC"
    return f"{day} {time} UTC{'' if earliest else ' or earlier'}" if first else ""


def how_sure(verdict: Verdict) -> str:
    """Return the word for a verdict's confidence. An event that was recorded is certain."""
    kinds = [each["kind"] for each in verdict["causes"] if each["result"] == "cause"]
    word = confidence_word(verdict["confidence"])
    return CERTAIN if kinds == ["event"] and verdict["confidence"] >= LIKELY else word


def next_step(
    verdict: Verdict, stack: Mapping[str, str] | None = None, run: str | None = None
) -> NextStep:
    """Return the next step; none for a healthy run without findings.

    ``stack`` has the options that say where the cluster runs, by variable. ``run`` is the name by
    which commands find the run here, if that is not its id.
    """
    step = verdict["next_experiment"]
    if verdict["category"] == "healthy" and not verdict["findings"]:
        return NextStep("Nothing")
    command, experiment = (
        completed(naming(text or "", verdict["bundle"], run), stack or {})
        for text in (step["command"], step["experiment"])
    )
    other = experiment if experiment != command else ""
    return NextStep(_change(step), command or None, note(verdict, command), other or None)


def _change(step: NextExperiment) -> str:
    variable, before, after = step["variable"], str(step["from"]), str(step["to"])
    if step["action"]:
        return step["action"]
    if step["kind"] == "recur":
        return "Repeat the run"
    if step["kind"] == "isolate":
        return f"Find out which traffic is the cause. Run {after}"
    if before == after:
        return variable
    if after == "not set":
        return f"Remove the setting {variable} (now {before})"
    return f"Change {variable} {'' if step['kind'] == 'state' else f'from {before} '}to {after}"


def naming(command: str, bundle: str, run: str | None) -> str:
    """Return a command that names its run as ``run``, if that is given, and not by its id."""
    for option in ("control", "bundle", "like") if run else ():
        by_id, here = (commands.options(**{option: name}) for name in (bundle, run))
        command = command.replace(by_id, here)
    return command


def note(verdict: Verdict, command: str) -> str:
    """Return what must be said about a command: its placeholders, and settings that it lacks."""
    notes = [text for word, text in NOTES.items() if word in command]
    tested = verdict["next_experiment"]["variable"]
    names = [s["name"] for s in verdict["settings"] if s["kind"] == "config"]
    missing = [name for name in names if name != tested and f"{name}=" not in command]
    if missing and "--scenario" in command:
        notes.append(
            f"The run also had {', '.join(_first(missing, NODES_SHOWN, 'more setting'))}. Only "
            "known knobs are taken from a bundle: add the settings that you trust with --node-env."
        )
    return " ".join(notes)


def completed(command: str, stack: Mapping[str, str]) -> str:
    """Add the options for the stack to a command. What it sets itself, like data_root, is kept."""
    if " && " in command:
        return " && ".join(completed(each, stack) for each in command.split(" && "))
    if not command.startswith("wktriage ") or not stack:
        return command
    command = command.removesuffix(f" {_UNKNOWN_CLUSTER}")
    name = command.split()[1]
    given = {"case": ("cases_dir", "wukongim_checkout")}.get(name, stack)
    return " ".join(
        [
            command,
            *(
                stack[variable]
                for variable in given
                if variable in stack
                and variable not in _NOT_FOR.get(name, ())
                and commands.option(variable) not in command.split()
            ),
        ]
    )


def profile_command(verdict: Verdict) -> str:
    """Return the command to view the CPU profiles of all nodes; empty if there are none."""
    profiled = signal(verdict, "node_gc_cpu_share")
    folder = f"runs/{commands.name(verdict['bundle'], 'RUN')}/pprof"
    command = commands.line("go", "tool", "pprof", "-http=:", folder)
    return "" if profiled is None else f"{command}/node*-cpu.pb.gz"


def _condition(text: str) -> str:
    """Return a condition in words, or as it is if it can't be parsed."""
    # Imported late: most commands don't need these modules.
    from wktriage.core.errors import UsageError
    from wktriage.diagnosis import signals, typed_predicates
    from wktriage.verdict.wording.sentences import condition

    try:
        return condition(typed_predicates.tree(text, "check"), signals.catalogue())
    except (UsageError, LookupError):
        return text


def settings(verdict: Verdict) -> str:
    """Return the settings that differ from the defaults or the scenario; empty if none do."""
    return "; ".join(
        f"{s['name']} = {s['value']} "
        f"({'scenario' if s['kind'] == 'workload' else 'shipped'}: "
        f"{s['shipped'] or 'unknown'})"
        for s in verdict["settings"]
    )


def details(verdict: Verdict) -> list[tuple[str | None, str]]:
    """Return all that a verdict says as rows of a screen, for ``wktriage explain``."""
    step = verdict["next_experiment"]
    check, fix = step["check"] or step["expect"], verdict["fix_eligibility"]
    other = verdict["alternatives"][0]
    reasons = [reason["text"] for reason in verdict["reasons"]]
    healthy = verdict["category"] == "healthy"
    stop = "note" if healthy else "HARD STOP"
    replay, missing = verdict["replay_of"], len(verdict["unknown"])
    lines: list[tuple[str | None, str | None]] = [
        (None, f"REPLAY of {replay}" if replay else None),
        *(("TAMPERED", text) for text in tampered(verdict)),
        (None, verdict["headline"]),
        ("impact", impact(verdict)),
        ("where", where(verdict)),
        ("since", since(verdict)),
        ("read", verdict["evidence"].get("read")),
        ("how sure", how_sure(verdict)),
        ("do now", next_step(verdict).change),
        ("expected", f"in the next run: {_condition(check)}" if check else None),
        *(("finding", text) for text in findings(verdict)),
        *(("because", text) for text in reasons if text != verdict["headline"]),
        *((stop, each["text"]) for each in verdict["hard_stops"]),
        ("changed", settings(verdict)),
        ("category", verdict["category"]),
        ("why not", f"{other['category']}: {other['why_not']}"),
        (
            "code",
            None if healthy else f"change needed: {fix['code_change_needed']}. {fix['reason']}",
        ),
        *(("unchecked", text) for text in unchecked(verdict)),
        ("no metrics", missing_metrics(verdict)),
        ("unknown", f"{counted(missing, 'thing')}, listed in the report" if missing else None),
        ("bundle", identity(verdict)),
    ]
    left_out = _OF_RUNS if is_pasted(verdict) else ()
    return [(label, text) for label, text in lines if text and label not in left_out]


def unchecked(verdict: Verdict) -> list[str]:
    """Return the checks that were due and could not be made, if the run is inconclusive."""
    due = [f"{row['what']}: {row['why']}" for row in verdict["unknown"] if row["due"]]
    return due if verdict["category"] == "insufficient_evidence" else []


def missing_metrics(verdict: Verdict) -> str:
    """Name the first few metric families that the servers don't export; "" if there are none."""
    names = ", ".join(_first(list(verdict["missing_metrics"]), FAMILIES_SHOWN, "more metric"))
    return names and f"This server does not export {names}."


def identity(verdict: Verdict) -> str:
    """Return the bundle's id with the hash of its manifest, which can't be forged like the id."""
    digest = verdict["manifest_sha256"]
    name = verdict["bundle"]
    return f"{name}, manifest sha256 {digest[:DIGEST_SHOWN]}" if digest else name


def tampered(verdict: Verdict) -> list[str]:
    """Return the first few files that don't match the manifest."""
    return _first(verdict["mismatches"], MISMATCHES_SHOWN, "more file")


def left_on_hosts(entries: object) -> str:
    """Say which host still has what, and where, from that list of a manifest; empty if none has."""
    hosts = [e for e in entries if isinstance(e, Mapping)] if isinstance(entries, list) else []
    sentences = [
        f"{clean(host.get('host'), 60)} still has "
        f"{'a copy of ' if host.get('fetched') else ''}its samples, logs and profiles, "
        f"not redacted, in {clean(host.get('directory'), 200)}."
        for host in hosts[:2]
    ]
    if hosts[2:]:
        others = ", ".join(str(host.get("host")) for host in hosts[2:])
        sentences.append(f"The same goes for {clean(others, 200)}.")
    return " ".join(sentences)

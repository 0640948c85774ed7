"""Formats the parts of a verdict as text for the terminal, summary.md and the HTML report.

The returned strings can quote untrusted evidence, so callers must escape them.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from wktriage.core import commands
from wktriage.diagnosis.document import NextExperiment, Unknown, Verdict
from wktriage.diagnosis.findings.finding import LEAKS
from wktriage.diagnosis.text import LIKELY, confidence_word, counted, join
from wktriage.report.text import changes
from wktriage.verdict.queries import by_position, cause, decided_by_client, is_standalone, signal
from wktriage.verdict.wording.templates import say

FAMILIES_SHOWN = 4
NODES_SHOWN, MISMATCHES_SHOWN, DIGEST_SHOWN = 6, 5, 16
IMPACTS = {
    "failed": ("failed_sends",),
    "were not received": ("failed_receives",),
    "were not sent": ("displaced", "not_sent"),
    "were late": ("slow",),
}
"""What happened to messages, with the kinds of the symptom that count for it."""

DELIVERY_CRITERIA = (
    "delivery_delay",
    "deliveries_unacknowledged_ratio",
    "deliveries_per_message",
    "users_without_route_ratio",
)
"""The signals by which deliveries can fail a run. Each has a template in verdict_text.yml."""


CERTAIN = "certain"
_OF_RUNS = ("impact", "where", "confidence", "expected", "category", "why not", "code", "bundle")
_RUN_VARIABLES = ("control", "bundle", "like")
_NOT_FOR = {
    "triage": ("cases_dir",),
    "experiment": ("code",),
    "investigate": ("code",),
    "regress": ("code", "wukongim_binary"),
    "verify-fix": ("wukongim_binary",),
}
"""Options for the stack that a command does not have, or takes from its run."""


@dataclass(frozen=True)
class NextStep:
    """The step that a verdict recommends to the user.

    ``change`` describes the step in words. ``command`` performs the step, and is None if there is
    nothing to run. ``note`` explains the command. ``experiment`` is an optional second command that
    tests the same change in an experiment.
    """

    change: str
    command: str | None = None
    note: str = ""
    experiment: str | None = None


def percent(share: float | None) -> str:
    """Format a fraction as a percentage. For example, 0.25 becomes "25 %".

    Returns "unknown" if ``share`` is None.
    """
    if share is None:
        return "unknown"
    return "< 0.1 %" if 0 < share < 0.001 else f"{100 * share:.3g} %"


def impact(verdict: Verdict) -> str:
    """Describe the impact on users, such as the share of messages that failed.

    The result is "none" only if the run shows that there was no impact.
    """
    if (client := verdict.get("client")) and decided_by_client(verdict):
        if client["fault"]:
            return client["fault"]["impact"]
        return next((a["text"] for a in client["anomalies"] if a["fails_run"]), "failed sends")
    symptom = verdict["symptom"]
    shares = {kind: share for kind, share in symptom["shares"].items() if share is not None}
    parts = []
    for words, kinds in IMPACTS.items():
        share = sum(shares.get(kind, 0.0) for kind in kinds)
        if share >= 0.001 or (share > 0 and symptom["kind"] in kinds):
            parts.append(f"{_rounded(share)} {words}")
    parts = [join(parts).replace("%", "% of messages", 1)] if parts else []
    # Failed receives are the same losses, as the clients counted them.
    miscounted = _miscounted(verdict) if symptom["kind"] != "failed_receives" else []
    parts += miscounted
    # Messages that were not accepted are not delivered either: that needs no mention.
    if symptom["kind"] == "deliveries" or (
        symptom["kind"] == "miscounted_deliveries" and not miscounted
    ):
        parts += [
            say(f"impact_{name}", value=signal(verdict, name))
            for name in DELIVERY_CRITERIA
            if name in symptom["signs"]
        ]
    if (place := cause(verdict)) and place["kind"] in LEAKS:
        parts.append(say(f"impact_{place['kind']}"))
    if regression := changes.regression(verdict):
        parts.append(regression)
    if parts:
        return ". ".join(part[0].upper() + part[1:] for part in parts)
    simulated = signal(verdict, "workload_ran")
    if simulated is False and signal(verdict, "sim_ever_running") is not None:
        return say("impact_nothing_sent")
    # Only a simulator also counts the messages of users whose node has failed.
    counted_all = simulated and verdict["category"] != "insufficient_evidence"
    unharmed = verdict["category"] == "healthy" or (counted_all and symptom["kind"] == "none")
    return "none" if unharmed else "unknown"


def _miscounted(verdict: Verdict) -> list[str]:
    shares: dict[str, float] = {}
    for each in verdict["deliveries"]["miscounts"] if "deliveries" in verdict else ():
        # At the last step, the client may be the one who is at fault.
        kind = "received" if each["step"] == "received" else each["kind"]
        shares[kind] = shares.get(kind, 0.0) + each["share"]
    return [say("impact_miscount", kind=kind, share=share) for kind, share in shares.items()]


def _rounded(share: float) -> str:
    return f"{100 * share:.0f} %" if share >= 0.01 else percent(round(share, 3) or share)


def nodes(verdict: Verdict) -> str:
    """Return the names of the faulty nodes, separated by commas.

    A long list is cut off and ends with a count, such as "3 more nodes".
    """
    return ", ".join(_first(verdict["nodes"], NODES_SHOWN, "more node"))


def _first(texts: Sequence[str], most: int, noun: str) -> list[str]:
    """Return the first texts, followed by the number of the others."""
    shown = list(texts)
    return shown[:most] + ([counted(len(shown) - most, noun)] if len(shown) > most else [])


def headline(verdict: Verdict) -> str:
    """Return the verdict's category and the faulty nodes, such as "send_path on wk-node2"."""
    named = nodes(verdict)
    return verdict["category"] + (f" on {named}" if named else "")


def findings(verdict: Verdict) -> list[str]:
    """Return the text of each finding, followed by the expected gain from fixing it.

    A finding that is the verdict's cause is left out, because the headline already names it.
    """
    return [
        f"{finding['text']} {finding['gain']['text']}"
        for position, finding in by_position(verdict).items()
        if not verdict["code_locations"][position]["is_cause"]
    ]


def where(verdict: Verdict) -> str:
    """Return the nodes at fault and the location of the problem.

    The location is a line of code if the cause has a known line. Otherwise it is a component.
    """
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
    """Return the time (UTC) or the time range in which the problem began.

    The result is empty if the verdict has no start time.
    """
    first, earliest = (verdict["since"] or "")[:19], (verdict["since_not_before"] or "")[:19]
    day, _, time = first.partition("T")
    from_time = earliest[11:] if earliest != first else ""
    text = say("problem_start", day=day, time=time, earliest=from_time, open_ended=not earliest)
    return text if first else ""


def confidence_label(verdict: Verdict) -> str:
    """Return the word that describes a verdict's confidence.

    The word is "certain" if the only cause is a recorded event or anomaly and the confidence is at
    least ``LIKELY``. Otherwise the word depends only on the confidence value.
    """
    kinds = [each["kind"] for each in verdict["causes"] if each["result"] == "cause"]
    word = confidence_word(verdict["confidence"])
    return (
        CERTAIN if kinds in (["event"], ["anomaly"]) and verdict["confidence"] >= LIKELY else word
    )


def next_step(
    verdict: Verdict, stack: Mapping[str, str] | None = None, run: str | None = None
) -> NextStep:
    """Return the step that a verdict recommends, with commands that the user can copy.

    For a healthy run without findings, the step is "No action is needed."

    Args:
        verdict: The verdict of the run.
        stack: The cluster options to add to the commands. See :func:`completed`.
        run: The name to use for the run in the commands. The default is the run's id.
    """
    step = verdict["next_experiment"]
    if verdict["category"] == "healthy" and not verdict["findings"]:
        return NextStep("No action is needed.")
    command, experiment = (
        completed(naming(text or "", verdict["bundle"], run), stack or {})
        for text in (step["command"], step["experiment"])
    )
    other = experiment if experiment != command else ""
    return NextStep(_change(step), command or None, note(verdict, command), other or None)


def _change(step: NextExperiment) -> str:
    values = {"variable": step["variable"], "before": str(step["from"]), "after": str(step["to"])}
    return step["action"] or say("next_change", kind=step["kind"], **values)


def naming(line: str, bundle: str, run: str | None) -> str:
    """Replace a run's id in a command line with another name for the same run.

    ``bundle`` is the id to look for, and ``run`` is the replacement, such as "c506". If ``run`` is
    None, the command line is returned unchanged.
    """
    parsed = commands.parse(line) if run else []
    for variable in _RUN_VARIABLES:
        parsed = [command.replacing(variable, bundle, run) for command in parsed]
    return commands.chain(parsed) or line


def note(verdict: Verdict, line: str) -> str:
    """Return a note to display below a suggested command line.

    The note explains any placeholders that the user must fill in. If the command starts a new run,
    the note also lists the custom server settings that the command does not carry over.
    """
    options = [pair for command in commands.parse(line) for pair in command.options]
    covered = {value.partition("=")[0] for variable, value in options if variable == "node_env"}
    covered.add(verdict["next_experiment"]["variable"])
    names = [s["name"] for s in verdict["settings"] if s["kind"] == "config"]
    starts_a_run = "scenario" in dict(options)
    left_out = [name for name in names if starts_a_run and name not in covered]
    return say(
        "command_note",
        options=options,
        unsafe_run=any((variable, "RUN") in options for variable in _RUN_VARIABLES),
        left_out=_first(left_out, NODES_SHOWN, "more setting"),
    )


def completed(line: str, stack: Mapping[str, str]) -> str:
    """Add the user's cluster options to each command in a command line.

    ``stack`` maps variable names to options, as in ``{"data_root": "--data-root /mnt/data"}``. An
    option is skipped if the command already sets it or does not accept it.
    """
    parsed = commands.parse(line) if stack else []
    return commands.chain(_with_stack(command, stack) for command in parsed) or line


def _with_stack(command: commands.Command, stack: Mapping[str, str]) -> commands.Command:
    command = command.replacing("attach", "CLUSTER", None)
    wanted = ("cases_dir", "wukongim_checkout") if command.subcommand == "case" else stack
    refused = _NOT_FOR.get(command.subcommand, ())
    missing = [name for name in wanted if name not in refused and not command.sets(name)]
    return command.adding(" ".join(stack[name] for name in missing if name in stack))


def profile_command(verdict: Verdict) -> str:
    """Return a ``go tool pprof`` command that opens the CPU profiles of all nodes.

    Returns an empty string if the run has no CPU profiles.
    """
    profiled = signal(verdict, "node_gc_cpu_share")
    folder = f"runs/{commands.name(verdict['bundle'], 'RUN')}/pprof"
    command = commands.line("go", "tool", "pprof", "-http=:", folder)
    return "" if profiled is None else f"{command}/node*-cpu.pb.gz"


def settings(verdict: Verdict) -> str:
    """List the run's non-default settings in one line of text.

    Server settings are compared with WuKongIM's defaults, and workload settings are compared with
    the scenario. The result is empty if no setting differs.
    """
    return "; ".join(
        f"{s['name']} = {s['value']} "
        f"({'scenario' if s['kind'] == 'workload' else 'default'}: "
        f"{s['shipped'] or 'unknown'})"
        for s in verdict["settings"]
    )


def details(verdict: Verdict) -> list[tuple[str | None, str]]:
    """Return the full verdict as (label, text) rows for ``wktriage explain``."""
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
        (None, verdict["gate"]["criteria"] if "gate" in verdict else None),
        (None, changes.headline(verdict)),
        *gate_rows(verdict),
        ("impact", impact(verdict)),
        ("where", where(verdict)),
        ("since", since(verdict)),
        ("read", verdict["evidence"].get("read")),
        ("confidence", confidence_label(verdict)),
        ("next", next_step(verdict).change),
        ("expected", step["expected_result"] if check else None),
        *(("finding", text) for text in findings(verdict)),
        *(("because", text) for text in reasons if text != verdict["headline"]),
        *((stop, each["text"]) for each in verdict["hard_stops"]),
        ("changed", settings(verdict)),
        ("category", verdict["category"]),
        ("why not", f"{other['category']}: {other['why_not']}"),
        ("code", None if healthy else say("code_change", **fix)),
        *(("note", text) for text in unchecked(verdict)),
        ("note", missing_metrics(verdict)),
        ("unknown", say("unknown_count", count=missing) if missing else None),
        ("bundle", identity(verdict)),
    ]
    left_out = _OF_RUNS if is_standalone(verdict) else ()
    return [(label, text) for label, text in lines if text and label not in left_out]


def gate_rows(verdict: Verdict) -> list[tuple[str, str]]:
    """Return the extra (label, text) rows for a run of WuKongIM's CI load test (the gate).

    The rows say which part is at fault, whether wktriage disagrees with the gate's own result, and
    what changed since the reference run. For any other type of run, the list is empty.
    """
    if (gate := verdict.get("gate")) is None:
        return []
    rows = {"at fault": gate["fault"], "gate": gate["disagreement"], "changed": gate["changed"]}
    return [(label, text) for label, text in rows.items() if text]


def not_checked(row: Unknown) -> str:
    """Return two sentences: what could not be checked, and why."""
    why = re.sub(r"^[a-z]+ ", lambda word: word[0].capitalize(), row["why"])  # not a node or file
    return f"Could not check {row['what']}. {why}"


def unchecked(verdict: Verdict) -> list[str]:
    """Return a message for each required check that could not be performed.

    The messages explain why a verdict is inconclusive, so the list is normally empty for other
    verdicts. The exception is a run of WuKongIM's CI load test (the gate), whose missing files are
    always reported.
    """
    due = [not_checked(row) for row in verdict["unknown"] if row["due"]]
    if "gate" in verdict and verdict["category"] != "insufficient_evidence":
        # A file that the gate's folder lacks is named whatever the verdict is.
        return [
            row["why"][:1].upper() + row["why"][1:]
            for row in verdict["unknown"]
            if row["check"] == "gate_files"
        ]
    return due if verdict["category"] == "insufficient_evidence" else []


def missing_metrics(verdict: Verdict) -> str:
    """Return a sentence that lists the expected metrics that the servers do not export.

    Only the first few metrics are named. The result is empty if no metric is missing.
    """
    names = _first(list(verdict["missing_metrics"]), FAMILIES_SHOWN, "more metric")
    return say("metrics_not_exported", names=names)


def identity(verdict: Verdict) -> str:
    """Return a string that identifies a bundle by its id and the hash of its manifest.

    The id alone is not enough, because an id is easy to forge.
    """
    digest = verdict["manifest_sha256"]
    name = verdict["bundle"]
    return f"{name}, manifest sha256 {digest[:DIGEST_SHOWN]}" if digest else name


def tampered(verdict: Verdict) -> list[str]:
    """Return messages about the files in a bundle that do not match its manifest.

    A long list is cut off and ends with a count, such as "3 more files".
    """
    return _first(verdict["mismatches"], MISMATCHES_SHOWN, "more file")


def left_on_hosts(entries: object) -> str:
    """Return a message about evidence that is still on the hosts, even if it was fetched.

    ``entries`` is the ``left_on_hosts`` list from the bundle's manifest. If the list is empty, the
    message is also empty.
    """
    hosts = [e for e in entries if isinstance(e, Mapping)] if isinstance(entries, list) else []
    return say("left_on_hosts", hosts=hosts, others=[host.get("host") for host in hosts[2:]])

"""Summarises each kind of evidence in one line, with the templates in evidence.yml."""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.layout import PROMETHEUS
from wktriage.core.model import SignalSet
from wktriage.diagnosis.findings.finding import LEAKS, WAITS, Finding
from wktriage.diagnosis.findings.ranking import first_of
from wktriage.verdict.wording import findings
from wktriage.verdict.wording.sentences import SentenceContext, explanations
from wktriage.verdict.wording.templates import say


def evidence_lines(
    bundle: Bundle, signal_set: SignalSet, listed: Sequence[Finding]
) -> dict[str, str]:
    """Return a one-line summary of each type of evidence in a bundle.

    The keys of the result are the report's field names, such as "metrics" and "pprof". ``listed``
    contains the verdict's findings, which are used to summarize the profiles.
    """

    def files(names: Sequence[str]) -> str:
        sizes = [bundle.size(name) for name in names if bundle.exists(name)]
        errors = [(name, error) for name in names if (error := bundle.error(name)) is not None]
        return say("files", expected=len(names), sizes=sizes, errors=errors)

    lines = {"status": say("status", exists=bundle.exists("status.jsonl"), value=signal_set.value)}
    for kind in ("compose", "app", "error", "warn"):
        names = [*bundle.nodes, "wk-sim"] if kind == "compose" else list(bundle.nodes)
        lines[f"{kind}_logs"] = files([f"logs/{kind}/{n}.log" for n in names])
    keys, topology = [bundle.metrics_key(n) for n in bundle.nodes], bundle.topology
    lines["metrics"] = say(
        "metrics",
        files=files([f"metrics/{k}{w}.prom" for k in keys for w in ("-before", "")]),
        between=sum(f.startswith("metrics/series/") for f in bundle.files),
        prometheus=[topology.project for node in topology.nodes if node.host == PROMETHEUS],
        scraped_once=bundle.scraped_once,
        cost=SentenceContext(signal_set).sentence(explanations("message_cost")),
    )
    firsts = first_of(listed, LEAKS, WAITS, ["cpu"], ["allocated_bytes"])
    names = [f"pprof/{k}-{w}" for k in keys for w in ("cpu.pb.gz", "heap.pb.gz", "goroutine.txt")]
    lines["pprof"] = say("pprof", findings=map(findings.text, firsts), files=files(names))
    resources = [f for f in ("docker-stats.jsonl", "resources.jsonl") if bundle.size(f)]
    lines["docker_stats"] = files(resources) if resources else "none"
    return lines

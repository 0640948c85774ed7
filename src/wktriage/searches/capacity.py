"""Finds the highest message rate that a cluster sustains, and its bottleneck."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from functools import cached_property
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import is_lighter
from wktriage.case.capacity import NAME, Capacity, RatePoint
from wktriage.case.document import Answer, Run, Subject
from wktriage.case.registration import BACKGROUND_LOAD
from wktriage.case.store import VERDICT, Case
from wktriage.diagnosis.decision.breakdown import STAGES
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings.evidence import usage
from wktriage.diagnosis.findings.finding import GARBAGE
from wktriage.diagnosis.text import clean, join, show
from wktriage.report.cases import comment
from wktriage.report.html import page
from wktriage.request.load import P99
from wktriage.request.options import LOAD, described
from wktriage.run.verdicts import open_cached
from wktriage.trials import search, validity
from wktriage.trials.designs import rates
from wktriage.trials.engine import Plan
from wktriage.verdict.classification import analyze

QUESTION = "Which message rate can the cluster sustain, and what is the bottleneck?"


class Options(search.Options, frozen=True):
    """The options of ``capacity``."""

    FIXED = frozenset(
        {"mode", "incident", "bundle_id", "data_snapshot", "steps_up_to", "steps_confirm", P99}
    )

    p99: Annotated[str, described("The limit for p99 send latency, measured at the clients.")] = (
        "200ms"
    )
    max_rate: Annotated[
        float, Meta(ge=1, le=1e7), described("The highest rate to try, in messages per second.")
    ] = 100_000
    foreign_load: search.BackgroundLoad = BACKGROUND_LOAD


class FindCapacity(search.Search[Options]):
    """Find the highest sustainable message rate and the bottleneck.

    The command varies the message rate of a wkbench scenario (default: client-latency). A rate
    passes if its messages are sent without errors and the p99 send latency stays within --p99.

    \b
    Exit codes:
      0  The highest rate was found, or the cluster sustained --max-rate.
      2  An argument is invalid, or a requirement is not met.
      3  The cluster did not sustain any rate that was tried.
      4  The result is inconclusive, or the load generator was too slow.
    """

    OPTIONS = Options
    PLAYBOOK = "capacity.yml"
    EXIT_CODES = {"limit_found": 0, "maximum_carried": 0, "nothing_carried": 3}

    @cached_property
    def _search(self) -> rates.RateSearch:
        options = self.options
        return rates.RateSearch(
            self.bench, options.run, options.p99, options.max_rate, options.foreign_load
        )

    def begin(self, *, dry: bool) -> Case | None:
        self._search.check()
        run = {name: value for name, value in self.options.public_run.items() if name in LOAD}
        subject = Subject("capacity", run=run, asked=self._search.asked, inputs=self._search.inputs)
        # The build may have changed since an earlier answer.
        return self.open_case(subject, QUESTION, dry=dry, reuse_answer=False)

    def step(self, case: Case) -> Plan | Answer:
        found = self._search.step(case)
        return _answer(case, found) if isinstance(found, rates.Measurements) else found

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        return rates.supporting(case.document.counted.runs)

    def figures(self, case: Case) -> dict[str, Any]:
        found = case.read_evidence(NAME, Capacity) or Capacity(**self._search.asked)
        verdict = case.verdict if case.evidence(VERDICT).is_file() else None
        # The cluster's own limit is unknown if the load generator was the bottleneck.
        upper = found.upper if verdict and verdict["category"] != rates.CLIENT else None
        return {
            **msgspec.to_builtins(found),
            "passed_rate": found.lower and found.lower.rate,
            "failed_rate": upper and upper.rate,
            "verdict": verdict,
        }


def _answer(case: Case, result: rates.Measurements) -> Answer:
    found = rates.with_stages(result)
    case.write_evidence(NAME, msgspec.json.format(msgspec.json.encode(found), indent=2))
    lower, upper, failing = found.lower, found.upper, result.failing
    within = f"with a p99 latency under {show(found.p99, 's')}"
    notes = _notes(found, result.background)
    if upper is None or failing is None:
        if lower is None:
            why = "The runs contradict each other, and no rate passed reliably."
            return Answer(
                "no_answer", why, ("Check which other programs use this machine.",), notes
            )
        why = f"The cluster sustains at least {lower.rate:g} messages/s {within}."
        if lower.rate >= found.max_rate:
            return Answer(
                "maximum_carried", f"{why} To try higher rates, raise --max-rate.", details=notes
            )
        return Answer("no_answer", f"{why} No higher rate failed reliably.", details=notes)
    failing = open_cached(failing.root)  # it has just been read for its own verdict
    passing = result.passing if result.passing and is_lighter(result.passing, failing) else None
    verdict = analyze(failing, passing)
    case.keep_verdict(verdict)
    text = page.render(failing, verdict, reference=passing)
    case.write_evidence(comment.PAGE, text.encode("utf-8", "backslashreplace"))
    headline = verdict["headline"]
    action = tuple(filter(None, [verdict["next_experiment"]["action"]]))
    details = (*_bottleneck(failing, verdict, lower, upper), *notes)
    if verdict["category"] == rates.CLIENT:
        carried = (
            f"The cluster sustains at least {lower.rate:g} messages/s {within}. " if lower else ""
        )
        why = f"{carried}At {upper.rate:g} messages/s the load generator is the limit. {headline}"
        return Answer("load_generator_limit", why, action, notes)
    if lower is None:
        why = f"The cluster cannot sustain even {upper.rate:g} messages/s {within}. {headline}"
        return Answer("nothing_carried", why, action, details)
    why = (
        f"The cluster sustains {lower.rate:g} messages/s {within}. It fails at {upper.rate:g} "
        "messages/s."
    )
    return Answer("limit_found", f"{why} {headline}", action, details)


def _bottleneck(
    bundle: Bundle, verdict: Verdict, lower: RatePoint | None, upper: RatePoint
) -> list[str]:
    """Return sentences about the latency breakdown and the CPU usage at the failing rate."""
    texts = []
    if lower and lower.stages and upper.stages:
        grown = {name: s - lower.stages.get(name, 0.0) for name, s in upper.stages.items()}
        stage = max(grown, key=lambda name: grown[name])
        before, after = (show(end.stages.get(stage, 0.0), "s") for end in (lower, upper))
        if grown[stage] > 0:
            texts.append(
                f'The stage that grew most is "{STAGES[stage]}", from {before} to {after}.'
            )
    timed = (each for each in verdict["findings"] if each["kind"] not in GARBAGE)
    texts += [each["text"] for each in timed if each["text"] not in verdict["headline"]]
    if (cost := validity.value(verdict, "cost_cpu")) is not None:
        cpu, packages = usage(bundle)["cpu"], Counter[str]()
        for consumer in cpu.functions.values():
            packages[consumer.frame.file.rpartition("/")[0]] += round(consumer.value)
        total = sum(cpu.totals.values())
        parts = join(
            f"{show(used / total, 'share')} in {clean(bundle.redact(name), 60)}"
            for name, used in packages.most_common(3)
        )
        where = f": {parts}" if packages else ""
        texts.append(f"A message costs {show(cost, 's')} of CPU in the nodes{where}.")
    if verdict["category"] == "local_capacity":
        users = {
            "the nodes": validity.value(verdict, "node_cpu_cores"),
            "the load generator": validity.value(verdict, "sim_cpu_cores"),
            "other programs": validity.value(verdict, "foreign_cpu_cores"),
        }
        known = [f"{who} {cores:.2g}" for who, cores in users.items() if cores is not None]
        texts += [f"Cores in use at {upper.rate:g} messages/s: {join(known)}."] if known else []
    return texts


def _notes(found: Capacity, background: float | None) -> tuple[str, ...]:
    notes = []
    if background is not None and background > BACKGROUND_LOAD:
        used = show(background, "share")
        notes.append(f"Other programs used {used} of a host's CPU during the first run.")
    if found.recovered is not None:
        notes.append(
            "After the overload, the cluster recovered and sustained a lower rate again."
            if found.recovered
            else "The cluster did not recover after the overload: lower rates kept failing."
        )
    if found.contradiction:
        passed, failed = found.contradiction
        notes.append(
            "The limit is imprecise, because the measurements disagree. The cluster passed at "
            f"{passed:g} messages/s, but failed at {failed:g} messages/s."
        )
    return tuple(notes)


SEARCH = FindCapacity

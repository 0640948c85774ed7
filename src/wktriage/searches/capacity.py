"""Finds the highest rate that meets a limit on the clients' latency, and what gives first.

The first run steps through rates on one cluster (plugins/module_utils/wk_load.py), and then shows
whether it has recovered. Runs on clean clusters confirm both ends.
"""

from __future__ import annotations

import math
from collections import Counter
from functools import cached_property
from typing import Annotated, Any

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.case.capacity import NAME, Capacity, Point
from wktriage.case.document import Answer, Rules, Subject
from wktriage.case.registration import FOREIGN_LOAD, Side, Variable, exclusion_rule
from wktriage.case.store import VERDICT, Case, find, find_or_create
from wktriage.core.categories import ABSTAIN
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.diagnosis.breakdown import STAGES
from wktriage.diagnosis.code import costs
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import clean, join, show
from wktriage.diagnosis.verdict import judge
from wktriage.report import comment, page
from wktriage.report.case_text import LONGEST
from wktriage.request import scenarios, workload
from wktriage.request.load import P99
from wktriage.request.options import LOAD, described
from wktriage.request.request import Request
from wktriage.run import baseline
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers
from wktriage.trials import search
from wktriage.trials.designs import rates
from wktriage.trials.engine import NEVER_RAN, Plan

QUESTION = "How much can it take, and what gives first?"
SCENARIO = "client-latency"
STEPS, ENDS = "capacity/steps", "capacity/ends"
RECOVERY_SECONDS, CONFIRM_SECONDS = 12, 22
"""Windows that surely hold one and two publications of the counters."""
CLIENT = "client_bottleneck"


class Options(search.Options, frozen=True):
    """The options of ``capacity``."""

    FIXED = frozenset({"mode", "incident", "bundle_id", "data_snapshot", "steps_up_to", P99})

    p99: Annotated[str, described("The limit for the p99 of sends, as clients see it.")] = "200ms"
    max_rate: Annotated[
        float, Meta(ge=1, le=1e7), described("The most messages per second that may be sent.")
    ] = 100_000
    foreign_load: search.ForeignLoad = FOREIGN_LOAD

    @property
    def limit(self) -> float:
        """The limit for the p99 in seconds. Raises UsageError."""
        if not (seconds := parse_duration(self.p99)):
            raise UsageError(f"p99={self.p99}: must be a duration such as 200ms or 1.5s")
        return seconds


class FindCapacity(search.Search[Options]):
    """Find how many messages a second the cluster carries, and what gives first.

    Varies the rate of a scenario of wkbench run (default: client-latency), and nothing else. A rate
    passes if its messages are sent without errors, and within --p99.
    Exit codes: 0 found, 2 refused, 3 no rate passed, 4 no answer, or the load generator gave first.
    """

    OPTIONS = Options
    PLAYBOOK = "capacity.yml"
    SECTION = "Find out what is wrong"
    EXIT_CODES = {"limit_found": 0, "maximum_carried": 0, "nothing_carried": 3}

    def begin(self, *, dry: bool) -> Case | None:
        options, driver = self.options, drivers.named(self.bench.driver)
        if driver.attached or not driver.runs_baselines:
            raise UsageError(
                "capacity overloads a cluster that it starts itself, never one that runs already, "
                "and no recording: use -i processes, or your own hosts"
            )
        request = self.bench.check(self._stepping(), built=options.run.get("code") is None)
        usual = workload.offered(scenarios.effective_workload(baseline.BASELINE_SCENARIO, {}))
        if options.max_rate < usual and baseline.needed(request, baseline.COMPARISON):
            raise UsageError(
                f"a load of this size needs a healthy baseline, which sends {usual:g} messages/s: "
                "allow that with --max-rate, or use fewer users and members"
            )
        run = {name: value for name, value in options.public_run.items() if name in LOAD}
        asked = {"p99": options.limit, "max_rate": options.max_rate}
        subject = Subject("capacity", run=run, asked=asked)
        earlier = find(options.cases, None, subject)
        if not dry and options.case is None and earlier and earlier.document.answer:
            return Case.create(options.cases, QUESTION, subject)  # it may be another build now
        return find_or_create(options.cases, options.case, subject, QUESTION, dry=dry)

    def step(self, case: Case) -> Plan | Answer:
        found = self._measured(case)
        if isinstance(found, Answer):
            return found
        if not found.points:
            title = f"Steps from {self._first:g} messages/s, on one cluster"
            runs = {Side.CONTROL: self._stepping()}
            return Plan(STEPS, title, runs, purpose=baseline.COMPARISON)
        if (rate := found.next_rate()) is None:
            return self._answer(case, found)
        values, side = self._at(rate), Side.CONTROL
        rules = Rules(disturbed_if=exclusion_rule(_foreign(case), self.options.foreign_load))
        earlier = {point.bundle_id: point.rate for point in found.points if point.clean}
        for first in case.document.series(ENDS).runs[:1]:
            before = self._at(earlier[first.bundle.bundle_id])["rate"]
            variable = Variable("rate", "workload", "workload.rate", before, values["rate"])
            rules = replace(rules, reference=first.bundle, variable=variable)
            side = Side.CONTROL if before == values["rate"] else Side.TREATMENT
        title = f"{rate:g} messages/s on a clean cluster"
        return Plan(ENDS, title, {side: values}, rules, purpose=baseline.COMPARISON)

    def lines(self, case: Case, answer: Answer) -> list[tuple[str, str]]:
        lines = [("outcome", answer.why), *(("found", text) for text in answer.details)]
        lines += [("next", text) for text in answer.next]
        return [(label, clean(text, LONGEST)) for label, text in lines]

    def figures(self, case: Case) -> dict[str, Any]:
        found = case.kept(NAME, Capacity) or Capacity(self.options.limit, self.options.max_rate)
        verdict = case.verdict if case.evidence(VERDICT).is_file() else None
        # The cluster's own limit is unknown if the load generator gave first.
        upper = found.upper if verdict and verdict["category"] != CLIENT else None
        return {
            **msgspec.to_builtins(found),
            "passed_rate": found.lower and found.lower.rate,
            "failed_rate": upper and upper.rate,
            "verdict": verdict,
        }

    # -- runs

    @cached_property
    def _request(self) -> Request:
        name = str(self.options.run.get("scenario", SCENARIO))
        if not scenarios.load(name).wkbench:
            usable = join(n for n in scenarios.names() if scenarios.load(n).wkbench)
            raise UsageError(f"scenario {name} measures no latency at the clients: {usable} do")
        return self.bench.check(
            {"duration": CONFIRM_SECONDS, **self.options.run, "scenario": name}, built=False
        )

    @property
    def _first(self) -> float:
        return min(workload.offered(self._request.workload), self.options.max_rate)

    def _at(self, rate: float) -> dict[str, Any]:
        """Return the extra vars of a run with so many messages per second."""
        load = self._request.workload
        channels = load["person_channels"] + load["group_channels"]
        # The warm-up sends to every channel once, whatever the rate is.
        warmup = max(parse_duration(load["warmup"]) or 0.0, channels / self.options.max_rate)
        return {
            "duration": CONFIRM_SECONDS,
            **self.options.run,
            "scenario": self._request.scenario,
            "rate": f"{math.floor(rate / channels * 1e9 + 1e-3) / 1e9:.12g}/s",
            "warmup": f"{math.ceil(warmup)}s",
            P99: self.options.limit,
        }

    def _stepping(self) -> dict[str, Any]:
        own = {
            "duration": RECOVERY_SECONDS,
            "profile": "none",
            "steps_up_to": self.options.max_rate,
        }
        return {**self._at(self._first), **own}

    def _measured(self, case: Case) -> Capacity | Answer:
        """Add the last run to the measurements; return an answer if it can't tell anything."""
        found = case.kept(NAME, Capacity) or Capacity(self.options.limit, self.options.max_rate)
        known = {point.bundle_id for point in found.points}
        for trial in (*case.document.series(STEPS).counted, *case.document.series(ENDS).counted):
            if trial.runs[0].bundle.bundle_id in known:
                continue
            bundle = trial.runs[0].bundle.unchanged(self.bench.runs_dir)
            verdict = cached_verdict(bundle.root)
            lost = verdict["signals"]["workers_lost"]["value"] not in (None, "none")
            usable = verdict["category"] not in (ABSTAIN, NEVER_RAN) and not lost
            passed = rates.met(verdict) if usable else None
            if trial.series == STEPS and (steps := rates.of_steps(bundle)):
                first_passed = any(p.passed and p.rate == steps[0].rate for p in steps)
                overloaded = any(not p.passed and not p.overruled for p in steps)
                recovered = passed if first_passed and overloaded else None
                found = replace(found, points=tuple(steps), recovered=recovered)
            elif trial.series == ENDS and passed is not None:
                found = replace(found, points=(*found.points, rates.of_run(verdict, passed=passed)))
            else:
                case.amend(trial, excluded=verdict["headline"])
                return Answer(
                    "no_answer",
                    f"A run tells nothing about the capacity. {verdict['headline']}",
                    (f"See {bundle.root / 'report.html'}. With --case {case.id}, it is repeated.",),
                )
            case.keep(NAME, msgspec.json.format(msgspec.json.encode(found), indent=2))
        return found

    # -- the answer

    def _answer(self, case: Case, found: Capacity) -> Answer:
        lower, upper = found.lower, found.upper
        within = f"with a p99 under {show(found.p99, 's')}"
        notes = _notes(found, self._first, _foreign(case))
        if upper is None:
            if lower is None:
                why = "The runs contradict each other, and no rate passed reliably."
                return Answer("no_answer", why, ("Find out what else uses the machine.",), notes)
            why = f"Carries at least {lower.rate:g} messages/s {within}."
            if lower.rate >= found.max_rate:
                return Answer("maximum_carried", f"{why} More was not allowed.", details=notes)
            return Answer("no_answer", f"{why} No higher rate failed reliably.", details=notes)
        bundles = {reference.bundle_id: reference for reference in case.bundles()}
        failing = bundles[upper.bundle_id].unchanged(self.bench.runs_dir)
        passing = bundles[lower.bundle_id].unchanged(self.bench.runs_dir) if lower else None
        verdict = judge(failing, passing)
        case.keep_verdict(verdict)
        text = page.render(failing, verdict, healthy=passing)
        case.keep(comment.PAGE, text.encode("utf-8", "backslashreplace"))
        headline = verdict["headline"]
        action = tuple(filter(None, [verdict["next_experiment"]["action"]]))
        details = (*_what_gives(failing, verdict, lower, upper), *notes)
        if verdict["category"] == CLIENT:
            carried = f"Carries at least {lower.rate:g} messages/s {within}. " if lower else ""
            why = (
                f"{carried}At {upper.rate:g} messages/s the load generator gives first. {headline}"
            )
            return Answer("load_generator_limit", why, action, notes)
        if lower is None:
            why = f"Does not carry even {upper.rate:g} messages/s {within}. {headline}"
            return Answer("nothing_carried", why, action, details)
        why = f"Carries {lower.rate:g} to {upper.rate:g} messages/s {within}."
        return Answer("limit_found", f"{why} What gives first: {headline}", details=details)


def _what_gives(bundle: Bundle, verdict: Verdict, lower: Point | None, upper: Point) -> list[str]:
    """Say how the failing side failed, where its time went, and who used the CPU."""
    sent, p99 = show(upper.sent_rate, "1/s"), show(upper.p99, "s")
    errors = f" and {upper.errors:g} errors" if upper.errors else ""
    texts = [f"Of {upper.rate:g} messages/s, {sent} were sent, with a p99 of {p99}{errors}."]
    if lower and lower.stages and upper.stages:
        grown = {name: s - lower.stages.get(name, 0.0) for name, s in upper.stages.items()}
        stage = max(grown, key=lambda name: grown[name])
        before, after = (show(end.stages.get(stage, 0.0), "s") for end in (lower, upper))
        if grown[stage] > 0:
            texts.append(f'The stage that grew most is "{STAGES[stage]}": {before}, then {after}.')
    if (cost := rates.value(verdict, "cost_cpu")) is not None:
        cpu, packages = costs.read(bundle)["cpu"], Counter[str]()
        for consumer in cpu.functions.values():
            packages[consumer.frame.file.rpartition("/")[0]] += round(consumer.value)
        total = sum(cpu.totals.values())
        parts = join(
            f"{show(used / total, 'share')} in {clean(bundle.shown(name), 60)}"
            for name, used in packages.most_common(3)
        )
        where = f": {parts}" if packages else ""
        texts.append(f"A message costs {show(cost, 's')} of CPU in the nodes{where}.")
    if verdict["category"] == "local_capacity":
        users = {
            "the nodes": rates.value(verdict, "node_cpu_cores"),
            "the load generator": rates.value(verdict, "sim_cpu_cores"),
            "other programs": rates.value(verdict, "foreign_cpu_cores"),
        }
        known = [f"{who} {cores:.2g}" for who, cores in users.items() if cores is not None]
        texts += [f"Cores in use: {join(known)}."] if known else []
    return texts


def _foreign(case: Case) -> float | None:
    """Return the share of the CPU that other programs used in the first run."""
    return case.document.series(STEPS).runs[0].values.get("foreign_cpu_of_host")


def _notes(found: Capacity, first: float, foreign: float | None) -> tuple[str, ...]:
    notes = []
    if foreign is not None and foreign > FOREIGN_LOAD:
        notes.append(f"Other programs used {show(foreign, 'share')} of a host's CPU meanwhile.")
    if found.recovered is not None:
        did, how = ("recovered", "passed") if found.recovered else ("did not recover", "failed")
        notes.append(f"The cluster {did} after the overload: {first:g} messages/s then {how}.")
    if found.contradictory:
        notes.append(
            "A rate passed although the same or a lower one failed, so the bracket is wide."
        )
    return tuple(notes)


SEARCH = FindCapacity

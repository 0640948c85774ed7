"""Checks whether the evidence from a run is complete and consistent.

A run can only be reported as healthy if it passes the checks listed in ``requirements.py``. Missing
evidence also lowers the confidence in a diagnosis, because a different cause may have gone
unnoticed.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from typing import Any, NamedTuple

from wktriage.bundle import client_history, fingerprint, profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import Source
from wktriage.bundle.readers import gate, status
from wktriage.core.json_files import parse_object
from wktriage.core.model import SignalSet
from wktriage.core.times import parse_time
from wktriage.diagnosis.clients.recovery import STABLE_SECONDS
from wktriage.diagnosis.clients.verification import Verification, verify
from wktriage.diagnosis.decision import before_fault, consistency, requirements, symptom
from wktriage.diagnosis.detectors import leaks
from wktriage.diagnosis.document import Check
from wktriage.diagnosis.signals import families, metrics
from wktriage.diagnosis.signals.deliveries import read_deliveries
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.diagnosis.signals.verification import ANOMALIES, OVER_LIMIT

SENDS = (metrics.SENDACKS, metrics.SEND, metrics.DISPATCH_WAIT)
DELIVERIES = (metrics.DELIVERY, metrics.DELIVERY_QUEUE, metrics.DELIVERED, metrics.UNACKNOWLEDGED)
CONNECTIONS = (metrics.ACTIVE, metrics.STARTED)
"""The metric families that every node must export for these checks."""

_HISTOGRAMS: Mapping[str, metrics.Labels] = {
    metrics.SEND: {"frame_type": "SEND"},
    metrics.DISPATCH_WAIT: {},
    metrics.DELIVERY: {},
}
"""The required histograms, with the labels of the series that must be intact."""

MIN_SAMPLED_SECONDS = leaks.SHORTEST_LEAK_S + 10
"""The shortest window, in seconds, for which leak detection is required. The extra 10 s allow the
first and last goroutine samples to be 5 s from the ends of the window."""

STATUS_END_SECONDS = 5.0
"""The last status sample may be at most this many seconds before the end of the window. This is
half the interval at which the simulator updates its counters."""

ERROR_LAG_SECONDS = 20.0
"""How long a failed message may take to appear in the simulator's status: 5 s each for the send and
the receive timeout, and 10 s until the next update."""

_NOT_SERVED = re.compile(r"HTTP 40[134]\b")
_OfNode = Callable[[str], "GapReason | None"]
_DOWN_SIGNALS = ("node_unreachable", "node_never_up", "node_host_silent", "node_restarted")


class GapReason(NamedTuple):
    """The reason why a check could not pass, such as a missing file or too few samples.

    Attributes:
        code: The key of the message template in ``verdict/wording/gaps.yml``.
        names: The affected files, metric families or functions.
        have: The amount that was found, such as the number of samples.
        want: The amount that is required.
    """

    code: str
    names: Sequence[str] = ()
    have: float = 0
    want: float = 0
    detail: str = ""


@dataclass(frozen=True)
class Gap:
    """A check of a run's evidence that did not pass.

    Attributes:
        nodes: The affected nodes. The tuple is empty if the check applies to the whole run.
        due: Whether the gap prevents a healthy verdict. This field is set by :func:`gaps`.
        may_hide: Whether the missing evidence could have revealed a different cause.
    """

    check: Check
    why: GapReason
    nodes: tuple[str, ...] = ()
    due: bool = False
    may_hide: bool = False


def gaps(bundle: Bundle, signal_set: SignalSet, success: Mapping[str, Any]) -> list[Gap]:
    """Check a run's evidence, and return a ``Gap`` for each check that did not pass.

    Gaps that prevent a healthy verdict are listed first. ``success`` contains the scenario's
    success criteria.
    """
    results = _run_checks(_Evidence(bundle, Metrics.from_bundle(bundle), signal_set), success)
    found = [
        replace(gap, due=requirements.forbids_healthy(bundle, gap.check, gap.why.code))
        for result in results.values()
        for gap in result
    ]
    # A check is usually skipped for lack of evidence that another gap already names.
    if not any(gap.due for gap in found):
        skipped = requirements.required(bundle) - results.keys()
        found += [Gap(check, GapReason("skipped"), due=True) for check in sorted(skipped)]
    return sorted(found, key=lambda gap: not gap.due)


def _run_checks(evidence: _Evidence, success: Mapping[str, Any]) -> dict[Check, list[Gap]]:
    """Return the gaps of each check that ran. A check has passed if its list is empty."""
    bundle, results = evidence.bundle, dict[Check, list[Gap]]()

    def of_run(check: Check, why: GapReason | None, *, may_hide: bool = False) -> None:
        results.setdefault(check, []).extend([Gap(check, why, may_hide=may_hide)] if why else [])

    def of_nodes(check: Check, lacks: _OfNode, *, may_hide: bool = True) -> None:
        results.setdefault(check, [])
        reasons = {node: why for node in bundle.nodes if (why := lacks(node))}
        # A failed node is expected to leave no evidence, so that does not reduce the confidence.
        present = [node for node in reasons if not evidence.was_down(node)]
        if reasons:
            why, doubt = reasons[(present or list(reasons))[0]], may_hide and bool(present)
            results[check].append(Gap(check, why, tuple(reasons), may_hide=doubt))

    if run := gate.read(bundle):
        results["gate_files"] = [Gap("gate_files", why, may_hide=True) for why in _unusable(run)]
    of_run("client", _unverified(bundle, evidence.signal_set))
    if requirements.kind_of(bundle) == "fault":
        unknown = symptom.unknown_client_signals(evidence.signal_set, success)
        of_run("client", GapReason("criteria_unknown", unknown) if unknown else None)
        of_run("run", evidence.record(), may_hide=True)
        of_run("run", evidence.incomplete_run())
        of_run("run", _unsettled(bundle))
        of_run("steady_state", _unsteady(bundle, evidence.signal_set, success))
        of_run("load_recovery", _failing_load(bundle))
        of_run("logs", evidence.logs())
        of_nodes("logs", evidence.node_log, may_hide=False)
        return results
    of_run("run", evidence.load_generator_failure())
    of_run("run", evidence.record(), may_hide=True)
    of_run("sends", evidence.clients(), may_hide=True)
    if bundle.only_clients:
        of_run("deliveries", GapReason("only_clients"), may_hide=True)
        of_run("connections", GapReason("only_clients"), may_hide=True)
        return results
    of_nodes("sends", partial(evidence.unread, SENDS))
    of_nodes("deliveries", partial(evidence.unread, DELIVERIES))
    of_run("delivery_steps", evidence.delivery_steps())
    of_nodes("connections", evidence.connections)
    if periods := evidence.intervals():
        of_nodes("counters", partial(_contradiction, periods))
        if counts := consistency.unconfirmed_sends(periods, evidence.signal_set):
            of_run("counters", GapReason("sends_unconfirmed", (), *counts))
    if not results["deliveries"]:
        of_run("deliveries", evidence.measured_deliveries())
    trends: Sequence[tuple[Check, GapReason | None, _OfNode]] = (
        ("goroutine_leaks", evidence.why_no_goroutine_trend(), evidence.goroutine_trend),
        ("heap_leaks", evidence.why_no_heap_trend(), evidence.heap_trend),
    )
    for check, why_not, lacks in trends:
        if why_not:
            of_run(check, why_not)
        else:
            of_nodes(check, lacks)
            of_nodes(check, evidence.new_connections, may_hide=False)
    of_nodes("metrics", evidence.other_metrics)
    if not evidence.why_no_profiles():
        of_nodes("profiles", evidence.cpu_and_dump)
    of_run("samples", evidence.rows(bundle.expected_rows), may_hide=True)
    of_run("logs", evidence.logs(), may_hide=True)
    of_nodes("logs", evidence.node_log, may_hide=False)
    return results


def _unverified(bundle: Bundle, signal_set: SignalSet) -> GapReason | None:
    """Return why the verifying client's history does not allow all of its checks."""
    if not client_history.was_requested(bundle):
        return None
    if isinstance(result := verify(bundle), str):
        return GapReason("history_unusable", detail=result)
    channels = result.history.channels
    if unread := result.unread(bundle.nodes):
        name, node = unread[0]
        errors = (read.error for read in reversed(channels[name].reads) if read.node == node)
        return GapReason("history_unread", [node], len(unread), detail=next(errors, None) or "")
    if result.unverified:
        return GapReason("messages_unverified", have=len(result.unverified))
    if not channels or not all(any(m.expected for m in c.messages) for c in channels.values()):
        return GapReason("no_expected_delivery")
    if result.plan.membership_changes and not result.exercised_membership_change:
        return GapReason("no_membership_change")
    if signal_set.value("fault_took_effect") and signal_set.value(OVER_LIMIT) is None:
        return GapReason("recovery_unfinished")
    return _unserved(result, bundle.nodes, signal_set)


def _unserved(
    result: Verification, nodes: Sequence[str], signal_set: SignalSet
) -> GapReason | None:
    """Return a failure that the checkers cannot see, because users retry and change nodes."""
    if failed := result.failed_logins(nodes):
        return GapReason("login_failed", sorted(failed), detail=failed[min(failed)])
    running = sorted(result.running(nodes))
    if down := [node for node in running if signal_set.value("node_unreachable_at_end", node)]:
        return GapReason("down_at_end", down)
    if not any(map(signal_set.value, ANOMALIES)) and (overdue := result.overdue):
        return GapReason("messages_overdue", have=len(overdue), want=STABLE_SECONDS)
    return None


def _unsettled(bundle: Bundle) -> GapReason | None:
    """Return a reason if slot leaders could still move after the fault and cause an outage."""
    observed = (bundle.read_json("fingerprint.json") or {}).get("observed")
    why = observed.get("unsettled_after_fault") if isinstance(observed, dict) else None
    return GapReason("leaders_unsettled", detail=str(why)) if why else None


def _unsteady(
    bundle: Bundle, signal_set: SignalSet, success: Mapping[str, Any]
) -> GapReason | None:
    """Return a reason if the cluster was already slow or failing before the fault."""
    if isinstance(result := verify(bundle), str):
        return None
    found = before_fault.problems(bundle, result, success, signal_set.number("offered_rate"))
    return GapReason("unsteady", found) if found else None


def _failing_load(bundle: Bundle) -> GapReason | None:
    """Return a reason if the simulator still counted errors at the end of a run with a fault.

    The simulator does not reconnect, so its errors only count against the servers after a pause,
    which leaves the connections open.
    """
    if isinstance(result := verify(bundle), str):
        return None
    answered = [sample for sample in status.samples(bundle) if sample.state]
    if not answered:
        return GapReason("damaged", ["status.jsonl"])
    samples = (sample for sample in answered if sample.time <= result.history.end)
    updates = [(old, new) for old, new in pairwise(samples) if old.total != new.total]
    if not updates:
        return None
    old, new = updates[-1]
    if new.send_errors + new.recv_errors <= old.send_errors + old.recv_errors:
        return None
    after_recovery = new.time > result.recovery.disrupted_until + ERROR_LAG_SECONDS
    is_stuck = after_recovery and result.plan.fault == "pause"
    return GapReason("load_stuck") if is_stuck else GapReason("load_failing")


def _unusable(run: gate.GateRun) -> list[GapReason]:
    """Return what is wrong with the files of WuKongIM's gate, with one entry for each reason."""
    lacks = {
        "missing": GapReason("gate_missing"),
        "damaged": GapReason("gate_damaged"),
        "newer": GapReason("gate_newer"),
    }
    if not run.file_problems and (files := run.contradicting_files()):
        return [GapReason("gate_contradicts", files)]
    return [
        lacks[problem]._replace(
            names=[file for file in run.file_problems if run.file_problems[file] == problem]
        )
        for problem in sorted(set(run.file_problems.values()))
    ]


def _contradiction(periods: Sequence[consistency.Interval], node: str) -> GapReason | None:
    periods = [period for period in periods if period.is_ordered(node)]
    if decreased := {family for period in periods for family in period.decreased(node)}:
        return GapReason("counter_decreased", sorted(decreased))
    frozen = {family for period in periods for family in period.frozen(node)}
    return GapReason("counter_frozen", sorted(frozen)) if frozen else None


def missing_metrics(bundle: Bundle) -> dict[str, list[str]]:
    """Return a mapping from each missing metric family to the nodes that do not export it."""
    nodes: dict[str, list[str]] = {}
    for node in bundle.nodes:
        for family in Metrics.from_bundle(bundle).missing(node).values():
            nodes.setdefault(family, []).append(node)
    return dict(sorted(nodes.items()))


@dataclass(frozen=True)
class _Evidence:
    """Checks each kind of a bundle's evidence for completeness.

    A check returns a description of what is missing, or None if the evidence is complete.
    """

    bundle: Bundle
    scrapes: Metrics
    signal_set: SignalSet

    def was_down(self, node: str) -> bool:
        return any(self.signal_set.value(signal, node) for signal in _DOWN_SIGNALS)

    def load_generator_failure(self) -> GapReason | None:
        if (run := gate.read(self.bundle)) and run.failure:
            return GapReason("gate_failed", detail=run.failure)
        failed = (self.bundle.read_json("load.json") or {}).get("failed") is True
        return GapReason("wkbench_failed") if failed else None

    def incomplete_run(self) -> GapReason | None:
        """Return the reason why a fault injection run is invalid, or None if it is valid.

        Runs without an injected fault are validated by ``causes/run.yml`` instead.
        """
        value = self.signal_set.value
        if value("collector_window_valid") is False or value("hosts_lost") not in (None, "none"):
            return GapReason("run_incomplete")
        return GapReason("other_workload") if value("workload_mismatch") else None

    def intervals(self) -> list[consistency.Interval]:
        """Return the periods between metric scrapes, or an empty list if scrapes are missing."""
        cuts = read_deliveries(self.bundle).cuts
        resampled = requirements.kind_of(self.bundle) in ("replay", "prometheus")
        return consistency.intervals(self.scrapes, cuts, resampled=resampled) if cuts else []

    def measured_deliveries(self) -> GapReason | None:
        """Return a reason if the deliveries could not be counted or timed, and None otherwise."""
        account, run = read_deliveries(self.bundle).account, gate.read(self.bundle)
        if account and account.miscounts:
            return None
        # The gate's clients verify deliveries themselves, and their retries distort our counts.
        if account is None and not (run and run.retried):
            return GapReason("no_account")
        measured = ("delivery_delay", "deliveries_unacknowledged_ratio")
        return GapReason("no_deliveries") if None in map(self.signal_set.value, measured) else None

    def delivery_steps(self) -> GapReason | None:
        account = read_deliveries(self.bundle).account
        if account is None or not account.unchecked:
            return None
        if account.balance.traffic is None:
            return GapReason("load_unknown", account.unchecked)
        if not account.balance.all_online:
            return GapReason("users_offline", account.unchecked)
        if account.unchecked == ["recipients"]:
            return GapReason("mix_unknown", account.unchecked)
        return GapReason("counts_too_coarse", account.unchecked)

    def record(self) -> GapReason | None:
        bundle = self.bundle
        if requirements.kind_of(bundle) == "script":
            return None
        references = [file for file in bundle.files if file.startswith("references/")]
        if len(references) < bundle.collected.get("references", 0):
            return GapReason("reference_missing")
        files = (*requirements.RECORD, *(f for f in references if f.endswith(".json")))
        return _damaged(
            [file for file in files if bundle.read_json(file) is None] or bundle.altered
        )

    def clients(self) -> GapReason | None:
        """Return a reason if the load generator's status file is damaged or ends too early.

        If the run has no status file, the log of the health probes is checked instead.
        """
        bundle, file = self.bundle, "status.jsonl"
        if not bundle.exists(file):
            return self.rows([name for name in bundle.expected_rows if name == "health.jsonl"])
        # By time, not by line: rows may be out of order.
        last = max((sample.row.time or 0.0 for sample in status.samples(bundle)), default=0.0)
        early = bundle.window and last < bundle.window[1] - STATUS_END_SECONDS
        damaged = not last or early or self._last_row(file) is None
        return GapReason("ends_early", [file]) if damaged else None

    def unread(self, needed: Sequence[str], node: str) -> GapReason | None:
        scrapes = self.scrapes
        if missing := [name for family in needed if (name := scrapes.missing(node).get(family))]:
            return GapReason("not_exported", missing)
        read: list[object] = [scrapes.ends(node, family) for family in needed]
        read += (scrapes.histogram(node, f, _HISTOGRAMS[f]) for f in needed if f in _HISTOGRAMS)
        if why := next((why for why in read if isinstance(why, str)), ""):
            return GapReason("unreadable_scrape", detail=why)
        # Periodic scrapes can replace the first and last scrape, but miss part of the window.
        if scrapes.after(node) is None:
            return self._lost(scrapes.file(node))
        if scrapes.before(node) is None and not self.bundle.scraped_once:
            return self._lost(scrapes.file(node, before=True))
        return None

    def connections(self, node: str) -> GapReason | None:
        return self.unread(CONNECTIONS, node) or self._scrape_series(node)

    def other_metrics(self, node: str) -> GapReason | None:
        if self.scrapes.after(node) is None:
            return None  # The required checks already report the missing scrape.
        elsewhere = (*SENDS, *DELIVERIES, *CONNECTIONS, *families.load().descriptive)
        return self.unread(sorted(set(metrics.FAMILIES).difference(elsewhere)), node)

    def why_no_profiles(self) -> GapReason | None:
        bundle = self.bundle
        if gate.read(bundle):
            profiled = any(file.startswith("pprof/") for file in bundle.files)
            return None if profiled else GapReason("gate_not_profiled")
        if fingerprint.profiled(self._profiled) == "none":
            return GapReason("not_profiled")
        if bundle.replay_of is not None:
            return GapReason("replayed")
        errors = (bundle.error(f"pprof/{bundle.metrics_key(n)}-heap.pb.gz") for n in bundle.nodes)
        if all(_NOT_SERVED.match(error or "") for error in errors):
            return GapReason("no_pprof")
        return None

    def why_no_heap_trend(self) -> GapReason | None:
        if why := self.why_no_profiles():
            return why
        # WuKongIM's script does not record this input. Older versions of wktriage recorded a
        # boolean, and did not sample the heap.
        if not isinstance(self._profiled, str) or gate.read(self.bundle):
            return GapReason("heap_not_sampled")
        if self._seconds < MIN_SAMPLED_SECONDS:
            return GapReason("short_window", want=MIN_SAMPLED_SECONDS)
        return None

    def why_no_goroutine_trend(self) -> GapReason | None:
        unsampled = None if self._sampled else GapReason("goroutines_not_sampled")
        return self.why_no_heap_trend() or unsampled

    def new_connections(self, node: str) -> GapReason | None:
        return (
            GapReason("new_connections") if leaks.gained_connections(self.scrapes, node) else None
        )

    def goroutine_trend(self, node: str) -> GapReason | None:
        samples = profiles.read(self.bundle)[node].through_window
        span = leaks.span(samples)
        if len(samples) >= leaks.LEAK_TREND.parts and span >= max(
            leaks.SHORTEST_LEAK_S, self._seconds / 2
        ):
            return _other_program(samples[-1])
        return GapReason("few_goroutine_samples", have=span, want=self._seconds)

    def heap_trend(self, node: str) -> GapReason | None:
        heaps, expected = profiles.read(self.bundle)[node].heaps, 3 if self._sampled else 1
        if len(heaps) < expected:
            return GapReason("few_heap_profiles", have=len(heaps), want=expected)
        if (why := _other_program(heaps[-1])) or self._sampled:
            return why
        return self.unread([metrics.HEAP], node) or self._scrape_series(node)

    def cpu_and_dump(self, node: str) -> GapReason | None:
        taken, key = profiles.read(self.bundle)[node], self.bundle.metrics_key(node)
        if taken.cpu is None:
            return self._lost(f"pprof/{key}-cpu.pb.gz")
        if not taken.samples or (
            taken.samples == [taken.dump] and self._is_truncated(taken.samples[0].files[0])
        ):
            return self._lost(f"pprof/{key}-goroutine.txt")
        return None

    def rows(self, files: Sequence[str]) -> GapReason | None:
        bundle, damaged = self.bundle, []
        for file in files:
            if bundle.error(file) or (file == "events.jsonl" and bundle.tail(file) == b""):
                continue
            last = self._last_row(file)
            # Events have no sample time: there may be none for a long while.
            if last is None or self._ends_early(parse_time(last.get("sample_time"))):
                damaged.append(file)
        return _damaged(damaged)

    def logs(self) -> GapReason | None:
        bundle = self.bundle
        files = [file for file in bundle.files if file.startswith("logs/")]
        collected = sum(n for name, n in bundle.collected.items() if name.startswith("logs-"))
        if not files and any(name.startswith("logs-") for name in bundle.collected):
            return GapReason("damaged", ["logs/"])
        if len(files) < collected:
            return GapReason("few_logs", have=len(files), want=collected)
        # A log thread that crashed leaves this row without files. Importers count their logs in it.
        if bundle.collected.get("logs") == 0:
            return GapReason("damaged", ["logs/"])
        cut = [file for file in files if file.endswith(".log") and self._is_truncated(file)]
        return GapReason("log_cut", cut) if cut else None

    def node_log(self, node: str) -> GapReason | None:
        """Return a reason if a node's log was not fully collected, and None otherwise.

        The console output is required, because panics appear nowhere else. Empty logs count as
        missing, because every node writes log lines when it starts.
        """
        console, app = (self.bundle.tail(f"logs/{kind}/{node}.log") for kind in ("compose", "app"))
        captured = console is not None and (console + (app or b"")).strip()
        if not captured:
            return GapReason("no_log")
        # A copy that failed halfway lacks the end of the log, which is where a panic would be.
        files = (f"logs/{kind}/{node}.log" for kind in ("compose", "app"))
        cut = [file for file in files if self.bundle.exists(file) and self.bundle.error(file)]
        return self._lost(cut[0]) if cut else None

    @property
    def _profiled(self) -> object:
        inputs = (self.bundle.read_json("fingerprint.json") or {}).get("inputs")
        return inputs.get("profiled") if isinstance(inputs, dict) else None

    @property
    def _sampled(self) -> bool:
        """Whether the collector tried to sample goroutines and the heap during the window."""
        return "goroutine-series" in self.bundle.collected

    @property
    def _seconds(self) -> float:
        start, end = self.bundle.window or (0.0, 0.0)
        return end - start

    def _ends_early(self, last: float | None) -> bool:
        """Return whether samples that end at this time miss the second half of the window.

        It is false if a time is unknown, or the window is shorter than ``MIN_SAMPLED_SECONDS``.
        """
        window = self.bundle.window
        if last is None or window is None or self._seconds < MIN_SAMPLED_SECONDS:
            return False
        return last < sum(window) / 2

    def _scrape_series(self, node: str) -> GapReason | None:
        last = max((time for time, _ in self.scrapes.series(node)), default=0.0)
        if "metrics-series" in self.bundle.collected and self._ends_early(last):
            return GapReason("no_late_scrape")
        return None

    def _last_row(self, file: str) -> Mapping[str, Any] | None:
        return parse_object((self.bundle.tail(file) or b"").rstrip().rpartition(b"\n")[2])

    def _is_truncated(self, file: str) -> bool:
        return (self.bundle.tail(file) or b"\n")[-1:] != b"\n"

    def _lost(self, file: str) -> GapReason | None:
        error = self.bundle.error(file)
        return GapReason("not_fetched", [file], detail=error) if error else _damaged([file])


def _other_program(source: Source) -> GapReason | None:
    """Return a reason if a profile has none of the server's own code, or else None.

    Only that code is searched for leaks, so such a profile can't rule one out.
    """
    frames = (frame for stack in source.profile.stacks for frame in stack.frames)
    if any(frame.own and frame.package != "main" for frame in frames):
        return None
    return GapReason("other_program", source.files)


def _damaged(files: Sequence[str]) -> GapReason | None:
    return GapReason("damaged", files) if files else None

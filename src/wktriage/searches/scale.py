"""Finds costs that grow too fast with the size of the workload, at a fixed message rate."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import pairwise
from pathlib import Path
from typing import Annotated, Any

from msgspec import Meta
from msgspec.structs import replace

from wktriage.case import store
from wktriage.case.document import Answer, Growth, Run, Subject
from wktriage.case.registration import BundleRef
from wktriage.case.store import Case
from wktriage.core import commands, git
from wktriage.core.errors import UsageError
from wktriage.report.cases import growth as growth_page
from wktriage.request import code as codes
from wktriage.request.dimensions import DIMENSIONS, Along
from wktriage.request.options import RECORDED, described
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers
from wktriage.trials import duet, engine, search
from wktriage.trials.designs import sizes
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search
from wktriage.verdict.wording import growth as growth_words

DEFAULT = "users"
GROWS, AS_EXPECTED = "grows", "as_expected"
EXTRAPOLATION_FACTOR = 25
"""The default extrapolation target as a multiple of the largest size, such as 100 000 users."""
HOW_TO_COUNT = (
    f"To count executed statements, the nodes must be built with `go build {codes.COUNTER_FLAGS}` "
    "and stop cleanly. --stack-build-command gets these flags in $GOFLAGS."
)


class Options(search.Options, frozen=True):
    """The options of ``scale``."""

    FIXED = RECORDED - {codes.CODE, "connect_rate"} | {"profile", "profile_seconds", "keep_stack"}

    along: Annotated[Along | None, described("The dimension to increase. Default: users.")] = None
    sizes: Annotated[
        str | None,
        described("At least three sizes, such as 250,1000,4000. The default depends on --along."),
    ] = None
    at: Annotated[
        Annotated[int, Meta(ge=1, le=10**12)] | None, described("The size to extrapolate to.")
    ] = None
    schedule: Annotated[
        duet.Schedule, described("Whether the two smallest sizes run at the same time.")
    ] = "auto"

    @property
    def planned(self) -> tuple[int, ...]:
        """The workload sizes in ascending order. Raises UsageError if ``--sizes`` is invalid."""
        dimension = DIMENSIONS[self.along or DEFAULT]
        if self.sizes is None:
            return dimension.sizes
        words = [word.strip() for word in self.sizes.split(",")]
        given = sorted(int(word) for word in words if word.isdecimal() and len(word) < 9)
        apart = all(larger >= sizes.MIN_SIZE_RATIO * smaller for smaller, larger in pairwise(given))
        if len(given) < max(len(words), sizes.MIN_SIZES) or not apart or given[0] < dimension.least:
            raise UsageError(
                f"sizes={self.sizes} is invalid. It must be at least {sizes.MIN_SIZES} whole "
                f"numbers of {dimension.least} or more, each at least twice the one before, such "
                f"as {','.join(map(str, dimension.sizes))}"
            )
        return tuple(given)


class Scale(Search[Options]):
    """Find the code that grows faster than the cluster does.

    The command runs one build with an increasing number of users, channels, members or stored
    messages, at a fixed message rate. This takes about five minutes. For the best results, pass a
    server that was built with Go's coverage counters, or use --stack-build-command.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The growth of the costs was measured.
      2  An argument is invalid, or a requirement is not met.
      3  A cost grows faster than expected, and you passed --fail-on findings.
      4  There is not enough evidence for a result.
    """

    OPTIONS = Options
    PLAYBOOK = "scale.yml"
    EXIT_CODES = {GROWS: 0, AS_EXPECTED: 0}

    def begin(self, *, dry: bool) -> Case | None:
        options, run = self.options, self._run()
        along, planned = options.along or DEFAULT, options.planned
        case = store.find(options.cases, options.case) if options.case else None
        if case and case.document.request.program == "scale":
            along = options.along or case.document.request.run["along"]
            planned = planned if options.sizes else tuple(case.document.request.run["sizes"])
        if options.at and options.at <= planned[-1]:
            raise UsageError(
                f"at={options.at} is invalid. It must be above the largest size, {planned[-1]}"
            )
        self._together(along, planned)
        subject = Subject(
            "scale",
            (str(run.get(codes.CODE, "")), ""),
            run={"along": along, "sizes": list(planned)},
            asked={"run": options.public_run},
            inputs=sizes.digest(self.bench, run, along, planned),
        )
        if case:
            # Options such as fail_on may differ: ``inputs`` covers those that change a result.
            case.require_same(replace(case.document.request, asked=subject.asked), subject)
            return case
        earlier = store.newest(options.cases, subject)
        if earlier and not (options.case or earlier.document.answer or earlier.document.growth):
            return earlier
        question = f"What grows with the {DIMENSIONS[along].items}?"
        return None if dry else Case.create(options.cases, question, subject, options.case)

    def _run(self) -> dict[str, Any]:
        """Return the user's extra vars, with ``code`` resolved to a commit.

        If the user passed a build command but no ``code``, the working tree is used.
        """
        run = dict(self.options.run)
        if codes.COMMAND in run or codes.CODE in run:
            run[codes.CODE] = self.bench.code(run.get(codes.CODE) or git.WORKING_TREE).commit
        return run

    def _ladder(self, case: Case) -> sizes.Ladder:
        subject = case.document.request
        along, planned = subject.run["along"], tuple(subject.run["sizes"])
        run = {**self.options.run, codes.CODE: subject.commits[0]}
        run = {name: value for name, value in run.items() if value}
        together = self._together(along, planned)
        return sizes.Ladder(
            case, self.bench, "scale", along, planned, lambda size: run | size, together=together
        )

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs that were used to fit the growth curves. Failed sizes are omitted."""
        growth = case.document.growth
        return self._ladder(case).fitted(growth.fit.sizes) if growth else case.document.counted.runs

    def step(self, case: Case) -> Plan | Answer:
        ladder = self._ladder(case)
        found = ladder.step()
        while isinstance(found, Plan) and engine.adopt_recording(case, found, self.bench):
            found = ladder.step()
        if isinstance(found, Plan | Answer):
            return found
        runs, failed = found
        largest, fit = runs.bundles[-1], growth_words.fit(runs)
        at = self.options.at or EXTRAPOLATION_FACTOR * fit.sizes[-1]
        along = case.document.request.run["along"]
        growth = Growth(along, tuple(ladder.planned), BundleRef.from_bundle(largest), fit, at)
        case.keep_verdict(cached_verdict(largest.root))
        case.save(growth=growth)
        if checkout := self.bench.stack.get(codes.REPOSITORY):
            growth_page.keep_source(case, largest, fit, Path(str(checkout)).expanduser())
        return self._answer(case, growth, failed)

    def _together(self, along: str, planned: tuple[int, ...]) -> bool:
        """Return whether the two smallest sizes run side by side. Raises UsageError.

        Only the default sizes are known not to saturate the host. Runs of different lengths would
        have to wait for each other.
        """
        dimension, schedule = DIMENSIONS[along], self.options.schedule
        if schedule == "together" and dimension.is_time:
            raise UsageError(
                f"With --along {along}, the runs differ in length, so they cannot run in parallel. "
                "Remove --schedule."
            )
        wanted = schedule == "together" or (planned == dimension.sizes and not dimension.is_time)
        return duet.possible(schedule, self.bench, "clean") and wanted

    def _answer(self, case: Case, growth: Growth, failed: list[str]) -> Answer:
        fit, items = growth.fit, DIMENSIONS[growth.along].items
        limits = (*failed, *fit.unknown)
        then = () if fit.counted else (HOW_TO_COUNT,)
        if not fit.findings:
            span = f"from {fit.sizes[0]} to {fit.sizes[-1]} {items}"
            if limits:
                return Answer(
                    sizes.UNCLEAR,
                    f"No growth was seen {span}, but some checks were not possible.",
                    then,
                    limits,
                )
            return Answer(AS_EXPECTED, f"No cost grows faster than expected {span}.")
        first, *others = fit.findings
        why = f"{first.name} does more work than expected as the number of {items} grows"
        why += f". This is the first of {len(fit.findings)} findings." if others else "."
        details = (growth.extrapolation(first), *limits)
        if drivers.named(self.bench.driver).replays:
            return Answer(GROWS, why, then, details)
        test = commands.line("wktriage", "investigate", case=case.id)
        return Answer(GROWS, why, (*then, "To confirm this at a larger size, run:"), details, test)

    def exit_code(self, answer: Answer) -> int | None:
        if answer.outcome == GROWS and self.options.run.get("fail_on") == "findings":
            return 3
        return super().exit_code(answer)

    def figures(self, case: Case) -> dict[str, Any]:
        growth = case.document.growth
        if growth is None:
            return {"findings": []}
        fit = growth.fit
        return {
            "along": growth.along,
            "sizes": fit.sizes,
            "counted": fit.counted,
            "unknown": fit.unknown,
            "findings": fit.findings,
            "extrapolated": {
                "size": growth.at,
                "values": [growth.extrapolated(c) for c in fit.findings],
            },
        }


SEARCH = Scale

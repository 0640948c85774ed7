"""Decides whether a case allows a code change, and verifies fixes.

A condition is met only if a file in the case proves it.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from wktriage.core import categories, git
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.code.location import LEAKS
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import POSSIBLE, confidence_word, join
from wktriage.experiment import comparison, gotest, runner, variables
from wktriage.experiment.bench import Bench, Due, window_of
from wktriage.experiment.case import VERDICT, Answer, Case, Condition, PlaceTest, Run
from wktriage.experiment.compare import fingerprint_of
from wktriage.experiment.evaluation import Outcome
from wktriage.experiment.gotest import Result, TestRun
from wktriage.experiment.options import Options
from wktriage.experiment.registration import Side
from wktriage.request import code as codes

BASE_TEST, FIX_TEST = "regression-base.json", "regression-fix.json"
VERIFIED = "verified"
SEMANTICS = "semantics.txt"
PLAN = "verification-plan.json"
CORRECTNESS = "sampled-correctness"
SETTLING = 10
"""Seconds before its users connect. If they connect at once, unchanged WuKongIM can lose messages
at the start (incidents coldsc1 and coldsc2), which would fail any fix."""
ALWAYS = ("smoke-default", CORRECTNESS)
"""Scenarios to verify every fix with, besides the target."""
ASKED = (
    "regression_test",
    "limit",
    "wukongim_checkout",
    "base",
    "tests_from",
    "because",
    "semantics",
)

_LOCAL_ONLY = re.compile(
    r"(single[-_ ]?node|standalone|local[-_ ]?only|is_?local\b"
    r"|len\((nodes|peers|members)\) *== *1)",
    re.IGNORECASE,
)
_WEAKER = re.compile(r"(NoSync\b|\bSync: *false|sync *= *false|min_?isr *= *1\b)", re.IGNORECASE)
_FEWEST_WORDS = 5
_LINE_SHOWN = 120


def kept_verdict(case: Case) -> Verdict:
    """Return the verdict on the run that a case is about. Raises UsageError without one."""
    if not case.evidence(VERDICT).is_file():
        raise UsageError(f"case {case.id} has no verdict: it has no experiment yet")
    return verdict_files.read(case.evidence(VERDICT))


def target_of(case: Case) -> str:
    """Return the scenario of the failure."""
    return kept_verdict(case)["scenario"]["name"]


def eligible(case: Case, asked: Mapping[str, Any]) -> tuple[Condition, ...]:
    """Check the conditions for a code change, and write them to the case.

    With ``regression_test`` and ``wukongim_checkout``, the test is run on the base first. Raises
    UsageError for invalid extra vars, and InfraError if git or go is missing.
    """
    for name in asked:
        if name not in ASKED:
            raise UsageError(f"unknown extra var {name!r}{did_you_mean(name, ASKED)}")
    because = str(asked.get("because") or "")
    scenarios = list(dict.fromkeys([target_of(case), *ALWAYS]))
    if asked.get("regression_test"):
        if not asked.get("wukongim_checkout"):
            raise UsageError("regression_test needs -e wukongim_checkout=<checkout>")
        ran = gotest.run(
            Path(str(asked["wukongim_checkout"])).expanduser().resolve(),
            str(asked.get("base") or _revision(case)),
            str(asked["regression_test"]),
            asked.get("tests_from"),
            asked.get("limit"),
        )
        case.keep(BASE_TEST, msgspec.json.encode(ran))
        # The fix will be verified with the same test and these scenarios.
        case.keep(PLAN, json.dumps({"scenarios": scenarios}).encode())
    if asked.get("semantics"):
        case.keep(SEMANTICS, str(asked["semantics"]).encode())
    verdict, test = kept_verdict(case), case.kept(BASE_TEST, TestRun)
    no_plan = None if case.evidence(PLAN).is_file() else "No runs are planned to verify the fix."
    place, component = _proven(case), str(verdict["component"]).replace("_", " ")
    checks = (
        (
            "named_failure_mode",
            # In a healthy run, the evidence is the profile.
            None if place and verdict["category"] == categories.HEALTHY else _unnamed(verdict),
            f"evidence/{VERDICT}",
            f"The evidence points to {place.name if place else component}.",
        ),
        (
            "experiments",
            _simpler_cause(case),
            "case.json",
            place.why if place else "Workload and configuration experiments do not explain it.",
        ),
        (
            "regression_test",
            no_failure(test, because),
            f"evidence/{BASE_TEST}",
            f"{', '.join(test.tests)} failed on {test.ref} in every run." if test else "",
        ),
        (
            "semantics",
            _unexplained_fix(case),
            f"evidence/{SEMANTICS}",
            "The case says how the fix keeps cluster semantics.",
        ),
        (
            "verification",
            no_plan,
            f"evidence/{PLAN}",
            f"Planned as verification: {', '.join(scenarios)}.",
        ),
    )
    conditions = tuple(
        Condition(name, why is None, why or met, file if (case.directory / file).exists() else None)
        for name, why, file, met in checks
    )
    case.save(eligibility=conditions)
    return conditions


def _unnamed(verdict: Verdict) -> str | None:
    """Return why a verdict doesn't blame a part of the server, or None if it does."""
    for stop in verdict["hard_stops"]:
        if stop["id"] == "client_is_the_limit":
            return str(stop["text"])
    category, component, confidence = (
        verdict["category"],
        verdict["component"],
        verdict["confidence"],
    )
    server = category in categories.SERVERS and component != "none"
    in_code = any(step["level"] == "code" for step in verdict["walk"])
    if (server or in_code) and confidence >= POSSIBLE:
        return None
    blamed = f"{category}, {component}, {confidence_word(confidence)}"
    return f"The verdict does not blame a part of the server: {blamed}."


def _simpler_cause(case: Case) -> str | None:
    """Return why workload or configuration may still be the cause; None if they are ruled out."""
    for kind, word in (("workload", "workload"), ("config", "configuration")):
        refuted = False
        for number, experiment in enumerate(case.experiments, 1):
            variable = experiment.registration.variable
            if variable.kind == kind and experiment.outcome is Outcome.SUPPORTED:
                cause = f"{variable.knob} (experiment {number})"
                return f"A {word} experiment explains it: {cause}. Change that instead."
            refuted |= variable.kind == kind and experiment.outcome is Outcome.REFUTED
        if not refuted and not _proven(case):
            return f"No {word} experiment has been refuted: {word} may still explain it."
    if settings := open_settings(case):
        return f"{join(settings)} may govern this place: rule that out with an experiment."
    return None


def _proven(case: Case) -> PlaceTest | None:
    place = case.document.place
    return place if place and place.outcome is Outcome.SUPPORTED else None


def open_settings(case: Case) -> list[str]:
    """Return the settings that may govern the proven place, and that no experiment has refuted."""
    refuted = [
        each.registration.variable.fingerprint_input
        for each in case.experiments
        if each.outcome is Outcome.REFUTED
    ]
    place = _proven(case)
    return [name for name in place.settings if f"node_env.{name}" not in refuted] if place else []


def _unexplained_fix(case: Case) -> str | None:
    """Return what to add if the case doesn't say how the fix keeps cluster semantics."""
    path = case.evidence(SEMANTICS)
    if path.is_file() and len(path.read_bytes()[:10_000].split()) >= _FEWEST_WORDS:
        return None
    return (
        "Explain how the fix keeps cluster semantics and adds no local-only branch, with -e "
        "semantics='…'."
    )


def no_failure(test: TestRun | None, because: str) -> str | None:
    """Return why a test run on the base doesn't show the defect, or None if it does."""
    if test is None:
        return "No regression test has been run on the base."
    if test.result is Result.PASSED:
        return f"The regression test passes on {test.ref} already, so it does not show the defect."
    if test.result is not Result.FAILED:
        return f"The regression test on {test.ref}: {test.result}."
    if because not in test.output:
        return f"The regression test on {test.ref} fails, but not with {because!r}."
    printed = [line.strip() for line in test.output.splitlines() if line.strip()]
    if all(line.startswith(("=== ", "--- ", "FAIL", "exit ")) for line in printed):
        return f"The regression test on {test.ref} fails without saying what it asserted."
    return None


def semantics_problem(diff: str) -> str | None:
    """Return the first line of a unified diff that adds a local-only branch or weakens durability.

    Test files may do either. A single node must run the same code path, as a one-node cluster.
    """
    file = ""
    for line in diff.splitlines():
        if line.startswith("+++ "):
            file = line.removeprefix("+++ ").removeprefix("b/").strip()
        elif line.startswith("+") and file.endswith(".go") and not file.endswith("_test.go"):
            code = line.removeprefix("+").split("//")[0]
            for pattern, does in (
                (_LOCAL_ONLY, "adds a local-only branch"),
                (_WEAKER, "weakens durability or quorum"),
            ):
                if pattern.search(code):
                    return f"{file} {does}: {code.strip()[:_LINE_SHOWN]}"
    return None


def _revision(case: Case) -> str:
    """Return the commit that the case's control ran on, or HEAD if unknown."""
    control = case.control.open(Path("runs"))
    revision = str(fingerprint_of(control)["inputs"].get("git_revision"))
    return revision if re.fullmatch("[0-9a-f]{40}", revision) else "HEAD"


# -- a fix ----------------------------------------------------------------------------------------


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Return the case whose fix will be verified. Raises UsageError if that isn't possible."""
    if options.case is None:
        raise UsageError(
            "give a case: -e case=<id>. The fix is -e fix_ref=<ref>, or the working tree"
        )
    case = Case.load(Path(options.cases_dir), options.case)
    _, _, fix = _refs(case, options, bench)
    if dry:
        return None
    # A full host or missing evidence is no result of the fix, so such a run is done again.
    unusable = ("local_capacity", categories.ABSTAIN)
    runs = case.document.runs
    case.save(runs=tuple(r for r in runs if fix[:12] not in r.what or r.category not in unusable))
    return case


def _refs(case: Case, options: Options, bench: Bench) -> tuple[TestRun, str, str]:
    """Return the regression test on the base, and the commits of base and fix."""
    before = case.kept(BASE_TEST, TestRun)
    if before is None:
        raise UsageError(
            f"case {case.id}: no regression test has been run on the base yet. See wktriage case "
            "eligible --help"
        )
    fix = bench.code(options.fix_ref or git.WORKING_TREE).commit
    return before, bench.code(options.base or before.commit).commit, fix


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next run, or whether the fix is verified.

    The regression test comes first, then the target scenario on base and fix, then the other
    scenarios. It ends with the first failure. Raises BuildError for a ref that doesn't build.
    """
    before, base, fix = _refs(case, options, bench)
    repository = Path(bench.code(fix).repository)
    after = case.kept(FIX_TEST, TestRun)
    if after is None or (after.commit, after.command, after.limit) != (
        fix,
        before.command,
        before.limit,
    ):
        after = gotest.run(repository, fix, before.command, None, before.limit)
        case.keep(FIX_TEST, msgspec.json.encode(after))
    diff = git.run(repository, "diff", base, fix).stdout.decode("utf-8", "replace")
    problem = _not_fixed(before, after, options.because or "") or semantics_problem(diff)
    if problem:
        return _no(problem)
    for ref in (base, fix):
        case.keep(*bench.build(ref))
    target, control = target_of(case), case.control.open(bench.runs_dir)
    inputs = {**fingerprint_of(control)["inputs"], **bench.code(fix).inputs()}
    original = bench.request(control, inputs, window_of(control))
    shared = {**bench.stack, codes.CODE: fix, "connect_rate": inputs.get("connect_rate")}
    # smoke-default comes first, since it is the baseline of the others.
    planned = {name: bench.named({**shared, "scenario": name}) for name in ALWAYS}
    if _proven(case):
        inputs["node_env"] = original.get("node_env")
        improved = _by_cost(case, (base, fix), inputs, options, bench)
        planned[target] = original
    else:
        improved = _by_expectation(case, base, fix, options, bench)
    if isinstance(improved, Due) or improved.outcome != VERIFIED:
        return improved
    planned[CORRECTNESS].setdefault("idle_seconds", SETTLING)
    ran = {run.what: run for run in case.document.runs}
    for place, (scenario, values) in enumerate(planned.items()):
        what = f"run {scenario} on {fix[:12]} ({place + 1} of {len(planned)} scenarios)"
        if idle := values.get("idle_seconds"):
            what += f", after {idle} s without load"
        if what not in ran:
            return Due(what, [values])
        if unhealthy := _unhealthy([ran[what]]):
            return unhealthy
    return replace(improved, why=f"{improved.why} {join(planned)} are healthy with the fix.")


def _by_cost(
    case: Case, commits: tuple[str, str], inputs: Mapping[str, Any], options: Options, bench: Bench
) -> Due | Answer:
    """Compare base and fix at a light load, where the place was shown to cost every message."""
    run = {**bench.stack, **variables.request_of(inputs)}
    compared = comparison.step(case, commits, run, options, bench)
    if isinstance(compared, Due):
        return compared
    # A leak or a rare error costs nothing in a short window. The target scenario has to show it.
    place = _proven(case)
    free = (
        place
        and place.location["is_cause"]
        and place.location["kind"] in (*LEAKS, "error", "panic")
    )
    if compared.result.outcome not in (("better", "same") if free else ("better",)):
        return _no(f"The fix is no improvement. {compared.result.why}")
    return Answer(VERIFIED, compared.result.why, details=comparison.findings(compared))


def _by_expectation(
    case: Case, base: str, fix: str, options: Options, bench: Bench
) -> Due | Answer:
    """Repeat the case's first experiment at its own load, with the code as the variable."""
    if not case.experiments:
        return _no("No experiment supports the place in the code, or says what to expect of a fix.")
    target = target_of(case)
    ran = {run.what: run for run in case.document.runs}
    first = case.experiments[0].registration
    on_base = f"run {target} on {base[:12]}"
    if on_base not in ran:
        failed = first.control.open(bench.runs_dir)
        inputs = {**fingerprint_of(failed)["inputs"], **bench.code(base).inputs()}
        return Due(on_base, [bench.request(failed, inputs, first.duration)])
    control = ran[on_base].bundle.open(bench.runs_dir)
    asked = replace(
        options,
        control=str(control.root),
        variable=codes.CODE,
        value=fix,
        code_only=True,
        seed=0,
        expect=options.expect or first.expected,
        min_effect=options.min_effect or str(first.min_effect),
        question=f"Does {fix[:12]} fix it?",
        statement=f"{fix[:12]} solves the problem.",
    )
    case, number = runner.register(asked, bench)
    due = runner.next_run(case, number, bench)
    if due is not None:
        return due
    compared = runner.conclude(case, number, bench)
    outcome = compared.judged
    if outcome is None or outcome.outcome is not Outcome.SUPPORTED:
        why = compared.stopped if outcome is None else outcome.why
        return _no(f"{target} did not improve: {why}")
    for error in outcome.errors:
        if error.appeared():
            return _no(f"{target} has new errors with the fix: {error}.")
        if None in error.treatment:
            return _no(f"{target} may have new errors with the fix: {error}.")
    improved = Answer(VERIFIED, f"{target} improved.", details=(outcome.why,))
    return _unhealthy(compared.runs_of(Side.TREATMENT)) or improved


def _unhealthy(runs: Sequence[Run]) -> Answer | None:
    for run in runs:
        if run.category != categories.HEALTHY:
            why = run.failure or f"{run.category.replace('_', ' ')}."
            return _no(f"{run.bundle.bundle_id} is not healthy with the fix: {why}")
    return None


def _not_fixed(before: TestRun, after: TestRun, because: str) -> str | None:
    """Return why the test doesn't prove the fix; None if it fails before and passes after."""
    if problem := no_failure(before, because):
        return problem
    if after.result is not Result.PASSED:
        return f"The regression test on {after.ref[:12]}: {after.result}."
    missing = sorted(set(before.tests) - set(after.tests))
    return f"{missing[0]} failed before, and did not run on the fix." if missing else None


def _no(why: str) -> Answer:
    return Answer("not_verified", why)

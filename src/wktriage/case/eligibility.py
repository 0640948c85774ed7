"""Decides whether a case allows a code change. A condition is met only if a file proves it."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle.comparability import fingerprint_of
from wktriage.case import gotest
from wktriage.case.document import Condition
from wktriage.case.gotest import Result, TestRun
from wktriage.case.results import Outcome
from wktriage.case.store import VERDICT, Case
from wktriage.core import categories, private_files
from wktriage.core.errors import UsageError
from wktriage.core.paths import runs_dir
from wktriage.core.suggestions import did_you_mean
from wktriage.diagnosis.advice.eligibility import names_failing_part
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import confidence_word, join

BASE_TEST = "regression-base.json"
SEMANTICS = "semantics.txt"
PLAN = "verification-plan.json"
ALWAYS = ("smoke-default", "sampled-correctness")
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
_BY_ELIMINATION = "Workload and configuration experiments do not explain it."
_BY_LEADERS = "It only happens if leaders move under connected users, which a cluster must survive."
_FEWEST_WORDS = 5
_LINE_SHOWN = 120


def eligible(case: Case, asked: Mapping[str, Any]) -> tuple[Condition, ...]:
    """Check the conditions for a code change, and write them to the case.

    With ``regression_test`` and ``wukongim_checkout``, the test is run on the base first. Raises
    UsageError for invalid extra vars, and InfraError if git or go is missing.
    """
    for name in asked:
        if name not in ASKED:
            raise UsageError(f"unknown extra var {name!r}{did_you_mean(name, ASKED)}")
    because = str(asked.get("because") or "")
    scenarios = list(dict.fromkeys([case.verdict["scenario"]["name"], *ALWAYS]))
    if asked.get("regression_test"):
        if not asked.get("wukongim_checkout"):
            raise UsageError("regression_test needs --wukongim-checkout <checkout>")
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
    verdict, test = case.verdict, case.kept(BASE_TEST, TestRun)
    no_plan = None if case.evidence(PLAN).is_file() else "No runs are planned to verify the fix."
    proven, component = case.document.proven, str(verdict["component"]).replace("_", " ")
    healthy = verdict["category"] == categories.HEALTHY
    checks = (
        (
            "named_failure_mode",
            # In a healthy run, the evidence is the profile; for growth, it is the fit.
            None if proven and (healthy or case.document.growth) else _unnamed(verdict),
            f"evidence/{VERDICT}",
            f"The evidence points to {proven.name if proven else component}.",
        ),
        (
            "experiments",
            _simpler_cause(case),
            "case.json",
            proven.why if proven else _BY_LEADERS if _leaders_proven(case) else _BY_ELIMINATION,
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
    in_code = any(step["level"] == "code" for step in verdict["walk"])
    if names_failing_part(category, component, confidence, in_code=in_code):
        return None
    blamed = f"{category}, {component}, {confidence_word(confidence)}"
    return f"The verdict does not blame a part of the server: {blamed}."


def _leaders_proven(case: Case) -> bool:
    """Return whether an experiment showed that waiting for stable leaders cures missing routes.

    That is only a workaround, so the code may still need a change.
    """
    return any(
        each.registration.variable.knob == "start_at_once" and each.outcome is Outcome.SUPPORTED
        for each in (case.experiments if case.verdict["component"] == "presence" else ())
    )


def _simpler_cause(case: Case) -> str | None:
    """Return why the experiments don't yet justify a code change; None if they do.

    A supported workload or configuration experiment always stands in the way, as do a growth that
    no larger run has confirmed and an untested setting that may govern the call site. Otherwise one
    experiment of each of the two kinds must have been refuted, unless a finding in the code or the
    moving of leaders is proven to be the cause.
    """
    if case.document.growth and not case.document.proven:
        return "No run at a larger size supports a finding: test one with wktriage investigate."
    for kind, word in (("workload", "workload"), ("config", "configuration")):
        refuted = False
        for number, experiment in enumerate(case.experiments, 1):
            variable = experiment.registration.variable
            if variable.kind == kind and experiment.outcome is Outcome.SUPPORTED:
                cause = f"{variable.knob} (experiment {number})"
                return f"A {word} experiment explains it: {cause}. Change that instead."
            refuted |= variable.kind == kind and experiment.outcome is Outcome.REFUTED
        if not (refuted or case.document.proven or _leaders_proven(case)):
            return f"No {word} experiment has been refuted: {word} may still explain it."
    if settings := case.document.open_settings:
        return f"{join(settings)} may govern this call site: rule that out with an experiment."
    return None


def _unexplained_fix(case: Case) -> str | None:
    """Return what to add if the case doesn't say how the fix keeps cluster semantics.

    Any text of ``_FEWEST_WORDS`` words or more is accepted: its content is not judged.
    """
    text = private_files.read(case.evidence(SEMANTICS), 10_000) or b""
    if len(text.split()) >= _FEWEST_WORDS:
        return None
    return (
        "Explain how the fix keeps cluster semantics and adds no local-only branch, with "
        "--semantics '…'."
    )


def no_failure(test: TestRun | None, because: str) -> str | None:
    """Return why a test run on the base doesn't show the defect, or None if it does.

    The test must fail, with ``because`` in its output, and print more than Go's own status lines.
    """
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
    control = case.control.open(runs_dir())
    revision = str(fingerprint_of(control)["inputs"].get("git_revision"))
    return revision if re.fullmatch("[0-9a-f]{40}", revision) else "HEAD"

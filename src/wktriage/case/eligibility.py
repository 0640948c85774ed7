"""Checks whether the evidence stored in a case justifies a code change."""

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
from wktriage.diagnosis.advice.eligibility import names_failing_part
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import clean, join

BASE_TEST = "regression-base.json"
BECAUSE = "expected-failure.txt"
SEMANTICS = "semantics.txt"
PLAN = "verification-plan.json"
ALWAYS = ("smoke-default", "sampled-correctness")
"""Scenarios to verify every fix with, besides the target."""

_LOCAL_ONLY = re.compile(
    r"(single[-_ ]?node|standalone|local[-_ ]?only|is_?local\b"
    r"|len\((nodes|peers|members)\) *== *1)",
    re.IGNORECASE,
)
_WEAKER = re.compile(r"(NoSync\b|\bSync: *false|sync *= *false|min_?isr *= *1\b)", re.IGNORECASE)
_BY_ELIMINATION = "Experiments have ruled out the workload and the configuration."
_BY_LEADERS = (
    "The problem occurs only when leaders move while users are connected. A cluster must "
    "tolerate such moves."
)
_MIN_WORDS = 5
_LINE_SHOWN = 120


def eligible(case: Case, asked: Mapping[str, Any]) -> tuple[Condition, ...]:
    """Evaluate the conditions that must be met before a code change is justified.

    The results are saved in the case and returned.

    ``asked`` contains the options of ``wktriage case eligible``. If the options include a
    regression test, the function runs that test on the unfixed code to confirm that it fails.

    Raises UsageError for invalid options, and InfraError if git or go is missing.
    """
    because = expected_failure(case, str(asked.get("because") or ""))
    scenarios = list(dict.fromkeys([case.verdict["scenario"]["name"], *ALWAYS]))
    if asked.get("regression_test"):
        if not asked.get("wukongim_checkout"):
            raise UsageError("regression_test needs --wukongim-checkout <checkout>")
        ran = gotest.run(
            Path(str(asked["wukongim_checkout"])).expanduser().resolve(),
            str(asked.get("base") or _revision(case)),
            str(asked["regression_test"]),
            asked.get("tests_from") or None,
            asked.get("limit") or None,
        )
        case.write_evidence(BASE_TEST, msgspec.json.encode(ran))
        # The fix will be verified with the same test and these scenarios.
        case.write_evidence(PLAN, json.dumps({"scenarios": scenarios}).encode())
    if asked.get("semantics"):
        case.write_evidence(SEMANTICS, str(asked["semantics"]).encode())
    verdict, test = case.verdict, case.read_evidence(BASE_TEST, TestRun)
    no_plan = None if case.evidence(PLAN).is_file() else "No runs are planned to verify the fix."
    proven, component = case.document.proven, str(verdict["component"]).replace("_", " ")
    healthy = verdict["category"] == categories.HEALTHY
    checks = (
        (
            "named_failure_mode",
            # In a healthy run, the evidence is the profile; for growth, it is the fit.
            None if proven and (healthy or case.document.growth) else _why_no_server_cause(verdict),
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
            "The case explains how the fix preserves cluster semantics.",
        ),
        (
            "verification",
            no_plan,
            f"evidence/{PLAN}",
            f"The fix will be verified with these scenarios: {', '.join(scenarios)}.",
        ),
    )
    conditions = tuple(
        Condition(name, why is None, why or met, file if (case.directory / file).exists() else None)
        for name, why, file, met in checks
    )
    case.save(eligibility=conditions)
    return conditions


def _why_no_server_cause(verdict: Verdict) -> str | None:
    """Return why a verdict doesn't blame a part of the server, or None if it does."""
    for stop in verdict["hard_stops"]:
        if stop["id"] == "client_is_the_limit":
            return str(stop["text"])
    category, component = verdict["category"], verdict["component"]
    in_code = any(step["level"] == "code" for step in verdict["walk"])
    if names_failing_part(category, component, verdict["confidence"], in_code=in_code):
        return None
    meaning = categories.MEANINGS[category]
    return f"The verdict does not blame a part of the server with enough confidence. {meaning}"


def _leaders_proven(case: Case) -> bool:
    """Return whether an experiment showed that waiting for stable leaders prevents lost routes.

    Waiting is only a workaround, so a code change may still be needed.
    """
    return any(
        each.registration.variable.knob == "start_at_once" and each.outcome is Outcome.SUPPORTED
        for each in (case.experiments if case.verdict["component"] == "presence" else ())
    )


def _simpler_cause(case: Case) -> str | None:
    """Return why the experiments don't yet justify a code change; None if they do.

    A code change is not justified if a workload or configuration experiment explains the problem,
    if a growth finding is unconfirmed, or if a setting that may affect the call site is untested.
    In addition, one workload and one configuration hypothesis must have been refuted. This last
    requirement does not apply if a source line or leader movement is already confirmed as the
    cause.
    """
    if case.document.growth and not case.document.proven:
        return "No run at a larger size has confirmed a finding yet. Run wktriage investigate."
    for kind, word in (("workload", "workload"), ("config", "configuration")):
        refuted = False
        for number, experiment in enumerate(case.experiments, 1):
            variable = experiment.registration.variable
            if variable.kind == kind and experiment.outcome is Outcome.SUPPORTED:
                cause = f"{variable.knob} (experiment {number})"
                return (
                    f"A {word} experiment explains the problem: {cause}. Change that setting "
                    "instead of the code."
                )
            refuted |= variable.kind == kind and experiment.outcome is Outcome.REFUTED
        if not (refuted or case.document.proven or _leaders_proven(case)):
            return f"No {word} experiment has been refuted, so the {word} may still be the cause."
    if settings := case.document.open_settings:
        return f"{join(settings)} may affect this call site. Run an experiment to rule that out."
    return None


def _unexplained_fix(case: Case) -> str | None:
    """Return a request for the statement on cluster semantics, or None if the case has one.

    Any text with at least ``_MIN_WORDS`` words is accepted. Its content is not checked.
    """
    text = private_files.read(case.evidence(SEMANTICS), 10_000) or b""
    if len(text.split()) >= _MIN_WORDS:
        return None
    return (
        "Use --semantics '…' to explain how the fix keeps cluster semantics and adds no "
        "local-only branch."
    )


def expected_failure(case: Case, because: str) -> str:
    """Return the text that the failing regression test must print.

    A new text in ``because`` is saved in the case, and applies until another one replaces it.
    """
    if because:
        case.write_evidence(BECAUSE, because.encode())
    saved = private_files.read(case.evidence(BECAUSE), 1 << 20) or b""
    return because or saved.decode("utf-8", "replace")


def no_failure(test: TestRun | None, because: str) -> str | None:
    """Return an error message if a regression test did not reproduce the defect, or else None.

    ``test`` is the result of running the test on the unfixed code. To reproduce the defect, the
    test must fail and print its own failure message. Go's status lines, such as ``--- FAIL``, are
    not enough.

    The ``because`` argument is a string that must appear in the test's output.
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
    """Return an error message if a unified diff appears to break cluster semantics, or else None.

    Two types of added Go code are rejected:

    - Special handling for a single node, which must run the same code as a larger cluster.
    - Weaker durability or quorum settings, such as ``NoSync``.

    The message quotes the first offending line. Test files are ignored.
    """
    file = ""
    for line in diff.splitlines():
        if line.startswith("+++ "):
            file = line.removeprefix("+++ ").removeprefix("b/").strip()
        elif line.startswith("+") and file.endswith(".go") and not file.endswith("_test.go"):
            code = line.removeprefix("+").split("//")[0]
            if _LOCAL_ONLY.search(code):
                return f"{file} adds a local-only branch: {clean(code, _LINE_SHOWN)}"
            if _WEAKER.search(code):
                return f"{file} weakens durability or quorum: {clean(code, _LINE_SHOWN)}"
    return None


def _revision(case: Case) -> str:
    """Return the commit that the case's control ran on, or HEAD if unknown."""
    control = case.control.open(runs_dir())
    revision = str(fingerprint_of(control)["inputs"].get("git_revision"))
    return revision if re.fullmatch("[0-9a-f]{40}", revision) else "HEAD"

"""Runs mutation tests on the code that stops runs, rejects input and makes decisions.

    make mutants

mutmut creates the mutants and runs the tests, with the settings in pyproject.toml. The tool fails
if a mutant of a hard stop survives, if mutants.yml does not explain another survivor, or if an
explanation is no longer needed.
"""

from __future__ import annotations

import subprocess
import sys
from fnmatch import fnmatch
from pathlib import Path

from mutmut.mutation.diff_apply import get_diff_for_mutant

from wktriage.core.yaml_files import read_mapping

MUTMUT = str(Path(sys.executable).with_name("mutmut"))
NOTICED = ("killed", "timeout")


def patterns(functions: dict[str, list[str]]) -> list[str]:
    """Return patterns for mutmut's names of the mutants of these functions, given by module."""
    return [
        f"wktriage.{module}.x?{name}__mutmut_*"
        for module, names in functions.items()
        for name in names
    ]


def matches(mutant: str, wanted: list[str]) -> bool:
    """Return whether any of the patterns fits."""
    return any(fnmatch(mutant, pattern) for pattern in wanted)


def changed_line(mutant: str) -> str:
    """Return the code that a mutant puts in; unlike its number, that outlasts edits nearby."""
    diff = get_diff_for_mutant(mutant).splitlines()[2:]
    return " ".join(line[1:].strip() for line in diff if line.startswith("+"))


def run(wanted: list[str]) -> dict[str, str]:
    """Test the mutants that match these patterns, and return mutmut's result for each name."""
    subprocess.run([MUTMUT, "run", "--max-children", "1", *wanted], check=True)
    listed = subprocess.check_output([MUTMUT, "results", "--all", "true"], text=True)
    rows = (line.strip().partition(": ") for line in listed.splitlines())
    return {mutant: result for mutant, _, result in rows if matches(mutant, wanted)}


def main() -> int:
    """Run the mutants and print what needs attention; return 1 if anything does."""
    plan = read_mapping(Path(__file__).with_suffix(".yml"))
    hard_stops = patterns(plan["hard_stops"])
    wanted = [*hard_stops, *patterns(plan["others"])]
    results = run(wanted)
    # A timeout counts as noticed, but a busy machine can also cause one, so it must happen twice.
    if timed_out := [mutant for mutant, result in results.items() if result == "timeout"]:
        results |= run(timed_out)
    survivors = {m: changed_line(m) for m, result in results.items() if result not in NOTICED}
    explained = {line for group in plan["survivors"] for line in group["lines"]}
    problems = [f"no such function: {p}" for p in wanted if not any(fnmatch(m, p) for m in results)]
    for mutant, line in survivors.items():
        if matches(mutant, hard_stops):
            problems.append(f"hard stop: {mutant}: {line}")
        elif line not in explained:
            problems.append(f"not explained: {mutant}: {line}")
    problems += [f"survives no longer: {line}" for line in explained - {*survivors.values()}]
    for title, names in (("hard stops", hard_stops), ("all", wanted)):
        total, left = (sum(matches(m, names) for m in each) for each in (results, survivors))
        print(f"{title}: {total} mutants, {left} survived")
    print("\n".join(problems) or "Every survivor is explained.")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())

"""Runs a Go regression test several times in a temporary git worktree.

The result is read from the events of ``go test -json``, because the exit code is ambiguous. ``go
test`` succeeds even if no test ran, and it uses the same exit code for a failed assertion and a
compile error.
"""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Mapping, Sequence
from enum import StrEnum
from pathlib import Path

import msgspec

from wktriage.core import cleanup, git, user_environment
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import parse_object
from wktriage.redaction import redact_output

ATTEMPTS = 5
OUTPUT_CAP = 4 << 20
_ENV = re.compile(
    r"GOWORK=off|GOTOOLCHAIN=local|CGO_ENABLED=[01]|GO(MAXPROCS|GC|MEMLIMIT)=\w+", re.ASCII
)
_SWITCHES = ("v", "short", "race", "trimpath", "failfast", "benchmem")
_OPTIONS = ("run", "skip", "bench", "benchtime", "timeout", "cpu", "parallel", "shuffle", "tags")
"""The allowed ``go test`` flags.

The test command is stored in a case, which may be untrusted. Many other flags can start a program
or write a file, for example -toolexec, -ldflags, -overlay and -cpuprofile.
"""
_PACKAGE = re.compile(r"\.(/\w[\w.-]*)*(/|/\.\.\.)?", re.ASCII)
"""Packages of the checkout itself."""
_LIMIT = re.compile(r"(\d+(?:\.\d+)?) ?([A-Za-z]\S*)\Z")
_TESTS = (":(glob)**/*_test.go", ":(glob)**/testdata/**")


class Result(StrEnum):
    """The overall result of all attempts at a test."""

    PASSED = "passed"
    FAILED = "failed"
    NO_SUCH_TEST = (
        "no test ran, because -run matches no test or no benchmark reports the unit of --limit"
    )
    DOES_NOT_COMPILE = "it does not compile, which does not count as a failed test"
    CRASHED = "it crashed before a test could fail"
    TIMED_OUT = "it timed out, which does not count as a failed test"
    FLAKY = "it is flaky: the same code passes in one run and fails in another"


class TestRun(msgspec.Struct, frozen=True):
    """The result of running a regression test on one git revision.

    Attributes:
        tests: The names of the failed tests, in the form ``package.Test``. If no test failed, the
            passed tests are listed instead.
        output: Up to 4 MB of output from the listed tests.
        limit: The highest benchmark result that passes, such as "500 B/op".
    """

    __test__ = False  # pytest: this is no test

    command: str
    ref: str
    commit: str
    result: Result
    tests: tuple[str, ...]
    output: str
    limit: str | None = None


Attempt = tuple[Result, tuple[str, ...], str]
"""The result of one attempt, the names of the tests that determined it, and their output."""


def run(
    checkout: Path, ref: str, command: str, tests_from: str | None = None, limit: str | None = None
) -> TestRun:
    """Run a ``go test`` command several times on a git revision, and return the overall result.

    The revision ``ref`` is checked out in a temporary worktree. An old revision does not contain a
    newly written test, so test files are copied into the worktree before the command runs.

    By default, the uncommitted test files in ``checkout`` are copied. Set ``tests_from`` to take
    the test files from another revision instead.

    Raises UsageError for an invalid revision or command, and InfraError if git or go is missing.
    """
    environment, words = command_words(command)
    is_benchmark = any(word.partition("=")[0] in ("-bench", "--bench") for word in words)
    if is_benchmark != (limit is not None):
        raise UsageError(
            "-bench and --limit must be used together. For a benchmark, add a limit such as "
            "--limit '500 B/op'."
        )
    if limit is not None and not _LIMIT.match(limit):
        raise UsageError(
            f"limit={limit} is invalid. It must be a number with a unit of the benchmark, such as "
            "2 allocs/op."
        )
    if shutil.which("go") is None:
        raise InfraError("go is not on PATH: install Go to run the regression test")
    commit = git.resolve(checkout, ref)
    with git.worktree(checkout, commit) as directory:
        _add_tests(checkout, tests_from, directory)
        seen = [_attempt(directory, words, environment, limit) for _ in range(ATTEMPTS)]
    result, tests, output = next((a for a in seen if a[0] is not Result.PASSED), seen[0])
    if len({(attempt[0], attempt[1]) for attempt in seen}) > 1:
        result = Result.FLAKY
    redacted = redact_output(output[:OUTPUT_CAP].encode("utf-8", "replace"), "", os.environ)
    return TestRun(command, ref, commit, result, tests, redacted.decode("utf-8", "replace"), limit)


def command_words(command: str) -> tuple[dict[str, str], list[str]]:
    """Validate a ``go test`` command line, and return its environment variables and arguments.

    The line can start with variable assignments, as in ``GOWORK=off go test ./pkg -run TestX``. The
    flags ``-json``, ``-count=1`` and ``-benchmem`` are added to the returned arguments.

    The command can come from an untrusted case, so only known safe variables, flags and package
    paths are accepted. Anything else raises UsageError.
    """
    try:
        words = shlex.split(command)
    except ValueError as exc:
        raise UsageError(f"regression_test can't be read: {exc}") from exc
    environment = {}
    while words and "=" in words[0]:
        name, _, value = (word := words.pop(0)).partition("=")
        if not _ENV.fullmatch(word):
            raise UsageError(
                f"regression_test is stored in the case, so it can't set {name[:40]!r}. If you "
                "need that variable, export it in your shell."
            )
        environment[name] = value
    flags, rest = set(), iter(words[2:])
    for word in rest if words[:2] == ["go", "test"] else ():
        flag, has_value, _ = word.removeprefix("-").removeprefix("-").partition("=")
        if word.startswith("-") and flag in (*_SWITCHES, *_OPTIONS):
            flags.add(flag)
            if flag in _OPTIONS and not has_value and next(rest, "-").startswith("-"):
                raise UsageError(f"regression_test: -{flag} needs a value")
        elif not _PACKAGE.fullmatch(word):
            raise UsageError(
                f"regression_test can't have {word[:80]!r}. It accepts packages such as ./pkg/x "
                f"and the flags -{', -'.join((*_OPTIONS, *_SWITCHES))}. To use other flags, "
                "export them in GOFLAGS."
            )
    if "run" not in flags:
        raise UsageError(
            "regression_test must be one focused test, such as "
            "'go test ./internal/gateway -run TestDispatchIsBounded'"
        )
    return environment, [*words[:2], "-json", "-count=1", "-benchmem", *words[2:]]


def read_events(text: str, limit: str | None = None) -> Attempt:
    """Parse the output of ``go test -json`` into a (result, test names, test output) tuple.

    Lines that are not JSON events are treated as ordinary output. For a benchmark, ``limit`` is the
    highest result that passes, such as "500 B/op".
    """
    ended: dict[str, set[str]] = defaultdict(set)
    printed: dict[str, list[str]] = defaultdict(list)
    for line in text.splitlines(keepends=True):
        event = parse_object(line) or {}
        action, test = str(event.get("Action")), event.get("Test")
        package = str(event.get("Package") or event.get("ImportPath") or "")
        if event.get("FailedBuild") or action == "build-fail":
            ended["broken"].add(package)
        name = f"{package}.{test}" if test else package
        if "Action" not in event or isinstance(event.get("Output"), str):
            printed[name if test else ""].append(str(event.get("Output", line)))
        elif action in ("pass", "fail"):
            ended[action if test else f"{action} package"].add(name)
    everything = "".join(line for lines in printed.values() for line in lines)
    rest = "".join(printed[""])
    # A parent test fails along with its subtests; only the subtests say why.
    failed = {t for t in ended["fail"] if not any(o.startswith(f"{t}/") for o in ended["fail"])}
    if ended["broken"] or re.search(r"\[(build|setup) failed\]", rest):
        return Result.DOES_NOT_COMPILE, (), rest
    if "panic: test timed out" in everything:
        return Result.TIMED_OUT, tuple(sorted(failed)), rest
    if ended["fail package"] and not failed:
        return Result.CRASHED, tuple(sorted(ended["fail package"])), rest
    if limit is not None and not failed:
        return _benchmarks(everything, limit)
    if tests := tuple(sorted(failed or ended["pass"])):
        shown = "".join(line for test in tests for line in printed[test])
        return Result.FAILED if failed else Result.PASSED, tests, shown
    return Result.NO_SUCH_TEST, (), rest


def _benchmarks(output: str, limit: str) -> Attempt:
    """Compare each benchmark's result with a limit such as ``500 B/op``."""
    maximum, unit = _LIMIT.findall(limit)[0]
    line = rf"^(Benchmark\S*?)(?:-\d+)?\s+\d+\t.*?(\d+(?:\.\d+)?) {re.escape(unit)}(?!\S)"
    # A name can appear several times (with -cpu or several packages). Use the largest result.
    results = dict(sorted(re.findall(line, output, re.MULTILINE), key=lambda r: float(r[1])))
    above = {name: value for name, value in results.items() if float(value) > float(maximum)}
    result = Result.FAILED if above else Result.PASSED if results else Result.NO_SUCH_TEST
    lines = (f"{name}: {value} {unit}, the limit is {maximum}\n" for name, value in results.items())
    return result, tuple(sorted(above or results)), "".join(lines)


def _add_tests(checkout: Path, tests_from: str | None, directory: Path) -> None:
    if tests_from is not None:
        source = git.resolve(checkout, tests_from)
        for files in _TESTS:
            git.run(directory, "checkout", source, "--", files)  # fails if there are none
        return
    changed = ("diff", "--name-only", "-z", "--diff-filter=AM", "HEAD", "--", *_TESTS)
    added = ("ls-files", "-z", "--others", "--exclude-standard", "--", *_TESTS)
    for listed in (git.run(checkout, *words).stdout for words in (changed, added)):
        for name in filter(None, listed.decode("utf-8", "surrogateescape").split("\0")):
            if (checkout / name).is_file() and not (checkout / name).is_symlink():
                (directory / name).parent.mkdir(parents=True, exist_ok=True)
                (directory / name).write_bytes((checkout / name).read_bytes())


def _attempt(
    directory: Path, words: Sequence[str], environment: Mapping[str, str], limit: str | None
) -> Attempt:
    # Output goes to a file, as it may not fit into memory. Go ends tests that hang (-timeout).
    with tempfile.TemporaryFile() as output, cleanup.process_group() as group:
        subprocess.run(
            words,
            cwd=directory,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            env={**user_environment.original(), **environment},
            process_group=group,
            check=False,
        )
        output.seek(0)
        return read_events(output.read(8 * OUTPUT_CAP).decode("utf-8", "replace"), limit)

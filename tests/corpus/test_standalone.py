"""Logs, stacks and profiles as people paste them get their line or error."""

from __future__ import annotations

import functools
import json
import os
import re
import tempfile
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.support import schemas, wrappings
from tests.support.citations import verify_citation
from tests.support.incidents import copied, recorded, wktriage
from tests.support.wrappings import FIXTURES, INFO, REAL, real
from tools.accuracy import standalone_score

from wktriage.bundle import manifest, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import log_entries
from wktriage.cli import main
from wktriage.core.budget import Budget
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation
from wktriage.diagnosis.document import Verdict
from wktriage.importers.archive import open_input, unpack_bundle
from wktriage.plugin_support.exit_codes import exit_code
from wktriage.verdict.classification import analyze, verdict_of
from wktriage.verdict.wording.templates import say

PANIC = real("go/panic.log")


def of_files(*paths: Path) -> Verdict:
    """Return the verdict, whose citations must hold."""
    with open_input(paths) as folder:
        bundle = Bundle.open(folder)
        verdict = analyze(bundle)
        for place in verdict["code_locations"]:
            assert not any(verify_citation(bundle, Citation(**c)) for c in place["citations"])
    return verdict


def of_text(*texts: str | bytes) -> Verdict:
    with tempfile.TemporaryDirectory() as folder:
        for n, text in enumerate(texts):
            Path(folder, f"{n}.log").write_bytes(text.encode() if isinstance(text, str) else text)
        return of_files(Path(folder))


def first_line(verdict: Verdict) -> str:
    place = verdict["code_locations"][0]
    return f"{Path(place['file']).name}:{place['line']}"


def entries(count: int, level: str = "error", **fields: object) -> str:
    rows = ({"level": level, "time": f"2026-03-04T09:10:{n % 60:02}Z"} for n in range(count))
    return "".join(json.dumps(row | fields) + "\n" for row in rows)


def test_every_labelled_file_gets_its_answer(tmp_path: Path) -> None:
    folder = unpack_bundle(FIXTURES / "standalone.tar.xz", tmp_path / "pasted")
    scores = list(standalone_score.scores(folder))
    assert len(scores) > 30
    assert [row for row in scores if row[1] != "right"] == []
    other_line = standalone_score.Label("race.txt", ("book.go:89",))
    assert standalone_score.score(folder / "race.txt", other_line)[0] == "wrong"


@functools.cache
def unwrapped(name: str) -> Verdict:
    return of_text(real(name))


@pytest.mark.parametrize("name", REAL)
def test_real_output_gets_its_line(name: str) -> None:
    verdict = unwrapped(name)
    schemas.validate("verdict", verdict)
    assert first_line(verdict) == REAL[name]


@settings(max_examples=40, derandomize=True, deadline=None)
@given(
    name=st.sampled_from(list(REAL)),
    log_lines=st.integers(0, 3),
    engine=st.lists(st.sampled_from(list(wrappings.ENGINES)), max_size=1),
    prefixes=st.lists(st.sampled_from(list(wrappings.PREFIXES)), max_size=3, unique=True),
    edits=st.lists(st.sampled_from(list(wrappings.EDITS)), max_size=3, unique=True),
    encoding=st.sampled_from(wrappings.ENCODINGS),
    packing=st.sampled_from(list(wrappings.PACKINGS)),
)
def test_no_wrapping_changes_the_answer(
    name: str,
    log_lines: int,
    engine: list[str],
    prefixes: list[str],
    edits: list[str],
    encoding: str,
    packing: str,
) -> None:
    text = f"{INFO}\n" * log_lines + real(name)
    for form in (*engine, *prefixes, *edits):
        text = wrappings.FORMS[form](text)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "pasted")
        file.write_bytes(wrappings.PACKINGS[packing](text.encode(encoding)))
        assert of_files(file)["headline"] == unwrapped(name)["headline"]


@pytest.mark.parametrize(
    "form",
    [
        wrappings.each_line("web.1 app[3] {}".format),
        lambda text: " ".join(text.split()),
        "\0\0{}".format,
    ],
    ids=["an unknown prefix", "all in one line", "after a power loss"],
)
def test_a_panic_is_read_in_forms_that_nobody_unwraps(form: Callable[[str], str]) -> None:
    assert of_text(form(PANIC))["headline"] == unwrapped("go/panic.log")["headline"]


def test_the_lines_of_two_containers_are_kept_apart() -> None:
    pairs = zip(PANIC.splitlines(), real("go-crashes/deadlock.txt").splitlines(), strict=False)
    both = "".join(f"a-1  | {one}\nb-1  | {other}\n" for one, other in pairs)
    assert of_text(both)["headline"] == unwrapped("go/panic.log")["headline"]


@pytest.mark.parametrize(
    "ending", [PANIC, entries(1, "fatal", msg="no"), "load config: unknown key: a.b\n"], ids=len
)
def test_the_end_of_a_long_log_is_found_and_cited(ending: str) -> None:
    lines = traces.MAX_PARSED_LINES + 5000
    verdict = of_text(entries(9, "warn", msg="slow") + f"{INFO}\n" * (lines - 9) + ending)
    assert lines + 1 in [place["citations"][0]["line"] for place in verdict["code_locations"]]


@pytest.mark.parametrize(
    "line",
    [
        "2026-03-04T09:10:01.000Z\tPANIC\tapp/main.go:12\tlost the lease",
        "9:10AM FTL lost the lease",
        "F0304 09:10:01.123456       1 watch.go:138] lost the lease",
    ],
)
def test_a_fatal_entry_is_found_after_the_lines_that_are_read_in_full(
    line: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(traces, "MAX_PARSED_LINES", 20)
    verdict = of_text(f"{INFO}\n" * 50 + f"{line}\n" + f"{INFO}\n" * 50)
    assert verdict["code_locations"][0]["citations"][0]["line"] == 51


def test_the_search_of_a_long_log_finds_every_level_in_every_format(tmp_path: Path) -> None:
    forms = ["{} x", "[{}] x", "{}: x", "{} | x", "{}0304 09:10:01.1 1 a.go:1] x", "level={} msg=x"]
    forms += ('{{"level":"{}"}}', '[GIN] 2026/03/04 - 09:10:01 | 502 | 1ms | ::1 | GET "/"')
    words = [word.decode() for word in log_entries._LEVELS]
    lines = [
        form.format(spelled).encode()
        for form in forms
        for word in words
        for spelled in ({word, word.title(), word.lower()} if word[1:] else {word})
    ]
    (tmp_path / "app.log").write_bytes(b"\n".join(lines))
    with open_input([tmp_path]) as folder:
        bundle = Bundle.open(folder)
        found = {line for _, line in bundle.grep(bundle.texts[0], *log_entries.SEVERE_MARKS)}
    severe = {line for line in lines if log_entries.parse(line).level in log_entries.SEVERE}
    assert len(severe) > 100
    assert not severe - found


def test_a_long_log_is_only_called_clean_as_far_as_it_was_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(traces, "MAX_PARSED_LINES", 23)
    assert "line 23" not in of_text(f"{INFO}\n" * 23)["headline"]
    assert "line 23" in of_text(f"{INFO}\n" * 24)["headline"]


def test_a_wrapped_panic_in_a_bundle_gets_its_line(tmp_path: Path) -> None:
    root = copied("healthy", tmp_path / "run")
    with (root / "logs/compose/wk-node2.log").open("a") as log:
        log.write(wrappings.ENGINES["docker's file"](real("go-crashes/http.txt")))
    manifest.reseal(root)
    verdict = verdict_of(root)
    assert (first_line(verdict), verdict["nodes"]) == ("cart.go:37", ["wk-node2"])


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ('time="2026-01-05T10:00:01Z" level=error msg="sync failed" error="bad checksum"', "bad"),
        ("E0304 09:10:01.123456       1 watch.go:138] lost the lease", "lost the lease"),
        ("[1] 2026/01/05 10:00:00.123456 [ERR] lost the lease", "lost the lease"),
        ('[2026/01/05 10:00:00.123 +08:00] [ERROR] [a.go:9] ["no"] [error="bad epoch"]', "bad"),
        ('2026-01-05T10:00:00.123+0800    error    a/b.go:4    no    {"error": "bad"}', "bad"),
        ('{"level":"error","ts":1672912802.123,"msg":"cut off in the mid', "cut off"),
        ("2026/01/05 10:00:00 cannot get past db.Open()", "cannot get"),
    ],
)
def test_the_error_of_any_logger_counts(line: str, error: str) -> None:
    assert str(of_text(f"{line}\n")["code_locations"][0]["error"]).startswith(error)


def test_errors_say_what_all_of_them_share_and_nothing_else() -> None:
    log = entries(6, msg="no vote", slot=4, peer="n2") + entries(
        6, msg="no vote", slot=41, peer="n2"
    )
    headline = of_text(log)["headline"]
    assert all(text in headline for text in ("12", "peer=n2", "09:10:00", "09:10:05"))
    assert ", slot" not in headline


def test_a_line_in_two_files_counts_once() -> None:
    errors = entries(7, msg="no vote")
    assert of_text(f"{INFO}\n{errors}", errors)["headline"] == of_text(errors)["headline"]


@pytest.mark.parametrize(
    ("error", "tool"),
    [
        ("accept4: too many open files", "ulimit"),
        ("write /data/1.log: no space left on device", "df "),
        ("listen tcp :5100: bind: address already in use", "ss "),
        ("mkdir /data: permission denied", "ls -ld"),
    ],
)
def test_an_error_of_the_system_comes_before_timeouts_and_gets_its_remedy(
    error: str, tool: str
) -> None:
    flood = entries(200, msg="send", error="context deadline exceeded")
    crash = PANIC.replace(PANIC.partition("\n")[0], f"panic: {error}")
    for text in (flood + entries(1, msg="open", error=error), crash):
        assert tool in str(of_text(text)["next_experiment"]["action"])


def test_a_stack_below_an_error_that_only_mentions_a_panic_is_no_crash() -> None:
    stack = "shop/cart.Add\n\t/src/cart/cart.go:25\n"
    verdict = of_text(entries(1, msg="send failed", errorClass="panic", stacktrace=stack))
    assert (verdict["code_locations"][0]["kind"], first_line(verdict)) == ("error", "cart.go:25")


def test_secrets_in_fields_are_not_quoted() -> None:
    secret = "hunter2-Zx81"
    verdict = of_text(entries(6, msg="refused", userPassword=secret))
    assert secret not in json.dumps(verdict)


@pytest.mark.parametrize(
    ("text", "attach"),
    [
        (entries(6, msg="【Server】send", error="timeout"), False),
        (entries(6, msg="send", error="timeout"), False),
        (entries(6, msg="send", error="timeout", event="internal.app.send"), True),
    ],
    ids=["v2", "another server", "main"],
)
def test_only_the_main_branch_is_sent_to_attach(text: str, attach: bool) -> None:
    assert ("--attach" in json.dumps(of_text(text)["next_experiment"])) is attach


def test_nothing_found_needs_a_file_that_was_understood(tmp_path: Path) -> None:
    quiet = f"{INFO}\n" * 5
    nothing = of_text(quiet)["headline"]
    assert of_text(quiet + "at Main.run(Main.java)\n" * 5)["headline"] != nothing
    assert of_text(quiet, os.urandom(5000))["headline"] != nothing
    with pytest.raises(UsageError):
        of_text("at Main.run(Main.java)\n")
    (tmp_path / "a.log").write_text(quiet)
    with open_input([tmp_path]) as folder:
        now = [0.0]
        bundle = Bundle.open(folder, Budget(1, 500, lambda: now[0]))
        now[0] = 2.0
        assert analyze(bundle)["headline"] != nothing


FATAL = '{"level":"fatal","ts":"2026-03-01T10:00:32Z","msg":"open db: no space left on device"}\n'
STACK = PANIC[PANIC.index("goroutine ") :].rstrip() + "\n"


@pytest.mark.parametrize("announced", ["panic: boom\n\n", "http: panic serving 10.0.0.4:5: boom\n"])
def test_the_log_goes_on_after_a_stack(announced: str) -> None:
    crash, fatal = of_text(announced + STACK + f"{INFO}\n" * 30 + FATAL)["code_locations"]
    assert (crash["line"], "boom" in str(crash["error"])) == (4, True)
    assert (fatal["kind"], "no space" in str(fatal["error"])) == ("error", True)


def test_a_panic_may_begin_in_the_middle_of_a_line() -> None:
    (place,) = of_text(f"{INFO[:30]}0panic: runtime error: boom\n\n{STACK}")["code_locations"]
    assert (place["kind"], place["line"]) == ("panic", 4)


@pytest.mark.parametrize(
    "line",
    [
        "Mar 01 10:00:31 h systemd[1]: wk.service: Main process exited, code=killed, status=9/KILL",
        "Mar 01 10:00:31 host systemd[1]: wk.service: Main process exited, code=exited, status=2/X",
        "wk-1 exited with code 137",
        "/entrypoint.sh: line 9:    12 Killed                  /home/app",
        '[GIN] 2026/03/01 - 10:00:00 | 500 |   5.002s |  10.0.0.4 | POST     "/message/send"',
    ],
)
def test_a_failure_that_only_a_supervisor_or_an_access_log_shows_is_no_all_clear(line: str) -> None:
    assert of_text(f"{INFO}\n" * 30 + f"{line}\n")["code_locations"]


def test_one_real_error_comes_before_many_timeouts() -> None:
    entry = '{"level":"error","msg":"append failed","error":"%s"}\n'
    verdict = of_text(entry % "context deadline exceeded" * 20 + entry % "checksum mismatch")
    assert verdict["code_locations"][0]["error"] == "checksum mismatch"


def test_a_blocked_goroutine_is_not_blamed_for_running_out_of_memory() -> None:
    idle = STACK.replace("[running]", "[chan receive, 300 minutes]")
    first = of_text(f"fatal error: runtime: out of memory\n\n{idle}")["code_locations"][0]
    assert (first["kind"], first["function"]) == ("panic", "")


def test_code_that_cgo_generates_is_not_the_programs() -> None:
    head, _, frames = STACK.partition("\n")
    generated = "example.org/zstd._Cfunc_compress(0xc0001a2000)\n\t_cgo_gotypes.go:120 +0x1d"
    crash = f"SIGSEGV: segmentation violation\n\n{head}\n{generated}\n{frames}"
    assert of_text(crash)["code_locations"][0]["line"] == 4


def test_two_real_dumps_are_compared() -> None:
    dump = (recorded("mutex") / "pprof/node1-goroutine.txt").read_text()
    one, *twice = of_text(dump), of_text(dump, dump), of_text(dump + dump)
    waiters = one["headline"].split()[0]
    assert twice[0]["headline"] == twice[1]["headline"] != one["headline"]
    assert twice[0]["headline"].split()[0] == waiters


def test_the_event_loops_of_an_idle_v2_node_are_not_accused() -> None:
    verdict = of_files(FIXTURES / "v2.2.5/sigquit.log.gz")
    assert {place["kind"] for place in verdict["code_locations"]} <= {"wait"}
    assert "pprofOn" in str(verdict["next_experiment"]["action"])


def test_of_two_floods_of_a_v2_node_the_systems_error_comes_first() -> None:
    verdict = of_files(FIXTURES / "v2.2.5/descriptors.log.gz")
    assert verdict["code_locations"][0]["error"] == "too many open files"


def test_a_heap_profile_leads_with_live_memory() -> None:
    verdict = of_files(recorded("healthy") / "pprof/node1-heap.pb.gz")
    assert verdict["code_locations"][0]["kind"] == "heap"


def test_a_pipe_and_several_arguments(tmp_path: Path) -> None:
    (tmp_path / "info.log").write_text(f"{INFO}\n")
    words = ["classify", str(tmp_path / "info.log"), "-", "--out", str(tmp_path / "out")]
    ended = CliRunner().invoke(main.group, words, input=PANIC, standalone_mode=False)
    assert (ended.return_value, "main.go:4" in ended.output) == (3, True)
    assert "main.route" in (tmp_path / "out/report.html").read_text()


def test_a_zip_of_a_bundle_is_that_bundle(tmp_path: Path) -> None:
    root = FIXTURES / "replay/full"
    with zipfile.ZipFile(tmp_path / "run.zip", "w") as archive:
        for file in root.rglob("*"):
            archive.write(file, file.relative_to(root.parent))
    assert json.loads(wktriage("classify", tmp_path / "run.zip", "--json")[1]) == verdict_of(root)


def test_the_advice_follows_the_message() -> None:
    scores = list(standalone_score.scores(FIXTURES / "standalone-advice"))
    assert len(scores) > 10
    assert [row for row in scores if row[1] != "right"] == []


def test_a_heap_profile_in_text_says_what_its_binary_form_says() -> None:
    text, binary = (of_files(FIXTURES / "go-heap" / name) for name in ("heap.txt", "heap.pb.gz"))
    assert text["headline"] == binary["headline"]
    assert text["code_locations"][0]["function"] == "main.remember"


def stack(head: str, *functions: str) -> str:
    """Return a stack with these functions; those with a version are in a dependency."""
    frames = (
        f"{re.sub('@v1', '', function)}(0x1)\n\t/src/{function.partition('.(')[0]}/a.go:7 +0x1d\n"
        for function in functions
    )
    return f"{head}\n{''.join(frames)}"


RUNNING, NIL = "\n\ngoroutine 1 [running]:", "runtime error: nil pointer dereference"
OURS = "github.com/WuKongIM/WuKongIM/internal/"


@pytest.mark.parametrize(
    ("function", "category"),
    [
        ("example.org/acme/db.(*Watcher).sendEvent", "insufficient_evidence"),
        (f"{OURS}plugin.(*Watcher).reload", "insufficient_evidence"),
        (f"{OURS}usecase/message.(*App).Send", "send_path"),
        (f"{OURS}runtime/delivery.(*Worker).run", "delivery_path"),
    ],
)
def test_a_crash_only_gets_the_category_that_its_stack_shows(function: str, category: str) -> None:
    verdict = of_text(stack(f"panic: {NIL}{RUNNING}", function))
    assert (verdict["category"], exit_code(verdict)) == (category, 3)
    assert function.startswith(OURS) or verdict["component"] == "none"


@pytest.mark.parametrize(
    ("text", "named", "step"),
    [
        (
            stack(f"panic: toml: errors:\n  line 9: no value{RUNNING}", "main.main"),
            "line 9",
            "gave_up",
        ),
        (stack(f"panic: not reached{RUNNING}", "main.main"), "not reached", "panic"),
        (
            stack(f"panic: page 4 is free{RUNNING}", "go.etcd.io/bbolt@v1.(*Tx).free", "main.main"),
            "page 4",
            "damaged_data",
        ),
        (stack(f"panic: concurrent write to it{RUNNING}", "main.main"), "a.go:7", "unguarded"),
        (stack(f"panic: send on closed channel{RUNNING}", "main.main"), "a.go:7", "closed_channel"),
        (stack(f"E | cannot open the queue\npanic: {NIL}{RUNNING}", "main.main"), "queue", "panic"),
        (stack(f"[PANIC RECOVER] {NIL} goroutine 9 [running]:", "main.main"), NIL, "panic"),
        (
            stack(
                "goroutine 9 [semacquire, 8 minutes]:",
                *("sync.runtime_Semacquire", "sync.(*RWMutex).RLock", "main.main"),
            ),
            "a.go:7",
            "find_holder",
        ),
        ("exec /home/app: exec format error\n", "exec format", "binary"),
        (entries(1, msg="no a.yml") + entries(1, "info", msg="ready"), "a.yml", "unknown_error"),
        (
            "goos: linux\nBenchmarkSend-2 \t 3000\t 2011 ns/op\t 0 errors\nPASS\n",
            "1 result",
            "benchstat",
        ),
        (stack("goroutine 9 [select, 77 minutes]:", "main.main"), "77", "second_dump"),
        (entries(3, "debug", msg="handshake error: tls: bad record"), "bad record", "certificate"),
        (entries(1, msg="dial tcp 10.0.0.4:6379: i/o timeout"), "6379", "unreachable"),
        (
            entries(1, msg="no config")
            + entries(1, "fatal", msg="exiting", error="a.yml is empty"),
            "a.yml",
            "gave_up",
        ),
    ],
    ids=lambda value: value[:20],
)
def test_each_kind_of_message_gets_its_step(text: str, named: str, step: str) -> None:
    verdict = of_text(text)
    assert named in verdict["headline"]
    assert str(verdict["next_experiment"]["action"]).startswith(
        say(step, line="main.main (a.go:7)")
    )


def test_a_row_of_a_table_may_have_a_file_without_a_line() -> None:
    verdict = of_text("flat flat%\n 5ms 50% 50% 5ms 50% main.main /src/a.go\n")
    assert verdict["code_locations"][0]["function"] == "main.main"


def test_a_small_dump_without_a_jam_gets_its_largest_group() -> None:
    idle = (stack(f"goroutine {n} [select]:", "main.(*Hub).run") for n in range(1, 18))
    headline = of_text("\n".join(idle))["headline"]
    assert all(text in headline for text in ("17", "(*Hub).run"))


def test_a_table_that_is_not_analyzed_is_no_all_clear() -> None:
    table = "Type: goroutine\nflat flat%\n 24 90% 90% 24 90% runtime.gopark\n"
    assert of_text(table)["headline"] == say("standalone_table", kind="goroutine")


def test_nothing_is_reported_about_a_run(tmp_path: Path) -> None:
    (tmp_path / "a.log").write_text(PANIC)
    shown = wktriage("classify", tmp_path / "a.log", "--out", tmp_path / "out")[1]
    shown += wktriage("explain", tmp_path / "a.log")[1]
    shown += (tmp_path / "out/summary.md").read_text()
    page = (tmp_path / "out/report.html").read_text()
    assert re.findall(r'<section id="(\w+)"', page) == ["code"]
    assert not re.search(r"(?i)impact|attached|simulator|breakdown", shown)


@pytest.mark.parametrize(
    "line",
    [
        "| Invalid token is refused | ERROR frame | Pass |",
        '  "status": "failed",',
        '{"status": "unavailable", "errors": 3, "error": null}',
        '  "invalid_observation",',
        "## Why it failed",
        "We could not repeat the failure on a second machine.",
        "1. Start three nodes and wait for the ERROR",
        "sent=900 errors=0 failed: 0",
        "12 passed, 0 failed",
        "finished with 0 delivery errors",
    ],
)
def test_prose_and_json_that_is_no_log_are_no_errors(line: str) -> None:
    assert not of_text(f"{INFO}\n{line}\n")["code_locations"]


@pytest.mark.parametrize("lost", [1, 2, 12, 30, 51, 55, 62])
def test_an_entry_without_its_start_is_quoted_by_its_message(lost: int) -> None:
    entry = entries(1, msg="the last signature is invalid", want="aa11")
    headline = of_text(entry[lost:])["headline"]
    assert 'signature is invalid"' in headline
    assert not re.search("aa11|msg", headline)


@pytest.mark.parametrize(("message", "profiles"), [("bad epoch", False), ("queue is full", True)])
def test_profiles_are_only_advised_for_a_delay(message: str, profiles: bool) -> None:
    verdict = of_text(entries(2, msg=message, epoch=71))
    assert "epoch=71" in verdict["headline"]
    assert ("pprof" in str(verdict["next_experiment"]["action"])) is profiles


def test_the_most_severe_the_most_frequent_and_the_last_message_are_listed() -> None:
    errors = "".join(entries(2, msg=f"bad {letter}") for letter in "uvwxyz")
    log = errors + entries(300, "warn", msg="no leader") + entries(1, "warn", msg="lease lost")
    verdict = of_text(log)
    assert re.findall(r'"(.*?)"', verdict["headline"])[:3] == ["bad u", "no leader", "lease lost"]
    assert not any(place["is_cause"] for place in verdict["code_locations"])


@pytest.mark.parametrize(
    "line",
    [
        "2026/03/04 10:00:09 flush: the shelf is gone",
        "2026/03/04 10:00:09 the shelf is gone",
        "2026/03/04 10:00:09 INFO flush: the shelf is gone",
        '{"level":"debug","msg":"flush","error":"the shelf is gone"}',
        "2026-03-04 09:10:04.735\tERROR\tnode-7\t[t 1]\tstore\tthe shelf is gone\t{}",
        "2026-03-04 09:10:04.735\tERROR\t[t:1]\t\tthe shelf is gone",
        "2026-03-04 09:10:04.735\tERROR\tthe shelf is gone\ta/b.go:7",
        "2026-03-04T09:10:04Z  ERROR  [pid:2]  wk  [a/b.go:7]  the shelf is gone",
        "2026-03-04 09:10:04 | ERROR | 208 | a/b.go:7 | the shelf is gone",
    ],
)
def test_a_failure_is_quoted_whatever_its_level_and_columns(line: str) -> None:
    chatter = "".join(f"2026/03/04 10:00:00 step {letter} is done\n" for letter in "uvwxyz" * 3)
    assert "the shelf is gone" in of_text(f"{chatter}{line}\n")["headline"]


@pytest.mark.parametrize("message", ["SIGBUS: bus error", "fatal error: newosproc"])
def test_a_goroutine_that_only_waits_is_not_blamed_for_a_crash(message: str) -> None:
    crash = stack(f"{message}\n\ngoroutine 1 [select]:", "main.main")
    verdict = of_text(f"ERROR the token has expired\n{crash}")
    assert message in verdict["headline"]
    assert not re.search("main.main|REDACTED", verdict["headline"])


@pytest.mark.parametrize(("profile", "line"), [("mutex", "main.go:19"), ("block", "main.go:24")])
def test_a_contention_profile_names_the_call_site_in_both_forms(profile: str, line: str) -> None:
    files = (FIXTURES / "go-contention" / f"{profile}.{form}" for form in ("txt", "pb.gz"))
    text, binary = map(of_files, files)
    assert (first_line(binary), text["headline"]) == (line, binary["headline"])
    schemas.validate("verdict", binary)


def test_an_empty_contention_profile_says_how_to_enable_it() -> None:
    verdict = of_files(FIXTURES / "go-contention/disabled.pb.gz")
    assert verdict["next_experiment"]["action"] == say("enable_delays")


def test_a_table_of_delays_names_the_function() -> None:
    rows = "9s 90% 90% 9s 90% sync.(*Mutex).Unlock\n0 0% 90% 9s 90% main.rebuild\n"
    assert "main.rebuild" in of_text(f"Type: delay\nflat flat%\n{rows}")["headline"]


@pytest.mark.parametrize(
    ("line", "level"),
    [
        ("2026/03/04 10:00:01 slot 0 apply failed, giving up", log_entries.GUESSED),
        ("dial 10.0.0.0 failed", log_entries.GUESSED),
        ("[ERROR] 数据库写入失败。", "ERROR"),
        ('2026-03-04 10:00:10 FATAL quorum lost, "slot": 3, "leader": 0', "FATAL"),
        ('ERROR rejected for "g1", "reason": "not leader"', "ERROR"),
        ('E0304 09:10:01.1 1 a.go:1] lost slot 3, "leader": 0', "ERROR"),
    ],
)
def test_an_entry_is_not_taken_for_a_count_for_prose_or_for_json(line: str, level: str) -> None:
    assert log_entries.parse(line.encode()).level == level

"""Go's profiles and dumps are read as Go wrote them."""

from __future__ import annotations

import gzip
import tracemalloc
from collections import Counter
from pathlib import Path

import pytest
from tests.support import hostileplants as plants
from tests.support.incidents import wktriage

from wktriage.core.errors import UsageError
from wktriage.profiles import dumps, pprof, stacks
from wktriage.profiles.stacks import MODULE, frame

FIXTURES = Path(__file__).parents[2] / "fixtures"


def test_profile_is_decoded_as_go_tool_pprof_does() -> None:
    data = gzip.decompress((FIXTURES / "signals/paused/pprof/node1-cpu.pb.gz").read_bytes())
    profile, flat = pprof.decode(data, [pprof.CPU])[pprof.CPU], Counter()
    for stack in profile.stacks:
        flat[stack.frames[0].function] += stack.value
    # What `go tool pprof -top` says of this file.
    assert profile.total == 1_150_000_000
    assert flat["internal/runtime/syscall/linux.Syscall6"] == 300_000_000
    assert flat["runtime.futex"] == 110_000_000
    assert profile.duration == pytest.approx(10.02, abs=0.01)
    assert pprof.decode(data[: len(data) // 2], [pprof.CPU]) == {}


def test_negative_values_of_a_delta_profile_stay_negative() -> None:
    data = plants.profile(plants.field(2, plants.field(2, plants.varint(2**64 - 1))))
    assert pprof.decode(data, [pprof.CPU])[pprof.CPU].total == -1


def test_a_line_is_the_same_wherever_it_was_built_and_however_generics_are_printed() -> None:
    pool = MODULE + "pkg/queue.(*Pool[{}]).run.func1"
    dumped = frame(pool.format("..."), "/srv/pkg/wk/pkg/queue/pool.go", 7)
    assert dumped == frame(pool.format("go.shape.[]a/b.T"), MODULE + "pkg/queue/pool.go", 7)
    assert (dumped.file, dumped.name) == ("pkg/queue/pool.go", "queue.(*Pool[...]).run.func1")
    assert dumped.declaration.endswith(").run")


@pytest.mark.parametrize("goroot", ["/usr/local/go/src/", ""], ids=["plain", "trimpath"])
def test_a_closure_of_the_library_that_go_inlined_counts_for_the_calling_line(goroot: str) -> None:
    # As Go 1.26 names the loop in slices.Collect.
    name = MODULE + "pkg/a.Users.Collect[...]-range1"
    inlined = frame(name, f"{goroot}slices/iter.go", 52)
    caller = frame(MODULE + "pkg/a.Users.func1", MODULE + "pkg/a/a.go", 4)
    assert stacks.owner((inlined, caller)) == caller
    assert not inlined.third_party


def test_a_stack_in_every_log_line_is_only_read_if_it_may_be_a_crash(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def entry(*functions: str) -> bytes:
        calls = "".join(f"{name}(0x1)\\n\\t/src/a.go:7 +0x1d\\n" for name in functions)
        return f'INFO\tack\t{{"origin": "goroutine 9 [running]:\\n{calls}"}}'.encode()

    read = []

    def counting(function: str, file: str, line: int) -> stacks.Frame:
        read.append(function)
        return frame(function, file, line)

    monkeypatch.setattr(stacks, "frame", counting)
    usual = [entry("runtime/debug.Stack", "main.ack")] * 100
    (crash,) = dumps.parse(enumerate([*usual, entry("panic", "main.send"), *usual], 1)).crashes
    assert (crash.line, crash.frames[1].function) == (101, "main.send")
    assert "main.ack" not in read


def test_a_dump_of_endless_different_stacks_takes_bounded_memory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(dumps, "STACKS_CAP", 50)
    monkeypatch.setattr(dumps, "_IDS_CAP", 50)
    entry = b"goroutine %d [select]:\nmain.f%d(0x1)\n\t/a.go:1 +0x1"
    lines = (line for n in range(4_000) for line in (entry % (n, n)).splitlines())
    tracemalloc.start()
    (profile,) = dumps.parse(enumerate(lines)).dumps
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert (len(profile.stacks), peak < 6e5) == (50, True)


@pytest.mark.parametrize(
    "content", [b"", b"hello\n", b"\x1f\x8bcut", gzip.compress(b"\xff" * 9)], ids=len
)
def test_a_file_of_no_known_kind_is_refused(content: bytes, tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(content)
    with pytest.raises(UsageError):
        wktriage("classify", tmp_path / "file")

"""What the collector is made of: bounded requests, and slots of a cadence."""

from __future__ import annotations

import socket
import threading
import time

import pytest
from tests.support.standin import dripping, serving

from wkcollect.clock import first_slot, slots
from wkcollect.http import RequestError, get


@pytest.mark.parametrize("head", [b"", b"HTTP/1.1 200 OK\r\nX: ", b"HTTP/1.1 200 OK\r\n\r\n"])
def test_an_answer_that_drips_is_bounded_by_one_deadline(head: bytes) -> None:
    with dripping(head) as url:
        began = time.monotonic()
        with pytest.raises(RequestError) as caught:
            get(url, "/x", 0.3)
        assert caught.value.timeout
        # With a timeout for each read, it would take the whole minute.
        assert time.monotonic() - began < 10


def test_sink_gets_the_answer_and_never_a_refusal() -> None:
    with serving({"/log": b"line\n", "/gone": lambda _full: (404, b"no such log")}) as server:
        pieces: list[bytes] = []
        assert get(server.url, "/log", 30, sink=pieces.append) == (200, b"")
        assert get(server.url, "/gone", 30, sink=pieces.append) == (404, b"no such log")
        assert pieces == [b"line\n"]
        with pytest.raises(RequestError, match="larger than 3 bytes"):
            get(server.url + "/log", "", 30, limit=3)


def test_a_stream_that_has_enough_is_asked_to_end_and_arrives_whole() -> None:
    def trace_until_canceled() -> None:
        with server.accept()[0] as client:
            client.sendall(b"HTTP/1.0 200 OK\r\n\r\nevents")
            while client.recv(1000):
                pass
            client.sendall(b" and tables")

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=trace_until_canceled, daemon=True).start()
        url = f"http://127.0.0.1:{server.getsockname()[1]}"
        assert get(url, "/trace", 30, enough=5) == (200, b"events and tables")


def test_slots_that_have_passed_are_skipped() -> None:
    over = threading.Event()
    start = time.monotonic()
    taken = []
    for slot in slots(start, 0.05, over):
        taken.append(slot)
        if len(taken) == 2:
            time.sleep(0.12)
        if len(taken) == 4:
            over.set()
    assert taken[2].number - taken[1].number >= 3
    assert taken[-1].due == pytest.approx(start + taken[-1].number * 0.05)


@pytest.mark.parametrize(
    ("agreed", "begins"),
    [
        (None, 100.0),
        (103.5, 103.5),
        (96.4, 100.4),  # late: at the next slot of those that are in time
        (9000.0, 100.0),  # nobody waits for a moment that a clock that was set has named
    ],
)
def test_samples_begin_at_the_agreed_moment(agreed: float | None, begins: float) -> None:
    assert first_slot(agreed, 1.0, 100.0) == pytest.approx(begins)


@pytest.mark.parametrize(("path", "sent"), [("/debug/pprof/trace", True), ("/metrics", False)])
def test_the_nodes_token_is_only_sent_to_debug_pages(
    path: str, sent: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    ours, node = socket.socketpair()
    monkeypatch.setenv("WK_BENCH_API_TOKEN", "abc")
    monkeypatch.setattr(socket, "create_connection", lambda *_: ours)
    with node:
        node.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
        get("http://node:5001", path, 30)
        assert (b"\r\nAuthorization: Bearer abc\r\n" in node.recv(4096)) is sent

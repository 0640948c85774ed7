"""The verifying client records what an in-memory server does."""

from __future__ import annotations

import asyncio
import os
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest
from tests.support.chatserver import ChatServer

from wktriage.bundle import client_events as events
from wktriage.client import __main__ as program
from wktriage.client import traffic, users, wkproto
from wktriage.client.control import ClientProcess, ClientSpec
from wktriage.core.json_files import write_object
from wktriage.core.topology import api_node
from wktriage.diagnosis.clients.verification import Verification


class Recording:
    def __init__(self, work: Path) -> None:
        self.server, self.files = ChatServer(), ClientProcess(work)
        self.events: list[events.Event] = []

    def run(self, until: Callable[[], bool], then: Path | None = None, **plan: Any) -> None:
        write_object(self.files.plan, events.ClientPlan(deadline_seconds=0.05, **plan).as_dict())
        asyncio.run(asyncio.wait_for(self._run(until, then or self.files.finishing), 60))
        lines = self.files.history.read_bytes()
        self.events = msgspec.json.Decoder(events.Event).decode_lines(lines)

    async def _run(self, until: Callable[[], bool], signal: Path) -> None:
        api = await asyncio.start_server(self.server.api, "127.0.0.1")
        gateway = await asyncio.start_server(self.server.gateway, "127.0.0.1")
        async with api, gateway:
            self.server.gateway_address = f"0.0.0.0:{gateway.sockets[0].getsockname()[1]}"
            node = api_node(1, "localhost", f"127.0.0.1:{api.sockets[0].getsockname()[1]}")
            write_object(self.files.spec, ClientSpec((node,), os.getpid()).as_dict())
            client = asyncio.create_task(program.record(self.files))
            while not (until() or client.done()):
                await asyncio.sleep(0.01)
            signal.touch()
            await client
            await asyncio.gather(*self.server.sessions)

    def has_used_all_channels(self) -> bool:
        return len(self.server.stored) == traffic.GROUPS + traffic.PERSON_CHANNELS

    def of(self, kind: type, **fields: object) -> list[Any]:
        found = (event for event in self.events if isinstance(event, kind))
        return [e for e in found if all(getattr(e, k) == v for k, v in fields.items())]


@pytest.fixture
def recording(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Recording:
    monkeypatch.setattr(traffic, "ROUND_SECONDS", 0.1)
    monkeypatch.setattr(program, "ROUND_SECONDS", 0.02)
    monkeypatch.setattr(users, "RETRY_PAUSES", (0.0, 0.0))
    return Recording(tmp_path)


def test_a_correct_server_gives_a_complete_history_without_tokens(recording: Recording) -> None:
    recording.run(recording.has_used_all_channels, membership_changes=True)
    checked = Verification(recording.events, events.ClientPlan(membership_changes=True))
    assert not any(checked.anomalies.values())
    assert (checked.unverified, checked.unread(["wk-node1"])) == ([], [])
    assert recording.of(events.End, error=None, events=len(recording.events) - 1, failed_logins={})
    assert len(recording.of(events.Delivery, message="m1")) == traffic.GROUP_MEMBERS - 1
    assert len(recording.of(events.Membership, error=None)) == 2 * traffic.GROUPS
    read = sum(len(each.messages) for each in recording.of(events.Read, final=True))
    assert read == len(recording.of(events.Send))
    text = recording.files.history.read_text()
    assert not any(token in text for token in recording.server.tokens.values())


def test_retries_keep_their_number_and_are_bounded(recording: Recording) -> None:
    recording.server.drop, recording.server.reject = {"m3"}, {"m4"}
    recording.run(recording.has_used_all_channels)
    first, retry = recording.of(events.Attempt, message="m3")
    assert recording.of(events.Disconnect, connection=first.connection)
    assert recording.of(events.Ack, message="m3", connection=retry.connection)
    assert len(recording.of(events.Reject, message="m4")) == 1 + len(users.RETRY_PAUSES)


def test_the_final_read_is_repeated_until_the_node_has_caught_up(recording: Recording) -> None:
    answer, reads = recording.server.answer, Counter[str]()

    def lagging(path: str, request: dict[str, Any]) -> Any:
        if "sync" in path:
            reads[request["channel_id"]] += 1
            if reads[request["channel_id"]] <= 2:
                return {"messages": [], "more": 0}
        return answer(path, request)

    recording.server.answer = lagging
    recording.run(recording.has_used_all_channels)
    checked = Verification(recording.events, events.ClientPlan())
    assert [kind for kind, found in checked.anomalies.items() if found] == ["stale_reads"]
    assert checked.unverified == []


def test_an_aborted_history_says_that_it_is_incomplete(recording: Recording) -> None:
    recording.run(recording.files.sending.exists, then=recording.files.aborting)
    (end,) = recording.of(events.End)
    assert end.error
    assert not recording.of(events.Read)


def test_an_invalid_answer_is_a_failed_read_and_not_an_empty_channel(recording: Recording) -> None:
    answer = recording.server.answer
    recording.server.answer = lambda path, request: {} if "sync" in path else answer(path, request)
    recording.run(recording.files.sending.exists)
    assert {bool(read.error) for read in recording.of(events.Read)} == {True}


@pytest.mark.parametrize(("stable", "limit"), [(True, 600), (False, 1)])
def test_the_wait_ends_with_the_recovery_or_its_limit(
    recording: Recording, monkeypatch: pytest.MonkeyPatch, stable: bool, limit: int
) -> None:
    monkeypatch.setattr(program, "is_stable", lambda *_: stable)
    monkeypatch.setattr(program, "CONFIRMATION_SECONDS", 0)
    files, now = recording.files, time.time()
    files.faults.parent.mkdir()
    files.add_fault_event(events.FaultEvent(now, now, "inject", ("wk-node1",), True))
    files.fault_over.touch()
    recording.run(files.recovery_over.exists, fault="kill", recovery_limit_seconds=limit)
    assert len(recording.of(events.Attempt, message="m2")) == 1, "no repeats while a node is down"
    # The time of a file is a few milliseconds coarse.
    assert (files.observed_until() < now + limit - 0.05) == stable


@pytest.mark.parametrize("data", [b"", b"\x50\x05ab", b"\x50\xff\xff\xff\xff", b"\x50\x01\x00"])
def test_a_damaged_frame_ends_the_connection(data: bytes) -> None:
    async def receive() -> None:
        reader = asyncio.StreamReader()
        reader.feed_data(data)
        reader.feed_eof()
        await wkproto.Session(reader, None).receive()

    with pytest.raises(wkproto.ProtocolError):
        asyncio.run(receive())


def test_a_node_that_refuses_new_users_at_the_end_is_recorded(recording: Recording) -> None:
    def refuse_logins() -> bool:
        if is_sending := recording.files.sending.exists():
            recording.server.tokens.clear()
        return is_sending

    recording.run(refuse_logins)
    (end,) = recording.of(events.End, error=None)
    assert list(end.failed_logins) == ["wk-node1"]

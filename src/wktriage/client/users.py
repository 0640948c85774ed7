"""Simulates chat users and records the messages that they send and receive.

Like a real app, each user reconnects after a failure and retries unacknowledged messages.
"""

from __future__ import annotations

import asyncio
import itertools
import secrets
import time
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from typing import BinaryIO

import msgspec
from msgspec.structs import replace

from wkcollect.http import describe
from wktriage.bundle import client_events as events
from wktriage.client import wkproto
from wktriage.client.endpoints import Endpoint

ANSWER_SECONDS = 5.0
"""How long a login or one attempt to send may take."""

RETRY_PAUSES = (0.5, 1.0, 2.0)
"""Seconds before each retry of a message."""

FIRST_RECONNECT_SECONDS, MAX_RECONNECT_SECONDS = 0.1, 1.0

HEARTBEAT_SECONDS, PONG_SECONDS = 30.0, 10.0
"""The interval is that of WuKongIM's simulator. A heartbeat restores a lost presence route, so a
shorter interval would report a faster recovery than apps get."""

MAX_TEXT = 200
"""Strings from a server are cut to this many characters, which the history's format allows."""


class HistoryWriter:
    """Records the verifying client's events in memory and in a JSON Lines file."""

    def __init__(self, file: BinaryIO) -> None:
        self.events: list[events.Event] = []
        self.connection_numbers = itertools.count(1)
        self._file = file
        self._own_payloads = {wkproto.UNDECRYPTABLE.decode()}
        self._epoch = time.time() - time.monotonic()

    def now(self) -> float:
        """Return the seconds since the epoch, from a clock that never goes back."""
        return round(self._epoch + time.monotonic(), 4)

    def add(self, event: events.Event) -> None:
        """Append an event to the history.

        If a payload was not sent by this client, only its length is recorded. This protects the
        privacy of real users if a production cluster delivers their messages to this client by
        mistake.
        """
        if isinstance(event, events.Send):
            self._own_payloads.add(event.payload)
        elif isinstance(event, events.Delivery):
            event = replace(event, payload=self._masked(event.payload))
        elif isinstance(event, events.Read):
            stored = (replace(each, payload=self._masked(each.payload)) for each in event.messages)
            event = replace(event, messages=tuple(stored))
        self.events.append(event)
        self._file.write(msgspec.json.encode(event) + b"\n")

    def _masked(self, payload: str) -> str:
        return payload if payload in self._own_payloads else f"({len(payload)} unknown characters)"


def person_channel(one: str, other: str) -> str:
    """Return a name for the channel between two users, such as "alice+bob".

    The order of the arguments does not matter.
    """
    return "+".join(sorted((one, other)))


@dataclass
class OutgoingMessage:
    """A message that a simulated user is trying to send.

    The ``attempt_over`` event is set when the server responds or the connection is lost.
    """

    name: str
    channel_id: str
    channel_type: int
    payload: str
    acknowledged: bool = False
    attempt_over: asyncio.Event = field(default_factory=asyncio.Event)


@dataclass
class _Connection:
    number: int
    session: wkproto.Session
    attempts: dict[int, OutgoingMessage] = field(default_factory=dict)


class User:
    """A simulated chat user who switches to the next node whenever a connection fails.

    Args:
        uid: The user id.
        nodes: The nodes to connect to, in the order in which they are tried.
        phase: The delay before the first heartbeat, as a fraction of the heartbeat interval.
            Different values prevent users from sending their heartbeats at the same time.
        history: The writer that records the user's events.

    Attributes:
        problem: The most recent connection error.
    """

    def __init__(
        self, uid: str, nodes: Sequence[Endpoint], phase: float, history: HistoryWriter
    ) -> None:
        self.uid, self.nodes = uid, nodes
        self.token = secrets.token_hex(16)
        self.online = asyncio.Event()
        self.problem = "the gateway did not answer"
        self._phase, self._history = phase, history
        self._connection: _Connection | None = None

    async def stay_connected(self) -> None:
        """Connect and receive messages until the task is cancelled.

        If the connection fails, the user reconnects to the next node with exponential backoff.
        """
        pause = FIRST_RECONNECT_SECONDS
        for node in itertools.cycle(self.nodes):
            try:
                await self._use(node)
            except* OSError as errors:
                self.problem = f"{node.name}: {describe(errors.exceptions[0])}"[:MAX_TEXT]
            if lost := self._connection:
                self._history.add(events.Disconnect(self._history.now(), lost.number, self.problem))
                self._connection, pause = None, FIRST_RECONNECT_SECONDS
                self.online.clear()
                for message in lost.attempts.values():
                    message.attempt_over.set()
            await asyncio.sleep(pause)
            pause = min(2 * pause, MAX_RECONNECT_SECONDS)

    async def try_login(self) -> str | None:
        """Test a login on the user's first node, and then disconnect.

        Returns:
            None if the login succeeded, and otherwise the error message.
        """
        try:
            async with asyncio.timeout(ANSWER_SECONDS):
                with closing(await self.nodes[0].connect()) as session:
                    await session.log_in(self.uid, self.token)
        except OSError as error:
            return describe(error)[:MAX_TEXT]
        return None

    async def send(self, message: OutgoingMessage) -> None:
        """Send a message, and retry up to three times if the server does not acknowledge it."""
        await self.attempt(message)
        for pause in RETRY_PAUSES:
            if not message.acknowledged:
                await asyncio.sleep(pause)
            # A late acknowledgement may have arrived during the pause.
            if not message.acknowledged:
                await self.attempt(message)

    async def attempt(self, message: OutgoingMessage) -> None:
        """Send a message once, and wait for the server's response.

        The method gives up silently after ``ANSWER_SECONDS``. Check ``message.acknowledged`` for
        the outcome.
        """
        with suppress(TimeoutError):
            async with asyncio.timeout(ANSWER_SECONDS):
                while (connection := self._connection) is None:
                    await self.online.wait()
                message.attempt_over.clear()
                now = self._history.now()
                self._history.add(events.Attempt(now, message.name, connection.number))
                client_seq = connection.session.send(
                    message.name, message.channel_id, message.channel_type, message.payload.encode()
                )
                connection.attempts[client_seq] = message
                await message.attempt_over.wait()

    async def _use(self, node: Endpoint) -> None:
        async with asyncio.timeout(ANSWER_SECONDS):
            session = await node.connect()
        with closing(session):
            async with asyncio.timeout(ANSWER_SECONDS):
                node_id = await session.log_in(self.uid, self.token)
            # Behind a load balancer, any node may have answered.
            name = next((each.name for each in self.nodes if each.id == node_id), node.name)
            number = next(self._history.connection_numbers)
            self._history.add(events.Connect(self._history.now(), number, self.uid, name))
            self._connection = connection = _Connection(number, session)
            self.online.set()
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(self._send_heartbeats(session))
                tasks.create_task(self._receive(connection))

    async def _send_heartbeats(self, session: wkproto.Session) -> None:
        await asyncio.sleep(HEARTBEAT_SECONDS * self._phase)
        while True:
            async with asyncio.timeout(PONG_SECONDS):
                await session.ping()
            await asyncio.sleep(HEARTBEAT_SECONDS)

    async def _receive(self, connection: _Connection) -> None:
        while True:
            frame = await connection.session.receive()
            now, number = self._history.now(), connection.number
            if isinstance(frame, wkproto.Received):
                self._history.add(self._delivery(now, number, frame))
            elif message := connection.attempts.get(frame.client_seq):
                if frame.reason == wkproto.SUCCESS:
                    message.acknowledged = True
                    self._history.add(events.Ack(now, message.name, number, frame.seq))
                else:
                    self._history.add(events.Reject(now, message.name, number, frame.reason))
                message.attempt_over.set()

    def _delivery(self, now: float, connection: int, frame: wkproto.Received) -> events.Delivery:
        channel = frame.channel_id
        if frame.channel_type == wkproto.PERSON:
            channel = person_channel(self.uid, channel)
        return events.Delivery(
            time=now,
            connection=connection,
            message=frame.client_msg_no[:MAX_TEXT],
            channel=channel[:MAX_TEXT],
            sender=frame.sender[:MAX_TEXT],
            seq=frame.seq,
            payload=frame.payload[:MAX_TEXT].decode(errors="replace"),
        )

"""Generates the traffic of the verifying client.

The client creates users and channels, sends messages, and finally reads the stored messages back.

Messages are sent on a fixed schedule, without waiting for earlier responses. Otherwise, the client
would send less while the server is stalled, and would underreport the stall (coordinated omission).
"""

from __future__ import annotations

import asyncio
import itertools
import secrets
import time
from collections.abc import Coroutine, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeVar

import msgspec

from wkcollect.http import RequestError
from wktriage.bundle import client_events as events
from wktriage.client import wkproto
from wktriage.client.endpoints import Endpoint
from wktriage.client.users import (
    ANSWER_SECONDS,
    MAX_TEXT,
    HistoryWriter,
    OutgoingMessage,
    User,
    person_channel,
)
from wktriage.core.errors import InfraError

USERS, PERSON_CHANNELS, GROUPS, GROUP_MEMBERS = 30, 8, 12, 5

ROUND_SECONDS = 1.0
"""Each channel has one turn per round, so this is the resolution of recovery times."""

PAIR_EVERY = 7
"""Every seventh turn sends two messages back to back, which gives them a chance to be reordered."""

REPEAT_EVERY, REPEAT_DELAYS = 19, (0.1, 15.0)
"""Every 19th message is sent again after its acknowledgement, as if that had been lost. The delays
are in seconds and alternate, because a server may remember only its most recent messages."""

BARRIERS = 2
"""Some servers hide a channel's newest message from reads, so one barrier would be invisible."""

MAX_STALE_SECONDS = 15.0
"""How long the client waits for a node whose reads lag behind the acknowledgements."""

PAGE_MESSAGES, MAX_PAGES = 500, 100

_T = TypeVar("_T")


@dataclass(frozen=True)
class Conversation:
    """A channel and the users who take turns to send to it."""

    name: str
    type: int
    senders: Sequence[User]

    def id_for(self, user: User) -> str:
        """Return the channel id that a user needs to send messages to this conversation.

        For a group, the id is the group name. For a person channel, it is the other user's id.
        """
        if self.type == wkproto.GROUP:
            return self.name
        return next(other.uid for other in self.senders if other is not user)


class _StoredMessage(msgspec.Struct):
    message_seq: int
    client_msg_no: str = ""
    payload: bytes | None = None


class _Page(msgspec.Struct):
    messages: list[_StoredMessage] | None
    more: int = 0


class ClientTraffic:
    """Manages the users, channels and messages of the verifying client.

    Connections and sends run in the given task group until you call :meth:`close`.

    To test deduplication, the client resends some messages that were already acknowledged. It only
    starts doing so after you set the ``may_repeat`` event.
    """

    def __init__(
        self, nodes: Sequence[Endpoint], history: HistoryWriter, tasks: asyncio.TaskGroup
    ) -> None:
        self._nodes, self._history, self._tasks = nodes, history, tasks
        self.may_repeat = asyncio.Event()
        # New names keep this run apart from earlier runs on the same data.
        self._prefix = f"wktriage-{secrets.token_hex(3)}"
        self._users = [
            User(f"{self._prefix}-u{n}", _rotated(nodes, n), (n + 1) / USERS, history)
            for n in range(USERS)
        ]
        self._late_users = [
            User(f"{self._prefix}-u{USERS + n}", _rotated(nodes, n), 0.0, history)
            for n in range(len(nodes))
        ]
        self._channels: list[Conversation] = []
        self._replacements: dict[str, tuple[User, User]] = {}
        self._message_numbers = itertools.count(1)
        self._connections: set[asyncio.Task[None]] = set()
        self._scheduled: set[asyncio.Task[None]] = set()
        self._outstanding: set[asyncio.Task[None]] = set()

    async def start(self) -> None:
        """Create the users and channels, connect the users, and start sending messages.

        Raises:
            InfraError: A user or channel could not be created, or a user could not connect.
        """
        await asyncio.gather(*map(self._register, self._users + self._late_users))
        await asyncio.gather(*map(self._create_group, range(GROUPS)))
        for number in range(PERSON_CHANNELS):
            # The varying distance puts some pairs on one node and others on two.
            pair = self._users[number], self._users[-1 - number]
            name = person_channel(pair[0].uid, pair[1].uid)
            self._add_channel(Conversation(name, wkproto.PERSON, pair), pair)
        for user in self._users:
            self._spawn(self._connections, user.stay_connected())
        try:
            async with asyncio.timeout(3 * ANSWER_SECONDS):
                for user in self._users:
                    await user.online.wait()
        except TimeoutError:
            raise InfraError(f"a user could not connect ({user.problem})") from None
        self._spawn(self._scheduled, self._follow_schedule())

    async def replace_members(self) -> None:
        """Replace one member of each group, spreading the API requests across the nodes."""
        await asyncio.gather(*map(self._replace, self._replacements, itertools.cycle(self._nodes)))

    async def finish(self, deadline_seconds: float) -> None:
        """Stop sending, wait for pending deliveries, and read the stored messages from every node.

        After a first read, the client sends marker messages (barriers) to each channel and reads it
        again. A response that contains a marker is up to date, so replication lag is not mistaken
        for message loss.
        """
        _cancel(self._scheduled)
        if self._outstanding:
            await asyncio.wait(self._outstanding, timeout=ANSWER_SECONDS)
        _cancel(self._outstanding)
        await asyncio.sleep(deadline_seconds)
        await asyncio.gather(*map(self._read_back, self._channels))

    async def failed_logins(self) -> dict[str, str]:
        """Try a new login on every node, and map each node that fails to its error message.

        This shows whether a failed node works again. The existing users cannot show that, because
        they have moved to other nodes.
        """
        logins = {user.nodes[0].name: user.try_login() for user in self._late_users}
        errors = await asyncio.gather(*logins.values())
        return {node: error for node, error in zip(logins, errors, strict=True) if error}

    def close(self) -> None:
        """Cancel all background work, which closes the connections."""
        _cancel(self._scheduled | self._outstanding | self._connections)

    def _spawn(self, group: set[asyncio.Task[None]], work: Coroutine[Any, Any, None]) -> None:
        task = self._tasks.create_task(work)
        group.add(task)
        task.add_done_callback(group.discard)

    # -- users and channels

    async def _register(self, user: User) -> None:
        device = {"uid": user.uid, "token": user.token, "device_flag": wkproto.APP_DEVICE}
        try:
            await _post_to_any(user.nodes, "/user/token", device)
        except InfraError as error:
            # A server may quote the request in its answer.
            raise InfraError(str(error).replace(user.token, "...")) from None

    async def _create_group(self, number: int) -> None:
        name = f"{self._prefix}-g{number}"
        *members, outsider = _rotated(self._users, number * USERS // GROUPS)[: GROUP_MEMBERS + 1]
        await _post_to_any(_rotated(self._nodes, number), "/channel", _subscribers(name, members))
        # The member who may be replaced never sends, so that every send is permitted.
        self._replacements[name] = members[-1], outsider
        self._add_channel(Conversation(name, wkproto.GROUP, members[:-1]), members)

    def _add_channel(self, channel: Conversation, members: Sequence[User]) -> None:
        self._channels.append(channel)
        self._history.add(
            events.Channel(
                time=self._history.now(),
                channel=channel.name,
                kind="group" if channel.type == wkproto.GROUP else "person",
                members=tuple(user.uid for user in members),
            )
        )

    async def _replace(self, group: str, node: Endpoint) -> None:
        leaving, joining = self._replacements[group]
        for action, user in (("remove", leaving), ("add", joining)):
            started, problem = self._history.now(), None
            try:
                await node.post(f"/channel/subscriber_{action}", _subscribers(group, [user]))
            except RequestError as error:
                problem = str(error)[:MAX_TEXT]
            self._history.add(
                events.Membership(
                    time=self._history.now(),
                    started=started,
                    channel=group,
                    node=node.name,
                    added=(user.uid,) if user is joining else (),
                    removed=(user.uid,) if user is leaving else (),
                    error=problem,
                )
            )

    # -- sending

    async def _follow_schedule(self) -> None:
        start, count = time.monotonic(), len(self._channels)
        delays = itertools.cycle(REPEAT_DELAYS)
        for turn, channel in enumerate(itertools.cycle(self._channels)):
            await asyncio.sleep(start + turn * ROUND_SECONDS / count - time.monotonic())
            sender = channel.senders[turn // count % len(channel.senders)]
            for _ in range(1 if turn % PAIR_EVERY else 2):
                message = self._new_message(channel, sender)
                self._spawn(self._outstanding, sender.send(message))
            if turn % REPEAT_EVERY == 0:
                self._spawn(self._scheduled, self._repeat(sender, message, next(delays)))

    async def _repeat(self, sender: User, message: OutgoingMessage, delay: float) -> None:
        await asyncio.sleep(delay)
        await self.may_repeat.wait()
        if message.acknowledged:
            await sender.attempt(message)

    def _new_message(
        self, channel: Conversation, sender: User, *, barrier: bool = False
    ) -> OutgoingMessage:
        number = next(self._message_numbers)
        name, payload = f"m{number}", f"text of message {number}"
        now = self._history.now()
        self._history.add(events.Send(now, name, channel.name, sender.uid, payload, barrier))
        return OutgoingMessage(name, channel.id_for(sender), channel.type, payload)

    # -- reading

    async def _read_back(self, channel: Conversation) -> None:
        await asyncio.gather(*(self._read(channel, node, final=False) for node in self._nodes))
        barriers = []
        with suppress(TimeoutError):
            async with asyncio.timeout(BARRIERS * ANSWER_SECONDS):
                for sender in channel.senders[:BARRIERS]:
                    barriers.append(self._new_message(channel, sender, barrier=True))
                    await sender.send(barriers[-1])
        stored = {barrier.name for barrier in barriers if barrier.acknowledged}
        await asyncio.gather(*(self._read_to(stored, channel, node) for node in self._nodes))

    async def _read_to(self, barriers: set[str], channel: Conversation, node: Endpoint) -> None:
        """Repeat the final read until it has a barrier, so that a lag is not taken for a loss."""
        deadline = time.monotonic() + MAX_STALE_SECONDS
        while True:
            read = await self._read(channel, node, final=True)
            is_current = any(each.message in barriers for each in read.messages)
            if is_current or read.error or len(barriers) < BARRIERS or time.monotonic() > deadline:
                return
            await asyncio.sleep(ROUND_SECONDS)

    async def _read(self, channel: Conversation, node: Endpoint, *, final: bool) -> events.Read:
        messages: tuple[events.Stored, ...] = ()
        # The checks for lost messages depend on the final read, so it is retried once.
        for pause in (0.0, ROUND_SECONDS) if final else (0.0,):
            await asyncio.sleep(pause)
            started, problem = self._history.now(), None
            try:
                messages = await _stored_messages(channel, node)
                break
            except (RequestError, msgspec.DecodeError, UnicodeError) as error:
                problem = str(error)[:MAX_TEXT]
        now = self._history.now()
        read = events.Read(now, started, channel.name, node.name, final, messages, problem)
        self._history.add(read)
        return read


async def _stored_messages(channel: Conversation, node: Endpoint) -> tuple[events.Stored, ...]:
    reader = channel.senders[0]
    query = {
        "login_uid": reader.uid,
        "channel_id": channel.id_for(reader),
        "channel_type": channel.type,
        "limit": PAGE_MESSAGES,
        "pull_mode": 1,  # towards newer messages
    }
    stored: list[events.Stored] = []
    for _ in range(MAX_PAGES):
        query["start_message_seq"] = stored[-1].seq + 1 if stored else 1
        page = msgspec.json.decode(await node.post("/channel/messagesync", query), type=_Page)
        for each in page.messages or ():
            payload = (each.payload or b"")[:MAX_TEXT].decode(errors="replace")
            stored.append(events.Stored(each.message_seq, each.client_msg_no[:MAX_TEXT], payload))
        if not (page.more and page.messages):
            return tuple(stored)
    raise RequestError(f"the history did not end after {MAX_PAGES} pages")


async def _post_to_any(nodes: Sequence[Endpoint], path: str, document: Mapping[str, Any]) -> None:
    for node in itertools.islice(itertools.cycle(nodes), 3):
        try:
            await node.post(path, document)
            return
        except RequestError as error:
            problem = f"POST {path} failed on {node.name} ({error})"
    raise InfraError(problem)


def _subscribers(group: str, users: Sequence[User]) -> dict[str, Any]:
    uids = [user.uid for user in users]
    return {"channel_id": group, "channel_type": wkproto.GROUP, "subscribers": uids}


def _rotated(items: Sequence[_T], steps: int) -> list[_T]:
    first = steps % len(items)
    return [*items[first:], *items[:first]]


def _cancel(tasks: set[asyncio.Task[None]]) -> None:
    for task in tasks:
        task.cancel()

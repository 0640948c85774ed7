"""An in-memory server with the parts of WuKongIM's API and gateway that the client uses."""

from __future__ import annotations

import asyncio
import json
import re
import struct
from base64 import b64encode
from collections import defaultdict
from contextlib import closing, suppress
from typing import Any

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from wktriage.client import wkproto
from wktriage.client.wkproto import Type, frame, strings

SALT = "0123456789abcdef"


class ChatServer:
    """The first attempt of a message in ``drop`` is stored, and then its connection is closed.

    ``channel_sizes`` has the number of members for each stored message. ``repeats`` counts the
    attempts to send a message that was already stored.
    """

    def __init__(self) -> None:
        self.gateway_address = ""
        self.drop: set[str] = set()
        self.reject: set[str] = set()
        self.tokens: dict[str, str] = {}
        self.groups: dict[str, set[str]] = defaultdict(set)
        self.stored: dict[object, dict[str, bytes]] = defaultdict(dict)
        self.sessions: list[Any] = []
        self.channel_sizes: list[int] = []
        self.repeats = 0
        self._online: dict[str, tuple[asyncio.StreamWriter, wkproto.Encryption]] = {}

    async def api(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            head = (await reader.readuntil(b"\r\n\r\n")).decode()
            length = re.search(r"Content-Length: (\d+)", head)
            request = json.loads(await reader.readexactly(int(length[1]))) if length else {}
            answer = json.dumps(self.answer(head.split()[1], request))
            writer.write(f"HTTP/1.0 200 OK\r\n\r\n{answer}".encode())

    def answer(self, path: str, request: dict[str, Any]) -> object:
        if path == "/route":
            return {"tcp_addr": self.gateway_address}
        if path == "/channel/messagesync":
            log = self._log(request["login_uid"], request["channel_id"])
            rows = [
                {"message_seq": seq, "client_msg_no": name, "payload": b64encode(text).decode()}
                for seq, (name, text) in enumerate(log.items(), 1)
                if seq >= request["start_message_seq"]
            ]
            return {"messages": rows[:3], "more": int(len(rows) > 3)}
        if path == "/user/token":
            self.tokens[request["uid"]] = request["token"]
        elif path == "/channel/subscriber_remove":
            self.groups[request["channel_id"]] -= set(request["subscribers"])
        else:
            self.groups[request["channel_id"]] |= set(request["subscribers"])
        return {}

    async def gateway(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.sessions.append(asyncio.current_task())
        with closing(writer), suppress(OSError):
            *_, body = await wkproto.read_frame(reader)
            _, _, uid, token = body.integer(2), body.string(), body.string(), body.string()
            _, key = body.integer(8), X25519PrivateKey.generate()
            self._online[uid] = writer, wkproto.Encryption(key, body.string(), SALT)
            reason = bytes([wkproto.SUCCESS if self.tokens.get(uid) == token else 2])
            keys = strings(wkproto.public_key(key), SALT)
            writer.write(frame(Type.CONNACK, bytes(8), reason, keys, (1).to_bytes(8)))
            while True:
                kind, _, body = await wkproto.read_frame(reader)
                if kind == Type.PING:
                    writer.write(frame(Type.PONG))
                if kind == Type.SEND:
                    writer.write(self._accept(uid, body))

    def _log(self, uid: str, channel: str) -> dict[str, bytes]:
        return self.stored[channel if channel in self.groups else frozenset((uid, channel))]

    def _accept(self, uid: str, body: wkproto.Body) -> bytes:
        _, client_seq = body.integer(1), body.integer(4)
        name, channel, kind = body.string(), body.string(), body.integer(1)
        _expiry, _signature = body.integer(4), body.string()
        if name in self.reject:
            return frame(Type.SENDACK, struct.pack(">QIQB", 0, client_seq, 0, 15))
        if name in (log := self._log(uid, channel)):
            self.repeats += 1
        else:
            receivers = self.groups.get(channel, {channel}) - {uid}
            self.channel_sizes.append(len(receivers) + 1)
            log[name] = self._online[uid][1].decrypt(body.read())
            origin = strings("", uid, channel if kind == wkproto.GROUP else uid)
            fields = struct.pack(">BI", kind, 0), strings(name), struct.pack(">8xQ4x", len(log))
            for receiver in receivers:
                writer, encryption = self._online[receiver]
                writer.write(
                    frame(Type.RECV, b"\0", origin, *fields, encryption.encrypt(log[name]))
                )
            if name in self.drop:
                raise ConnectionResetError
        seq = list(log).index(name) + 1
        return frame(Type.SENDACK, struct.pack(">QIQB", 0, client_seq, seq, wkproto.SUCCESS))

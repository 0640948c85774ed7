"""The client side of WKProto version 6, WuKongIM's binary protocol.

The first byte of a frame contains its type and flags. The body length follows as a base-128 varint,
and then the body. PING and PONG have only the first byte. Integers are big-endian, and a string is
preceded by its length in two bytes. The reference is ``pkg/protocol`` in WuKongIM.

>>> frame(Type.RECVACK, bytes(300))[:3].hex(" ")
'60 ac 02'
"""

from __future__ import annotations

import asyncio
import hashlib
import io
import struct
import time
from base64 import b64decode, b64encode
from enum import IntEnum
from typing import NamedTuple

from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.padding import PKCS7

VERSION = 6
SUCCESS = 1
"""The reason code of an accepted connection or message."""

APP_DEVICE = 0
PERSON, GROUP = 1, 2
"""Channel types."""

_HAS_SERVER_VERSION = 0x01  # a flag of CONNACK
_HAS_TOPIC, _NOT_ENCRYPTED = 0x08, 0x10  # settings of a message
UNDECRYPTABLE = b"(cannot be decrypted)"
_LENGTH_BYTES = 3  # limits a frame to 2 MiB; a payload has at most 32 KiB


class Type(IntEnum):
    """The frame types that the client uses."""

    CONNECT = 1
    CONNACK = 2
    SEND = 3
    SENDACK = 4
    RECV = 5
    RECVACK = 6
    PING = 7
    PONG = 8
    DISCONNECT = 9


class ProtocolError(ConnectionError):
    """The server refused or ended the session, or sent an invalid frame."""


class SendAck(NamedTuple):
    """The server's response to a SEND frame.

    Attributes:
        client_seq: The sequence number that the client gave to the SEND frame.
        seq: The sequence number that the server gave to the message in its channel.
        reason: The result code, which is ``SUCCESS`` if the message was accepted.
    """

    client_seq: int
    seq: int
    reason: int


class Received(NamedTuple):
    """A message that the server delivered to this client.

    For a person-to-person message, ``channel_id`` is the id of the other user.
    """

    sender: str
    channel_id: str
    channel_type: int
    client_msg_no: str
    seq: int
    payload: bytes


class Body(io.BytesIO):
    """Reads fields from the body of a WKProto frame.

    Reading a truncated field raises ProtocolError.
    """

    def integer(self, size: int) -> int:
        """Read an unsigned integer of ``size`` bytes."""
        return int.from_bytes(self._exactly(size))

    def string(self) -> str:
        """Read a UTF-8 string that has a two-byte length prefix."""
        return self._exactly(self.integer(2)).decode(errors="replace")

    def _exactly(self, size: int) -> bytes:
        if len(data := self.read(size)) < size:
            raise ProtocolError("the server sent a truncated frame")
        return data


def strings(*values: str) -> bytes:
    """Encode each string as UTF-8 with a two-byte length prefix, and concatenate the results."""
    return b"".join(len(data).to_bytes(2) + data for data in map(str.encode, values))


def frame(kind: Type, *fields: bytes) -> bytes:
    """Build a WKProto frame from its type and its encoded fields. No flags are set."""
    body, header = b"".join(fields), [kind << 4]
    remaining = len(body)
    while remaining:
        remaining, digit = divmod(remaining, 0x80)
        header.append(digit | 0x80 if remaining else digit)
    return bytes(header) + body


async def read_frame(reader: asyncio.StreamReader) -> tuple[int, int, Body]:
    """Read the next frame from the stream, and return ``(type, flags, body)``.

    Raises:
        OSError: The connection was lost, or the frame is too large.
    """
    try:
        kind, flags = divmod(ord(await reader.readexactly(1)), 0x10)
        if kind in (Type.PING, Type.PONG):
            return kind, flags, Body()
        length = 0
        for position in range(_LENGTH_BYTES):
            more, digit = divmod(ord(await reader.readexactly(1)), 0x80)
            length += digit << 7 * position
            if not more:
                return kind, flags, Body(await reader.readexactly(length))
    except asyncio.IncompleteReadError:
        raise ProtocolError("the server closed the connection") from None
    raise ProtocolError("the server sent an oversized frame")


def public_key(key: X25519PrivateKey) -> str:
    """Return the Base64-encoded public key for the login handshake."""
    return b64encode(key.public_key().public_bytes_raw()).decode()


def _md5(data: bytes) -> str:
    return hashlib.md5(data, usedforsecurity=False).hexdigest()


class Encryption:
    """Encrypts and decrypts message payloads with AES-128-CBC.

    The key is derived from an X25519 key exchange. An invalid key, salt or ciphertext raises
    ValueError.
    """

    def __init__(self, own_key: X25519PrivateKey, peer_key: str, salt: str) -> None:
        shared = own_key.exchange(X25519PublicKey.from_public_bytes(b64decode(peer_key)))
        key = _md5(b64encode(shared))[:16]
        self._cipher = Cipher(algorithms.AES(key.encode()), modes.CBC(salt.encode()))

    def encrypt(self, data: bytes) -> bytes:
        """Encrypt the data, and return the Base64-encoded ciphertext."""
        padder = PKCS7(128).padder()
        return b64encode(self._cipher.encryptor().update(padder.update(data) + padder.finalize()))

    def decrypt(self, data: bytes) -> bytes:
        """Decrypt a Base64-encoded ciphertext, and return the plaintext."""
        unpadder = PKCS7(128).unpadder()
        padded = self._cipher.decryptor().update(b64decode(data))
        return unpadder.update(padded) + unpadder.finalize()


class Session:
    """One user's session on an open TCP connection."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self._encryption: Encryption | None = None
        self._client_seq = 0
        self._pong = asyncio.Event()

    async def log_in(self, uid: str, token: str) -> int:
        """Log in, and return the id of the node that accepted the login.

        Raises:
            OSError: The connection or the handshake failed, or the server refused the login.
        """
        key = X25519PrivateKey.generate()
        self._write(
            Type.CONNECT,
            bytes([VERSION, APP_DEVICE]),
            strings(f"{uid}-device", uid, token),
            round(time.time() * 1000).to_bytes(8),
            strings(public_key(key)),
        )
        kind, flags, body = await read_frame(self._reader)
        if kind != Type.CONNACK:
            raise ProtocolError("the server does not speak WKProto")
        if flags & _HAS_SERVER_VERSION and (version := body.integer(1)) < VERSION:
            raise ProtocolError(f"the server speaks WKProto {version}, but {VERSION} is required")
        _clock_offset, reason = body.integer(8), body.integer(1)
        if reason != SUCCESS:
            raise ProtocolError(f"the server refused the login with reason code {reason}")
        server_key, salt = body.string(), body.string()
        try:
            # A server whose encryption is turned off sends no key.
            self._encryption = Encryption(key, server_key, salt) if server_key else None
        except ValueError:
            raise ProtocolError("the server sent an invalid session key") from None
        return body.integer(8)

    def send(self, client_msg_no: str, channel_id: str, channel_type: int, payload: bytes) -> int:
        """Send a message without waiting for the response, and return its client sequence number.

        The server's response carries the same number in ``SendAck.client_seq``.
        """
        self._client_seq += 1
        signature = ""
        if self._encryption:
            payload = self._encryption.encrypt(payload)
            signed = f"{self._client_seq}{client_msg_no}{channel_id}{channel_type}".encode()
            signature = _md5(self._encryption.encrypt(signed + payload))
        settings = expiry = 0
        self._write(
            Type.SEND,
            struct.pack(">BI", settings, self._client_seq),
            strings(client_msg_no, channel_id),
            struct.pack(">BI", channel_type, expiry),
            strings(signature),
            payload,
        )
        return self._client_seq

    async def ping(self) -> None:
        """Send a PING frame, and wait for the server's PONG.

        Another task must be running :meth:`receive`, because that method reads the PONG.
        """
        self._pong.clear()
        self._write(Type.PING)
        await self._pong.wait()

    async def receive(self) -> SendAck | Received:
        """Wait for the next send acknowledgement or incoming message, and return it.

        Incoming messages are acknowledged automatically.

        Raises:
            OSError: The connection was closed, or the server sent an invalid frame.
        """
        while True:
            kind, _, body = await read_frame(self._reader)
            if kind == Type.SENDACK:
                _message_id = body.integer(8)
                return SendAck(body.integer(4), body.integer(8), body.integer(1))
            if kind == Type.RECV:
                return self._accept(body)
            if kind == Type.PONG:
                self._pong.set()
            if kind == Type.DISCONNECT:
                raise ProtocolError(f"the server disconnected with reason code {body.integer(1)}")

    def close(self) -> None:
        """Close the connection immediately, without waiting for the server."""
        self._writer.transport.abort()

    def _accept(self, body: Body) -> Received:
        settings, _signature = body.integer(1), body.string()
        sender, channel_id, channel_type = body.string(), body.string(), body.integer(1)
        _expiry, client_msg_no = body.integer(4), body.string()
        message_id, seq, _timestamp = body.integer(8), body.integer(8), body.integer(4)
        if settings & _HAS_TOPIC:
            body.string()
        payload = body.read()
        if self._encryption and not settings & _NOT_ENCRYPTED:
            try:
                payload = self._encryption.decrypt(payload)
            except ValueError:
                payload = UNDECRYPTABLE
        self._write(Type.RECVACK, struct.pack(">QQ", message_id, seq))
        return Received(sender, channel_id, channel_type, client_msg_no, seq, payload)

    def _write(self, kind: Type, *fields: bytes) -> None:
        self._writer.write(frame(kind, *fields))

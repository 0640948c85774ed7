"""Replaces ids of users, channels and devices, and client addresses, by pseudonyms.

An id is recognised by the name before it, as in WuKongIM's log fields and error texts. Once known,
it is also replaced where it has no name, unless it is a common word or a short number. A pseudonym
is a keyed hash: the same in every file and export, and of no use without the key.
"""

from __future__ import annotations

import base64
import hmac
import ipaddress
import re
from contextlib import suppress
from functools import cache

from wktriage.bundle.redaction import HIDDEN, vocabulary
from wktriage.profiles import pprof

NOTE_FILE = "pseudonyms.txt"
NOTE = (
    "Ids of users, channels and devices were replaced by pseudonyms (anon-...), and IP addresses "
    "other than the nodes' own by addresses in 240.0.0.0/4 and 2001:db8::/32."
)

_ID = r"(?:uid|user_?id|channel_?(?:id|key)|device_?id|client_?msg_?no)s?|uid_sample"
_ROLE = r"\b(?:user|member|sender|recipient|channel|session)"
_NAMED = re.compile(
    # "uid": "a", uid="a", uids=[a b], missing client for "a"; within a JSON string, \"a\".
    # The names' first letters come first: that spares trying each name at every character.
    rf"""(?=[cdkmrsuw"])(?P<name>
        (?:{_ID}|"(?:actor|operator|keyword))\\{{0,3}}"?\ ?[:=]\ ?(?=\\{{0,3}}"|\[)
      | (?:{_ID}|{_ROLE}|(?:client|session)\ for)\ (?=\\{{0,3}}")
      | (?:{_ID})[:=] | (?:{_ROLE}|\bkey)=
      | warm\ channel\ runtime\ | channel\ (?=\S{{1,200}}\ belongs)
    )(?:
        (?P<quote>\\{{0,3}}")(?![,}}])(?P<quoted>(?:(?!(?P=quote))(?:\\.|[^"\\\n]))*+)
      | \[(?P<list>[^\]\n]*+)
      | (?P<bare>[^\s"\\&;)}}\]]*[^\s"\\&;)}}\],:.])
    )""",
    re.IGNORECASE | re.VERBOSE,
)
_ITEM = re.compile(r'(?:[^\s",\\]|\\u)+')
_KEY = re.compile(r"(channel/\d+/)(?!anon-)([A-Za-z0-9_-]+)")
"""A channel's key in logs and traces: its type, and its id in base64."""

_JOINTS = re.compile(r"(^\d{1,3}:|^channel/\d+/|[@,]|____cmd$)")
"""What is kept of an id: its type, the @ between two users, and the mark of a command channel."""

_WORD = re.compile(r'\\u[0-9a-f]{4}|\\.|": ?[\d.]+|\w+(?:[.+-]\w+)*')
"""A word that may be an id. Escapes and JSON numbers match so that they are skipped whole."""

_PSEUDONYM = re.compile(r"anon-\d{12}")
_ADDRESS = re.compile(
    r"(?=[0-9a-fA-F]{1,4}+[.:])(?:(?<![\d.])(?:\d{1,3}\.){3}\d{1,3}(?!\.?\d|-[a-z])"
    r"|\b(?:(?:H:){7}H|H(?::H){0,6}::(?:H(?::H){0,6})?)(?!\w))".replace("H", "[0-9a-fA-F]{1,4}")
)
_UNROUTED = {4: ipaddress.ip_network("240.0.0.0/4"), 6: ipaddress.ip_network("2001:db8::/32")}
_METRIC_LABELS = re.compile(r"\{(?:.*\}|.*)")
_TASK_LABELS = (b"module", b"task")
"""The labels that WuKongIM gives its goroutines (pkg/goroutine). Any other may be an id."""

_SHORTEST_WORD, _SHORTEST_NUMBER = 3, 6
"""Characters of an id that is replaced without a name: shorter numbers may be ports and counts."""


class Pseudonyms:
    """Rewrites the files of one bundle. Call :meth:`learn` on all, then :meth:`replace` on each.

    Addresses and names in the text ``topology`` are the cluster's own, and stay.
    """

    def __init__(self, key: bytes, topology: str = "") -> None:
        self._key = key
        self._own = {*_ADDRESS.findall(topology), *_WORD.findall(topology)}
        self._pseudonyms: dict[str, str] = {}
        self._distinctive: set[str] = set()
        self._learned_labels: set[str] = set()
        self._labels = cache(self._text)

    def learn(self, name: str, data: bytes) -> None:
        """Note the ids in an uncompressed file. Raises ValueError for a damaged profile."""
        if name.endswith(".pb.gz"):
            self._profile(data)
        elif _is_scrape(name):
            # Scrapes repeat the same labels with other values.
            labels = set(_METRIC_LABELS.findall(_decoded(data)))
            self._named("\n".join(labels - self._learned_labels))
            self._learned_labels |= labels
        else:
            self._named(_decoded(data))

    def replace(self, name: str, data: bytes) -> bytes:
        """Return an uncompressed file with pseudonyms. Raises ValueError for a damaged profile."""
        if name.endswith(".pb.gz"):
            return self._profile(data)
        if _is_scrape(name):
            return _encoded(_METRIC_LABELS.sub(lambda m: self._labels(m[0]), _decoded(data)))
        return _encoded(self._text(_decoded(data)))

    def _profile(self, data: bytes) -> bytes:
        profile = pprof.parse(data)
        strings = profile.string_table
        tasks = {number for number, text in enumerate(strings) if text in _TASK_LABELS}
        for key, value in {(x.key, x.str) for sample in profile.sample for x in sample.label}:
            if value < len(strings):
                rewrite = self._text if key in tasks else self._id
                strings[value] = _encoded(rewrite(_decoded(strings[value])))
        return bytes(profile.SerializeToString())

    def _text(self, text: str) -> str:
        text = _ADDRESS.sub(self._address, self._named(text))
        if self._distinctive.isdisjoint(_WORD.findall("\n".join(set(text.split())))):
            return text
        return _WORD.sub(lambda m: self._id(m[0]) if m[0] in self._distinctive else m[0], text)

    def _named(self, text: str) -> str:
        return _NAMED.sub(self._value, _KEY.sub(self._channel_key, text))

    def _value(self, match: re.Match[str]) -> str:
        if match["list"] is not None:
            return f"{match['name']}[{_ITEM.sub(lambda item: self._id(item[0]), match['list'])}"
        return match["name"] + (match["quote"] or "") + self._id(match["bare"] or match["quoted"])

    def _channel_key(self, match: re.Match[str]) -> str:
        channel = match[2]
        with suppress(ValueError):
            channel = base64.urlsafe_b64decode(channel + "==").decode()
        return match[1] + self._id(channel)

    def _id(self, text: str) -> str:
        parts = _JOINTS.split(text)
        parts[::2] = map(self._pseudonym, parts[::2])
        return "".join(parts)

    def _pseudonym(self, text: str) -> str:
        if text in ("", HIDDEN) or _PSEUDONYM.fullmatch(text):
            return text
        if text not in self._pseudonyms:
            # Digits, because log lines are grouped without their numbers.
            self._pseudonyms[text] = f"anon-{self._hash(text) % 10**12:012}"
            common = text in self._own or (text.isalpha() and vocabulary.is_known(text))
            if not common and len(text) >= (_SHORTEST_NUMBER if text.isdigit() else _SHORTEST_WORD):
                self._distinctive |= {text, f"{text}____cmd"}
        return self._pseudonyms[text]

    def _address(self, match: re.Match[str]) -> str:
        try:
            address = ipaddress.ip_address(match[0])
        except ValueError:
            return match[0]
        network = _UNROUTED[address.version]
        local = address.is_loopback or address.is_unspecified
        if local or match[0] in self._own or address in network:
            return match[0]
        return str(network[self._hash(str(address)) % network.num_addresses])

    def _hash(self, text: str) -> int:
        return int.from_bytes(hmac.digest(self._key, b"pseudonym " + _encoded(text), "sha256")[:8])


def _is_scrape(name: str) -> bool:
    return name.endswith((".prom", ".prom.gz"))


def _decoded(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")

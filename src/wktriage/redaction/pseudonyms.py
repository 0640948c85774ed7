"""Replaces user ids, channel ids, device ids and client IP addresses with pseudonyms.

An id is first recognized by its field name, as in ``uid=alice42``. The id is then also replaced in
other text, such as ``user_alice42``. This second step is skipped for ids that are common words or
short numbers.

A pseudonym is a keyed hash, so an id gets the same pseudonym in every file and export. The id
cannot be recovered without the key.
"""

from __future__ import annotations

import base64
import hmac
import io
import ipaddress
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from urllib.parse import quote

from wktriage.core import evidence_files
from wktriage.profiles import execution_trace, pprof
from wktriage.redaction import HIDDEN, vocabulary

NOTE_FILE = "pseudonyms.txt"
NOTE = (
    "Ids of users, channels and devices were replaced by pseudonyms (anon-...), and IP addresses "
    "other than the nodes' own by addresses in 240.0.0.0/4 and 2001:db8::/32."
)

_ID = (
    r"(?:uid|user_?id|channel_?(?:id|key)|device_?id|client_?msg_?no)s?|uid_sample"
    r"|subscribers(?=\W{1,6}\[)"
)
_ROLE = r"\b(?:user|member|sender|recipient|channel|session)"
_QUOTE = r"""\\{0,3}["']"""
_NAMED = re.compile(
    # "uid": "a", 'uid': 7, uid = a, uids=[a b], missing client for "a"; in a JSON string, \"a\".
    # The names' first letters come first: that spares trying each name at every character.
    rf"""(?=[cdkmrsuw"'])(?P<name>
        (?:{_ID}|["'](?:actor|operator|keyword))(?P<key_quote>{_QUOTE})?[ \t]*+(?::|=>?)[ \t]*+
            (?={_QUOTE}|\[|(?(key_quote)-?\d|(?!)))
      | "(?:user|sender|recipient|channel)":\ ?(?=")
      | (?P<party>"(?:from|to){_QUOTE}:\ ?)(?={_QUOTE})
      | (?:{_ID}|{_ROLE}|(?:client|session)\ for)\ (?={_QUOTE})
      | (?:{_ID})(?:[ \t]++=[ \t]*+|[:=]) | (?:{_ROLE}|\bkey)=
      | warm\ channel\ runtime\ | channel\ (?=\S{{1,200}}\ belongs)
      | (?P<loose>(?:{_ID})[ \t]*+[:=][ \t]++)(?![\w.]+=\S*[^\s=])
    )(?:
        (?P<quote>{_QUOTE})(?![,}}])(?P<quoted>(?:(?!(?P=quote))(?:\\.|[^"\\\n])|(?!))*+)
      | \[(?P<list>[^\]\n]*+)
      | (?P<bare>(?(key_quote)-?\d+|[^\s"\\&;)}}\]]*[^\s"'\\&;)}}\],:.]))
    )""",
    re.IGNORECASE | re.VERBOSE,
)
_TIME_OR_AMOUNT = re.compile(r"\d{4}-\d\d-\d\d(?:[T ][\d:.Z+-]+)?|[\d.]+(?:/s|ms|s)")
_ITEM = re.compile(r"""(?:[^\s"',\\]|\\u)+""")
_LABELS = re.compile(r"(?:^# labels: |goroutine \d+ [^\]\n]{0,200}labels:)\{.*", re.MULTILINE)
"""The labels of a stack in a goroutine dump, in both of Go's forms of text."""

_LABEL = re.compile(r'("((?:[^"\\]|\\.)*+)": ?")((?:[^"\\]|\\.)*+)"')
_KEY = re.compile(r"(channel/\d+/)(?!anon-)([A-Za-z0-9_-]+)")
"""A channel's key in logs and traces: its type, and its id in base64."""

_ID_SEPARATORS = re.compile(r"(^\d{1,3}:|^channel/\d+/|[@,]|____cmd$)")
"""The parts of an id that are kept: its type, the @ between two users, and the suffix of a command
channel."""

_WORD = re.compile(r'\\u[0-9a-f]{4}|\\.|": ?[\d.]+|\w+(?:[.+-]\w+)*')
"""A word that may be an id. Escapes and JSON numbers match so that they are skipped whole."""

_RUN = re.compile(r"[^\W_]+")
_PIECE = re.compile(r"anon-\d{12}|\d+(?:\.\d+)+|[A-Za-z0-9]+|[^\W_A-Za-z0-9]+|.")
"""The parts of a word between which an id can begin or end. Chinese text has no spaces."""

_JSON_NUMBER = re.compile(r'(?<!\\)(": ?)(\d{9,})(?=[,}\s])')
"""A JSON number that is too long to equal an id by coincidence."""

_PSEUDONYM = re.compile(r"anon-\d{12}")
_ADDRESS = re.compile(
    r"(?=[0-9a-fA-F]{1,4}+[.:])(?:(?<![\d.])(?:\d{1,3}\.){3}\d{1,3}(?!\.?\d|-[a-z])"
    r"|\b(?:(?:H:){7}H|H(?::H){0,6}::(?:H(?::H){0,6})?)(?!\w))".replace("H", "[0-9a-fA-F]{1,4}")
)
_UNROUTED = {4: ipaddress.ip_network("240.0.0.0/4"), 6: ipaddress.ip_network("2001:db8::/32")}
_METRIC_LABELS = re.compile(
    r"^(?!# (?:HELP|TYPE) |[A-Za-z_:][\w:]*+(?:\{.*\})? (?:[\d.e+ -]++|NaN|[+-]Inf)\r?$).+|\{.*\}",
    re.MULTILINE,
)
"""Where a scrape can have ids: in a line that is not a sample, and in the labels of a sample."""
_TASK_LABELS = (b"module", b"task")
"""The labels that WuKongIM gives its goroutines (pkg/goroutine). Any other may be an id."""

_SHORTEST_WORD, _SHORTEST_NUMBER = 3, 6
"""The minimum length at which an id is also replaced where no field name precedes it. Shorter
numbers may be ports or counts."""


class Pseudonyms:
    """Replaces the ids and client IP addresses in a bundle's files with pseudonyms.

    First call :meth:`learn` for every file to collect the ids. Then call :meth:`replace` for every
    file to rewrite its content.

    Addresses and names that occur in ``topology`` belong to the cluster and are not replaced.
    """

    def __init__(self, key: bytes, topology: str = "") -> None:
        self._key = key
        self._own = {*_ADDRESS.findall(topology), *_WORD.findall(topology)}
        self._pseudonyms: dict[str, str] = {}
        self._distinctive: set[str] = set()
        self._lengths: dict[str, set[int]] = {}
        """Maps the first piece of each distinctive id to the lengths of such ids, in pieces."""
        self._spellings: dict[str, str] = {}
        """Maps each spelling (plain, URL-encoded, JSON-escaped) of a multi-word id to the id."""
        self._spans: dict[str, set[tuple[int, int]]] = {}
        """Maps the first alphanumeric run of a spelling to (its offset, length of the spelling)."""
        self._learned_labels: set[str] = set()
        self._labels = cache(self.text)

    def learn(self, name: str, data: bytes) -> None:
        """Collect the user, channel and device ids in a file, so that they can be replaced later.

        ``data`` is the uncompressed content of the file. Raises ValueError if the file is a damaged
        pprof profile.
        """
        if name.endswith(".pb.gz"):
            self._profile(data)
        elif execution_trace.HEADER.match(data):
            self.replace(name, data)
        elif _is_scrape(name):
            # Scrapes repeat the same labels with other values.
            labels = set(_METRIC_LABELS.findall(_decoded(data)))
            self._named("\n".join(labels - self._learned_labels))
            self._learned_labels |= labels
        else:
            for block in _blocks(data):
                self._named(block)

    def replace(self, name: str, data: bytes) -> bytes:
        """Return a file's content with its ids and client IP addresses replaced by pseudonyms.

        Both the input and the result are uncompressed. Raises ValueError if the file is a damaged
        pprof profile.
        """
        if name.endswith(".pb.gz"):
            return self._profile(data)
        if execution_trace.HEADER.match(data):
            # Mask the labels, because a pseudonym of a different length would corrupt the trace.
            # The analysis does not use them.
            return execution_trace.masked(data, lambda _key, text: True)
        if _is_scrape(name):
            return _encoded(_METRIC_LABELS.sub(lambda m: self._labels(m[0]), _decoded(data)))
        return b"".join(_encoded(self.text(block)) for block in _blocks(data))

    def _profile(self, data: bytes) -> bytes:
        profile = pprof.parse(data)
        strings = profile.string_table
        tasks = {number for number, text in enumerate(strings) if text in _TASK_LABELS}
        for key, value in {(x.key, x.str) for sample in profile.sample for x in sample.label}:
            if value < len(strings):
                rewrite = self.text if key in tasks else self._id
                strings[value] = _encoded(rewrite(_decoded(strings[value])))
        return bytes(profile.SerializeToString())

    def text(self, text: str) -> str:
        """Replace the ids and client IP addresses in a text with pseudonyms."""
        text = _ADDRESS.sub(self._address, self._compounds(self._named(text)))
        words = set(_WORD.findall("\n".join(set(text.split())))) - self._own
        replacements = {word: new for word in words if (new := self._word(word)) != word}
        return self._numbers(
            _WORD.sub(lambda m: replacements.get(m[0], m[0]), text) if replacements else text
        )

    def _word(self, word: str) -> str:
        """Replace the known ids in a word such as ``user_ID`` or ``ID-2-m1``, the longest first."""
        pieces = _PIECE.findall(word)
        if word[0] in '\\"' or self._lengths.keys().isdisjoint(pieces):
            return word
        for at, piece in enumerate(pieces):
            for length in sorted(self._lengths.get(piece, ()), reverse=True):
                if (known := "".join(pieces[at : at + length])) in self._distinctive:
                    pieces[at : at + length] = [self._id(known), *[""] * (length - 1)]
                    break
        return "".join(pieces)

    def _numbers(self, text: str) -> str:
        return _JSON_NUMBER.sub(
            lambda m: f'{m[1]}"{self._id(m[2])}"' if m[2] in self._distinctive else m[0], text
        )

    def _compounds(self, text: str) -> str:
        """Replace the known ids that have characters such as +, / or : in them."""
        parts, done = [], 0
        for word in _RUN.finditer(text) if self._spans else ():
            # After an escape such as \n, the word starts one character later.
            first = word.start() + (text[word.start() - 1 : word.start()] == "\\")
            spans = self._spans.get(text[first : word.end()], ())
            for before, length in sorted(spans, reverse=True):
                start, end = first - before, first - before + length
                known = self._spellings.get(text[start:end]) if start >= done else None
                if known and not _RUN.fullmatch(text[end - 1 : end + 1].ljust(2)):
                    parts += [text[done:start], self._id(known)]
                    done = end
        return "".join([*parts, text[done:]])

    def _named(self, text: str) -> str:
        text = _LABELS.sub(lambda labels: _LABEL.sub(self._label, labels[0]), text)
        return _NAMED.sub(self._value, _KEY.sub(self._channel_key, text))

    def _label(self, match: re.Match[str]) -> str:
        return (
            match[0] if _encoded(match[2]) in _TASK_LABELS else f'{match[1]}{self._id(match[3])}"'
        )

    def _value(self, match: re.Match[str]) -> str:
        name, bare = match["name"], match["bare"]
        # Quote the pseudonym of a number, so that the JSON stays valid.
        mark = match["key_quote"] or ""
        if (items := match["list"]) is not None:
            mark = "" if re.search("[\"']", items) else mark
            return f"{name}[{_ITEM.sub(lambda item: mark + self._id(item[0]) + mark, items)}"
        # "from" and "to" also name nodes, addresses and the ends of a range.
        if (
            match["party"]
            and (text := match["quoted"])
            and (text in self._own or _ADDRESS.match(text) or _TIME_OR_AMOUNT.fullmatch(text))
        ):
            return match[0]
        if bare is None:
            return name + match["quote"] + self._id(match["quoted"])
        # Go error messages have the same form, for example "invalid uid: empty".
        if match["loose"] and len(bare) >= _SHORTEST_WORD and _is_common(bare):
            return match[0]
        return name + mark + self._id(bare) + mark

    def _channel_key(self, match: re.Match[str]) -> str:
        channel = match[2]
        with suppress(ValueError):
            channel = base64.urlsafe_b64decode(channel + "==").decode()
        return match[1] + self._id(channel)

    def _id(self, text: str) -> str:
        parts = _ID_SEPARATORS.split(text)
        parts[::2] = map(self._pseudonym, parts[::2])
        return "".join(parts)

    def _pseudonym(self, text: str) -> str:
        if text in ("", HIDDEN) or _PSEUDONYM.fullmatch(text):
            return text
        if text not in self._pseudonyms:
            # Use digits, because log grouping ignores numbers and so still merges equal messages.
            self._pseudonyms[text] = f"anon-{self._hash(text) % 10**12:012}"
            common = text in self._own or _is_common(text)
            if not common and len(text) >= (_SHORTEST_NUMBER if text.isdigit() else _SHORTEST_WORD):
                self._distinctive.add(text)
                if _WORD.fullmatch(text):
                    pieces = _PIECE.findall(text)
                    self._lengths.setdefault(pieces[0], set()).add(len(pieces))
                else:
                    self._learn_compound(text)
        return self._pseudonyms[text]

    def _learn_compound(self, text: str) -> None:
        in_url = quote(_encoded(text), safe="")
        for spelling in (text, in_url, text.replace("/", "\\/")):
            if first := _RUN.search(spelling):
                self._spellings[spelling] = text
                self._spans.setdefault(first[0], set()).add((first.start(), len(spelling)))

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


def _is_common(word: str) -> bool:
    return word.isalpha() and vocabulary.is_known(word)


def _is_scrape(name: str) -> bool:
    return name.endswith((".prom", ".prom.gz"))


def _blocks(data: bytes) -> Iterator[str]:
    return map(_decoded, evidence_files.line_blocks(io.BytesIO(data)))


def _decoded(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")

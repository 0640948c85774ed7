"""Redacts secrets in text, JSON documents, metric labels and configuration settings.

Each value in a document is searched separately, so that redacting one value cannot damage the
surrounding values.
"""

from __future__ import annotations

import base64
import hmac
import itertools
import json
import os
import re
from collections import Counter
from collections.abc import Iterable
from contextvars import ContextVar
from functools import lru_cache
from typing import Any

from wktriage.core.json_files import parse_object
from wktriage.core.text import HIDDEN
from wktriage.redaction import detection, vocabulary
from wktriage.redaction.detection import lowered
from wktriage.redaction.vocabulary import names_secret

MAX_VALUES = 50_000
"""The maximum number of values in a configuration file. YAML aliases could expand without limit."""

TEXT_CAP = 1 << 16
"""The maximum number of characters that are kept of a log line or of a value in a row."""

LONG_NUMBER = re.compile(r"\d{8,}")
"""A secret number of this length is hidden everywhere: a counter hardly ever has the same value."""

CACHE_BYTES = 16 << 20
"""Memory for texts that are known to be harmless. The 6 000 series of a node take 1.5 MB."""

INPUT_SECRETS: ContextVar[frozenset[str]] = ContextVar("input_secrets", default=frozenset())
"""The secrets of the current input. Every new redactor loads them, so no caller can forget them."""

NUMERALS = b"0123456789.e+-\n"
ENVIRONMENTS = frozenset({"node_env", "environment", "env"})
_DOCUMENTED = frozenset(name.replace(".", "_") for name in vocabulary.WORDS["settings"])
_ASSIGNED = re.compile(r"(-{0,2}([A-Za-z_][\w.-]*)=)(?!=+\Z)(.+)", re.S)
_LABEL = re.compile(r'([A-Za-z_]\w*)="((?:[^"\\]|\\.)*+)"')
SERIES = re.compile(rf"[A-Za-z_:][\w:]*\{{(?:{_LABEL.pattern},?|(?!))*+\}} ")


@lru_cache(maxsize=1024)
def _encodings(secret: str) -> dict[str, str]:
    """Return the encodings of a secret (plain, hex, base64, ...) by their first characters."""
    data = secret.encode("utf-8", "replace")
    forms = [data.hex(), *(sign.join(map(str, data)) for sign in (" ", ",", ", "))]
    for before in range(3):
        # Neighbouring bytes change the first and last characters of base64.
        coded = base64.b64encode(b"\0" * before + data).decode()
        whole = coded[(0, 2, 3)[before] : (before + len(data)) * 8 // 6]
        forms += [whole, whole.replace("+", "-").replace("/", "_")]
    heads = {form[:24]: form for form in map(lowered, forms) if len(form) >= 8}
    plain = lowered(secret)
    odd = (n for n in range(8, len(plain)) if vocabulary.looks_generated(plain[:n], 8))
    return {**heads, plain[: next(odd, len(plain))]: plain}


class Redactor:
    """Replaces the secrets in evidence with a placeholder.

    A redactor remembers the secrets that it finds in configuration files, and also removes them
    from the files that it processes later.
    """

    def __init__(
        self, secrets: Iterable[str] = (), key: bytes = b"", *, prose: bool = True
    ) -> None:
        """Create a redactor.

        Args:
            secrets: Values that are already known to be secret.
            key: The HMAC key for hashing redacted settings. An empty key turns hashing off.
            prose: Whether to also redact unrecognized words in sentences that mention a secret.
        """
        self._prose, self._cached_bytes = prose, 0
        self.counts: Counter[str] = Counter()
        self.known: set[str] = set()
        self.written: dict[str, str] = {}
        self._key, self._nodes = key, 0
        self._passwords: set[str] = set()
        self._heads: list[bytes] = []
        # A cache of lines, series and values without secrets. Learning a new secret clears it.
        self.harmless: set[bytes | tuple[str, str]] = set()
        self._add_secrets(word for word in map(str.strip, secrets) if len(word) >= 4)
        self._add_secrets(INPUT_SECRETS.get())

    def learn_environment(self) -> None:
        """Register the secrets in the ``WK_*`` environment variables for redaction."""
        for name, value in os.environ.items():
            if name.startswith("WK_") and vocabulary.is_secret_setting(name, value):
                self.learn(value, named=True)
                if len(value) >= 4 and not vocabulary.is_known(value):
                    self._add_secrets([value.strip()])

    def learn(self, value: str, *, named: bool) -> None:
        """Register a configuration value as a secret, so that it is redacted in all files.

        Pass ``named=True`` if the name of the setting indicates a secret. Otherwise, only the long,
        random-looking parts of the value are registered.

        Simple words are never registered. For example, redacting the password "wukongim" everywhere
        would destroy the metric names and make the password easy to guess.
        """
        for word in map(str.strip, value.splitlines() if named else re.split("[\n/?&=]", value)):
            odd = len(word) >= 6 and not word.isalpha() and not vocabulary.is_plain("", word)
            odd |= LONG_NUMBER.fullmatch(word) is not None
            if (named and odd) or (
                len(word) >= 16 and (named or vocabulary.looks_generated(word, 16))
            ):
                self._add_secrets([word])

    def _add_secrets(self, secrets: Iterable[str]) -> None:
        for secret in {secret for secret in secrets if HIDDEN not in secret} - self.known:
            self.known.add(secret)
            self.harmless.clear()
            self.written |= _encodings(secret)
            self._heads += [head.encode("utf-8", "replace") for head in _encodings(secret)]

    def text(self, text: str, name: str = "") -> str:
        """Replace each secret in a text with "REDACTED".

        ``name`` is the name of the field that contains the text, if any. Text that is longer than
        ``TEXT_CAP`` characters is truncated.
        """
        if len(text) > TEXT_CAP:
            self.counts["left-out"] += 1
            text = f"{text[:TEXT_CAP]} ...[cut]{text[len(text.rstrip()) :]}"
        if (name, text) in self.harmless:
            return text
        suspect = self.suspects(text.encode("utf-8", "replace"))
        spans = (
            sorted(detection.find(text, self.written, name, prose=self._prose)) if suspect else []
        )
        if not spans:
            self.remember([(name, text)])
        pieces, done = [], 0
        for start, end, rule in spans:
            if end > max(start, done) and not text.startswith(HIDDEN, start):
                if start >= done:
                    pieces += [text[done:start], HIDDEN]
                    self.counts[rule] += 1
                done = end
        return "".join([*pieces, text[done:]])

    def suspects(self, data: bytes) -> bool:
        """Quickly determine whether the data might contain a secret and needs a full search."""
        return self.suspects_known(data) or detection.suspicious(data)

    def suspects_known(self, data: bytes) -> bool:
        """Return whether the data contains the beginning of a known secret.

        Encoded forms of the secret, such as hex and base64, are also detected.
        """
        return bool(self._heads) and any(map(data.lower().__contains__, self._heads))

    def suspects_numbers(self, data: bytes) -> bool:
        """Return whether the data contains a known secret that could look like a metric value.

        For speed, redaction normally ignores the number at the end of a line. If this method
        returns True, those numbers must also be searched.
        """
        heads = (head for head in self._heads if not head.rpartition(b" ")[2].strip(NUMERALS))
        return any(map(data.lower().__contains__, heads))

    def remember(self, harmless: Iterable[bytes | tuple[str, str]]) -> None:
        """Cache texts that contain no secret, so that they are not searched again."""
        if self._cached_bytes > CACHE_BYTES:
            self.harmless.clear()
            self._cached_bytes = 0
        for text in harmless:
            self.harmless.add(text)
            self._cached_bytes += 100 + len(text if isinstance(text, bytes) else text[1])

    def line(self, line: str) -> str:
        """Redact a line of evidence: JSON, a Prometheus series or text."""
        for start in {line.find("{"), line.rfind("\t{") + 1} - {-1}:
            document = parse_object(line[start:])
            if document is not None:
                redacted = self.document(document)
                if redacted != document:
                    gap = " " if '": ' in line else ""
                    dumped = json.dumps(
                        redacted, ensure_ascii=line.isascii(), separators=(f",{gap}", f":{gap}")
                    )
                    return self.text(line[:start]) + dumped + line[len(line.rstrip()) :]
                return self.text(line[:start]) + line[start:]
        if SERIES.match(line):
            labels = self.document({m[1]: m[2] for m in _LABEL.finditer(line)})
            return _LABEL.sub(lambda m: f'{m[1]}="{labels.get(m[1], HIDDEN)}"', line)
        # Truncated JSON fields are searched separately from the message before them.
        message, tab, fields = line.partition("\t{")
        return self.text(message) + tab + self.text(fields)

    def document(self, value: Any, name: str = "", *, below: bool = False) -> Any:
        """Return a copy of a parsed JSON value with its secrets redacted.

        Environment variables in the value are redacted with the stricter rules of :meth:`settings`.

        Args:
            value: The JSON value.
            name: The key under which the value is stored, if any.
            below: Whether the value is nested inside a sensitive key, such as "secrets".
        """
        if isinstance(value, dict):
            below = below or names_secret(name)
            # In {"reason": "token mismatch", "got": "..."}, the value of "got" is a token.
            texts = (text for text in value.values() if isinstance(text, str))
            about_secret = any(names_secret(word) for text in texts for word in text[:200].split())
            secret = vocabulary.WORDS["compared"] if about_secret else ()
            return {
                self.text(key): self.settings(inner, (key,))
                if key in ENVIRONMENTS
                else self.document(inner, "secret" if key in secret else key, below=below)
                for key, inner in value.items()
            }
        if isinstance(value, list):
            named = zip(value, self._item_names(value, name), strict=True)
            return [self.document(item, key, below=below) for item, key in named]
        if not isinstance(value, str | int):
            return value
        text = str(value)
        if vocabulary.is_secret(name, text) or (below and not vocabulary.is_plain(name, text)):
            self.counts["named-value"] += 1
            return HIDDEN
        return self.text(value, name) if isinstance(value, str) else value

    def settings(self, value: Any, path: tuple[str, ...] = ()) -> Any:
        """Return a copy of a parsed configuration with all possible secrets redacted.

        A value is kept only if it is known to be harmless. Other values become "REDACTED", followed
        by a short hash if the redactor has a key. To redact only part of a configuration, pass the
        keys that lead to that part as ``path``.

        Raises ValueError if the configuration has more than ``MAX_VALUES`` values.
        """
        self._nodes = 0
        return self._setting(value, path)

    def setting_name(self, key: Any, path: tuple[str, ...]) -> Any:
        """Redact a key in the configuration section ``path``, such as a token in ``[tokens]``."""
        text = str(key)
        if any(map(names_secret, path)) and vocabulary.looks_generated(text, 16):
            self.learn(text, named=True)
        redacted = self.text(text)
        return key if redacted == text else redacted

    def _setting(self, value: Any, path: tuple[str, ...]) -> Any:
        self._nodes += 1
        if self._nodes > MAX_VALUES:
            raise ValueError("more values than any real configuration has")
        if isinstance(value, dict):
            return {
                self.setting_name(key, path): self._setting(inner, (*path, str(key)))
                for key, inner in value.items()
            }
        if isinstance(value, list):
            named = zip(value, self._item_names(value, *path[-1:]), strict=True)
            # NAME=value has a name of its own.
            return [
                self._setting(item, path if _is_assignment(item) else (*path, key))
                for item, key in named
            ]
        text, name = str(value), path[-1] if path else ""
        secret = any(map(names_secret, path)) and not vocabulary.is_about(name)
        # A section such as [secrets] also has paths and small numbers that are not secret.
        owner = "_".join(path[-2:]) if LONG_NUMBER.fullmatch(text) else name
        if not any(vocabulary.is_secret_setting(each, text) for each in (name, owner)):
            if not isinstance(value, str | int | bytes) or vocabulary.is_plain(name, text):
                return value
            if assigned := _ASSIGNED.fullmatch(text):
                return assigned[1] + str(self._setting(assigned[3], (assigned[2],)))
        tokens = [text[start:end] for start, end in detection.webhook_tokens(text, " ".join(path))]
        self._add_secrets(token for token in tokens if not token.isalpha())
        if secret or tokens:
            self._passwords.add(text)
        # The password may be the same as the user name.
        plain = _documented(path) or (text.isalpha() and vocabulary.is_public(name))
        harmless = (plain and "://" not in text) or vocabulary.is_harmless(text)
        shown = harmless and text not in self._passwords
        if shown and not any(detection.find(text, self.written, name)):
            return value
        for start, end, _ in detection.find(text, {}):
            self.learn(text[start:end].rpartition(":")[2], named=True)
        self.learn(text, named=secret)
        self.counts["setting"] += 1
        digest = hmac.digest(self._key, text.encode("utf-8", "replace"), "sha256").hex()[:8]
        return f"{HIDDEN}-{digest}" if self._key else HIDDEN

    def _item_names(self, items: list[Any], name: str = "") -> list[str]:
        """Return a name for each item: in a command, an option can make the next item a secret."""
        text = " ".join(item for item in items if isinstance(item, str))
        spans = detection.find(text, {}) if self.suspects(text.encode("utf-8", "replace")) else ()
        secrets = [text[start:end] for start, end, _ in spans if end > start]
        return ["secret" if any(part in str(item) for part in secrets) else name for item in items]


def _is_assignment(item: object) -> bool:
    return isinstance(item, str) and _ASSIGNED.match(item) is not None


def _documented(path: tuple[str, ...]) -> bool:
    """Return whether a setting, or its section, is documented as not secret."""
    path = path[-6:]
    places = itertools.combinations(range(len(path) + 1), 2)
    names = ("_".join(path[start:end]).lower().replace(".", "_") for start, end in places)
    return any(name.removeprefix("wk_") in _DOCUMENTED for name in names)

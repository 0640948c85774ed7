"""Heuristics that decide whether a field name indicates a secret and whether a word is harmless."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache
from pathlib import Path

from wktriage.core.yaml_files import read_mapping

WORDS = read_mapping(Path(__file__).with_name("words.yml"))


def any_of(words: Iterable[str]) -> str:
    """Return a regular expression that matches any of the words, longest first."""
    return "|".join(map(re.escape, sorted(words, key=len, reverse=True)))


def one_of(name: str, flags: int = 0) -> re.Pattern[str]:
    """Compile a regular expression that matches any pattern in the named list of ``words.yml``."""
    return re.compile("|".join(WORDS[name]), flags)


_SECRET, _INNOCENT, _STEMS = (
    re.compile(any_of(WORDS[name])) for name in ("secret", "innocent", "stems")
)
_SHORT = re.compile(rf"(?:.*(?:pass|pwd?)|{any_of(WORDS['short'])})\d*\Z", re.S)
_HARMLESS = frozenset(Path(__file__).with_name("harmless.txt").read_text(encoding="utf-8").split())
# The time in a run's id looks random, but is not.
_TIME = re.compile(r"\d{8}T\d{6}Z")
_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[^\W\d_A-Z]+|\d+")
_ENDING = re.compile(r"[a-z]{3,}(?:ed|ing|ions?|ly|ous|[ai]ble|ness|ments?)|[\u3400-\u9fff]+")
_AFFIX = re.compile(r"\A(?:re|pre|un|sub|non|mis|auto|multi|over)(?=\w{5})|s\Z")
SHORT_NAMES = frozenset({"key", "keys", "code", "token", "tokens", "pass"})
"""For these names, the word before decides: an API key is secret, a sort key is not."""

_PLAIN = re.compile("|".join([*WORDS["plain"], *WORDS["blank"]]), re.I)
_BLANK, _PUBLIC = one_of("blank", re.I), one_of("public", re.I)
_PLACE, _ORDINARY = one_of("places"), one_of("ordinary")
_CODE, _ID = one_of("codes", re.I), one_of("ids", re.I)
_GENERATED = re.compile(r"(?=\D*\d)(?=[\W\d_]*[^\W\d_])[^/:]{6,}")
_HOST = re.compile(r"\A\w+://[\w.:\[\]-]+")
PROSE_WORD = re.compile(r"""[^\s"'`<>(){}\[\],;|“”]++""")
"""A word of a sentence, including characters that addresses and passwords may have."""


@lru_cache(maxsize=8192)
def _words(name: str) -> tuple[str, ...]:
    return tuple(word.lower() for word in _WORD.findall(name[-120:]))


@lru_cache(maxsize=8192)
def names_secret(name: str) -> bool:
    """Return whether a field name, such as API_TOKEN_V2 or dbPassword, indicates a secret."""
    words = _words(name)
    if not words or is_about(name) or (words[-1] in SHORT_NAMES and has_word(name, "data")):
        return False
    plain = [word for word in words if not (word.isdigit() or _INNOCENT.match(word))]
    if _SECRET.search("_".join(plain)) or any(map(_SHORT.match, plain)):
        return True
    pairs = zip(["", *plain], plain, strict=False)
    opens = any(word[-3:] == "key" and (word[:-3] or last) in WORDS["keys"] for last, word in pairs)
    return opens or (words[-1] == "code" and _CODE.search(name) is not None)


def is_about(name: str) -> bool:
    """Return whether a field name describes a property of a secret instead of the secret itself.

    For example, the result is True for "token_mode" and False for "token".
    """
    words = _words(name)
    # The id of a key counts as secret: AWS_ACCESS_KEY_ID.
    last = words[-1] if words else ""
    return not {last, last[-2:]}.isdisjoint(WORDS["about"]) and words[-2:] != ("key", "id")


def has_word(name: str, kind: str) -> bool:
    """Return whether a field name contains any word from a word list.

    ``kind`` is the key of the list in ``words.yml``.
    """
    return not set(_words(name)).isdisjoint(WORDS[kind])


def weak(name: str) -> int:
    """Return the minimum length of a secret in a field whose name is ambiguous.

    A field with a name such as "key" holds a secret only sometimes, so values below this length are
    considered harmless. Returns 0 if the field name is not ambiguous.
    """
    last = _words(name)[-1:]
    if not last or has_word(name, "data"):
        return 0
    return 6 if last[0] in WORDS["weak"] else 16 if last[0].endswith(("key", "code")) else 0


def is_plain(name: str, value: str) -> bool:
    """Return whether a field's value is obviously harmless, such as a boolean or a small number.

    Numbers are harmless, with two exceptions. The first is a number with more than 20 digits. The
    second is a number with at least 4 digits in a field such as "pin" or "password".
    """
    bare = value.strip()
    if is_code(name, bare) or (bare.isdigit() and len(bare) > 20):
        return False
    identity = name[-2:].lower() == "id" and re.fullmatch("[0-9a-f-]{12,64}", bare)
    return bool(identity or _PUBLIC.search(name) or _PLAIN.fullmatch(bare))


def is_secret_setting(name: str, value: str) -> bool:
    """Return whether a setting must be redacted because its name indicates a secret.

    The result is True even if the value looks harmless, such as a number or a path. Empty values
    are not secret.
    """
    # The shell keeps its working directory in PWD.
    other = has_word(name, "amounts") or _PUBLIC.search(name) or name in ("PWD", "OLDPWD")
    return names_secret(name) and not other and not _BLANK.fullmatch(value.strip())


def is_code(name: str, value: str) -> bool:
    """Return whether a value is a numeric secret, such as a PIN or password."""
    return value.isdigit() and len(value) >= 4 and _CODE.search(name) is not None


def looks_generated(value: str, length: int = 6) -> bool:
    """Return whether a value looks like a generated password or token.

    Such a value mixes letters and digits, and has at least ``length`` characters. Recognized
    formats, such as paths and timestamps, are excluded.
    """
    generated = len(value) >= length and _GENERATED.fullmatch(value) and not is_plain("", value)
    return bool(generated) and (length == 6 or not _ORDINARY.fullmatch(value))


def stands_out(name: str, word: str) -> bool:
    """Return whether a word looks like a secret, given the keyword that precedes it.

    For example, in the text "token x7Kq92mZ", ``name`` is "token" and ``word`` is "x7Kq92mZ".
    """
    odd = looks_generated(word, weak(name) or 6) and not is_harmless(word)
    return odd or is_code(name, word)


def is_secret(name: str, value: str) -> bool:
    """Return whether a field holds a secret, based on both its name and its value.

    For example, ``token=x7Kq92mZ`` holds a secret, but ``token=expired`` only describes a status.
    """
    if not names_secret(name):
        return looks_generated(value, weak(name) or len(value) + 1)
    # "pass" may also mean a pass over data.
    is_status = is_known(value) if name.lower() == "pass" else value.lower() in WORDS["status"]
    return not (is_status or is_plain(name, value) or _STEMS.match(value))


@lru_cache(maxsize=65536)
def is_random(word: str) -> bool:
    """Return whether a word of 14 or more characters looks like random letters and digits.

    The word must contain lowercase letters, uppercase letters and digits.
    """
    word = _TIME.sub("", word)
    if len(word) < 14 or word.islower() or word.isupper():
        return False
    capitals, digits = sum(map(str.isupper, word)), sum(map(str.isdigit, word))
    runs = _WORD.findall(word)
    known = sum(len(run) for run in runs if len(run) > 3 and _is_listed(run.lower()))
    mixed = min(capitals - 1, digits) > len(word) // 48
    return mixed and sum(map(len, runs)) < 3.2 * len(runs) and 4 * known < len(word)


def is_public(name: str) -> bool:
    """Return whether a field name indicates a public value, such as a checksum or a public key.

    Such values do not need redaction, even though they look random.
    """
    who = set(_words(name)[-1:]).intersection(WORDS["who"])
    return bool(who or has_word(name, "data") or _PUBLIC.search(name))


def is_harmless(text: str) -> bool:
    """Return whether a text consists only of known words, file paths, host names and addresses."""
    return all(
        is_known(_HOST.sub("", word)) or (_PLACE.fullmatch(word) and not looks_generated(word, 16))
        for word in PROSE_WORD.findall(text)
    )


@lru_cache(maxsize=65536)
def is_known(word: str) -> bool:
    """Return whether every part of a string is a recognized word, a number or a short id.

    The string is split at punctuation, so "send_timeout" has the parts "send" and "timeout".
    """
    return bool(is_plain("", word) or _STEMS.match(word.lower())) or all(
        is_plain("", part)
        or _ID.fullmatch(part)
        or _is_listed(part.lower())
        or (part.isalpha() and all(map(_is_ordinary, _WORD.findall(part))))
        for part in re.findall(r"[^\W_]+", word)
    )


def _is_listed(word: str) -> bool:
    return word in _HARMLESS or _AFFIX.sub("", word) in _HARMLESS


def _is_ordinary(word: str) -> bool:
    """Return whether a word is known, an abbreviation, or not a noun."""
    small = word.lower()
    short = len(word) <= 2 or (word.isupper() and len(word) < 6)
    return short or bool(_ENDING.fullmatch(small)) or _is_listed(small) or names_secret(small)

"""Classifies names and words: which names have secret values, which words are harmless."""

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
    """Combine the regular expressions of a list in ``words.yml``."""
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
    """Return whether a name has a secret value: API_TOKEN_V2, dbPassword, 密码."""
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
    """Return whether a name, such as token_mode, refers to a property of a secret."""
    words = _words(name)
    # The id of a key counts as secret: AWS_ACCESS_KEY_ID.
    last = words[-1] if words else ""
    return not {last, last[-2:]}.isdisjoint(WORDS["about"]) and words[-2:] != ("key", "id")


def has_word(name: str, kind: str) -> bool:
    """Return whether a name contains a word of a list in ``words.yml``."""
    return not set(_words(name)).isdisjoint(WORDS[kind])


def weak(name: str) -> int:
    """Return the minimum length of a secret value for an ambiguous name such as "key".

    The result is 0 for all other names.
    """
    last = _words(name)[-1:]
    if not last or has_word(name, "data"):
        return 0
    return 6 if last[0] in WORDS["weak"] else 16 if last[0].endswith(("key", "code")) else 0


def is_plain(name: str, value: str) -> bool:
    """Return whether the format of a value shows that it is not secret, whatever its name.

    Numbers are not secret, unless they are very long, or have four or more digits and a name such
    as PIN or password.
    """
    bare = value.strip()
    if is_code(name, bare) or (bare.isdigit() and len(bare) > 20):
        return False
    identity = name[-2:].lower() == "id" and re.fullmatch("[0-9a-f-]{12,64}", bare)
    return bool(identity or _PUBLIC.search(name) or _PLAIN.fullmatch(bare))


def is_secret_setting(name: str, value: str) -> bool:
    """Return whether a setting is secret by its name alone, even if it is a number or a path."""
    # The shell keeps its working directory in PWD.
    other = has_word(name, "amounts") or _PUBLIC.search(name) or name in ("PWD", "OLDPWD")
    return names_secret(name) and not other and not _BLANK.fullmatch(value.strip())


def is_code(name: str, value: str) -> bool:
    """Return whether a value is a numeric secret, such as a PIN or password."""
    return value.isdigit() and len(value) >= 4 and _CODE.search(name) is not None


def looks_generated(value: str, length: int = 6) -> bool:
    """Return whether a word looks made up: letters and digits, but not a path, time or call."""
    generated = len(value) >= length and _GENERATED.fullmatch(value) and not is_plain("", value)
    return bool(generated) and (length == 6 or not _ORDINARY.fullmatch(value))


def stands_out(name: str, word: str) -> bool:
    """Return whether the word after a name like "token" looks secret, even without a ``=``."""
    odd = looks_generated(word, weak(name) or 6) and not is_harmless(word)
    return odd or is_code(name, word)


def is_secret(name: str, value: str) -> bool:
    """Return whether a value is secret because of its name; a description ("expired") is not."""
    if not names_secret(name):
        return looks_generated(value, weak(name) or len(value) + 1)
    # "pass" may also mean a pass over data.
    is_status = is_known(value) if name.lower() == "pass" else value.lower() in WORDS["status"]
    return not (is_status or is_plain(name, value) or _STEMS.match(value))


@lru_cache(maxsize=65536)
def is_random(word: str) -> bool:
    """Return whether a word is long and random: a mix of lower case, upper case and digits."""
    word = _TIME.sub("", word)
    if len(word) < 14 or word.islower() or word.isupper():
        return False
    capitals, digits = sum(map(str.isupper, word)), sum(map(str.isdigit, word))
    runs = _WORD.findall(word)
    known = sum(len(run) for run in runs if len(run) > 3 and _is_listed(run.lower()))
    mixed = min(capitals - 1, digits) > len(word) // 48
    return mixed and sum(map(len, runs)) < 3.2 * len(runs) and 4 * known < len(word)


def is_public(name: str) -> bool:
    """Return whether a random value with this name is public: a checksum, a public key, an id."""
    who = set(_words(name)[-1:]).intersection(WORDS["who"])
    return bool(who or has_word(name, "data") or _PUBLIC.search(name))


def is_harmless(text: str) -> bool:
    """Return whether a text has only known words, files, hosts and addresses."""
    return all(
        is_known(_HOST.sub("", word)) or (_PLACE.fullmatch(word) and not looks_generated(word, 16))
        for word in PROSE_WORD.findall(text)
    )


@lru_cache(maxsize=65536)
def is_known(word: str) -> bool:
    """Return whether a word consists of known words, numbers and short ids."""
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

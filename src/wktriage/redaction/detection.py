"""Finds secrets in text.

The search detects previously learned secrets, common token formats, and the values of fields such
as "password". If a sentence mentions a secret, all unrecognized words in the sentence are also
treated as secrets.

The regular expressions use possessive or bounded repetitions, so that matching takes linear time.
"""

from __future__ import annotations

import html
import itertools
import re
import string
import unicodedata
from collections.abc import Iterator, Mapping
from functools import lru_cache
from urllib.parse import unquote

from wktriage.redaction import vocabulary
from wktriage.redaction.vocabulary import PROSE_WORD, WORDS, any_of, names_secret, one_of

Span = tuple[int, int]

_NAME = re.compile(r"(?<![^\W是为])(?<!--- )(?:[^\W是为]|[.-])++")
_LEAD = re.compile(r"([\w-]{1,30})[ -]\Z")
_SIGN, _BARE, _NEXT = one_of("sign", re.I), one_of("bare"), one_of("next")
_BLANK = re.compile(r"[\"',]{0,3} (?=[^\s-])")
_QUOTED = re.compile(r"""\[?(?P<quote>["'`])(?P<value>.*?)(?:(?<!\\)(?P=quote)|\Z)""", re.S)
_MORE_WORDS = re.compile(r": | [^\W\d]+\b(?!=)|[,;] ?[^\W\d]+\b(?![=:])")
_OTHER = one_of("others", re.S)
# A log message may start with a commit hash or the name of a component.
_BEGINNING = re.compile(r"[0-9a-f]{7,12}|[a-z][a-z0-9]*(?:/[a-z0-9]+)+:|[a-z]+:")
_LONG = re.compile(r"[\w!#$%&*+/?^~-]{14,}={0,2}", re.A)
# Start of a checksum, of a certificate in base64, and of a file's path.
_SHARED = re.compile(r"sha\d+-|LS0tLS1CRUdJTiBDRVJU|/(?:tmp|var|run)/")
_OWNER = re.compile(r"""([\w.-]{1,60})["']?[ \t]{0,4}[=:]?[ \t]{0,4}["']?\Z""")

_FRAME = re.compile(rf"""(?:(?<![^\s"`])|(?<=\\[nt]))(?:{one_of("frames").pattern})""")
# Go puts the reason of an error behind its URL or file: Post "http://n1/user/token": EOF
_FAILED_PATH = re.compile(r"""(?:://|(?<![^\s"])/)[^\s"?=]*"?: \Z""")
_WEBHOOK = re.compile("hook|callback|notif", re.I)
_URL_PATH = re.compile(r"""://[^\s"'<>/]{1,300}+(/[^\s"'<>?#\\]*+)""")
_SEGMENT = re.compile(r"[\w~-]{8,}")

_TOKENS = any_of(WORDS["tokens"])
_TOKEN = re.compile(rf"\b(?:{_TOKENS})[A-Za-z0-9]{{16}}")
_FORMS = [re.compile(form.replace("TOKENS", _TOKENS), re.S) for form in WORDS["forms"]]
_ESCAPED = one_of("escapes", re.I)
_NESTED = 3
_TO_LOWERCASE = str.maketrans(string.ascii_uppercase, string.ascii_lowercase)

# Turns all bytes between words into spaces, which is much faster than a search for words.
_SPACED = re.sub(rb"[^\w\x80-\xff!#$%&*+?^~.-]", b" ", bytes(range(256)))
# Most distinct words in evidence are numbers and memory addresses, which can be skipped.
_NUMBER = re.compile(rb"[\d.e+-]++Z?|\+?0x[0-9a-f]++\??")
_HEADS = "|".join(re.split(r"[\d/]", lead)[0] for lead in WORDS["tokens"])
_HINT = re.compile("|".join([*WORDS["hints"], f"(?<![a-z])(?:{_HEADS})"]), re.I)
_MARK = re.compile("|".join(WORDS["marks"]).encode())


@lru_cache(maxsize=65536)
def _hints(word: bytes) -> bool:
    if len(word) < 3 or _NUMBER.fullmatch(word):
        return False
    text = word.decode("utf-8", "replace")
    mentions_secret = (
        names_secret(text) or vocabulary.has_word(text, "talk") or vocabulary.is_random(text)
    )
    return mentions_secret or _HINT.search(text) is not None


def suspicious(data: bytes) -> bool:
    """Return whether the data might contain a secret and needs a full search.

    This check is fast, because the result for each word is cached and most words repeat.
    """
    return bool(_MARK.search(data)) or any(map(_hints, set(data.translate(_SPACED).split())))


def _random(text: str, name: str) -> Iterator[Span]:
    """Yield random-looking words, except public keys and ids; ``name`` is the text's field."""
    for match in _LONG.finditer(text):
        if any(map(vocabulary.is_random, re.findall(r"[^/=]{14,}", match[0]))):
            owner = _OWNER.search(text, max(0, match.start() - 64), match.start())
            if not (_SHARED.match(match[0]) or vocabulary.is_public(owner[1] if owner else name)):
                yield match.span()


def webhook_tokens(text: str, name: str) -> Iterator[Span]:
    """Yield the (start, end) positions of possible secret tokens in the paths of webhook URLs.

    ``name`` is the name of the field that contains the text. URLs are searched only if the name or
    the text contains a word such as "hook" or "callback".
    """
    for url in _URL_PATH.finditer(text) if _WEBHOOK.search(f"{name} {text}") else ():
        for segment in _SEGMENT.finditer(text, *url.span(1)):
            if re.search(r"\d{4}", segment[0]) or not vocabulary.is_known(segment[0]):
                yield segment.span()


def _named(text: str, *, prose: bool) -> Iterator[Span]:
    """Yield values of names such as "password", and unknown words in sentences about secrets."""
    position, mentions_secret = 0, False
    while match := _NAME.search(text, position):
        position = match.end()
        name = match[0].strip("-.")
        if name.lower() in vocabulary.SHORT_NAMES:
            lead = _LEAD.search(text, max(0, match.start() - 32), match.start())
            name = f"{lead[1]}_{name}" if lead else name
        # Redis has a command AUTH.
        strong = names_secret(name) or name == "AUTH"
        mentions_secret |= vocabulary.has_word(name, "talk")
        if not strong and not vocabulary.weak(name):
            continue
        # The next word is the value of an option.
        option = match[0][0] == "-" and _BLANK.match(text, position)
        sign = _SIGN.match(text, position) or option
        if not sign:
            in_prose = text[match.start() - 1 : match.start()] not in ("/", ".", "=")
            mentions_secret |= strong and in_prose and name.lower() not in WORDS["rare"]
            after = _NEXT.match(text, position)
            if after and vocabulary.stands_out(name, after[1]):
                yield after.span(1)
            continue
        if not (value := _QUOTED.match(text, sign.end()) or _BARE.match(text, sign.end())):
            continue
        hidden = value["value"].rstrip(",;: \t\r\n")
        begins, ends = value.start("value"), value.start("value") + len(hidden)
        bare = value.re is _BARE and text[sign.end() - 1] == " "
        reason = bare and _FAILED_PATH.search(text, max(0, begins - 300), begins)
        if reason and vocabulary.is_known(hidden):
            continue
        if bare and _MORE_WORDS.match(text, ends):
            # A sentence: "password: must be set".
            mentions_secret |= strong
            if vocabulary.is_known(hidden):
                continue
        if vocabulary.is_secret(name, hidden):
            yield begins, ends
            mentions_secret, position = mentions_secret or strong, ends
    if mentions_secret and prose:
        yield from _unknown_words(text)


def _unknown_words(text: str) -> Iterator[Span]:
    """Yield the positions of a sentence's unknown words, which may be secrets.

    Names of users, hosts and places are left out.
    """
    words, before = list(PROSE_WORD.finditer(text)), ""
    # A single word is a name, not a sentence.
    for match in words if len(words) > 1 else ():
        word, last = match[0].rstrip(".:!?"), before.rstrip(":")
        if not before and _BEGINNING.fullmatch(match[0]):
            passed = True
        elif word.isalpha():
            # The word list has few words of other languages.
            passed = not (word.isascii() or before != last or names_secret(last))
        else:
            named = word[-1:] == "=" and text[match.end() : match.end() + 1] in ('"', "'")
            passed = bool(named or _OTHER.fullmatch(word))
        passed |= last in WORDS["who"]
        passed |= last in WORDS["where"] and not (":" in word or vocabulary.looks_generated(word))
        if not (passed or vocabulary.is_harmless(word)):
            yield match.start(), match.start() + len(word)
        before = match[0].lower()


def lowered(text: str) -> str:
    """Convert only the ASCII letters in a text to lowercase.

    Unlike ``str.lower``, this function never changes the length of the text.
    """
    return text.translate(_TO_LOWERCASE)


def _known(text: str, known: Mapping[str, str]) -> Iterator[Span]:
    """Yield the positions of known secrets, including truncated ones."""
    lowercase = lowered(text)
    for head, secret in known.items():
        start = lowercase.find(head)
        while start >= 0:
            pairs = zip(lowercase[start : start + len(secret)], secret, strict=False)
            end = start + len([*itertools.takewhile(lambda pair: pair[0] == pair[1], pairs)])
            # Digits inside a longer number are a measurement.
            neighbours = lowercase[start - 1 : start] + lowercase[end : end + 1]
            if not (secret.isdigit() and len(secret) < 12 and any(map(str.isdigit, neighbours))):
                yield start, end
            start = lowercase.find(head, end)


def _unescaped(text: str) -> tuple[str, list[int]]:
    """Return text without escapes, and the original position of each character and of the end."""
    pieces: list[str] = []
    places: list[int] = []
    done = 0
    for match in _ESCAPED.finditer(text):
        decoded = _decode_escape(match[0])
        pieces += [text[done : match.start()], decoded]
        places += [*range(done, match.start()), *[match.start()] * len(decoded)]
        done = match.end()
    return "".join([*pieces, text[done:]]), [*places, *range(done, len(text) + 1)]


def _decode_escape(escaped: str) -> str:
    """Decode one escaped character."""
    if escaped[0] == "&":
        return html.unescape(re.sub("&(?:amp;)+(?=.)", "&", escaped))
    if escaped[0] not in "%\\":
        hidden = unicodedata.category(escaped) == "Cf"
        return "" if hidden else unicodedata.normalize("NFKC", escaped)
    code = escaped.lstrip("\\")
    if code[0] in "uU":
        return chr(int(code[1:], 16))
    if code[0] in "%xX":
        return unquote(re.sub(r"%(?:25)+|\\+x|^x", "%", code, flags=re.I))
    return {"n": "\n", "r": "\r", "t": "\t"}.get(code, code)


def _masked(frame: re.Match[str]) -> str:
    """Hide a Go function or source file from the search, unless it has a token in its name."""
    return frame[0] if _TOKEN.search(frame[0]) else "." * len(frame[0])


def find(
    text: str, known: Mapping[str, str], name: str = "", nested: int = 0, *, prose: bool = True
) -> Iterator[tuple[int, int, str]]:
    """Yield a (start, end, rule name) tuple for each secret in a text.

    Args:
        text: The text to search.
        known: The secrets that are already known, in lowercase. Each key is a prefix to search for,
            and its value is the complete secret.
        name: The name of the field or setting that contains the text.
        nested: The recursion depth, which is used internally to decode escaped text.
        prose: Whether to also report unrecognized words in sentences that mention a secret.
    """
    yield from ((*span, "known-secret") for span in _known(text, known))
    text = _FRAME.sub(_masked, text)
    yield from ((*span, "form") for span in webhook_tokens(text, name))
    yield from ((*m.span("value"), "form") for form in _FORMS for m in form.finditer(text))
    yield from ((*span, "form") for span in _random(text, name))
    yield from ((*span, "named-value") for span in _named(text, prose=prose))
    if nested < _NESTED and _ESCAPED.search(text):
        decoded, places = _unescaped(text)
        for start, end, rule in find(decoded, known, name, nested + 1, prose=prose):
            yield places[start], places[end], rule

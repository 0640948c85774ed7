"""Parses the log formats of common Go loggers into a timestamp, level, message and error."""

from __future__ import annotations

import json
import re
from typing import NamedTuple

from wktriage.core.times import iso

ERROR = re.compile(rb'"(?:error|err|panic)": ?"((?:[^"\\]+|\\.)++)')
"""The error among the fields of an entry in JSON."""

GUESSED = "GUESSED"
"""The level that is assigned to a line that looks like an error but has no log level."""

OS_ERRORS = {
    "too many open files": "descriptors",
    "no space left on device": "disk_space",
    "disk quota exceeded": "disk_space",
    "not enough space on the disk": "disk_space",
    "address already in use": "port",
    "Only one usage of each socket address": "port",
    "cannot assign requested address": "address",
    "permission denied": "permission",
    "operation not permitted": "permission",
    "Access is denied": "permission",
    "forbidden by its access permissions": "permission",
    "read-only file system": "read_only",
    "input/output error": "disk",
    "pthread_create failed": "threads",
    "failed to create new OS thread": "threads",
    "thread exhaustion": "threads",
    "out of memory": "memory",
    "cannot allocate memory": "memory",
    "oom-kill": "memory",
    "OOMKilled": "memory",
    "code=killed, status=9": "killed",
    "exited with code 137": "killed",
    " Killed     ": "killed",  # a shell, about its child
    "exec format error": "binary",
    "cannot execute binary file": "binary",
    "error while loading shared libraries": "binary",
    "version `GLIBC": "binary",
    "bad CPU type in executable": "binary",
    "not a valid Win32 application": "binary",
}
"""Errors of Linux and Windows, each with the name of its remedy."""

_OUTSIDE_THE_CODE = {
    "certificate": re.compile(r"\b(?:x509|tls): "),
    "damaged_data": re.compile(r"(?i)corrupt|(?:checksum|crc) (?:mismatch|error)|bad magic"),
}
"""Errors of Go's libraries and of storage engines, by the name of their remedy."""

WRAPPED = re.compile(rb"\berror\b[^:]{0,40}(?::\d+)?: \w")
"""An error inside a message. Libraries such as net/http log theirs at any level."""

EXITED = re.compile(rb"code=(?:exited, status=[1-9]|killed|dumped)|exited with code [1-9]")
"""How systemd and Compose say that a process failed. They don't know why."""

_FAILED_REQUEST = re.compile(
    rb' \| (5\d\d) \|[^|]{1,40}\|[^|]{1,60}\| *(\w{1,10}) +"?([^"?\s]{1,200})'
)
"""Status, method and path of a server error in gin's access log."""

_FIELDS_CAP = 4000
_OS_ERROR = re.compile("|".join(OS_ERRORS).lower().encode())
_REMEDIES = {text.lower().encode(): name for text, name in OS_ERRORS.items()}
_CONSOLE = re.compile(
    rb"(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[.,]\d{3})\t([A-Z]+)\t(?:\[[^\]\t]*\]\t)?"
    rb"(?:([^\t]*\.go:\d+)\t)?([^\t]*(?:\t(?!\{)[^\t]*){0,12})(?:\t(\{.*))?"
)
_VALUE = rb'"(?:[^"\\]++|\\.)*+"?|[^\s,{}\[\]"]++'
_JSON_FIELD = re.compile(rb'"@?([\w.-]{1,40}+)": ?(%s)' % _VALUE)
_TEXT_FIELD = re.compile(rb'(?<![^\s\[])([\w.-]{1,40}+)=("(?:[^"\\]++|\\.)*+"?|[^\s\]]++)')
_TIME = re.compile(rb"(\d{4})[-/](\d\d)[-/](\d\d)(?:[ T]| - )(\d\d:\d\d:\d\d(?:[.,]\d{3})?)\S*")
_KLOG = re.compile(rb"([IWEF])(\d{4,6} \d\d:\d\d:\d\d)\S* +(?:\d+ +)?")
_NAMES = {
    "DEBUG": b"TRACE TRC DEBUG DEBU DBG D T",
    "INFO": b"INFO INF NOTICE I",
    "WARN": b"WARNING WARN WRN W",
    "ERROR": b"ERROR ERRO EROR ERR E",
    "DPANIC": b"DPANIC",
    "PANIC": b"PANIC PANI PNC",
    "FATAL": b"FATAL FATA FTL CRITICAL CRIT F C",
}
_LEVELS = {word: level for level, words in _NAMES.items() for word in words.split()}
_WORDS = b"|".join(word for word in _LEVELS if len(word) > 1)
_LEVEL = re.compile(
    rb"(?<![\w/.=-])(%s)(?:\[[^\]]{0,40}\]|(?![\w/.=-]))[\]:]?|\[((?i:%s)|[DTIWEFC])\]"
    rb"|(?:^|\t|  )((?i:%s))(?::|\t|  )|\b([DIWEC]) \| " % (_WORDS, _WORDS, _WORDS)
)
SEVERE = ("WARN", "ERROR", "DPANIC", "PANIC", "FATAL")
_SEVERE_WORDS = [word for word, level in _LEVELS.items() if level in SEVERE]
_STEMS = [
    word
    for word in _SEVERE_WORDS
    if len(word) > 1
    and not any(other in word for other in _SEVERE_WORDS if 1 < len(other) < len(word))
]
SEVERE_MARKS: tuple[bytes | re.Pattern[bytes], ...] = (
    *(stem.lower() for stem in _STEMS),
    b" | 5",
    # One pattern for all that begins with a capital: these are rare, so it is fast.
    re.compile(
        b"|".join(
            [
                *_STEMS,
                *(stem.title() for stem in _STEMS),
                *(
                    w + rb'(?:\d{4,6} \d\d:|[\]"\\]| \| |(?<==.)\b)'
                    for w in _SEVERE_WORDS
                    if not w[1:]
                ),
            ]
        )
    ),
)
"""Every line with a level in SEVERE has one of these. Searching is much faster than parsing."""

_LEVEL_WITHIN = 100
"""The number of bytes at the start of a line that are searched for the log level."""

_SITE = re.compile(
    rb"\s*+(?:\[[^\]\t]{1,60}\]\s++|\S{1,60}+(?: *+\t|  | \| )\s*+){0,6}?"
    rb"[\[<]?([\w./@-]{1,200}\.go:\d{1,9})[\]>:]?(?=\s|$|(?<=[\]>:]))"
)
"""The call site of an entry, after any columns such as a process id or the logger's name."""
_COLUMNS = re.compile(rb"\s*+(?:\[[^\]\t]{1,60}\] *+\t\s*+(?=[^{])){0,6}")
_QUOTED = re.compile(rb'\s*+\[?"((?:[^"\\]++|\\.)++)"')
_TROUBLE = re.compile(
    rb"(?i)\b(?:error|err[:=]|fail(?:s|ed|ure)?\b|fatal|cannot|can't|could ?n[o']t|unable to"
    rb"|invalid|unknown|refused|no such|not found|timed out|i/o timeout|exceeded|corrupt"
    rb"|unavailable|denied|mismatch|illegal|unexpected|exhausted|too (?:many|large)|is required"
    rb"|not (?:supported|exist|allowed)|reset by peer|broken pipe|EOF\b)|"
    + "失败|错误|异常".encode()
)
SUPERVISOR = re.compile(
    rb"\S+\.service: |(?:Failed to start|Stopped) .*\.$|exit status |\S+ exited with"
)
"""systemd, Compose and go run say that a program has ended, but not why."""

_JSON_PART = re.compile(rb'[\s,{\[]*+"[^"]{1,80}": ?|[^{\t]{0,400}?["\d], ?"[\w.-]{1,40}": ?')
"""A line of a JSON document, or the rest of a JSON entry whose start was lost in the paste."""
_JSON_ITEM = re.compile(rb'"[\w.-]*+",?$')
_MARKUP = re.compile(rb"\|.*\|$|#{1,6} |[-*] \[[ xX]\] |// |(?:if|func|for) .*\{$|return ")
"""A table row, heading or check box of Markdown, or a line of Go source."""
_SENTENCE = re.compile(
    rb"(?:[-*+]|\d{1,2}[.)]) (?!.*\w: [a-z].*\w: )"
    rb"|(?!.*: [a-z])[A-Z][a-z']*+,?(?: \S++){5,}(?<=[^.][.?:])$"
    + "|[^:]*(?:。|\N{FULLWIDTH QUESTION MARK})".encode()
)
"""An item of a list, or a whole sentence. Go's errors are in lower case and joined by colons."""
_DENIED_TROUBLE = re.compile(
    rb"(?i)\b(?:no|zero|without) (?:\w+ ){0,2}(?:errors?|fail\w*)\b(?!:)"
    rb"|(?:^ ?|[,;] |\(|\b(?:with|and|had|has) )0 (?:\w+ ){0,2}(?:errors?|fail\w*)\b(?!:)"
    rb"|(?<!\S)0 (?:errors|failures)\b(?!:)"
    rb"|\b(?:err|fail)\w{0,20}(?: rate)? ?[:=] ?(?:0(?:\.0+)?(?![.\w])|none|null|<nil>|false)"
)
"""Words such as "no delivery errors" and "failed=0", which say that all went well.

A 0 after a noun is that thing's number and no count, as in "slot 0 apply failed".
"""
STANDARD_FIELDS = frozenset(
    {"time", "ts", "timestamp", "t", "level", "lvl", "severity", "l", "msg", "message", "m"}
    | {"caller", "linenum", "source", "logger", "error", "err", "stack", "stacktrace"}
)
"""The fields that an :class:`Entry` has by itself, or that only describe the logger."""


class Entry(NamedTuple):
    """A parsed log line. An attribute is empty if the line does not contain that part.

    ``stamp`` is the timestamp, and ``site`` is the source location, such as "send.go:488".
    ``fields`` is the raw text that contains the key-value pairs. ``structured`` is true for JSON
    and for WuKongIM's console format.
    """

    stamp: bytes = b""
    level: str = ""
    site: bytes = b""
    message: bytes = b""
    error: bytes = b""
    fields: bytes = b""
    structured: bool = False

    @property
    def words(self) -> str:
        """The message and the error as one string, such as "send failed: connection refused"."""
        parts = dict.fromkeys(filter(None, (self.message, _unquoted(b'"%s"' % self.error))))
        return b": ".join(parts).decode("utf-8", "replace")


def parse(text: bytes) -> Entry:
    """Parse a log line into its timestamp, level, message and error.

    Remove prefixes from tools such as Docker first, by calling ``unwrap``. Any text is accepted,
    and the parts that cannot be found are left empty.
    """
    if console := _CONSOLE.match(text):
        stamp, level, site, message, rest = console.groups(default=b"")
        rest = rest[:_FIELDS_CAP]
        if b"\t" in message and not site:
            site, message = _without_columns(message.strip())
        error = ERROR.search(rest)
        return Entry(stamp, level.decode(), site, message, error[1] if error else b"", rest, True)
    text = text[:_FIELDS_CAP].strip()
    start = text.find(b'{"', 0, _LEVEL_WITHIN)
    if start >= 0 and (entry := _of_fields(text[start:], _JSON_FIELD)).level:
        return entry._replace(structured=True)
    if (b"level=" in text or b"lvl=" in text) and (entry := _of_fields(text, _TEXT_FIELD)).level:
        return entry
    if _MARKUP.match(text) or _JSON_ITEM.match(text):
        return Entry(message=text)
    if _JSON_PART.match(text) and not _begins_as_an_entry(text):
        return _of_json_part(text)
    return _of_text(text)


def os_error(text: bytes) -> str:
    """Search a text for a known operating system error, and return the kind of error.

    For example, "no space left on device" gives "disk_space". Returns an empty string if no known
    error is found.
    """
    found = _OS_ERROR.search(text.lower())
    name = _REMEDIES[found[0]] if found else ""
    # Servers deny their users things in the same words, but name no path or port.
    return "" if name == "permission" and not re.search(rb"[/\\]|bind|listen", text) else name


def remedy(text: str) -> str:
    """Return the name of the advice for an error that is caused by the server's environment.

    For example, a full disk gives "disk_space", and a TLS error gives "certificate". Returns an
    empty string if the error is not recognized.
    """
    known = (name for name, signs in _OUTSIDE_THE_CODE.items() if signs.search(text))
    return os_error(text.encode(errors="replace")) or next(known, "")


def reads_like_an_error(text: str) -> bool:
    """Return whether a message contains a typical error word, such as "failed" or "refused"."""
    return _says_trouble(text.encode(errors="replace"))


def fields(text: bytes) -> list[tuple[str, str, bytes]]:
    """Extract the JSON fields and ``name=value`` fields from a log line.

    Each field is returned as (name, value, raw text), for example ``("slot", "3", b"slot=3")``.
    """
    return [
        (m[1].decode(), _unquoted(m[2]).decode("utf-8", "replace"), m[0])
        for pattern in (_JSON_FIELD, _TEXT_FIELD)
        for m in pattern.finditer(text)
    ]


def _of_fields(text: bytes, pattern: re.Pattern[bytes]) -> Entry:
    """Read JSON or logfmt by its keys, so that a line that is cut off still counts."""
    values = dict(reversed(pattern.findall(text)))

    def first(*keys: bytes) -> bytes:
        return next((_unquoted(values[key]) for key in keys if key in values), b"")

    quoted, error = ERROR.search(text), first(b"error", b"err")
    return Entry(
        _stamp(first(b"time", b"ts", b"timestamp", b"t", b"T")),
        _LEVELS.get(first(b"level", b"lvl", b"severity", b"L").upper(), ""),
        first(b"caller", b"linenum", b"source"),
        first(b"msg", b"message", b"M"),
        quoted[1] if quoted else b"" if error in (b"null", b"<nil>") else error,
        text,
    )


def _of_json_part(text: bytes) -> Entry:
    """Read a piece of JSON. Only its message or error can make it an error, never another key."""
    first_key = _JSON_FIELD.search(text)
    start = text[: first_key.start()] if first_key else b""
    entry = _of_fields(b'"' + text if b'":' in start else text, _JSON_FIELD)
    # If the paste begins inside the message, what is left of it comes before the first key.
    message = entry.message or start.rpartition(b'":')[2].strip(b' ",{[')
    if entry.level and (message or entry.error):
        return entry._replace(message=message, structured=True)
    failed = entry.error.lower() not in (b"", b"0", b"false", b"none") or _says_trouble(message)
    if not (failed or os_error(message)):
        return Entry(entry.stamp if entry.message else b"", message=text)
    return entry._replace(level=GUESSED, message=message, structured=True)


def _begins_as_an_entry(text: bytes) -> bool:
    """Return whether a line begins with a logger's level or time, whatever follows them."""
    head = text[:_LEVEL_WITHIN].partition(b'"')[0]
    time, level = _TIME.search(head), _LEVEL.search(head)
    # In JSON that was cut off, a time is directly followed by its closing quote.
    if time and head[time.end() :].strip():
        return True
    return bool(_KLOG.match(head) or (level and level.start() <= 1 and head[level.end() :]))


def _says_trouble(text: bytes) -> bool:
    return bool(_TROUBLE.search(text) and _TROUBLE.search(_DENIED_TROUBLE.sub(b"", text)))


def _of_text(text: bytes) -> Entry:
    if klog := _KLOG.match(text):
        stamp, level, rest = klog[2], _LEVELS[klog[1]], text[klog.end() :]
    else:
        time = _TIME.search(text, 0, _LEVEL_WITHIN // 2 + 20)
        stamp, rest = (_stamp(time[0]), text[time.end() :]) if time else (b"", text)
        if text.startswith(b"[GIN]") and (request := _FAILED_REQUEST.match(rest)):
            return Entry(stamp, "WARN", b"", b"HTTP %s for %s %s" % request.groups(), b"", rest)
        prose = not stamp and _SENTENCE.match(text) and not _begins_as_an_entry(text)
        if not prose and (word := _LEVEL.search(text, 0, _LEVEL_WITHIN)):
            level = _LEVELS[word[word.lastindex or 0].upper()]
            rest = min(rest, text[word.end() :], key=len)
        else:
            reads_so = not prose and _says_trouble(rest) and not SUPERVISOR.match(rest)
            level = GUESSED if reads_so or os_error(rest) or EXITED.search(rest) else ""
    site, rest = _without_columns(rest.removeprefix(b"]"))
    tail = _of_fields(rest, _JSON_FIELD if b'{"' in rest else _TEXT_FIELD)
    # Values are a part of the message, unless the error is one of them.
    starts = rest.find(b'{"')
    if starts < 0 and tail.error and (first := _TEXT_FIELD.search(rest)):
        starts = first.start()
    quoted = _QUOTED.match(rest)
    message = quoted[1] if quoted else (rest[:starts] if starts > 0 else rest).strip(b" \t:,")
    return Entry(stamp, level, site, message, tail.error, rest)


def _without_columns(text: bytes) -> tuple[bytes, bytes]:
    """Return the call site in the text after a level, and the rest, which has the message.

    A column that could be the message is never dropped: quoting too much does less harm.
    """
    site = _SITE.match(text)
    rest = text[site.end() :] if site else text
    if site and rest.strip()[:1] in (b"", b"{"):  # Some loggers put the message first.
        rest = text
    columns = _COLUMNS.match(rest)
    return site[1] if site else b"", rest[columns.end() if columns else 0 :]


def _stamp(text: bytes) -> bytes:
    """Return a time as "2026-03-04 09:10:00.123", in the zone that it was written in."""
    if time := _TIME.match(text):
        return b"%s-%s-%s %s" % time.groups()
    whole = text.partition(b".")[0]
    if whole.isdigit() and len(whole) in (10, 13):
        return str(iso(int(whole[:10]))).replace("T", " ")[:19].encode()
    return b""


def _unquoted(value: bytes) -> bytes:
    if not value.startswith(b'"'):
        return value
    if b"\\" in value:
        try:
            return str(json.loads(value)).encode(errors="replace")
        except ValueError:
            pass
    return value[1:].removesuffix(b'"')

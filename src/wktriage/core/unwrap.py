"""Removes the prefixes, color codes and JSON envelopes that tools such as Docker add to logs."""

from __future__ import annotations

import re
from typing import NamedTuple

from wktriage.core.json_files import parse_object

_ISO = rb"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:?\d\d)"
_SYSLOG = rb"(?:[A-Z][a-z]{2}|\d\d?\xe6\x9c\x88) [ \d]\d \d\d:\d\d:\d\d(?:\.\d{1,9})?"
"""The month is "Mar", or "3月" on a Chinese host."""

_NESTED = 6
"""The maximum number of prefixes on a line.

They are matched one at a time, because Python 3.11 loses the groups of a possessive repetition.
"""

_PREFIX = re.compile(
    b"|".join(
        (
            # Docker and kubectl with --timestamps, CRI, and journald with -o short-iso.
            rb"(?P<time>%s)(?: std(?:out|err) [FP]| \S{1,80}+ [\w.@/-]{1,80}+\[\d+\]:)?(?: |$)"
            % _ISO,
            rb"(?P<service>[\w.@-]{1,99}+) ++\| ?",
            rb"\[(?P<pod>pod/[^\] ]{1,200})\] ?",
            rb"(?P<day>%s) \S{1,80}+ [\w.@/-]{1,80}+(?:\[\d+\])?: ?" % _SYSLOG,
            rb"> ?",  # a quotation in Markdown or mail
            rb"\xef\xbb\xbf",  # byte order mark
            rb"\x00++",  # what a power loss or logrotate's copytruncate leaves
        )
    )
)
_COLOUR = re.compile(rb"(?:\x1b|#033|\^\[)\[[\d;]{0,20}[mK]")
_REPLACED = ((b"#011", b"\t"), (b"#012", b"\n"), (b"\xc2\xa0", b" "))
"""Replacements for rsyslog's escaped tab and newline, and for no-break spaces from web pages."""


class Line(NamedTuple):
    """A log line from which the prefixes of tools such as Docker have been removed.

    ``source`` is the container name from the prefix, and ``stamp`` is the timestamp from the
    prefix. Both are empty if the line had no prefix.
    """

    text: bytes
    source: bytes = b""
    stamp: bytes = b""


def unwrap(line: bytes) -> Line:
    """Remove the prefixes, color codes and JSON envelopes that logging tools added to a line.

    For example, the Docker Compose line "wk-node1 | started" gives the text "started" and the
    source "wk-node1".
    """
    source = stamp = b""
    for _ in range(3):
        # Most lines have no ESC, "#", "^" or no-break space, so they skip the slow replacements.
        if 0x1B in line or 0x23 in line or 0x5E in line or 0xC2 in line:
            line = _COLOUR.sub(b"", line)
            for written, meant in _REPLACED:
                line = line.replace(written, meant)
        for _ in range(_NESTED):
            if (prefix := _PREFIX.match(line)) is None:
                break
            source = source or prefix["service"] or prefix["pod"] or b""
            stamp = stamp or prefix["time"] or prefix["day"] or b""
            line = line[prefix.end() :]
        if not line.startswith(b"{") or not (b'"stream":' in line or b'"MESSAGE":' in line):
            break
        # Docker's log file, or journalctl -o json.
        envelope = parse_object(line) or {}
        inner = envelope.get("log", envelope.get("MESSAGE"))
        if not isinstance(inner, str):
            break
        line = inner.encode(errors="replace").rstrip(b"\r\n")
        stamp = stamp or str(envelope.get("time", ""))[:40].encode(errors="replace")
    return Line(line, source, stamp)

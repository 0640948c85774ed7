"""Measures redaction: missed secrets, harmless text that it removes, and speed.

    python -m tools.stress.redaction

Prints each secret that is left and each look-alike that was changed, then both counts, which should
be 0, and the speed for ordinary and hostile lines.
"""

from __future__ import annotations

import sys
import tempfile
import time
from pathlib import Path

from tests.support.secretcases import LOOKALIKES, SECRETS, Case, read

from wktriage import redaction

HOSTILE = {
    "eyJ- over and over": b"eyJ-" * (256 * 1024),
    "32 KB of blanks": b"password: x" + b" " * (32 * 1024),
    "token= over and over": b"token=" * (170 * 1024),
    "a://b:c@ over and over": b"a://b:c@" * (128 * 1024),
    "quotes that never close": b'token="\\' * (128 * 1024),
    "token=[ over and over": b"token=[" * (146 * 1024),
    "x@a( over and over": b"x:y@a(" * (170 * 1024),
    "key begins over and over": b"-----BEGIN PRIVATE KEY-----" * (38 * 1024),
    "token,; over and over": b"token=a,;&|" * (95 * 1024),
}
ORDINARY = (
    b'2026-01-01T00:00:00.000Z\tINFO\tchannel/append.go:42\tappended\t{"channelKey": "p:u1",'
    b' "message_id": 1893847562910384756, "took": "3.2ms"}\n'
)


def redacted(case: Case) -> bytes:
    """Return the file of a case after redaction."""
    with tempfile.TemporaryDirectory() as root:
        path = case.plant(Path(root))
        redaction.redact_tree(Path(root))
        return read(path)


def seconds(line: bytes) -> float:
    """Return the CPU seconds to redact a line."""
    begun = time.process_time()
    redaction.redact_text(line.decode())
    return time.process_time() - begun


def main() -> int:
    """Print the results; return 1 when a secret is left or a look-alike was changed."""
    left = [c for c in SECRETS if any(s.encode() in redacted(c) for s in c.secrets)]
    lost = [c for c in LOOKALIKES if redacted(c) != c.data]
    for case in left:
        print(f"left     {case.file}: {case.text!r}")
    for case in lost:
        print(f"changed  {case.file}: {case.text!r} -> {redacted(case)!r}")
    print(f"{len(left)} of {len(SECRETS)} secrets left")
    print(f"{len(lost)} of {len(LOOKALIKES)} look-alikes changed")
    lines = ORDINARY * 20_000
    print(f"ordinary log lines: {len(lines) / seconds(lines) / 1e6:.1f} MB/s")
    for name, line in HOSTILE.items():
        print(f"{name} ({len(line) // 1024} KiB): {seconds(line):.2f} s")
    return 1 if left or lost else 0


if __name__ == "__main__":
    sys.exit(main())

"""The forms in which a program's output reaches us, and real output to put into them."""

from __future__ import annotations

import gzip
import io
import json
import re
import tarfile
import zipfile
from collections.abc import Callable
from pathlib import Path

FIXTURES = Path(__file__).parents[1] / "fixtures"
TIME = "2026-03-04T01:10:11.123456789Z"
INFO = '{"level":"info","time":"2026-03-04T09:10:00.1+08:00","msg":"listening"}'

REAL = {
    "go/panic.log": "main.go:4",
    "go/recovered.log": "main.go:4",
    "go-crashes/deadlock.txt": "cart.go:33",
    "go-crashes/http.txt": "cart.go:37",
    "go-crashes/memory.txt.gz": "cart.go:22",
    "go-crashes/overflow.txt.gz": "cart.go:11",
    "go-crashes/race.txt": "main.go:25",
    "go/grouped-dump.txt.gz": "send.go:488",
    "v2.2.5/port-in-use.log.gz": "acceptor.go:73",
    "v2.2.5/recovered.log.gz": "wukongdb.go:200",
}
"""What Go programs printed, with the line that is to blame."""

Form = Callable[[str], str]


def real(name: str) -> str:
    """Return the text of a fixture."""
    data = (FIXTURES / name).read_bytes()
    return (gzip.decompress(data) if name.endswith(".gz") else data).decode()


def each_line(form: Form) -> Form:
    return lambda text: "".join(f"{form(line)}\n" for line in text.removesuffix("\n").split("\n"))


def docker_json(line: str) -> str:
    return json.dumps({"log": f"{line}\n", "stream": "stderr", "time": TIME}, separators=",:")


ENGINES: dict[str, Form] = {
    "docker's file": each_line(docker_json),
    "cri": each_line(lambda line: f"{TIME} stderr F {line}"),
    "journald's json": each_line(lambda line: json.dumps({"_PID": "733", "MESSAGE": line})),
}
"""How the output is stored: in one of these ways at most."""

PREFIXES: dict[str, Form] = {
    "timestamps": each_line(lambda line: f"{TIME} {line}"),
    "compose": each_line(lambda line: f"wk-node1-1  | {line}"),
    "coloured compose": each_line(lambda line: f"\x1b[36mwk_1  |\x1b[0m {line}"),
    "kubectl": each_line(lambda line: f"[pod/wk-0/wukongim] {line}"),
    "journald": each_line(lambda line: f"Mar 04 09:10:11 host7 wk[733]: {line}"),
    "journald in Chinese": each_line(lambda line: f"3月 04 09:10:11 host7 wk[733]: {line}"),
    "journald with dates": each_line(lambda line: f"2026-03-04T09:10:11+0800 h wk[7]: {line}"),
    "rsyslog": each_line(lambda line: "Mar  4 09:10:11 h wk: " + line.replace("\t", "#011")),
    "quoted": each_line(lambda line: f"> {line}"),
}

EDITS: dict[str, Form] = {
    "spaces for tabs": lambda text: text.expandtabs(8),
    "trimmed": each_line(str.strip),
    "fenced": lambda text: f"It stops like this:\n```\n{text}```\n",
    "double spaced": lambda text: text.replace("\n", "\n\n"),
    "windows": lambda text: re.sub("\r?\n", "\r\n", text),
}
"""What copying does to it."""


def zipped(data: bytes) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(zipfile.ZipInfo("logs/wk.log"), data, zipfile.ZIP_DEFLATED)
    return packed.getvalue()


def tarred(data: bytes) -> bytes:
    packed, member = io.BytesIO(), tarfile.TarInfo("wk.log")
    member.size = len(data)
    with tarfile.open(fileobj=packed, mode="w") as archive:
        archive.addfile(member, io.BytesIO(data))
    return packed.getvalue()


ENCODINGS = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le")
PACKINGS: dict[str, Callable[[bytes], bytes]] = {
    "plain": bytes,
    "gzip": lambda data: gzip.compress(data, 1, mtime=0),
    "zip": zipped,
    "tar": tarred,
}
FORMS = ENGINES | PREFIXES | EDITS

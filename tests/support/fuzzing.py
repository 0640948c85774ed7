"""Random damage of bundles and of standalone files: judging and rendering raise only our errors.

A trial is fully given by its number: the same number is the same damage on any machine.
"""

from __future__ import annotations

import contextlib
import json
import random
import shutil
import tarfile
import warnings
from pathlib import Path
from typing import Any

import click
from click.testing import CliRunner
from tests.support import wrappings

from wktriage.bundle import manifest
from wktriage.cli import main
from wktriage.core.errors import TriageError
from wktriage.report.html.page import PartFailed

FIXTURES = Path(__file__).parents[1] / "fixtures"
SOURCES = ("replay/full", "replay/plain", "signals/paused")
COMMANDS = ("classify", "explain", "runs verify")

TOKENS = (
    b"NaN",
    b"Infinity",
    b"1e999",
    b"-1",
    b"9" * 400,
    b"null",
    b"true",
    b'"x"',
    b"[]",
    b"{}",
    b"[" * 3000,
    b'{"a":' * 3000,
    b"\x00",
    b"\xff\xfe",
    b"\n",
    b"\r",
    b"\t",
    b'"',
    b"\\",
    b"{{",
    b"9999-12-31T23:59:59Z",
    b"0001-01-01T00:00:00Z",
    b"2026-13-01",
    b"wk-node1",
    b"x" * 70_000,
    b"&a [*a, *a]",
    b"<<: *a",
    b"# TYPE ",
    b'{a="',
    b"\x1b[2J",
    "\u202e".encode(),
    b"\x80" * 20,
    b"\ngoroutine 1 [running]:\n",
    b"\npanic: ",
    b"\nWARNING: DATA RACE\n",
    b"\n\t/a.go:1 (0x1)\n",
    b"\\ud800",
)

VALUES: tuple[Any, ...] = (
    None,
    True,
    False,
    0,
    -1,
    1,
    10**400,
    -(10**18),
    1.5,
    1e308,
    -1e308,
    1e-308,
    float("nan"),
    float("inf"),
    "",
    "x",
    "1",
    "1e999",
    "9999-12-31T23:59:59Z",
    "0001-01-01T00:00:00Z",
    [],
    {},
    [[]],
    [None],
    {"a": {}},
    "x" * 5000,
    "wk-node1",
    "\ud800",
    "\x00",
    "{{ 1 }}",
    "../../x",
)


def damaged_bytes(data: bytes, source: random.Random) -> bytes:
    """Return bytes with one to four places flipped, cut, repeated or replaced."""
    for _ in range(source.randint(1, 4)):
        at = source.randrange(len(data) + 1)
        end = min(len(data), at + source.choice((0, 1, 4, 20, 200)))
        how = source.randrange(5)
        if how == 0:
            data = data[:at]
        elif how == 1:
            data = data[:at] + source.choice(TOKENS) + data[end:]
        elif how == 2:
            data = data[:at] + data[at:end] * source.choice((2, 50)) + data[end:]
        elif how == 3 and at < len(data):
            data = data[:at] + bytes([data[at] ^ (1 << source.randrange(8))]) + data[at + 1 :]
        else:
            data = data[:at] + source.randbytes(end - at) + data[end:]
    return data


def damaged_value(value: Any, source: random.Random) -> Any:
    """Return a JSON value in which something, anywhere, was replaced, dropped or added."""
    if isinstance(value, dict) and value and source.random() < 0.9:
        key = source.choice(list(value))
        if source.random() < 0.15:
            return {k: v for k, v in value.items() if k != key}
        return {**value, key: damaged_value(value[key], source)}
    if isinstance(value, list) and value and source.random() < 0.9:
        at = source.randrange(len(value))
        return [*value[:at], damaged_value(value[at], source), *value[at + 1 :]]
    return source.choice(VALUES)


def damaged_text(data: bytes, source: random.Random) -> bytes:
    """Return a JSON document, or some lines of JSON, with odd values in it."""
    try:
        return json.dumps(damaged_value(json.loads(data), source)).encode()
    except (ValueError, RecursionError):
        pass
    lines = data.splitlines()
    for _ in range(source.randint(1, 6)):
        at = source.randrange(len(lines)) if lines else 0
        try:
            row = json.loads(lines[at])
            lines[at] = json.dumps(damaged_value(row, source)).encode()
        except (ValueError, IndexError, RecursionError):
            return damaged_bytes(data, source)
    return b"\n".join(lines) + b"\n"


def damage(root: Path, source: random.Random) -> None:
    """Damage one to three files of a bundle."""
    files = sorted(p for p in root.rglob("*") if p.is_file())
    for path in source.choices(files, k=source.randint(1, 3)):
        data = path.read_bytes()
        structured = path.suffix in (".json", ".jsonl") and source.random() < 0.8
        path.write_bytes((damaged_text if structured else damaged_bytes)(data, source))


def write_standalone(root: Path, source: random.Random) -> None:
    """Write one to three files in random wrappings, damaged before or after they are packed."""
    root.mkdir(parents=True)
    with tarfile.open(FIXTURES / "standalone.tar.xz") as labelled:
        files = [file.read() for member in labelled if (file := labelled.extractfile(member))]
    files += [wrappings.real(name).encode()[:20_000] for name in wrappings.REAL]
    for n in range(source.randint(1, 3)):
        text = source.choice(files).decode(errors="replace")
        for form in source.sample(list(wrappings.FORMS.values()), source.randint(0, 2)):
            text = form(text)
        data = damaged_bytes(text.encode(source.choice(wrappings.ENCODINGS[:3])), source)
        data = source.choice(list(wrappings.PACKINGS.values()))(data)
        (root / str(n)).write_bytes(damaged_bytes(data, source) if source.random() < 0.3 else data)


def run(words: list[str]) -> str | None:
    """Run ``wktriage``; return None when it ended as it may, else what it raised."""
    with warnings.catch_warnings(action="error", category=PartFailed):
        error = CliRunner().invoke(main.group, words, standalone_mode=False).exception
    if error is None or isinstance(error, (TriageError, click.ClickException)):
        return None
    return f"{words[0]}: {error!r}"


def trial(number: int, where: Path) -> list[str]:
    """Damage evidence, give it to the commands, and return what they raised: nothing, if well.

    Odd numbers damage standalone files, even ones a bundle. The new directory ``where`` is removed.
    """
    source = random.Random(number)
    root = where / "bundle"
    try:
        if number % 2:
            write_standalone(root, source)
            given = sorted(map(str, root.iterdir()))
        else:
            shutil.copytree(FIXTURES / source.choice(SOURCES), root)
            damage(root, source)
            given = [str(root)]
            if source.random() < 0.7:
                # Otherwise nearly all of it would be left out as tampered with.
                with contextlib.suppress(TriageError, KeyError, TypeError):
                    manifest.reseal(root)
        raised = [
            run(["classify", *given, "--out", str(where / "out")]),
            run([*source.choice(COMMANDS).split(), given[0]]),
        ]
    finally:
        shutil.rmtree(where, ignore_errors=True)
    return [text for text in raised if text is not None]

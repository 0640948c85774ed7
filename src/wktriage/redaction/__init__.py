"""Removes secrets from evidence before the evidence is stored in a bundle.

In configuration files, a value is kept only if it is known to be harmless, such as a duration or a
host name. All other values are replaced by a short keyed hash.

In logs, metrics, profiles and JSON files, the following text is redacted:

- The values of fields such as "password".
- Words that look randomly generated.
- Secrets that were found in the configuration.
- Unrecognized words in sentences that mention a secret.

The names of Go functions and source files are kept.

Always open user input inside :func:`input_scope`. Every redactor then knows the secrets from the
environment and from the input's configuration files.
"""

from __future__ import annotations

import gzip
import io
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import lru_cache, partial
from itertools import islice
from pathlib import Path
from typing import Annotated, Final, Literal, TypedDict

from msgspec import Meta

from wktriage.core import evidence_files, private_files
from wktriage.core.declarations import Count
from wktriage.core.text import HIDDEN as HIDDEN
from wktriage.profiles import execution_trace, pprof
from wktriage.redaction import configuration, detection, vocabulary
from wktriage.redaction.configuration import is_configuration as is_configuration
from wktriage.redaction.redactor import INPUT_SECRETS, NUMERALS, SERIES
from wktriage.redaction.redactor import Redactor as Redactor

SCHEMA_VERSION: Final = 1
FILE_CAP = 256 << 20
"""Largest file that is redacted, in bytes; larger ones are left out of the bundle."""

CONFIGS_CAP, CONFIG_CAP = 64, 1024 * 1024
"""Limits for the configuration files searched for secrets: number of files, bytes of each."""

_SETTINGS_FILE = re.compile(r"(?i)(?:\.(?:ya?ml|toml|conf|ini|env)|\benv\.txt)$")

RULES = {
    "setting": "a value in the configuration that is not known to be harmless",
    "comment": "a comment in the configuration",
    "named-value": "the value of a name such as password or token",
    "known-secret": "a secret from the configuration or the command's options",
    "form": "a known format of secrets: token, private key, user and password in a URL",
    "left-out": "a file that can't be searched, or the rest of a line that is too long",
}
_ENDS = re.compile(rb"(?<=[^\\]\n)|(?<=\n)(?=\{)")
_BLOCK = 32
_BASE64_LINE = re.compile(rb"[A-Za-z0-9+/=]{1,80}\s*")


class Rule(TypedDict):
    """The id and description of a rule for removing secrets from evidence."""

    id: str
    text: str


class Redacted(TypedDict):
    """The number of secrets that one redaction rule removed from one file."""

    file: str
    rule: str
    count: Annotated[int, Meta(ge=1)]


class Redactions(TypedDict):
    """The contents of redaction.json, which reports how many secrets were removed from each file.

    The report never contains the secrets themselves.
    """

    schema_version: Literal[1]
    files_scanned: Count
    secrets_known: Count
    rules: list[Rule]
    redactions: list[Redacted]


@contextmanager
def input_scope() -> Iterator[None]:
    """Share a set of known secrets with all redactors that are created in the ``with`` block.

    The set initially contains the secrets from the ``WK_*`` environment variables. Call
    :func:`learn_input` to add the secrets from configuration files.
    """
    redactor = Redactor()
    redactor.learn_environment()
    token = INPUT_SECRETS.set(frozenset(redactor.known))
    try:
        yield
    finally:
        INPUT_SECRETS.reset(token)


def learn_input(path: Path) -> None:
    """Find the secrets in configuration files, and register them for redaction.

    ``path`` is a single file or a directory to search. The secrets stay registered until the
    enclosing :func:`input_scope` block exits.
    """
    files = (path / name for name, _ in evidence_files.walk(path)) if path.is_dir() else [path]
    redactor = Redactor()
    for file in islice((f for f in files if _SETTINGS_FILE.search(f.name)), CONFIGS_CAP):
        with suppress(OSError):
            data = private_files.read(file, CONFIG_CAP, follow=file == path)
            learn(file.name, _decoded(data or b""), redactor)
    INPUT_SECRETS.set(frozenset(redactor.known))


def without_input_secrets(line: bytes) -> bytes:
    """Redact a line if it contains a secret that is registered in the active :func:`input_scope`.

    Other lines are returned unchanged. The check is fast enough to run on every line of a log.
    """
    if not (secrets := INPUT_SECRETS.get()):
        return line
    redactor = _cached_redactor(secrets)
    return _lines(line, redactor) if redactor.suspects_known(line) else line


def redact_text(text: str, redactor: Redactor | None = None) -> str:
    """Return text from evidence with secrets redacted."""
    return _redacted(text, redactor, INPUT_SECRETS.get(), prose=True)


def redact_sentence(text: str) -> str:
    """Redact any secrets that are quoted in a message written by wktriage.

    This function hides known secrets, common token formats, and the values of fields such as
    "password". Unlike :func:`redact_text`, it keeps unrecognized words, so that a message that
    merely mentions a password stays readable.
    """
    return _redacted(text, None, INPUT_SECRETS.get(), prose=False)


@lru_cache(maxsize=1)
def _cached_redactor(secrets: frozenset[str]) -> Redactor:
    return Redactor(secrets)


@lru_cache(maxsize=4096)
def _redacted(text: str, redactor: Redactor | None, secrets: frozenset[str], *, prose: bool) -> str:
    # A redactor learns from what it reads, so a shared one would make results depend on the order.
    redactor = redactor or Redactor(secrets, prose=prose)
    return _lines(_encoded(text), redactor).decode("utf-8", "replace")


def redact_output(output: bytes, command: str, environment: Mapping[str, str]) -> bytes:
    """Redact the secrets in the output of a shell command.

    The command line and the environment variables are searched for secrets first, so that those
    values are also recognized in the output.
    """
    found = [command[start:end] for start, end, _ in detection.find(command, {})]
    # A command that contains user:password may print only the password.
    redactor = Redactor(secret.rpartition(":")[2] for secret in found)
    for name, value in environment.items():
        if vocabulary.is_secret_setting(name, value):
            redactor.learn(value, named=True)
    return _lines(output, redactor)


def learn(name: str, text: str, redactor: Redactor) -> None:
    """Find the secrets in the text of a configuration file, and register them with the redactor.

    ``name`` is the file name, which determines the format. A file that cannot be parsed is ignored.
    """
    # Execution traces are usually named trace.out, and unknown suffixes count as configuration.
    if execution_trace.HEADER.match(_encoded(text[:16])):
        return
    with suppress(ValueError):
        configuration.redact(name, text, redactor)


def redact_tree(root: Path, redactor: Redactor | None = None) -> Redactions:
    """Redact all files in a directory tree in place, and return a summary for redaction.json.

    Configuration files are read first, so that their secrets can be removed from all other files. A
    file that cannot be searched is deleted and replaced by an ``.err`` file.
    """
    files = {name: root / name for name, _ in sorted(evidence_files.walk(root))}
    redactor = redactor or Redactor()
    for name in filter(is_configuration, files):
        learn(name, _decoded(files[name].read_bytes()), redactor)
    redactions: list[Redacted] = []
    for number, (name, path) in enumerate(files.items()):
        redactor.counts.clear()
        if redactor.text(path.name) != path.name:
            path = path.rename(path.with_name(f"{HIDDEN}-{number}{path.suffix}"))
            name = str(path.relative_to(root))
        try:
            _rewrite(name, path, redactor)
        except ValueError:
            redactor.counts["left-out"] += 1
            path.unlink()
            path.with_name(path.name + ".err").write_text(
                "left out: can't be searched for secrets\n"
            )
        redactions += [
            {"file": name, "rule": rule, "count": count}
            for rule, count in sorted(redactor.counts.items())
        ]
    return {
        "schema_version": SCHEMA_VERSION,
        "files_scanned": len(files),
        "secrets_known": len(redactor.known),
        "rules": [{"id": rule, "text": text} for rule, text in RULES.items()],
        "redactions": redactions,
    }


def _rewrite(name: str, path: Path, redactor: Redactor) -> None:
    """Redact a file in place. Raises ValueError if it can't be searched."""
    plain_text = path.suffix in (".log", ".txt", ".jsonl") and not is_configuration(name)
    if plain_text and not execution_trace.HEADER.match(evidence_files.content(path, 16) or b""):
        _rewrite_log(path, redactor)
        return
    data = evidence_files.content(path, FILE_CAP + 1)
    if data is None or len(data) > FILE_CAP:
        raise ValueError("too large, or damaged")
    if path.suffix == ".trace" or execution_trace.HEADER.match(data):
        redacted = execution_trace.masked(data, partial(_is_secret_annotation, redactor))
    elif is_configuration(name):
        redacted = _encoded(configuration.redact(name, _decoded(data), redactor))
    elif name.endswith(".pb.gz"):
        redacted = _profile(data, redactor)
    elif path.suffix == ".json":
        redacted = _encoded(redactor.line(_decoded(data)))
    else:
        redacted = b"".join(
            _lines(block, redactor) for block in evidence_files.line_blocks(io.BytesIO(data))
        )
    if redacted != data:
        path.write_bytes(gzip.compress(redacted, 1, mtime=0) if path.suffix == ".gz" else redacted)


def _rewrite_log(path: Path, redactor: Redactor) -> None:
    """Redact a text in place, one block at a time. Raises ValueError if it is too large."""
    if path.stat().st_size > FILE_CAP:
        raise ValueError("too large")
    with private_files.opened(path) as source, tempfile.TemporaryFile(dir=path.parent) as redacted:
        redacted.writelines(_lines(block, redactor) for block in evidence_files.line_blocks(source))
        redacted.seek(0)
        with path.open("wb") as out:
            shutil.copyfileobj(redacted, out)


def _lines(data: bytes, redactor: Redactor) -> bytes:
    """Redact lines of text. Secrets are rare, so unseen lines are first checked in blocks."""
    # A backslash at the end continues a line.
    lines = _ENDS.split(data) if b"\\\n" in data else data.splitlines(keepends=True)
    shapes = [*lines] if redactor.suspects_numbers(data) else [*map(_without_value, lines)]
    harmless, certificate = redactor.harmless, False
    for start in range(0, len(lines), _BLOCK):
        block = shapes[start : start + _BLOCK]
        new = [shape for shape in block if shape not in harmless]
        if new and not redactor.suspects(b"\n".join(new)):
            redactor.remember(new)
        if not certificate and harmless.issuperset(block):
            continue
        for place, shape in enumerate(block, start):
            line = lines[place]
            certificate = certificate and _BASE64_LINE.fullmatch(line) is not None
            if not certificate and shape not in harmless:
                certificate = b"-----BEGIN CERTIFICATE" in line
                lines[place] = _line(line, shape, redactor)
    return b"".join(lines)


def _without_value(line: bytes) -> bytes:
    """Cut off the number at the end: scrapes repeat the same series with other values."""
    series = line.rstrip(NUMERALS)
    return series if series[-1:] == b" " else line


def _line(line: bytes, shape: bytes, redactor: Redactor) -> bytes:
    if redactor.suspects(line):
        text = _decoded(line)
        redacted = redactor.line(text)
        # Only metric samples are cached without their final number. In other lines, that number
        # could be a PIN.
        if redacted != text or not SERIES.match(text):
            return _encoded(redacted)
    redactor.remember([shape])
    return line


def _decoded(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _encoded(text: str) -> bytes:
    try:
        return text.encode("utf-8", "surrogateescape")
    except UnicodeEncodeError:
        return text.encode("utf-8", "backslashreplace")


def _is_secret_annotation(redactor: Redactor, key: bytes, text: bytes) -> bool:
    if vocabulary.names_secret(_decoded(key)) and not vocabulary.is_plain("", _decoded(text)):
        redactor.counts["named-value"] += 1
        return True
    return _lines(text, redactor) != text


def _profile(data: bytes, redactor: Redactor) -> bytes:
    """Redact the strings of a pprof profile; their length does not change.

    Raises ValueError for an invalid profile.
    """
    profile = pprof.parse(data)
    strings = profile.string_table
    try:
        # Skip function and file names. They come from the compiler and make up most of the strings.
        symbols = {n for f in profile.function for n in (f.name, f.system_name, f.filename)}
        others = {n: text for n, text in enumerate(strings) if n not in symbols}
        keys = {n for n, text in others.items() if vocabulary.names_secret(_decoded(text))}
        hidden = {text for text in others.values() if _lines(text, redactor) != text}
        for sample in profile.sample if keys else ():
            for label in sample.label:
                value = strings[label.str]
                if label.key in keys and not vocabulary.is_plain("", _decoded(value)):
                    hidden.add(value)
                    redactor.counts["named-value"] += 1
    except IndexError as exc:
        raise ValueError("not a valid profile") from exc
    for text in hidden:
        size, last = len(text), (len(text).bit_length() - 1) // 7 * 7
        mark = bytes([50, *(size >> bits & 127 | 128 for bits in range(0, last, 7)), size >> last])
        data = data.replace(mark + text, mark + HIDDEN.encode().ljust(size, b"*")[:size])
    return data

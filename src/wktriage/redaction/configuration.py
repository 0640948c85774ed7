"""Redacts configuration files: parses them, hides secrets, and writes them without comments."""

from __future__ import annotations

import json
import re
import tomllib
from collections.abc import Iterator
from pathlib import PurePath
from typing import Any

import yaml

from wktriage.core.json_files import object_text
from wktriage.core.yaml_files import parse_evidence
from wktriage.redaction.redactor import Redactor

EVIDENCE = frozenset({".jsonl", ".json", ".log", ".prom", ".gz", ".txt", ".err", ".trace"})
_SETTING = re.compile(
    r"""(\s*(?:export\s+)?([\w.-]+)(?:[ \t]*[=:][ \t]*|[ \t]+)["']?)(.*?)(["']?\s*)""", re.S
)
_COMMENT = re.compile(r"(?:^|[ \t])#.*|^[ \t]*;.*", re.M)
_SECTION = re.compile(r"\s*\[([^\]]+)\]\s*")


def is_configuration(name: str) -> bool:
    """Return whether a path in a bundle should be redacted as a configuration file.

    Files with an unknown extension count as configuration, so that the stricter rules apply to
    them.
    """
    path = PurePath(name)
    named = path.parts[0] in {"config", "env.txt"}
    return path.suffix != ".err" and (named or path.suffix not in EVIDENCE)


def redact(name: str, text: str, redactor: Redactor) -> str:
    """Return the text of a configuration file with all possible secrets redacted.

    A value is kept only if it is known to be harmless. Comments are removed, because they often
    contain old passwords. The extension of ``name`` determines the file format. Raises ValueError
    if the text cannot be parsed.
    """
    suffix = PurePath(name).suffix
    redactor.counts.update("comment" for _ in _COMMENT.finditer(text))
    if suffix not in {".toml", ".yml", ".yaml", ".json"}:
        return "".join(_lines(text, redactor))
    try:
        # The YAML parser also reads JSON.
        document = tomllib.loads(text) if suffix == ".toml" else parse_evidence(text)
        redacted = redactor.settings(document)
    except RecursionError as exc:
        raise ValueError("nested too deep") from exc
    if redacted == document and "#" not in text:
        return text
    if suffix == ".json":
        return object_text(redacted)
    if suffix == ".toml":
        return "".join(f"{line}\n" for line in _toml(redacted))
    return yaml.safe_dump(redacted, sort_keys=False, allow_unicode=True, width=1000)


def _lines(text: str, redactor: Redactor) -> Iterator[str]:
    """Redact lines such as ``name = value``; a line without a name counts as a value."""
    section: tuple[str, ...] = ()
    for line in _COMMENT.sub("", text).splitlines(keepends=True):
        if named := _SECTION.fullmatch(line):
            section = (named[1],)
        if named or not line.strip():
            yield redactor.text(line)
        elif setting := _SETTING.fullmatch(line):
            value = redactor.settings(setting[3], (*section, setting[2])) if setting[3] else ""
            start = setting[1].replace(setting[2], redactor.setting_name(setting[2], section))
            yield f"{start}{value}{setting[4]}"
        else:
            yield str(redactor.settings(line.strip())) + line[len(line.rstrip()) :]


def _toml(value: dict[str, Any], above: str = "") -> Iterator[str]:
    """Write TOML with one line per setting, with dotted names."""
    for key, inner in value.items():
        name = above + (key if re.fullmatch(r"[A-Za-z0-9_-]+", key) else json.dumps(key))
        if isinstance(inner, dict) and inner:
            yield from _toml(inner, f"{name}.")
        else:
            yield f"{name} = {_toml_value(inner)}"


def _toml_value(value: Any) -> str:
    if isinstance(value, list):
        return f"[{', '.join(map(_toml_value, value))}]"
    if isinstance(value, dict):
        return f"{{{', '.join(_toml(value))}}}"
    return json.dumps(value, ensure_ascii=False) if isinstance(value, str | bool) else str(value)

"""Checks documents against the published schemas, as somebody without our types would."""

from __future__ import annotations

import json
from typing import Any

import jsonschema

from wktriage.core.paths import PROJECT

SCHEMAS = PROJECT / "schemas"


def load(name: str) -> Any:
    return json.loads((SCHEMAS / f"{name}.schema.json").read_text(encoding="utf-8"))


def validate(name: str, document: Any) -> None:
    jsonschema.Draft202012Validator(load(name)).validate(document)

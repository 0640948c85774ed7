"""Validates YAML and JSON documents against Python types, and produces helpful error messages.

To declare a file format, subclass :class:`Declared`. Then call :func:`convert` to turn a parsed
document into an instance of your class. An invalid document raises an error such as::

    scenarios/custom.yml: at /workload: unknown key 'usres'; did you mean 'users'?

To read and convert a file in one step, use ``yaml_files.load_typed``.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, TypeVar, cast, is_typeddict

import msgspec
from msgspec import Meta

from wktriage.core.errors import TriageError, UsageError
from wktriage.core.paths import PROJECT
from wktriage.core.suggestions import did_you_mean

# Imported where it is used: only an error needs it.
if TYPE_CHECKING:
    from jsonschema import ValidationError

T = TypeVar("T")

Purpose = Annotated[str, Meta(min_length=10)]
"""A human-readable description."""

Count = Annotated[int, Meta(ge=0)]
Amount = Annotated[float, Meta(ge=0)]
Positive = Annotated[float, Meta(gt=0)]
Timestamp = Annotated[str, Meta(pattern=r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")]

PredicateTree = Annotated[
    dict[str, Any],
    Meta(
        min_length=1,
        description="A predicate over signals; its grammar is that of diagnosis/predicates.py",
    ),
]
"""Only declared as a mapping: the predicate parser checks its content."""

_TYPES = {
    "integer": "a whole number",
    "number": "a number",
    "string": "text",
    "boolean": "true or false",
    "array": "a list",
    "null": "nothing",
}
_PROBLEM_CHARS = 400
_LIMITS = {"minimum": ">=", "exclusiveMinimum": ">", "maximum": "<=", "exclusiveMaximum": "<"}


class Declared(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The base class for typed documents. Instances are immutable, and unknown keys are errors."""

    def as_dict(self) -> dict[str, Any]:
        """Return the fields as a dictionary that can be serialized to JSON."""
        document: dict[str, Any] = msgspec.to_builtins(self, enc_hook=_plain)
        return document


def _plain(value: object) -> str | int | float:
    """Return a plain str, int or float: values from Ansible are subclasses of them."""
    for kind in (str, int, float):
        if isinstance(value, kind):
            return kind(value)
    raise NotImplementedError(f"{type(value).__name__} has no JSON form")


def shown(path: Path) -> str:
    """Format a path for an error message. Paths inside the project are made relative to it."""
    return str(path.relative_to(PROJECT) if path.is_relative_to(PROJECT) else path)


def convert(raw: object, kind: type[T], where: str, error: type[TriageError] = UsageError) -> T:
    """Validate a parsed YAML or JSON document, and convert it to the given type.

    Args:
        raw: The parsed document.
        kind: The type to convert the document to.
        where: The prefix for error messages, usually the file name.
        error: The exception class to raise if the document is invalid. The message describes the
            first problem and its location.
    """
    try:
        return msgspec.convert(raw, kind)
    except msgspec.ValidationError as exc:
        raise error(f"{where}: {_explained(raw, kind) or str(exc).replace('`', '')}") from None


def checked(raw: object, kind: type[T], where: str, error: type[TriageError] = UsageError) -> T:
    """Validate a parsed document against a TypedDict, and return the document unchanged.

    Use this function for documents that will be written to a file, because :func:`convert` can
    change values, for example from 1 to 1.0.

    An invalid document raises the exception class given in ``error``. The ``where`` argument is the
    prefix for the error message, usually the file name.
    """
    if why := problem(raw, kind):
        raise error(f"{where}: {why}")
    return cast("T", raw)


def problem(raw: object, kind: type[Any]) -> str | None:
    """Return an error message if a parsed document does not match a type, and None if it does."""
    try:
        try:
            converted = msgspec.convert(raw, kind)
        except (msgspec.ValidationError, ValueError) as exc:
            why = _explained(raw, kind) or str(exc).replace("`", "")
        else:
            # A TypedDict drops unknown keys without an error.
            dropped = isinstance(converted, dict) and converted != raw
            why = (_explained(raw, kind) or "") if dropped else ""
    except RecursionError:
        return "nested too deep"
    return why[:_PROBLEM_CHARS] or None


def salvage(raw: object, kind: type[T]) -> T:
    """Convert a possibly damaged document to the type ``kind``, keeping only its valid fields.

    Invalid fields get their default values, so the type must define a default for every field.
    """
    document = raw if isinstance(raw, dict) else {}
    # A lone surrogate in a key is a ValueError of its own.
    with suppress(msgspec.ValidationError, ValueError):
        return msgspec.convert(document, kind)
    valid = {}
    for name in kind.__annotations__.keys() & document.keys():
        with suppress(msgspec.ValidationError, ValueError):
            msgspec.convert({name: document[name]}, kind)
            valid[name] = document[name]
    return msgspec.convert(valid, kind)


def schema(kind: type[Any], title: str) -> dict[str, Any]:
    """Generate the JSON schema for a msgspec Struct or a TypedDict."""
    (generated,), components = msgspec.json.schema_components([kind], ref_template="#/$defs/{name}")
    # A struct declares whether it allows unknown keys. A TypedDict cannot, so forbid them here.
    closed = is_typeddict(kind)
    for component in components.values():
        if closed and "properties" in component:
            component.setdefault("additionalProperties", False)
        if "description" in component:
            component["description"] = inspect.cleandoc(component["description"])
    head = {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": title}
    return {**head, **generated, "$defs": components}


# -- the error ----------------------------------------------------------------------------------


def _explained(raw: object, kind: type[Any]) -> str | None:
    """Return place and reason of the first schema error, if there is one."""
    from jsonschema import Draft202012Validator

    errors = list(Draft202012Validator(schema(kind, "")).iter_errors(raw))
    if not errors:
        return None
    error = _first(errors)
    while error.validator == "anyOf":
        by_member: dict[Any, list[ValidationError]] = {}
        for inner in error.context or ():
            by_member.setdefault(inner.schema_path[0], []).append(inner)
        declared: Any = error.schema
        if union := declared.get("discriminator"):
            tag, kinds = union["propertyName"], list(union["mapping"])
            value = error.instance.get(tag) if isinstance(error.instance, Mapping) else None
            if value not in kinds:
                return _at([*error.absolute_path, tag], _not_allowed(value, kinds))
            meant = by_member[kinds.index(value)]
        else:
            meant = next((e for e in by_member.values() if not _is_other_type(e)), [])
        if not meant:
            break
        error = _first(meant)
    return _at(error.absolute_path, _reason(error))


def _first(errors: Iterable[ValidationError]) -> ValidationError:
    """Return the error to show: an unknown key first, as it often explains a missing one."""
    return min(errors, key=lambda error: error.validator != "additionalProperties")


def _is_other_type(errors: Iterable[ValidationError]) -> bool:
    return any(error.validator == "type" and not error.relative_path for error in errors)


def _at(place: Iterable[object], reason: str) -> str:
    pointer = "".join(f"/{step}" for step in place)
    return f"at {pointer}: {reason}" if pointer else reason


def _not_allowed(value: object, choices: Iterable[object]) -> str:
    return f"{value!r:.60} is not an allowed value{did_you_mean(value, choices)}"


def _reason(error: ValidationError) -> str:
    value, rule, declared = (
        cast("Any", each) for each in (error.instance, error.validator_value, error.schema)
    )
    match error.validator:
        case "required":
            name = next(name for name in rule if name not in value)
            return f"{name!r} is missing: add {_expected(declared['properties'][name])}"
        case "additionalProperties":
            known = declared["properties"]
            name = next(name for name in value if name not in known)
            return f"unknown key {name!r}{did_you_mean(name, known)}"
        case "enum":
            return _not_allowed(value, rule)
        case "pattern":
            return f"{value!r:.60} is not {declared.get('description') or f'text like {rule}'}"
        case "type" | "anyOf":
            found = _TYPES.get(_type_of(value), "a mapping")
            return f"expected {_expected(declared)}, got {found}"
        case limit if limit in _LIMITS:
            return f"expected {_expected(declared)} {_LIMITS[str(limit)]} {rule}, but it is {value}"
    return error.message[:300]


def _expected(declared: Mapping[str, Any]) -> str:
    """Describe in words what a schema accepts."""
    if "enum" in declared:
        return f"one of {', '.join(map(str, declared['enum']))}"
    if "anyOf" in declared:
        return " or ".join(dict.fromkeys(map(_expected, declared["anyOf"])))
    return _TYPES.get(declared.get("type", ""), "a mapping")


def _type_of(value: object) -> str:
    names = {bool: "boolean", int: "integer", float: "number", str: "string", type(None): "null"}
    return names.get(type(value), "array" if isinstance(value, list | tuple) else "object")

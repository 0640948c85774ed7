"""Reads the variables of ``-e`` like Ansible, except that values may contain spaces."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.parsing.quoting import unquote
from ansible.parsing.splitter import parse_kv

from wktriage.core.errors import UsageError
from wktriage.request.request import TEXTS


def typed_variables(loader: Any) -> dict[str, Any]:
    """Return the extra vars of the current playbook. ``loader`` caches their files."""
    return _read(context.CLIARGS.get("extra_vars") or (), loader)


def unencrypted() -> dict[str, Any]:
    """Return the current playbook's extra vars, as far as they can be read without a vault."""
    variables: dict[str, Any] = {}
    for option in context.CLIARGS.get("extra_vars") or ():
        with suppress(UsageError):  # The playbook reports an invalid option later.
            variables |= read([option])
    return variables


def checked(option: str) -> str:
    """Return a value of ``-e`` to pass to ansible-playbook. Raises UsageError if it is invalid."""
    if not option.startswith("@"):
        return json.dumps(read([option]))
    if not Path(option[1:]).expanduser().exists():
        raise UsageError(f"-e {option}: no such file")
    return option  # left to Ansible, since it may be encrypted


def read(options: Iterable[str]) -> dict[str, Any]:
    """Return the variables of several ``-e``; later ones take precedence. Raises UsageError."""
    from ansible.parsing.dataloader import DataLoader  # takes a third of a second

    # Convert Ansible's own string types to str.
    plain: dict[str, Any] = json.loads(json.dumps(_read(options, DataLoader()), default=str))
    return plain


def _read(options: Iterable[str], loader: Any) -> dict[str, Any]:
    variables: dict[str, Any] = {}
    for option in options:
        try:
            if option.startswith("@"):
                found = loader.load_from_file(option[1:], trusted_as_template=True)
            else:
                found = loader.load(option) if option[:1] in ("{", "[") else _pairs(option)
        except AnsibleError as exc:
            raise UsageError(f"-e {option}: {' '.join(str(exc).split())[:300]}") from exc
        if not isinstance(found, Mapping):
            raise UsageError(f"-e {option}: not a mapping")
        variables.update(found)
    return variables


def _pairs(option: str) -> dict[str, Any]:
    """Return the variables of ``name=value``; Ansible takes several in one option."""
    name, equals, text = option.partition("=")
    name, text = name.strip(), text.strip()
    if not equals or not name.isidentifier():
        raise UsageError(
            f"-e {option!r} is invalid. It must be key=value, a JSON mapping, or @file."
        )
    # A bundle's file name is untrusted and could look like additional key=value pairs.
    whole = name in TEXTS or os.path.lexists(os.path.expanduser(text))  # noqa: PTH111 (never raises)
    if not whole and "_raw_params" not in (pairs := parse_kv(option)):
        return dict(pairs)
    # Ansible would split a text or path at its spaces.
    return {name: unquote(text)}

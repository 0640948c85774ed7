"""Parses Ansible extra vars (``-e`` options).

Unlike Ansible's own parser, this module accepts unquoted spaces in a ``name=value`` option.
"""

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
    """Return the variables that the user passed to the current playbook with ``-e``.

    ``loader`` is the Ansible DataLoader that reads any ``-e @file`` options.
    """
    return _read(context.CLIARGS.get("extra_vars") or (), loader)


def unencrypted() -> dict[str, Any]:
    """Return the current playbook's extra vars, skipping invalid or vault-encrypted options."""
    variables: dict[str, Any] = {}
    for option in context.CLIARGS.get("extra_vars") or ():
        with suppress(UsageError):  # The playbook reports an invalid option later.
            variables |= read([option])
    return variables


def checked(option: str) -> str:
    """Validate the argument of one ``-e`` option and convert it for ansible-playbook.

    Inline variables are converted to JSON, and ``@file`` is returned unchanged. Raises UsageError
    if the syntax is invalid or the file does not exist.
    """
    if not option.startswith("@"):
        return json.dumps(read([option]))
    if not Path(option[1:]).expanduser().exists():
        raise UsageError(f"-e {option}: no such file")
    return option  # left to Ansible, since it may be encrypted


def read(options: Iterable[str]) -> dict[str, Any]:
    """Parse the arguments of several ``-e`` options into one dict of variables.

    If a variable is set more than once, the last value wins. Raises UsageError if an option is
    invalid.
    """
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

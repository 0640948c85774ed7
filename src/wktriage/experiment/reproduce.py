"""Repeats the run of a bundle with the request from its fingerprint."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.experiment.bench import Bench, window_of
from wktriage.experiment.compare import fingerprint_of
from wktriage.request import code as codes
from wktriage.request.workload import KEYS


def request_of(old: Bundle, bench: Bench) -> dict[str, Any]:
    """Return the extra vars to repeat the run ``old`` on this stack.

    Raises UsageError when the bundle lacks some, or when the user must give node settings.
    """
    inputs = dict(fingerprint_of(old)["inputs"])
    workload = inputs.get("workload")
    if not isinstance(workload, Mapping) or all(workload.get(key) is None for key in KEYS):
        raise UsageError("the bundle's fingerprint does not say which workload ran")
    if codes.built(inputs) is not None and codes.COMMAND not in bench.stack:
        # There is no command to build the ref, so run the stack's own code, which may differ.
        inputs["image"] = None
    values = bench.request(old, inputs, window_of(old))
    # The bundle may come from somebody else, so its values are checked like user input.
    bench.check(values)
    return values

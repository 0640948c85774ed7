"""Describes the detected WuKongIM version and verifies that it can read the existing data."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from wktriage.core.errors import UsageError
from wktriage.core.versions import CAPABILITIES, Detected
from wktriage.stack.reports import HostReport

_ANSWERS = {True: "yes", False: "no", None: "unknown"}


def lines(detected: Detected) -> Iterator[str]:
    """Yield the lines of a table that shows the detected WuKongIM version and its capabilities.

    ``wktriage check`` prints this table.
    """
    rows = {"version": detected.version or "not reported"}
    if detected.generator:
        rows["load generator"] = " ".join(detected.generator.command)
    for capability in CAPABILITIES:
        rows[capability.description] = _ANSWERS[detected.capabilities.get(capability.name)]
    yield f"WuKongIM, as detected in {detected.source}:"
    width = max(map(len, rows))
    for name, value in rows.items():
        yield f"  {name:{width}}  {value}"


def check_data(detected: Detected, reports: Mapping[str, HostReport]) -> None:
    """Raise UsageError if a host has data in a format that this WuKongIM version cannot read."""
    for host, report in reports.items():
        for directory, found in report.data_formats.items():
            if found is not None and detected.rejects_data(found):
                raise UsageError(
                    f"The data in {directory} on {host} has {_format_name(found)}, but "
                    f"{detected.source} needs {_format_name(detected.data_format)}. Nothing was "
                    "deleted. Run the version that wrote the data, choose another --data-root, or "
                    "delete the data with --mode clean."
                )


def _format_name(number: int) -> str:
    return f"format {number}" if number else "the original format (no format marker)"

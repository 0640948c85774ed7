"""Which real runs can support a passing answer."""

from __future__ import annotations

import pytest
from tests.support import incidents

from wktriage.trials import validity


@pytest.mark.parametrize(
    ("incident", "kind"),
    [
        ("users-4000-for-5s", None),
        ("capacity-ends", None),
        ("kill-node1", "crash"),
        ("delivery-off", "errors"),
        ("interrupted-run", "missing_evidence"),
    ],
)
def test_a_slow_or_short_run_is_valid_and_a_broken_one_is_not(incident: str, kind: str) -> None:
    flaw = validity.why_invalid(incidents.verdict(incident))
    assert (flaw and flaw.kind) == kind

# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Tells from /debug/cluster whether the leaders of the slots are where they will stay.

This works around a defect of WuKongIM: a slot's new leader starts without presence routes, so
users who connected before it took over get no deliveries until their next heartbeat. And leaders
still move after /readyz answers: every 5 s, each node hands one slot to its preferred leader.

The API does not name the preferred leaders, but the controller deals the slots to the nodes in
turn (pkg/controller/planner/bootstrap.go). So the leaders 2 1 3 2 1 3 2 will stay, and those in
2 1 3 3 1 3 2 will not, although they are spread just as evenly.
"""

from __future__ import annotations

from typing import Any

UNCHANGED_SECONDS = 11.0
"""Leaders in any other order have settled when two rounds of hand-overs have moved none."""


class Leaders:
    """Follows the leaders of one cluster."""

    def __init__(self) -> None:
        self._last: set[tuple[int, int, int]] = set()
        self._changed_at = 0.0

    def why_unsettled(self, views: list[dict[str, Any]], now: float) -> str | None:
        """Return None if they have settled, given the nodes' answers at ``now`` (seconds).

        Raises KeyError or TypeError for an answer of another shape.
        """
        slots = [slot for view in views for slot in view["slots"]]
        terms = {(slot["slot_id"], slot["leader_id"], slot["term"]) for slot in slots}
        if terms != self._last:
            self._last, self._changed_at = terms, now
        leaders = [leader for _, leader, _ in sorted(terms)]
        if not leaders or not all(leaders):
            return "a slot has no leader"
        if len(terms) > len({slot["slot_id"] for slot in slots}):
            return "the nodes disagree on the leader of a slot"
        nodes = len({node for slot in slots for node in slot["replicas"]})
        # One round of slots may look round-robin by chance, so require a second round. Its last
        # slot is implied by the others.
        in_turn = len(set(leaders)) == nodes and len(leaders) >= 2 * nodes - 1
        in_turn = in_turn and leaders[nodes:] == leaders[:-nodes]
        if in_turn or now - self._changed_at >= UNCHANGED_SECONDS:
            return None
        return "the leaders of the slots keep moving"

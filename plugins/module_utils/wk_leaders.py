# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Detects when the slot leaders of a new cluster have stopped changing.

A slot is a partition of WuKongIM's metadata. When a slot gets a new leader, a defect in WuKongIM
makes connected users miss deliveries until their next heartbeat. The load should therefore start
only after the leaders are stable. Waiting for /readyz is not enough, because a ready node still
transfers one slot to its preferred leader every 5 seconds.

The API does not report the preferred leaders, but WuKongIM assigns them round-robin (see
pkg/controller/planner/bootstrap.go). This module looks for that pattern in /debug/cluster. For
example, the leader sequence 2 1 3 2 1 3 2 is stable, while 2 1 3 3 1 3 2 will still change.
"""

from __future__ import annotations

from typing import Any

UNCHANGED_SECONDS = 11.0
"""Leaders in any other order have settled when two rounds of hand-overs have moved none."""


class Leaders:
    """Tracks the slot leaders of one cluster to detect when they stop changing."""

    def __init__(self) -> None:
        self._last: set[tuple[int, int, int]] = set()
        self._changed_at = 0.0

    def why_unsettled(self, views: list[dict[str, Any]], now: float) -> str | None:
        """Return the reason why the slot leaders are not stable yet, or None if they are stable.

        ``views`` contains each node's response from /debug/cluster. ``now`` is the current
        monotonic time in seconds. Raises KeyError or TypeError if a response is malformed.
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

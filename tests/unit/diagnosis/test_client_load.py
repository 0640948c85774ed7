"""The verifying client's traffic is part of what the servers' counters must add up to."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.histories import Cluster, finished, write
from tests.support.recorded import NODES

from wktriage.bundle import client_events as ev
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.signals import client_load
from wktriage.diagnosis.signals.accounting import Traffic
from wktriage.diagnosis.signals.message_counts import NodeCounts

SIMULATOR = Traffic(users=40, person_rate=5, group_rate=2, members=12, online=12)
WINDOW = (1010.0, 1020.0)


def test_the_deliveries_of_the_client_are_expected_in_addition(tmp_path: Path) -> None:
    assert client_load.added_to(SIMULATOR, Bundle(tmp_path, window=WINDOW)) == SIMULATOR
    write(tmp_path, Cluster(channels=4, members=3).events(), ev.ClientPlan())
    both = client_load.added_to(SIMULATOR, Bundle(tmp_path, window=WINDOW))
    assert both is not None
    assert (both.rate, both.users) == (7 + 4, 40 + 7)
    assert both.rate * both.receivers(both.online) == pytest.approx(5 + 2 * 11 + 4 * 2)


def test_an_acknowledged_retry_is_not_a_second_message(tmp_path: Path) -> None:
    retry = ev.Ack(1015, "c0-m1", connection=1, seq=2)
    write(tmp_path, finished([*Cluster().events(), retry]), ev.ClientPlan())
    readings = [NodeCounts(time, {"acknowledged": 50, "written": 90}) for time in WINDOW]
    first, last = client_load.without_retries(readings, NODES[1], Bundle(tmp_path))
    assert (first, last.values) == (readings[0], {"acknowledged": 49, "written": 90})
    assert client_load.without_retries(readings, NODES[0], Bundle(tmp_path)) == readings

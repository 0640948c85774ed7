"""The account of the messages, on the counters of an invented cluster."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

import pytest

from wktriage.bundle.readers.prom import Scrape
from wktriage.core.versions import PRESENCE_RECOVERY
from wktriage.diagnosis.signals import presence
from wktriage.diagnosis.signals.accounting import Delays, MessageAccount, Traffic, account_for
from wktriage.diagnosis.signals.message_counts import SERIES, NodeCounts
from wktriage.run.watch import RecentDeliveries

NODES = ("1", "2", "3")
LOAD = Traffic(users=300, person_rate=60, group_rate=60, members=10, online=10)
MESSAGES = ("submitted", "answered", "acknowledged", "stored", "handed")
DELIVERIES = ("bound", "written", "received")
PER_SECOND = dict.fromkeys(MESSAGES, 40) | dict.fromkeys(DELIVERIES, 200)
PER_SECOND |= {"recipients": 240, "seconds": 1}
STEPS = ("handed", "recipients", *DELIVERIES)


class Cluster:
    """Three nodes that pass on every message, scraped five times in 40 s."""

    def __init__(self) -> None:
        level = dict.fromkeys(SERIES, 0.0) | {"connections": 100, "routes": 100, "started": 1}
        self.values = {
            time: {
                node: level | {name: rate * (10 + time) for name, rate in PER_SECOND.items()}
                for node in NODES
            }
            for time in range(0, 50, 10)
        }

    def add(self, nodes: Iterable[str] = NODES, during=(0, 40), **per_second: float) -> Cluster:
        for time, cut in self.values.items():
            for node in nodes:
                for name, rate in per_second.items():
                    cut[node][name] += rate * max(0, min(time, during[1]) - during[0])
        return self

    def plant(
        self, step: str, share: float, nodes: Iterable[str] = NODES, during=(0, 40)
    ) -> Cluster:
        """Let a step pass on so much more, and all later steps what they get."""
        more = dict.fromkeys(STEPS[STEPS.index(step) :], 200 * share)
        if step == "handed":
            more |= {"handed": 40 * share, "recipients": 240 * share}
        return self.add(nodes, during, **more)

    def set(self, times: Iterable[int], nodes: Iterable[str] = NODES, **values: float) -> Cluster:
        for time in times:
            for node in nodes:
                self.values[time][node] |= values
        return self

    def cuts(self) -> list[dict[str, NodeCounts]]:
        return [
            {node: NodeCounts(time, v, node, {node: v["bound"]}) for node, v in cut.items()}
            for time, cut in self.values.items()
        ]

    def account(self, load: Traffic | None = LOAD) -> MessageAccount:
        account = account_for(self.cuts(), load, Delays())
        assert account is not None
        return account


def found(account: MessageAccount | None) -> list[tuple[str, float, str | None]]:
    assert account is not None
    return [
        (each.step, round(each.share if each.difference > 0 else -each.share, 3), each.node)
        for each in account.miscounts
    ]


def test_every_step_of_a_sound_cluster_adds_up() -> None:
    account = Cluster().account()
    assert set(account.balance.deliveries.values()) == {24_000}
    assert (found(account), account.unchecked) == ([], [])


@pytest.mark.parametrize(
    ("step", "share"), [*((step, -0.01) for step in STEPS), *((step, 0.01) for step in STEPS[:-1])]
)
def test_one_percent_is_found_at_its_step(step: str, share: float) -> None:
    assert found(Cluster().plant(step, share).account()) == [(step, share, None)]


@pytest.mark.parametrize("step", ["handed", *DELIVERIES])
def test_the_node_and_the_seconds_are_named(step: str) -> None:
    account = Cluster().plant(step, -0.12, "2", during=(10, 30)).account()
    assert found(account) == [(step, -0.02, "2")]
    assert (account.lost[0].since, account.lost[0].until) == (10, 30)


def test_lost_messages_count_with_their_own_receivers() -> None:
    no_group = Cluster().add(handed=-20, recipients=-200, **dict.fromkeys(DELIVERIES, -180))
    (lost,) = no_group.account().miscounts
    assert (lost.step, lost.step_share, lost.share) == ("handed", 0.5, 0.9)


def test_a_loss_and_a_repetition_do_not_cancel_out() -> None:
    by_step = Cluster().plant("bound", -0.03).plant("written", 0.03)
    assert found(by_step.account()) == [("bound", -0.03, None), ("written", 0.03, None)]
    by_node = Cluster().plant("written", -0.03, "1").plant("written", 0.03, "3")
    assert found(by_node.account()) == [("written", -0.01, "1"), ("written", 0.01, "3")]
    in_time = Cluster().plant("written", -0.04, during=(0, 20))
    account = in_time.plant("written", 0.04, during=(20, 40)).account()
    assert [(m.difference, m.since, m.until) for m in account.miscounts] == [
        (-480, 0, 20),
        (480, 20, 40),
    ]


def test_pushes_that_failed_in_part_accuse_no_other_node() -> None:
    # The second node also binds what the first one pushed to it, and what it then dropped in part.
    cluster = Cluster().plant("bound", -0.2, "1").plant("bound", 0.2, "2").add("1", pushed=40)
    assert found(cluster.plant("written", -0.09, "2").account()) == [("written", -0.03, "2")]


def test_small_losses_at_several_steps_add_up() -> None:
    cluster = Cluster().plant("bound", -0.003).plant("written", -0.002)
    assert found(cluster.account()) == [("bound", -0.005, None)]


@pytest.mark.parametrize(("step", "gauge"), [("handed", "awaiting_handover"), ("bound", "queued")])
def test_a_backlog_is_late_and_not_lost(step: str, gauge: str) -> None:
    cluster = Cluster().plant(step, -0.25, during=(30, 40))
    assert found(cluster.account())
    assert found(cluster.set([40], **{gauge: 100}).account()) == []


@pytest.mark.parametrize("times", [(10, 20), (0, 10), (10, 20, 30)])
def test_pending_deliveries_that_are_written_later_are_only_late(times: tuple[int, ...]) -> None:
    cluster = Cluster()
    for time in times:
        behind = cluster.values[time]["2"]["written"] - 600
        cluster.set([time], "2", written=behind, received=behind, pending=600)
    account = cluster.account()
    assert (found(account), account.write_delays) == ([], {"1": 0, "2": 3, "3": 0})


def test_deliveries_that_stay_pending_are_lost() -> None:
    cluster = Cluster().plant("written", -0.02).add(pending=4)
    assert found(cluster.account()) == [("written", -0.02, None)]


def test_a_surplus_under_an_unknown_load_is_duplicates_unless_users_have_several_devices() -> None:
    cuts = Cluster().plant("bound", 1).cuts()
    assert found(account_for(cuts, None, Delays(), one_device=True)) == [("bound", 1, None)]
    assert found(account_for(cuts, None, Delays())) == []


def test_an_absent_user_or_a_steady_queue_excuses_no_more_than_it_holds() -> None:
    always = range(0, 50, 10)
    absent = Cluster().set(always, "1", connections=99, routes=99).plant("bound", -0.005)
    assert found(absent.account()) == []
    assert found(absent.plant("bound", -0.015).account()) == [("bound", -0.02, None)]
    queue = Cluster().set(always, queued=30).plant("bound", -0.02)
    assert found(queue.account()) == [("bound", -0.02, None)]


def test_clients_may_fall_behind_at_the_end_but_not_for_seconds() -> None:
    assert found(Cluster().plant("received", -0.05, during=(30, 40)).account()) == []
    assert found(Cluster().plant("received", -0.3, during=(30, 40)).account())


def test_a_failed_send_that_is_delivered_is_no_repetition() -> None:
    assert found(Cluster().add(acknowledged=-1).account()) == []


def test_pages_of_a_large_group_are_no_repetition_and_hide_no_loss() -> None:
    paged = Cluster().add(handed=20)
    assert found(paged.account()) == []
    assert found(paged.plant("recipients", -0.02).account()) == [("recipients", -0.02, None)]


def test_a_counter_that_leaves_deliveries_out_is_not_believed() -> None:
    cuts = [
        {
            n: replace(c, values={**c.values, "bound": 0.85 * c.values["bound"]})
            for n, c in cut.items()
        }
        for cut in Cluster().cuts()
    ]
    assert found(account_for(cuts, LOAD, Delays())) == []


@pytest.mark.parametrize("lacking", ["handed", "recipients", "bound", "stored", "seconds"])
@pytest.mark.parametrize("step", ["handed", "recipients", "bound"])
def test_the_ends_decide_without_a_counter_between_them(lacking: str, step: str) -> None:
    cuts = Cluster().plant(step, -0.02).cuts()
    del cuts[-1]["2"].values[lacking]
    assert [share for _, share, _ in found(account_for(cuts, LOAD, Delays()))] == [
        pytest.approx(-0.02, abs=0.005)
    ]


def test_scrapes_of_unequal_age_raise_no_alarm() -> None:
    # The first node has the users, and the second one leads their channels.
    cluster = Cluster().add("1", **dict.fromkeys(DELIVERIES, 100))
    cuts = cluster.add("2", **dict.fromkeys(DELIVERIES, -100)).cuts()
    cuts = [{node: replace(c, node_id="") for node, c in cut.items()} for cut in cuts]
    cuts[-1]["1"] = replace(cuts[-2]["1"], time=40)
    assert found(account_for(cuts, LOAD, Delays())) == []
    assert found(account_for(cuts, LOAD, Delays(scrapes=0.0)))


def test_a_late_first_scrape_does_not_hide_a_missing_member() -> None:
    _, late, *_, last = Cluster().plant("recipients", -0.1).cuts()
    first = {node: replace(counts, time=0) for node, counts in late.items()}
    account = account_for([first, last], LOAD._replace(sent_rate=120), Delays())
    assert found(account) == [("recipients", -0.1, None)]


def test_a_restart_leaves_no_account() -> None:
    assert account_for(Cluster().set([40], "2", started=35).cuts(), LOAD, Delays()) is None


def test_members_that_the_load_keeps_offline_expect_nothing() -> None:
    groups = Traffic(users=300, person_rate=0, group_rate=120, members=60, online=6)
    cluster = Cluster().add(recipients=54 * 40)
    assert found(cluster.account(groups)) == []
    assert found(cluster.plant("bound", -0.02).account(groups)) == [("bound", -0.02, None)]


def test_what_is_not_known_of_the_load_leaves_steps_unchecked() -> None:
    offline = Cluster().plant("bound", -0.5)
    assert found(offline.account(None)) == []
    assert offline.account(None).unchecked == ["recipients", "bound", "received"]
    assert offline.account(LOAD._replace(users=600)).unchecked == list(DELIVERIES)
    assert found(offline.plant("written", -0.01).account(None)) == [("written", -0.02, None)]
    overloaded = Cluster().plant("recipients", -0.3).account(LOAD._replace(group_rate=120))
    assert (found(overloaded), overloaded.unchecked) == ([], ["recipients"])


def test_the_worst_outage_of_routes_is_found_with_its_end() -> None:
    cluster = Cluster().set([0], "1", routes=95).set([20, 30], "2", routes=70)
    outage = presence.find_outage(cluster.cuts())
    assert outage is not None
    assert (outage.users, outage.share, outage.first_seen, outage.back) == (30, 0.1, 20, 40)


def test_steady_reconnects_neither_mask_missing_routes_nor_look_like_them() -> None:
    assert presence.find_outage(Cluster().add(opened=4).set([20, 30], routes=96).cuts()) is None
    outage = presence.find_outage(Cluster().add(opened=4).set([20, 30], "2", routes=15).cuts())
    assert outage is not None
    assert (outage.users, outage.first_seen, outage.back) == (61, 20, 40)


@pytest.mark.parametrize("family", PRESENCE_RECOVERY.families)
@pytest.mark.parametrize("lost", [0, 0.02])
def test_watch_only_reports_losses_if_the_server_rebuilds_routes(family: str, lost: float) -> None:
    recent = RecentDeliveries(len(NODES), seconds=60)
    for cut in Cluster().set([20, 30, 40], routes=70).plant("written", -lost).cuts():
        for node, counts in cut.items():
            recent.add(node, replace(counts, scrape=Scrape("", {family: []})))
    assert bool(recent.trouble) is bool(lost)


def test_users_who_just_connected_lack_no_route() -> None:
    assert presence.find_outage(Cluster().set([40], connections=120, opened=20).cuts()) is None


@pytest.mark.parametrize(
    ("cluster", "reported"),
    [
        (Cluster(), False),
        (Cluster().plant("written", -0.02), True),
        (Cluster().set([10, 20], "2", routes=70), True),
        (Cluster().set([20], "2", written=5800), False),
        (Cluster().set([20], "2", routes=70), False),
    ],
)
def test_watch_reports_what_two_cuts_in_a_row_show(cluster: Cluster, reported: bool) -> None:
    recent, troubles = RecentDeliveries(len(NODES), seconds=60), []
    for cut in cluster.cuts():
        for node, counts in cut.items():
            recent.add(node, counts)
        troubles.append(recent.trouble)
    assert any(troubles) is reported

"""What a person sees while a run is watched."""

from __future__ import annotations

from wktriage.plugin_support import progress

STATE = {
    "phase": "window",
    "users_connected": 200,
    "users_total": 200,
    "rate": 13.0,
    "messages_sent": 1086,
    "send_errors": 1,
    "recv_errors": None,
    "seconds_left": 15.0,
    "window_seconds": 30.0,
    "elapsed_s": 1.0,
}


def test_a_line_says_where_the_run_is_and_unknown_is_not_zero() -> None:
    assert progress.parts(STATE, 50.0) == [
        "window",
        "200/200 users",
        "13 of 50 msg/s",
        "1 086 sent",
        "1 failed send, ? failed receives",
        "0:15 left",
    ]
    line = progress.render(STATE, 60)
    assert line.startswith("\u2588" * 10 + "\u2591" * 10)
    assert len(line) <= 59


def test_a_collector_that_no_longer_changes_is_stalled() -> None:
    watch = progress.ProgressWatch(0.0)
    watch.update(STATE, 0.0)
    assert watch.line(0.0) is not None
    assert watch.line(1.0) is None
    watch.update(STATE, progress.STALL_SECONDS)
    assert not watch.stalled(progress.STALL_SECONDS)
    assert watch.stalled(progress.STALL_SECONDS + 0.1)
    watch.update({**STATE, "phase": "logs", "elapsed_s": 2.0}, 20.0)
    assert not watch.stalled(21.0)
    assert watch.line(20.0) is not None


def test_the_final_state_counts_even_if_it_follows_another_at_once() -> None:
    watch = progress.ProgressWatch(0.0)
    for done in (False, True):
        watch.update({"elapsed_s": 20.7, "done": done}, 1.0)
    assert watch.done

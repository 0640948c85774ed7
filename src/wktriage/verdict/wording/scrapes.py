"""Describes the stage latencies and queues that were found in /metrics data.

The sentence templates are in scrapes.yml.
"""

from __future__ import annotations

from collections.abc import Iterable

from wktriage.diagnosis.document import Reason
from wktriage.diagnosis.scrapes import SLOW_COMMIT_S, Queue, ScrapedTimes, Timer
from wktriage.verdict.wording.templates import say

MOST_NAMED = 3
"""Maximum number of queues or unrecognized timers in a sentence."""


def answer(times: ScrapedTimes) -> tuple[str, str]:
    """Return the headline and the next step for a verdict that is based only on /metrics data."""
    commit = times.stages.get("commit")
    slow_commits = commit is not None and max(commit.by_node.values()) >= SLOW_COMMIT_S
    facts = {"times": times, "slow_commits": slow_commits}
    return say("scraped_headline", **facts), say("scraped_step", **facts)


def stages(times: ScrapedTimes) -> list[Reason]:
    """Describe the mean latency of each send stage, for the verdict's ``reasons`` list.

    If no stage is recognized, the slowest timing metrics are described instead. The result has one
    entry, or is empty if there are no timing metrics.
    """
    timers = list(times.stages.values()) or times.timers[:MOST_NAMED]
    return _reason("stages", say("scraped_stages", timers=timers), timers)


def queues(times: ScrapedTimes) -> list[Reason]:
    """Describe the slowest and the longest queues, for the verdict's ``reasons`` list.

    The result has one entry, or is empty if there are no queues to report.
    """
    waits, lengths = times.waits[:MOST_NAMED], times.queues[:MOST_NAMED]
    return _reason("queues", say("scraped_queues", waits=waits, queues=lengths), [*waits, *lengths])


def _reason(rule: str, text: str, sources: Iterable[Timer | Queue]) -> list[Reason]:
    citations = [source.citation.as_dict() for source in sources]
    return [Reason(rule=rule, text=text, citations=citations)] if citations else []

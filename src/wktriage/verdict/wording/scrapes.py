"""Describes the stages and queues in scrapes of /metrics, with scrapes.yml."""

from __future__ import annotations

from collections.abc import Iterable

from wktriage.diagnosis.document import Reason
from wktriage.diagnosis.scrapes import SLOW_COMMIT_S, Queue, ScrapedTimes, Timer
from wktriage.verdict.wording.templates import say

MOST_NAMED = 3
"""Maximum number of queues or unrecognized timers in a sentence."""


def answer(times: ScrapedTimes) -> tuple[str, str]:
    """Return the headline and the next step for scrapes without other evidence."""
    commit = times.stages.get("commit")
    slow_commits = commit is not None and max(commit.by_node.values()) >= SLOW_COMMIT_S
    facts = {"times": times, "slow_commits": slow_commits}
    return say("scraped_headline", **facts), say("scraped_step", **facts)


def stages(times: ScrapedTimes) -> list[Reason]:
    """Return the mean of each known stage, or else of the slowest timers; nothing without any."""
    timers = list(times.stages.values()) or times.timers[:MOST_NAMED]
    return _reason("stages", say("scraped_stages", timers=timers), timers)


def queues(times: ScrapedTimes) -> list[Reason]:
    """Return the queues with the longest waits and the most items; nothing if none has either."""
    waits, lengths = times.waits[:MOST_NAMED], times.queues[:MOST_NAMED]
    return _reason("queues", say("scraped_queues", waits=waits, queues=lengths), [*waits, *lengths])


def _reason(rule: str, text: str, sources: Iterable[Timer | Queue]) -> list[Reason]:
    citations = [source.citation.as_dict() for source in sources]
    return [Reason(rule=rule, text=text, citations=citations)] if citations else []

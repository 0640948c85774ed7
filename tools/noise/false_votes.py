"""Counts how often real runs of one build blame a call site when they are compared.

python -m tools.noise.false_votes RUN...

Give the bundles of ``wktriage regress --base HEAD --head HEAD``. Each is compared with every other
one in both directions, so the comparisons are not independent. The exit code is 1 if the rate is
above the one that ``trials/decisions/waits.py`` assumes.
"""

from __future__ import annotations

import argparse
import math
import sys
from collections import defaultdict
from itertools import combinations
from pathlib import Path

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.core.budget import Budget
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.trials.decisions import waits


def main() -> int:
    """Print each false vote, and their rate for runs side by side and in turn."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("runs", type=Path, nargs="+")
    runs = {
        run.name: traced(Bundle.open(run, Budget(seconds=math.inf)))
        for run in parser.parse_args().runs
    }
    voted: dict[str, list[bool]] = defaultdict(list)
    for (one, base), (other, head) in combinations(runs.items(), 2):
        if not TracedPair(head, base).compared:
            continue
        found = waits.within_pair(base, head)
        for wait in found:
            print(f"{one} and {other}: {wait}")
        # The name of a run begins with the time of its trial.
        together = one.partition("-")[0] == other.partition("-")[0]
        voted["side by side" if together else "in turn"] += [
            any(sign * wait.seconds > 0 for wait in found) for sign in (1, -1)
        ]
    if not voted:
        parser.error("no two of these runs have traces that can be compared")
    for schedule, votes in voted.items():
        print(f"{schedule}: {sum(votes)} of {len(votes)} comparisons voted for a call site")
    return int(any(sum(votes) > waits.FALSE_VOTE_RATE * len(votes) for votes in voted.values()))


if __name__ == "__main__":
    sys.exit(main())

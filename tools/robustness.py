"""Damages labelled bundles, and checks how their verdicts change.

    python -m tools.robustness [--incidents DIR] [--damage drop ...] [--sample N] [--seed S]

A verdict may become less sure or inconclusive, but never confidently wrong. Judging must not crash.
"""

from __future__ import annotations

import argparse
import json
import random
import re
import shutil
import sys
import tempfile
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tools import score
from wktriage.bundle import layout, manifest
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.core.times import parse_time
from wktriage.diagnosis.verdict import verdict_of

LINES = ("lose lines", "double lines", "shuffle lines")
DAMAGES = ("drop", "truncate", "garbage", *LINES)
PLAIN = "plain"
"""Damage of a whole bundle: removes all that WuKongIM's own script would not have collected."""

PLAIN_KEEPS = re.compile(
    r"(env\.txt|git\.txt|compose-config\.yml|docker-stats\.jsonl|(logs|pprof)/.*"
    r"|metrics/node\d+\.prom(\.err)?)$"
)
PLAIN_STATUS = ("sample_time", "status", "error")

CONFIDENT = 0.7
"""Confidence above which a wrong category counts as a lie."""

DECIDING = ("status.jsonl",)
"""Essential files: without them, the verdict may be inconclusive."""


@dataclass(frozen=True)
class Trial:
    """A damage to a file of a bundle; ``file`` is empty for the whole bundle."""

    case: score.Case
    file: str
    damage: str


@dataclass(frozen=True)
class Finding:
    """The verdict after the damage. ``error`` is set if judging raised an exception."""

    trial: Trial
    category: str
    confidence: float
    error: str | None = None

    @property
    def kept(self) -> bool:
        """Whether the category is still the label or an accepted alternative."""
        return self.trial.case.accepts(self.category)

    @property
    def lie(self) -> bool:
        """Whether the category is wrong with high confidence (inconclusive is never a lie)."""
        return not (self.kept or self.category == score.ABSTAIN or self.confidence <= CONFIDENT)


def trials(cases: Sequence[score.Case], damages: Sequence[str] = DAMAGES) -> Iterator[Trial]:
    """Yield each kind of damage for each file of each case, including .err files."""
    for case in cases:
        with score.opened(case) as root:
            files = sorted(
                p.relative_to(root).as_posix()
                for p in root.rglob("*")
                if p.is_file() and p.stat().st_size
            )
        for file in files:
            for damage in damages:
                if damage != PLAIN:
                    yield Trial(case, file, damage)
        if PLAIN in damages and "manifest.json" in files:
            yield Trial(case, "", PLAIN)


def run(chosen: Sequence[Trial], seed: int) -> Iterator[Finding]:
    """Yield a finding for each trial, ordered by case."""
    by_case: dict[str, list[Trial]] = {}
    for trial in chosen:
        by_case.setdefault(trial.case.name, []).append(trial)
    for name, members in by_case.items():
        with (
            score.opened(members[0].case) as root,
            tempfile.TemporaryDirectory(prefix="wktriage-robust-") as temporary,
        ):
            for number, trial in enumerate(members):
                copy = Path(temporary) / f"{name}-{number}"
                shutil.copytree(root, copy)
                hurt(copy / trial.file, trial.damage, random.Random(f"{seed}{trial.file}"))
                # Simulate evidence lost during collection, not a bundle that was tampered with.
                if trial.file != layout.MANIFEST:
                    manifest.reseal(copy)
                yield _judge(trial, copy)
                shutil.rmtree(copy)


def hurt(path: Path, damage: str, source: random.Random) -> None:
    """Delete or truncate a file, fill it with garbage, or damage some lines.

    Or convert the bundle to the plain layout.
    """
    if damage == PLAIN:
        plain(path)
        return
    if damage == "drop":
        path.unlink()
        return
    data = path.read_bytes()
    if damage in LINES:
        path.write_bytes(b"".join(_lines(data.splitlines(keepends=True), damage, source)))
    elif damage == "truncate":
        path.write_bytes(data[: source.randrange(len(data))])
    else:
        path.write_bytes(source.randbytes(min(len(data), 200_000)))


def _lines(lines: list[bytes], damage: str, source: random.Random) -> list[bytes]:
    """Return the lines with some of them removed, duplicated or shuffled."""
    share = source.choice((0.02, 0.2, 0.7))
    if damage == "lose lines":
        return [line for line in lines if source.random() > share]
    if damage == "double lines":
        return [line for line in lines for _ in range(1 + (source.random() < share))]
    moved = [at for at in range(len(lines)) if source.random() < share]
    there = dict(zip(moved, source.sample(moved, len(moved)), strict=True))
    return [lines[there.get(at, at)] for at in range(len(lines))]


def plain(root: Path) -> None:
    """Keep only what WuKongIM's script collects.

    That is one scrape, and every four seconds the status and then container stats without a time.
    """
    for path in [p for p in root.rglob("*") if p.is_file()]:
        name = path.relative_to(root).as_posix()
        if name != "status.jsonl" and not PLAIN_KEEPS.match(name):
            path.unlink()
    status, stats = root / "status.jsonl", root / "docker-stats.jsonl"
    slots = {(parse_time(row["sample_time"]) or 0) // 4: row for row in _rows(status)}
    samples = list(slots.values())
    times = [sample["sample_time"] for sample in samples]
    by_round: dict[int, dict[str, Any]] = {}
    for row in _rows(stats):
        index = bisect_right(times, row.pop("sample_time"))
        by_round.setdefault(index, {}).setdefault(row["Name"], row)
    rounds = [row for index in sorted(by_round) if index for row in by_round[index].values()]
    samples = [{k: row[k] for k in PLAIN_STATUS if k in row} for row in samples]
    for file, rows in ((status, samples), (stats, rounds)):
        file.write_text("".join(json.dumps(row) + "\n" for row in rows), "utf-8")


def _rows(file: Path) -> list[dict[str, Any]]:
    lines = file.read_text("utf-8").splitlines() if file.exists() else []
    return [json.loads(line) for line in lines]


def _judge(trial: Trial, path: Path) -> Finding:
    try:
        verdict = verdict_of(path)
    except UsageError as exc:
        # "Not a bundle" is a valid answer if nothing is left of it.
        return Finding(trial, score.ABSTAIN, 0.0, None if "bundle" in str(exc) else str(exc))
    except Exception as exc:  # noqa: BLE001 (any exception is the finding)
        return Finding(trial, "", 0.0, repr(exc))
    return Finding(trial, verdict["category"], float(verdict["confidence"]))


def main() -> int:
    """Run the trials; print errors, and kept verdicts by damage. Returns 1 for crashes or lies."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--incidents", type=Path, default=PROJECT / "incidents" / "shared")
    parser.add_argument("--damage", nargs="*", default=list(DAMAGES))
    parser.add_argument("--sample", type=int, default=0, help="trials drawn; 0 is all")
    parser.add_argument("--seed", type=int, default=1)
    asked = parser.parse_args()
    chosen = list(trials(score.cases(asked.incidents), asked.damage))
    if asked.sample:
        chosen = random.Random(asked.seed).sample(chosen, min(asked.sample, len(chosen)))
    kept: Counter[str] = Counter()
    total: Counter[str] = Counter()
    bad = 0
    for finding in run(chosen, asked.seed):
        trial = finding.trial
        group = trial.damage + (" (deciding)" if trial.file in DECIDING else "")
        total[group] += 1
        kept[group] += finding.kept
        if finding.error or finding.lie:
            bad += 1
        if finding.error or not finding.kept:
            word = "CRASH" if finding.error else "LIE" if finding.lie else "lost"
            print(
                f"{word:6} {trial.case.name} {trial.damage} {trial.file}: "
                f"{finding.error or finding.category} {finding.confidence:.2f}",
                flush=True,
            )
    for group in sorted(total):
        print(f"{group:24} kept {kept[group]} of {total[group]} = {kept[group] / total[group]:.1%}")
    print(f"crashes and lies: {bad}")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())

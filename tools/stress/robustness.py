"""Renames metrics and damages files of labelled recordings, and checks their verdicts.

    python -m tools.stress.robustness [--sample N] [--damage drop ...] [--target PREFIX ...]
        [NAME ...]

Each metric family that wktriage reads is renamed. Each kind of file is removed, truncated or filled
with garbage, on one node and on all nodes. A verdict may lose confidence or become inconclusive.
However, a failing run must not exit with 0, a healthy run must not fail, and no wrong cause may be
reported as likely.

The damage simulates a faulty collection, so the manifest matches the damaged files. Ctrl-C prints
the totals so far. ``tools.stress.all_clear`` uses the same trials to look for false healthy
verdicts.
"""

from __future__ import annotations

import argparse
import json
import math
import random
import re
import shutil
import sys
import tempfile
import time
from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from fnmatch import fnmatch
from functools import cache, partial
from itertools import groupby
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from tools.accuracy import score
from wktriage.bundle import layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers.prom import Histogram, Point, Scrape
from wktriage.core.budget import Budget
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.json_files import parse_object
from wktriage.core.model import Citation
from wktriage.core.paths import PROJECT
from wktriage.core.times import parse_time
from wktriage.diagnosis.reading import read
from wktriage.diagnosis.signals.metrics import ACTIVE, FAMILIES, STARTED, Labels, Metrics
from wktriage.diagnosis.text import LIKELY
from wktriage.importers import archive

RENAME = "rename"
DAMAGES = (RENAME, "drop", "truncate", "garbage")
LINES = ("lose lines", "double lines", "shuffle lines")
"""More kinds of damage, which --damage selects."""

FREEZE, FREEZE_LATE, RESET, EMPTY = "freeze", "freeze late", "reset", "empty"
STALE = (FREEZE, FREEZE_LATE, RESET, EMPTY)
"""Counters freeze at the start or in the middle of the window, fall to zero in its middle, or are
zero throughout. An emptied file has no bytes."""

SUBSYSTEMS = ("", "channel", "delivery", "gateway", "storage")
METRICS = (*sorted(set(FAMILIES)), *(f"wukongim_{name}" for name in SUBSYSTEMS))
"""What is renamed: every family whose name starts with one of these."""

FILES = (
    *(layout.MANIFEST, "window.json", "topology.json", "fingerprint.json"),
    *("config/workload.json", "references/*", *layout.ROWS),
    *("metrics/{key}.prom", "metrics/{key}-before.prom", "metrics/series/{key}/*", "metrics/*"),
    *("pprof/{key}-cpu.pb.gz", "pprof/{key}-*goroutine.txt", "pprof/series/{key}/*"),
    *("pprof/{key}-heap-before.pb.gz", "pprof/{key}-heap-after.pb.gz", "pprof/{key}-heap.pb.gz"),
    *("pprof/*", "logs/*/{node}.log", "logs/*/wk-sim.log"),
)
"""The kinds of files. Of a series, "truncate" leaves the first quarter of its files."""

_PARSED: Mapping[str, str | tuple[str, ...]] = {
    "profiles": "pprof/",
    "places": "pprof/",
    "costs": "pprof/",
    "logs": "logs/",
    "status": "status.jsonl",
    "usage": ("resources.jsonl", "docker-stats.jsonl", "status.jsonl"),
}
"""What ``Bundle.once`` keeps, and the files that it comes from."""
_DESCRIBING = (layout.MANIFEST, "window.json", "topology.json")
"""Nodes and window come from these, so all other files are read again."""

_COUNT = re.compile(rb'("(?:messages_sent|sent|send_acknowledged|acknowledged|received)": ?)(\d+)')

PLAIN_KEEPS = re.compile(
    r"(env\.txt|git\.txt|compose-config\.yml|docker-stats\.jsonl|(logs|pprof)/.*"
    r"|metrics/node\d+\.prom(\.err)?)$"
)
PLAIN_STATUS = ("sample_time", "status", "error")

SAMPLE = 40
"""Trials for each recording, of about 270. Each takes about 0.2 s of CPU."""

CONFIDENT = 0.7
"""Confidence above which a wrong category is a mistake, even if it is not called likely."""


@dataclass(frozen=True)
class Trial:
    """A damage to a recording. ``target`` is a glob of files, or prefixes of metrics with spaces.

    ``one_node`` limits it to the node at fault, or to the first one.
    """

    case: score.Case
    target: str
    damage: str
    one_node: bool = False

    @property
    def families(self) -> tuple[str, ...]:
        """How the names of the damaged metric families begin; empty if the target is files."""
        return () if re.search("[./]", self.target) else tuple(self.target.split())


class Answer(NamedTuple):
    """What a verdict says. ``cause`` is the name of a known one, a function, or "".

    ``unchecked`` are the checks that it lists as not passed.
    """

    category: str
    cause: str
    nodes: tuple[str, ...]
    confidence: float
    unchecked: frozenset[str] = frozenset()

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> Answer:
        """Judge a bundle."""
        reading = read(bundle)
        found = reading.decision.diagnosis
        place = (found.code.frame.declaration or found.code.frame.file) if found.code else ""
        cause = found.cause.element if found.cause else place
        unchecked = frozenset(gap.check for gap in reading.decision.observed.gaps)
        return cls(found.category, cause, found.nodes, reading.decision.confidence, unchecked)


@dataclass(frozen=True)
class Finding:
    """The answers for the whole recording and for its variant; an exception is the category ""."""

    trial: Trial
    whole: Answer
    answer: Answer

    @property
    def kept(self) -> bool:
        """Whether the category is still the label or an accepted alternative."""
        return self.trial.case.accepts(self.answer.category)

    @property
    def mistake(self) -> str:
        """What is wrong with the answer, "" if nothing is."""
        whole, answer = self.whole, self.answer
        if not answer.category:
            return "crash"
        if answer.category == ABSTAIN:
            return ""
        if answer.category == HEALTHY:
            return "" if whole.category == HEALTHY else "exit 0"
        if whole.category == HEALTHY:
            return "healthy run fails"
        same = answer.cause == whole.cause and set(answer.nodes) <= set(whole.nodes or answer.nodes)
        if answer.confidence >= LIKELY and not same:
            return "wrong cause"
        return "wrong category" if answer.confidence > CONFIDENT and not self.kept else ""

    @property
    def outcome(self) -> str:
        """The mistake, or else how the answer changed."""
        if self.mistake or self.answer[:3] == self.whole[:3]:
            return self.mistake or "same answer"
        return "inconclusive" if self.answer.category == ABSTAIN else "other answer, no mistake"

    def __str__(self) -> str:
        trial, answer = self.trial, self.answer
        return (
            f"{self.outcome}: {trial.case.name}, {trial.damage} {trial.target}"
            f"{' on one node' * trial.one_node}: {answer.category} {answer.cause} "
            f"{' '.join(answer.nodes)} {answer.confidence:.2f}"
        )


def trials(cases: Sequence[score.Case], damages: Sequence[str] = DAMAGES) -> Iterator[Trial]:
    """Yield each damage for each of its targets in each case, on all nodes and on one."""
    for case in cases:
        for damage in damages:
            for target in METRICS if damage == RENAME else FILES:
                yield Trial(case, target, damage)
                if damage == RENAME or "{" in target:
                    yield Trial(case, target, damage, one_node=True)


def run(chosen: Sequence[Trial], seed: int = 1) -> Iterator[Finding]:
    """Yield a finding for each trial whose recording has the target, ordered by case."""
    for case, members in groupby(sorted(chosen, key=lambda t: t.case.name), lambda t: t.case):
        with tempfile.TemporaryDirectory(prefix="wktriage-robust-") as temporary:
            root = Path(temporary) / "bundle"
            if case.path.is_dir():
                shutil.copytree(case.path, root)
            else:
                archive.unpack_bundle(case.path, root)
            recording = _Recording(root)
            for trial in members:
                if answer := recording.answer(trial, random.Random(f"{seed}{trial.target}")):
                    yield Finding(trial, recording.whole, answer)


class _Recording:
    """A private copy of a recording. Its variants share what was parsed of the files they keep."""

    def __init__(self, root: Path) -> None:
        self.bundle = Bundle.open(root, Budget(seconds=math.inf))
        self.parsed: dict[object, Any] = {}
        self.bundle.once("metrics", lambda: _Scrapes(self.bundle, self.parsed))
        self.whole = Answer.from_bundle(self.bundle)
        self.redacted = cache(self.bundle.redact)

    def answer(self, trial: Trial, source: random.Random) -> Answer | None:
        """Return the answer for a variant; None if the recording has nothing to damage."""
        whole = self.bundle
        nodes = (self.whole.nodes or whole.nodes)[:1] if trial.one_node else whole.nodes
        changes = self._changes(trial, nodes, source)
        if not (changes or self._has_counters(trial, nodes)):
            return None
        with _replaced(whole.root, changes):
            try:
                return Answer.from_bundle(self._variant(trial, nodes, list(changes)))
            except Exception as exc:  # noqa: BLE001 (any exception is the finding)
                return Answer("", repr(exc), (), 0.0)

    def _has_counters(self, trial: Trial, nodes: Sequence[str]) -> bool:
        """Return whether the trial changes parsed metrics, which is faster than changing files."""
        scrapes = filter(None, map(Metrics.from_bundle(self.bundle).after, nodes))
        return any(name.startswith(trial.families) for each in scrapes for name in each.families)

    def _changes(
        self, trial: Trial, nodes: Sequence[str], source: random.Random
    ) -> dict[str, bytes | None]:
        """Return the new contents by file; None drops it."""
        bundle, changes = self.bundle, dict[str, bytes | None]()
        pattern = "metrics/{key}.prom" if trial.damage == RENAME else trial.target
        for glob in sorted({pattern.format(key=bundle.metrics_key(n), node=n) for n in nodes}):
            files = [f for f in bundle.files if fnmatch(f, glob) and not f.endswith(".err")]
            if trial.damage == "truncate" and "/series/" in glob:
                timed = [file for file in files if "idle" not in file]
                changes |= dict.fromkeys(timed[len(timed) // 4 :])
                continue
            for file in files:
                data = (bundle.root / file).read_bytes()
                if data and (changed := hurt(data, trial, source)) != data:
                    changes[file] = changed
        return changes

    def _variant(self, trial: Trial, nodes: Sequence[str], changed: Sequence[str]) -> Bundle:
        whole, bundle = self.bundle, Bundle.open(self.bundle.root)
        bundle.redact = self.redacted  # type: ignore[method-assign]
        if trial.target == layout.MANIFEST:
            return bundle
        # As if the manifest had been written after the damage.
        bundle.mismatches = bundle.altered = []
        for file in bundle.files:
            bundle.once(f"hash of {file}", partial(whole.sha256, file))
        if trial.target in _DESCRIBING or bundle.window != whole.window:
            return bundle
        for name, origin in _PARSED.items():
            kept: object = whole.once(name, _nothing)
            if kept is not None and not any(file.startswith(origin) for file in changed):
                bundle.once(name, partial(whole.once, name, _nothing))
        if trial.families:
            scrapes = _Scrapes(bundle, self.parsed, trial=trial, on=nodes)
        else:
            scrapes = _Scrapes(bundle, self.parsed, damaged=changed)
        bundle.once("metrics", lambda: scrapes)
        return bundle


class _Scrapes(Metrics):
    """Scrapes from a cache, but for ``damaged`` files. A ``trial`` changes metrics ``on`` nodes."""

    def __init__(
        self,
        bundle: Bundle,
        parsed: dict[object, Any],
        damaged: Sequence[str] = (),
        trial: Trial | None = None,
        on: Sequence[str] = (),
    ) -> None:
        super().__init__(bundle)
        self._parsed, self._damaged = parsed, damaged
        self._targets, self._damage = (trial.families, trial.damage) if trial else ((), "")
        self._on = on

    def _load(self, rel: str, wanted: Sequence[str]) -> Scrape | None:
        if rel in self._damaged:
            return super()._load(rel, wanted)
        scrape: Scrape | None = self._cached(rel, partial(super()._load, rel, wanted))
        node = next(
            (n for n in self._on if re.search(rf"/{self.bundle.metrics_key(n)}\b", rel)), ""
        )
        if scrape is None or not node:
            return scrape
        families = {f: p for f, p in scrape.families.items() if not f.startswith(self._targets)}
        if self._damage != RENAME:
            for family in scrape.families.keys() - families.keys():
                families[family] = self._stale(node, scrape, family)
        return replace(scrape, families=families)

    def _stale(self, node: str, scrape: Scrape, family: str) -> list[Point]:
        """Return the series of a family after they were frozen, reset or emptied."""
        intact = self._cached("intact", partial(_Scrapes, self.bundle, self._parsed))
        *earlier, _ = intact.scrapes(node, family) or [scrape]
        unharmed = earlier[: {EMPTY: 0, FREEZE: 1}.get(self._damage, (len(earlier) + 1) // 2)]
        if any(each is scrape for each in unharmed):
            return scrape.points(family)
        if unharmed and self._damage != RESET:
            return list(unharmed[-1].points(family))
        return [msgspec.structs.replace(point, value=0.0) for point in scrape.points(family)]

    def histogram(self, node: str, family: str, labels: Labels) -> Histogram | str:
        """Return a histogram; computing them is most of the time of a verdict."""
        compute = partial(super().histogram, node, family, labels)
        if self._differs(node, family):
            return compute()
        known: Histogram | str = self._cached((node, family, str(labels)), compute)
        return known

    def cite_histogram(self, node: str, family: str, labels: Labels) -> list[Citation]:
        """Cite a histogram, from the cache if it is unchanged."""
        compute = partial(super().cite_histogram, node, family, labels)
        if self._differs(node, family):
            return compute()
        return list(self._cached(("cited", node, family, str(labels)), compute))

    def _differs(self, node: str, family: str) -> bool:
        key = self.bundle.metrics_key(node)
        if self.with_warmup or any(f.startswith("metrics/") and key in f for f in self._damaged):
            return True
        # The start time and the node's id say which scrapes to compare.
        needed = (family, STARTED, ACTIVE)
        return node in self._on and any(name.startswith(self._targets) for name in needed)

    def _cached(self, key: object, compute: Callable[[], Any]) -> Any:
        if key not in self._parsed:
            self._parsed[key] = compute()
        return self._parsed[key]


def _nothing() -> object:
    return None


@contextmanager
def _replaced(root: Path, changes: Mapping[str, bytes | None]) -> Iterator[None]:
    """Change files for a while."""
    originals = {root / file: (root / file).read_bytes() for file in changes}
    for file, data in changes.items():
        (root / file).unlink()
        if data is not None:
            (root / file).write_bytes(data)
    try:
        yield
    finally:
        for path, data in originals.items():
            path.write_bytes(data)


def hurt(data: bytes, trial: Trial, source: random.Random) -> bytes | None:
    """Return the contents of a file after the damage, None if it is dropped."""
    if trial.damage == RENAME:
        return re.sub("|".join(trial.families).encode(), b"renamed", data)
    if trial.damage in STALE:
        return b"" if trial.damage == EMPTY else _stale(data, trial.damage)
    if trial.damage in LINES:
        return b"".join(_lines(data.splitlines(keepends=True), trial.damage, source))
    if trial.damage == "truncate":
        return data[: source.randrange(len(data))]
    return None if trial.damage == "drop" else source.randbytes(min(len(data), 200_000))


def _stale(data: bytes, damage: str) -> bytes:
    """Return JSON whose counts of messages are frozen or reset. A history of events just stops."""
    lines = data.splitlines(keepends=True)
    counting = [at for at, line in enumerate(lines) if _COUNT.search(line)]
    if not counting:
        stop = 1 if damage == FREEZE else len(lines) // 2
        events = lines[stop:-1] if damage == RESET else lines[:stop]
        # The last line states the number of events, which would give the damage away.
        return b"".join(events) + re.sub(rb'(?<="events":)\d+', b"%d" % len(events), lines[-1])
    # A report has each count only once, so it can only stay at zero.
    is_report = parse_object(data) is not None
    start = 0 if is_report else counting[0 if damage == FREEZE else len(counting) * 3 // 5]
    kept = {} if is_report or damage == RESET else dict(_COUNT.findall(lines[start]))
    rest = _COUNT.sub(lambda count: count[1] + kept.get(count[1], b"0"), b"".join(lines[start:]))
    return b"".join(lines[:start]) + rest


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


def main() -> int:
    """Run the trials, and print each mistake and the totals. Returns 1 if there is a mistake."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="recordings; default: all")
    parser.add_argument("--incidents", type=Path, help="default: the project's own")
    parser.add_argument("--damage", nargs="+", default=DAMAGES, choices=(*DAMAGES, *LINES))
    parser.add_argument("--target", nargs="+", default=[""], help="how targets begin")
    parser.add_argument("--sample", type=int, default=SAMPLE, help="trials per recording; 0 is all")
    parser.add_argument("--seed", type=int, default=1)
    asked = parser.parse_args()
    own = PROJECT / "incidents"
    folders = [asked.incidents] if asked.incidents else [own, own / "shared"]
    cases = [case for folder in folders for case in score.cases(folder)]
    source, chosen = random.Random(asked.seed), list[Trial]()
    for case in (case for case in cases if case.name in (asked.names or [case.name])):
        every = [t for t in trials([case], asked.damage) if t.target.startswith((*asked.target,))]
        chosen += source.sample(every, min(asked.sample, len(every))) if asked.sample else every
    outcomes: dict[str, Counter[str]] = {damage: Counter() for damage in asked.damage}
    mistakes, analyzed = 0, set[str]()
    with suppress(KeyboardInterrupt):
        for finding in run(chosen, asked.seed):
            outcomes[finding.trial.damage][finding.outcome] += 1
            analyzed.add(finding.trial.case.name)
            if finding.mistake:
                mistakes += 1
                print(finding, flush=True)
    for damage, counts in outcomes.items():
        parts = ", ".join(f"{count} {name}" for name, count in counts.most_common())
        print(f"{damage:14}{counts.total():6} variants: {parts}")
    print(f"{len(analyzed)} recordings, {mistakes} mistakes, {time.process_time():.0f} s of CPU")
    return 1 if mistakes else 0


if __name__ == "__main__":
    sys.exit(main())

"""Parses Prometheus metrics and calculates how they changed between two scrapes.

A metric family can be absent because the node never exported it, or because part of the file was
lost. The value is zero in the first case, but unknown in the second. Go's Prometheus client writes
families in alphabetical order, and the parser uses that order to distinguish the two cases. The
last family in a file is always treated as unknown, because it could be truncated.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import pairwise

from msgspec import Struct

SCRAPE_CAP = 16 * 1024 * 1024
"""Bytes read of one scrape (WuKongIM's own client stops at 8 MiB)."""

LAST_GC = "go_memstats_last_gc_time_seconds"
"""Approximates the time of a scrape, which WuKongIM's tools do not record: a busy node runs a
garbage collection about every second."""

_HEADER = b"\n# TYPE "
_SAMPLE_CAP, _SCRAPE_SAMPLES_CAP = 50_000, 150_000
"""The maximum number of series to parse per metric family and per scrape."""

_QUOTED = r'"(?:[^"\\]|\\.)*+"'
_NUMBER = r"[+-]?(?:\d++\.?+\d*+|\.\d++)(?:e[+-]?\d++)?"
LABEL = re.compile(rf'([A-Za-z_]\w*|{_QUOTED})="((?:[^"\\]|\\.)*+)",? ?')
"""Name and value of a label. Since Prometheus 3, a name in quotes may have any characters."""
SAMPLE = re.compile(
    rf"(?P<series>(?P<name>[A-Za-z_:][\w:]*)(?:\{{(?P<labels>(?:{LABEL.pattern}|(?!))*+)\}})?) ++"
    rf"(?P<value>{_NUMBER})(?: {_NUMBER})?(?: # \{{.*)?\r?",
    re.I | re.A,
)
"""A line with a sample; its timestamp and exemplar are ignored."""

_VALUE = re.compile(_NUMBER, re.I | re.A)
_USUAL_LENGTH = 300
"""Longer series are not cached, which bounds the memory."""

POINT_BYTES, SERIES_BYTES = 120, 1000
"""Estimated memory of a point, and of the name and labels of a new series, in bytes."""


class Point(Struct, frozen=True, gc=False):
    """The value of one Prometheus time series in a scrape.

    ``series`` is the metric name with its labels, exactly as written in the file.
    """

    name: str
    labels: Mapping[str, str]
    value: float
    series: str


@dataclass
class Scrape:
    """The parsed response of one request to a node's /metrics endpoint.

    Attributes:
        file: The path of the scrape in the bundle.
        families: The series of each requested metric family that was found.
        damaged: The names of the requested families that could not be read completely.
        first_family: The name of the first family in the file.
        last_family: The name of the last family in the file.
        whole: True if no gap was detected between the first and the last family.
        cut: True if the file ends in the middle of a line.
        size: The total number of parsed series.
    """

    file: str
    families: dict[str, list[Point]] = field(default_factory=dict)
    damaged: set[str] = field(default_factory=set)
    first_family: str = ""
    last_family: str = ""
    whole: bool = True
    cut: bool = False
    size: int = 0

    def known(self, family: str) -> bool:
        """Return whether this scrape has reliable information about a metric family.

        The result is True if the family was parsed, or if the node certainly did not export it. The
        result is False if the family is damaged or could have been in a lost part of the file.
        """
        if family in self.damaged:
            return False
        if family in self.families:
            return True
        return self.whole and self.first_family < family < self.last_family

    def points(self, family: str, **labels: str | Sequence[str]) -> list[Point]:
        """Return the series of a metric family that have the given label values.

        To accept several values for a label, pass a list such as ``result=["error", "timeout"]``.
        """
        points = list(self.families.get(family, ()))
        for key, value in labels.items():
            wanted = (value,) if isinstance(value, str) else value
            points = [point for point in points if point.labels.get(key, "") in wanted]
        return points

    def first(self, family: str, **labels: str | Sequence[str]) -> Point | None:
        """Return the first series of a metric family that has the given labels, or None."""
        return next(iter(self.points(family, **labels)), None)


def parse(
    data: bytes,
    families: Iterable[str],
    file: str = "",
    needles: Mapping[str, bytes] | None = None,
    known: dict[str, Point] | None = None,
) -> Scrape:
    """Parse selected metric families from text in the Prometheus exposition format.

    Families that cannot be parsed are listed in the ``damaged`` attribute of the result.

    Args:
        data: The response of the /metrics endpoint.
        families: The names of the metric families to parse.
        file: The file name to store in the result.
        needles: Optional filters. Each entry maps a family name to a regular expression, and only
            the matching lines of that family are parsed.
        known: A cache of parsed series. Pass the same dictionary for all scrapes to save memory.
    """
    series = {} if known is None else known
    scrape = Scrape(file, cut=not data.endswith(b"\n"))
    parts = (b"\n" + data.replace(b"\r\n", b"\n")).split(_HEADER)[1:]
    # WuKongIM has no family whose name needs quotes.
    parts = [_classic(part) for part in parts if not part.startswith(b'"')]
    names = [part[:_USUAL_LENGTH].partition(b" ")[0] for part in parts]
    if not names:
        return scrape
    scrape.first_family, scrape.last_family = (
        name.decode("ascii", errors="replace") for name in (names[0], names[-1])
    )
    scrape.whole = all(a < b for a, b in pairwise(names)) and all(map(_ends, names, parts[:-1]))
    blocks = dict(zip(names, parts, strict=True))
    for family in sorted(set(families)):
        name = family.encode("ascii")
        if name not in blocks:
            continue
        points = None
        if name != names[-1]:
            points = _parse_block(name, blocks[name], (needles or {}).get(family, b""), series)
        if points is None or scrape.size + len(points) > _SCRAPE_SAMPLES_CAP:
            scrape.damaged.add(family)
        else:
            scrape.families[family] = points
            scrape.size += len(points)
    return scrape


def is_scrape(start: bytes) -> bool:
    """Return whether the start of a file consists mostly of Prometheus metric lines."""
    lines = [line.strip() for line in start.decode(errors="replace").splitlines() if line.strip()]
    samples = sum("_" in point.name for point in map(parse_sample, lines) if point)
    comments = sum(line.startswith(("# HELP ", "# TYPE ")) for line in lines)
    return samples > 0 and samples + comments > len(lines) / 2


def _classic(part: bytes) -> bytes:
    """Convert a family from OpenMetrics, the format that has exemplars, to the classic one.

    There, the TYPE of a counter lacks ``_total``, and units and creation times are added.
    """
    name = part[: max(0, part.find(b" "))]
    if b"_created" in part or b"# UNIT " in part:
        added = (name + b"_created", b"# UNIT ")
        first, *lines = part.split(b"\n")
        part = b"\n".join([first, *(line for line in lines if not line.startswith(added))])
    if part.startswith(b" counter\n" + name + b"_total", len(name)):
        return name + b"_total" + part[len(name) :]
    return part


def _ends(name: bytes, part: bytes) -> bool:
    """Return whether the text of a metric family ends properly, with one of its own series.

    Only the HELP line of the next family may follow.
    """
    end = part.rfind(b"\n# ")
    end = len(part) if end < 0 else end
    return part.count(b"\n# ") <= 1 and part.startswith(name, part.rfind(b"\n", 0, end) + 1)


def _parse_block(
    name: bytes, part: bytes, needle: bytes, known: dict[str, Point]
) -> list[Point] | None:
    """Return the series of a family whose line matches the needle, None if it is damaged."""
    every = [line for line in part.split(b"\n")[1:] if line and line[:1] != b"#"]
    if not every or part.count(b"\n" + name) != len(every):
        return None
    # Duplicate lines count once.
    lines = list(filter(re.compile(needle).search if needle else None, dict.fromkeys(every)))
    if len(lines) > _SAMPLE_CAP:
        return None
    points: dict[str, Point] = {}
    for line in lines:
        text = line.decode("utf-8", errors="replace")
        series, _, number = text.rpartition(" ")
        before = known.get(series) or (_series(series) if len(series) <= _USUAL_LENGTH else None)
        if before and _VALUE.fullmatch(number):
            value = float(number)
        elif point := parse_sample(text):
            before, value = known.get(point.series, point), point.value
        else:
            return None
        # Leaving out a value that is not finite would turn it into zero.
        if not math.isfinite(value) or before.series in points or "\ufffd" in text:
            return None
        known[before.series] = before
        points[before.series] = Point(before.name, before.labels, value, before.series)
    return list(points.values())


def parse_sample(line: str) -> Point | None:
    """Parse a Prometheus sample such as ``up{job="a"} 1``. Return None for any other line."""
    sample = SAMPLE.fullmatch(line)
    if sample is None:
        return None
    pairs = LABEL.findall(sample["labels"] or "")
    labels = {name.strip('"'): _unescaped(value) for name, value in pairs}
    return Point(sample["name"], labels, float(sample["value"]), sample["series"])


@lru_cache(maxsize=16_384)
def _series(text: str) -> Point | None:
    """Parse a line without its value. All scrapes of a cluster have nearly the same ones."""
    point = parse_sample(f"{text} 0")
    return point if point and point.series == text else None


def _unescaped(label: str) -> str:
    """Undo the escapes in a label's value."""
    if "\\" not in label:
        return label
    return re.sub(r"\\(.)", lambda m: "\n" if m[1] == "n" else m[1], label)


@dataclass(frozen=True)
class Histogram:
    """The observations that a Prometheus histogram recorded between two scrapes.

    ``count`` is the number of observations, and ``total`` is their sum. ``buckets`` contains (upper
    bound, count) pairs in ascending order. Unlike in Prometheus, the bucket counts are not
    cumulative.
    """

    count: float
    total: float
    buckets: tuple[tuple[float, float], ...]

    @property
    def mean(self) -> float | None:
        """The mean of the observations, or None if the histogram is empty."""
        return self.total / self.count if self.count > 0 else None

    @property
    def lacks_buckets(self) -> bool:
        """Whether some observations are in no bucket. Prometheus can be set to drop buckets."""
        return sum(inside for _, inside in self.buckets) < self.count - 0.5

    def quantile(self, q: float) -> float | None:
        """Estimate a quantile by linear interpolation, as Prometheus does.

        If the quantile falls in the +Inf bucket, the highest finite bucket bound is returned.

        Returns None if there are too few observations for a meaningful estimate. For example,
        ``q=0.99`` requires at least 100 observations. Also returns None if buckets are missing.
        """
        if self.count * (1 - q) < 1 - 1e-9 or self.lacks_buckets:
            return None
        rank = q * self.count
        seen = 0.0
        lower = 0.0
        for upper, inside in self.buckets:
            if math.isinf(upper):
                break
            if seen + inside >= rank and inside > 0:
                return lower + (upper - lower) * (rank - seen) / inside
            seen, lower = seen + inside, upper
        return lower

    def share_above(self, bound: float) -> float | None:
        """Return the fraction (0 to 1) of the observations that are greater than ``bound``.

        Only buckets that lie entirely above the bound are counted, so the true fraction can be
        higher. Returns None if the histogram is empty or lacks buckets.
        """
        if self.count <= 0 or self.lacks_buckets:
            return None
        lower, above = 0.0, 0.0
        for upper, inside in self.buckets:
            above += inside if lower >= bound - 1e-9 else 0.0
            lower = upper
        return min(1.0, above / self.count)

    def without(self, stage: Histogram) -> Histogram:
        """Return a copy of this latency histogram with a subset of its requests removed.

        ``stage`` is the latency histogram of a processing step that only some requests go through.
        Those requests are removed. Their total latency is unknown, but it is at least the time
        spent in the step. Each request is therefore removed from the lowest bucket that could
        contain it.
        """
        buckets, removed = [], 0.0
        for upper, inside in self.buckets:
            due = sum(count for bound, count in stage.buckets if bound <= upper) - removed
            removed += min(inside, due)
            buckets.append((upper, max(0.0, inside - due)))
        return Histogram(self.count - removed, max(0.0, self.total - stage.total), tuple(buckets))

    def __add__(self, other: Histogram) -> Histogram:
        """Add two histograms; their buckets may have different bounds."""
        merged: dict[float, float] = dict(self.buckets)
        for upper, inside in other.buckets:
            merged[upper] = merged.get(upper, 0.0) + inside
        return Histogram(
            self.count + other.count, self.total + other.total, tuple(sorted(merged.items()))
        )


EMPTY = Histogram(0.0, 0.0, ())


def histogram(
    before: Scrape | None,
    after: Scrape,
    family: str,
    labels: Mapping[str, str | Sequence[str]],
) -> Histogram | None:
    """Return the observations that a histogram metric recorded between two scrapes.

    All series that match the labels are added together. If ``before`` is None or the node restarted
    between the scrapes, the result covers the time since the node started.

    Returns None if the metric is damaged in either scrape, or if the two scrapes contradict each
    other.
    """
    if not after.known(family) or (before is not None and not before.known(family)):
        return None
    now = _cumulative(after, family, labels)
    then = _cumulative(before, family, labels) if before is not None else {}
    if now is None or then is None or not then.keys() <= now.keys():
        return None
    if any(now[key][2].keys() != buckets.keys() for key, (_, _, buckets) in then.items()):
        return None
    result = EMPTY
    for key, (count, total, buckets) in now.items():
        old_count, old_total, old = then.get(key, (0.0, 0.0, {}))
        if old_count > count:
            old_count, old_total, old = 0.0, 0.0, {}
        if count <= old_count:
            continue
        if total < old_total or any(buckets[upper] < seen for upper, seen in old.items()):
            return None
        inside: list[tuple[float, float]] = []
        previous = 0.0
        for upper in sorted(buckets):
            grown = buckets[upper] - old.get(upper, 0.0)
            inside.append((upper, max(0.0, grown - previous)))
            previous = max(previous, grown)
        result = result + Histogram(count - old_count, total - old_total, tuple(inside))
    return result


def _cumulative(
    scrape: Scrape, family: str, labels: Mapping[str, str | Sequence[str]]
) -> dict[tuple[tuple[str, str], ...], tuple[float, float, dict[float, float]]] | None:
    """Return count, sum and buckets by labels; None when a line is missing."""
    counts: dict[tuple[tuple[str, str], ...], list[float]] = {}
    buckets: dict[tuple[tuple[str, str], ...], dict[float, float]] = {}
    for point in scrape.points(family, **labels):
        key = tuple(sorted([pair for pair in point.labels.items() if pair[0] != "le"]))
        entry = counts.setdefault(key, [math.nan, math.nan])
        if point.name.endswith("_bucket"):
            try:
                bound = float(point.labels.get("le", "nan"))
            except ValueError:
                continue
            if bound == bound:
                buckets.setdefault(key, {})[bound] = point.value
        elif point.name.endswith("_count"):
            entry[0] = point.value
        elif point.name.endswith("_sum"):
            entry[1] = point.value
    if any(math.isnan(value) for entry in counts.values() for value in entry):
        return None
    # The +Inf bucket must equal the count.
    if any(counts[key][0] != inside.get(math.inf) for key, inside in buckets.items()):
        return None
    return {key: (c[0], c[1], buckets.get(key, {})) for key, c in counts.items()}


def increase(
    before: Scrape | None,
    after: Scrape,
    family: str,
    where: Callable[[Mapping[str, str]], bool] | None = None,
) -> tuple[float, list[Point]] | None:
    """Calculate the total increase of a counter metric between two scrapes.

    ``where`` is an optional filter that receives the labels of each series.

    Returns:
        A pair of the total increase and the series that increased. The series with the largest
            increase comes first. The result is None if either scrape has incomplete data for the
            metric.
    """
    if (every := grown(before, after, family)) is None:
        return None
    chosen = [(by, p) for by, p in every if by > 0 and (where is None or where(p.labels))]
    chosen.sort(key=lambda pair: (-pair[0], pair[1].series))
    return sum(by for by, _ in chosen), [point for _, point in chosen]


def grown(before: Scrape | None, after: Scrape, family: str) -> list[tuple[float, Point]] | None:
    """Calculate the increase of each series of a counter metric between two scrapes.

    If a counter decreased, the node must have restarted, so the increase is counted from zero.

    Returns:
        A list of (increase, series) pairs, or None if either scrape has incomplete data for the
            metric.
    """
    if not after.known(family) or (before is not None and not before.known(family)):
        return None
    old = {p.series: p.value for p in before.families.get(family, ())} if before else {}
    later = after.families.get(family, ())
    if not old.keys() <= {p.series for p in later}:
        return None
    deltas = ((point.value - old.get(point.series, 0.0), point) for point in later)
    return [(delta if delta >= 0 else point.value, point) for delta, point in deltas]

"""Loads each node's Go profiles and goroutine dumps from a bundle."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cached_property
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from wktriage.bundle import traces
from wktriage.bundle.bundle import Bundle
from wktriage.profiles import dumps, pprof, stacks, top
from wktriage.profiles.stacks import Frames, Profile, Stack

SAMPLES_MAX = 40
"""The number of goroutine samples per node and phase above which an evenly spaced subset is
read."""

_SAMPLE = re.compile(r"pprof/series/(node\d+)/(?:before-|after-)?\d+\.pb\.gz\Z")


class Source(NamedTuple):
    """A profile together with the files that it was read from.

    There is normally one file. A profile that is the difference between two snapshots lists both
    files.
    """

    profile: Profile
    files: tuple[str, ...]


class NodeProfiles:
    """The profiles of one node, loaded on first use. A missing or damaged profile is None."""

    def __init__(self, bundle: Bundle, node: str, sample_files: Sequence[str]) -> None:
        self._bundle, self._node, self._sample_files = bundle, node, sample_files
        self._key = bundle.metrics_key(node)

    @cached_property
    def cpu(self) -> Source | None:
        """The CPU profile, with values in nanoseconds."""
        return self._decoded(f"pprof/{self._key}-cpu.pb.gz", pprof.CPU).get(pprof.CPU)

    @cached_property
    def delays(self) -> list[Source]:
        """The mutex and block profiles that the user passed as standalone files, oldest first.

        The sample values are waiting times in nanoseconds.
        """
        files = (
            file for file in self._bundle.files if file.startswith(f"pprof/{self._key}-delay-")
        )
        return [source for file in files for source in self._decoded(file, pprof.DELAY).values()]

    @cached_property
    def idle(self) -> Source | None:
        """The goroutine profile that was taken before the load started."""
        return self._goroutines(f"pprof/series/{self._key}/idle.pb.gz")

    @cached_property
    def dump(self) -> Source | None:
        """The node's most relevant goroutine dump, or None if there is no dump.

        The first choice is the dump that was taken when a problem began. The second choice is the
        dump from the end of the run. If neither exists, the last dump in the logs is used.
        """
        for when in ("onset-", ""):
            file = f"pprof/{self._key}-{when}goroutine.txt"
            for profile in dumps.parse(self._bundle.lines(file)).dumps[-1:]:
                if self._fits(file, profile):
                    return Source(profile, (file,))
        return self._logged[-1] if self._logged else None

    @cached_property
    def _logged(self) -> list[Source]:
        """The dumps in standalone files or in the node's output, for example after SIGQUIT."""
        return [
            Source(profile, (file,))
            for file in self._bundle.texts or [f"logs/compose/{self._node}.log"]
            for profile in traces.read(self._bundle, file).dumps
        ][-SAMPLES_MAX:]

    @cached_property
    def samples(self) -> list[Source]:
        """The goroutine profiles that were taken periodically under load.

        If there are no such profiles, the node's goroutine dump is used as the only sample.
        """
        before = [file for file in self._sample_files if "/before-" in file]
        after = [file for file in self._sample_files if "/after-" in file]
        inside = [file for file in self._sample_files if Path(file).name[0].isdigit()]
        parts = before, inside, after
        files = [file for part in parts for file in part[:: -(-len(part) // SAMPLES_MAX) or 1]]
        samples = [s for file in files if (s := self._goroutines(file))]
        samples += self._logged if self._bundle.texts else []
        return samples or ([self.dump] if self.dump else [])

    @property
    def through_window(self) -> list[Source]:
        """The goroutine profiles from the measurement window, oldest first.

        The last profile before the window is included as a starting point.
        """
        before = sum("/before-" in sample.files[0] for sample in self.samples)
        return [s for s in self.samples[max(0, before - 1) :] if "/after-" not in s.files[0]]

    @property
    def heaps(self) -> list[Source]:
        """The heap profiles of in-use bytes, oldest first.

        A run has up to three profiles. They are taken at the start of the measurement window, at
        its end, and after CPU profiling.
        """
        return [heap[pprof.LIVE] for heap in self._heaps]

    @cached_property
    def object_sizes(self) -> dict[Frames, float]:
        """A mapping from each call stack to the average size of its allocations, in bytes."""
        sizes, counts = (
            stacks.summed(s for heap in self._heaps[-1:] for s in heap[kind].profile.stacks)
            for kind in (pprof.ALLOCATED, pprof.ALLOCATIONS)
        )
        return {frames: sizes.get(frames, 0) / n for frames, n in counts.items() if n > 0}

    def allocated(self, kind: str) -> Source | None:
        """Return a profile of the memory allocations during the measurement window.

        Pass ``pprof.ALLOCATED`` to count bytes, or ``pprof.ALLOCATIONS`` to count objects.

        The result is the difference between two heap profiles. If the node has only one heap
        profile, the result covers the whole lifetime of the process and has a duration of 0.
        Returns None if the node has no heap profile.
        """
        return self._bundle.once(f"allocated/{self._node}/{kind}", lambda: self._allocated(kind))

    def allocated_later(self, kind: str) -> Sequence[Stack]:
        """Return the allocations of each call stack in the seconds after the measurement window.

        Pass ``pprof.ALLOCATED`` to count bytes, or ``pprof.ALLOCATIONS`` to count objects. The
        result is empty if any of the node's three heap profiles is unusable.
        """
        totals = [heap[kind].profile for heap in self._heaps]
        return stacks.difference(*totals[1:]).stacks if len(totals) == 3 else ()

    def _allocated(self, kind: str) -> Source | None:
        totals = [heap[kind] for heap in self._heaps]
        if len(totals) < 2:
            return next(iter(totals), None)
        before, after = totals[:2]
        return Source(stacks.difference(before.profile, after.profile), before.files + after.files)

    @cached_property
    def _heaps(self) -> list[dict[str, Source]]:
        kinds = pprof.LIVE, pprof.ALLOCATED, pprof.ALLOCATIONS
        heaps: list[dict[str, Source]] = []
        allocated = 0.0
        for when in ("-before", "-after", ""):
            heap = self._decoded(f"pprof/{self._key}-heap{when}.pb.gz", *kinds)
            if len(heap) == len(kinds):
                earlier, allocated = allocated, heap[pprof.ALLOCATED].profile.total
                # If the total did not grow, the node has restarted.
                heaps = [*heaps, heap] if allocated > earlier else [heap]
        return heaps

    def _goroutines(self, file: str) -> Source | None:
        return self._decoded(file, pprof.GOROUTINES).get(pprof.GOROUTINES)

    def _decoded(self, file: str, *kinds: str) -> dict[str, Source]:
        data = self._bundle.read_bytes(file, pprof.CAP + 1)
        profiles = pprof.decode(data, kinds) if data else {}
        return {kind: Source(p, (file,)) for kind, p in profiles.items() if self._fits(file, p)}

    def _fits(self, file: str, profile: Profile) -> bool:
        size = sum(stacks.size_of(stack.frames) for stack in profile.stacks)
        return self._bundle.budget.keep(file, size)


def read(bundle: Bundle) -> Mapping[str, NodeProfiles]:
    """Return the profiles of each node. They are cached, so each file is decoded only once."""

    def by_node() -> dict[str, NodeProfiles]:
        samples: dict[str, list[str]] = {}
        for file in bundle.files:
            if named := _SAMPLE.match(file):
                samples.setdefault(named[1], []).append(file)
        files = {node: samples.get(bundle.metrics_key(node), ()) for node in bundle.nodes}
        return {node: NodeProfiles(bundle, node, of_node) for node, of_node in files.items()}

    return bundle.once("profiles", by_node)


def table(bundle: Bundle, file: str) -> top.Table:
    """Parse a text file that contains the output of ``pprof -top``. The result is cached."""
    return bundle.once(
        f"table in {file}", lambda: top.parse(islice(bundle.lines(file), traces.MAX_PARSED_LINES))
    )

"""Stores the noise that past comparisons measured, so that later comparisons need fewer runs.

The noise is the variance of ``log(head / base)`` across pairs of runs. A constant difference
between the builds does not affect this variance, so every comparison can contribute. Each
comparison writes its own file, which prevents conflicts between concurrent commands.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import accumulate
from pathlib import Path
from statistics import fmean

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.core import private_files
from wktriage.core.errors import TriageError
from wktriage.trials.decisions.sequential import Variance

Noise = Mapping[str, Variance]
"""The variance of log ratios within pairs, by signal."""

REMEMBERED_DEGREES = 30
"""The degrees of freedom to pool from the newest comparisons, for a standard error of 13 %."""

TRUSTED_DEGREES = 8
"""Degrees of freedom that this estimate counts for at most, since a machine's noise changes from
day to day. With more, a machine that got twice as noisy raises too many false alarms
(``python -m tools.noise.error_rates``)."""

SIMILAR_RATE_FACTOR = 2.0
"""Comparisons whose message rates differ by at most this factor are assumed to be equally noisy."""


class NoiseSample(msgspec.Struct, frozen=True):
    """The variances that one comparison measured, and its load in messages per second."""

    rate: float
    variances: dict[str, Variance]


@dataclass(frozen=True)
class Memory:
    """An on-disk store of the run-to-run noise that comparisons measured on one machine.

    Attributes:
        directory: The directory that contains one file per comparison.
        name: The file name for the current comparison.
        rate: The load of the current comparison, in messages per second.
    """

    directory: Path
    name: str
    rate: float

    @classmethod
    def for_comparison(cls, root: Path, first: Bundle, rate: float, *setup: object) -> Memory:
        """Return the noise store for the machine on which a comparison runs.

        Args:
            root: The parent directory of all noise stores.
            first: The first run of the comparison. Its fingerprint identifies the machine.
            rate: The load in messages per second.
            *setup: Other values that affect the noise, such as the window length. Each combination
                of values gets a separate store.

        Raises:
            UsageError: The run has no fingerprint.
        """
        document = fingerprint_of(first)
        machine = [document["inputs"].get(name) for name in ("driver", "hosts", "mode")]
        machine += [(document.get("observed") or {}).get(name) for name in ("cpu_model", "ncpu")]
        key = hashlib.sha256(msgspec.json.encode([machine, setup])).hexdigest()[:16]
        return cls(root / key, f"{first.root.name}.json", rate)

    def recall(self) -> Noise:
        """Return each signal's variance, pooled from earlier comparisons at a similar rate.

        Damaged files are left out.
        """
        samples = []
        for path in sorted(self.directory.glob("*.json"), reverse=True):
            with suppress(OSError, msgspec.DecodeError):
                sample = msgspec.json.decode(path.read_bytes(), type=NoiseSample)
                rates = sorted((sample.rate, self.rate))
                if path.name != self.name and rates[1] <= SIMILAR_RATE_FACTOR * rates[0]:
                    samples.append(sample.variances)
        return learned(samples)

    def remember(self, variances: Noise) -> None:
        """Save the variances of the current comparison for later use. Write errors are ignored."""
        with suppress(OSError, TriageError):
            private_files.directory(self.directory)
            data = msgspec.json.encode(NoiseSample(self.rate, dict(variances)))
            private_files.write(self.directory / self.name, data, synced=False)


def learned(samples: Sequence[Noise]) -> Noise:
    """Pool the variances of recent comparisons into one variance per signal.

    ``samples`` must start with the newest comparison. Samples are added until they total
    ``REMEMBERED_DEGREES`` degrees of freedom. The result reports at most ``TRUSTED_DEGREES``,
    because a machine's noise changes from day to day.
    """
    noise = {}
    for name in {name for sample in samples for name in sample}:
        parts = [sample[name] for sample in samples if name in sample]
        enough = sum(
            total < REMEMBERED_DEGREES for total in accumulate(part.degrees for part in parts)
        )
        value, degrees = Variance.pooled(parts[: enough + 1])
        noise[name] = Variance(value, min(degrees, TRUSTED_DEGREES))
    return noise


def is_known(noise: Noise, names: Iterable[str]) -> bool:
    """Return whether enough runs have been measured to know the noise of every named signal.

    Each signal's variance must have at least ``TRUSTED_DEGREES`` degrees of freedom.
    """
    return all(name in noise and noise[name].degrees >= TRUSTED_DEGREES for name in names)


def widened(noise: Noise, now: Noise) -> Noise:
    """Return the stored variances, scaled up if the current comparison is noisier.

    For each signal, the current variance (``now``) is divided by the stored variance (``noise``).
    If the mean of these ratios exceeds 1, every stored variance is multiplied by that mean.

    The mean is used because a single ratio is unreliable. With few pairs of runs, one signal can
    have a low variance by chance.
    """
    ratios = [
        variance.value / noise[name].value
        for name, variance in now.items()
        if variance.degrees and name in noise and noise[name].value
    ]
    factor = max(1.0, fmean(ratios)) if ratios else 1.0
    return {name: Variance(factor * value, degrees) for name, (value, degrees) in noise.items()}

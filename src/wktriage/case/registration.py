"""The plan of an experiment, which is recorded and hashed before the first run."""

from __future__ import annotations

import hashlib
import math
import re
from collections.abc import Iterator
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Literal

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.manifest import LEFT
from wktriage.core.errors import TriageError, UsageError
from wktriage.diagnosis import signals, typed_predicates
from wktriage.diagnosis.predicates import Predicate

REPEATS = 4
ALPHA = 0.05
BACKGROUND_LOAD = 0.25
"""The allowed increase in background load over the control run, as a fraction of the host's CPU."""

DISTURBED = (
    "status_longest_gap > 5",
    "collector_window_valid == false",
    "collection_interrupted == true",
    # Half a sample interval, in seconds. After a larger clock step, events on different hosts
    # cannot be ordered reliably.
    "clock_step > 0.5",
)
"""Conditions that invalidate a run. Such a run is repeated regardless of its result."""

Setting = str | int | float | bool | None
Kind = Literal["workload", "stack", "config", "code"]
_SIZE = re.compile(r"(\d+(?:\.\d+)?)\s*(%?)\Z")


class TamperedError(TriageError):
    """Raised when an experiment's plan or a bundle was modified after it was recorded."""

    exit_code = 2


class Side(StrEnum):
    """A side of an experiment.

    The control repeats the original run, and the treatment changes one variable.
    """

    CONTROL = "control"
    TREATMENT = "treatment"


class MinEffect(msgspec.Struct, frozen=True):
    """The smallest change in a signal that an experiment treats as meaningful.

    If ``relative`` is true, ``size`` is a fraction of the control value, so 0.1 means 10 %.
    Otherwise ``size`` is an absolute amount in the signal's unit.
    """

    size: float
    relative: bool

    def __str__(self) -> str:
        return f"{self.size * 100:g}%" if self.relative else f"{self.size:g}"

    @classmethod
    def parse(cls, text: str) -> MinEffect:
        """Parse a relative effect such as ``10%``, or an absolute effect such as ``0.05``.

        Raises UsageError if the text has another format, or if the percentage is 100 or more.
        """
        parts = _SIZE.match(text.strip())
        size = float(parts[1]) / (100 if parts[2] else 1) if parts else math.inf
        if parts is None or (parts[2] and size >= 1):
            raise UsageError(
                f"min_effect={text} is invalid. It must be a share below 100%, such as 10%, or a "
                "number in the signal's unit, such as 0.05."
            )
        return cls(size, bool(parts[2]))


class BundleRef(msgspec.Struct, frozen=True):
    """A reference to a bundle on disk.

    The reference stores the hash of the bundle's manifest, so later changes to the evidence can be
    detected.
    """

    bundle_id: str
    manifest_sha256: str
    path: str = ""

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> BundleRef:
        """Create a reference to a bundle.

        Raises UsageError if the bundle has no usable manifest, or if some of its evidence has not
        yet been fetched from the hosts.
        """
        if bundle.manifest is None or bundle.manifest_sha256 is None:
            raise UsageError(f"{bundle.root} has no usable manifest: record the run again")
        if bundle.manifest.get(LEFT):
            raise UsageError(
                f"Some evidence of {bundle.root} is still on the hosts. Run wktriage runs fetch "
                "first."
            )
        return cls(bundle.bundle_id, bundle.manifest_sha256, str(bundle.root.resolve()))

    def open(self, runs_dir: Path) -> Bundle:
        """Open the bundle. Raises UsageError when it is missing."""
        for path in (runs_dir / self.bundle_id, Path(self.path)):
            if path.is_dir():
                return Bundle.open(path)
        raise UsageError(f"bundle {self.bundle_id} is missing: restore it")

    def unchanged(self, runs_dir: Path) -> Bundle:
        """Open the bundle and verify that it has not changed since this reference was created.

        Raises TamperedError if the bundle was replaced or edited.
        """
        bundle = self.open(runs_dir)
        if bundle.manifest_sha256 != self.manifest_sha256:
            raise TamperedError(
                f"{bundle.root} is not the bundle {self.bundle_id} that the case recorded "
                "(checksum mismatch). Restore the original bundle."
            )
        if bundle.mismatches:
            raise TamperedError(f"{self.bundle_id} was edited: {bundle.mismatches[0]}")
        return bundle


class Variable(msgspec.Struct, frozen=True):
    """The variable that an experiment changes, with its control and treatment values."""

    knob: str
    kind: Kind
    fingerprint_input: str
    before: Setting
    after: Setting

    def __str__(self) -> str:
        if self.before is True or self.after is True:
            return f"{self.knob}: {'off -> on' if self.after else 'on -> off'}"
        before, after = (
            "not set" if value is None else value for value in (self.before, self.after)
        )
        return f"{self.knob}: {before} -> {after}"


class Snapshot(msgspec.Struct, frozen=True):
    """A reference to saved cluster data, which lets several runs start from the same state.

    ``sha256`` is the hash of the saved files, and ``bytes`` is their total size.
    """

    name: str
    sha256: str
    bytes: int


class Registration(msgspec.Struct, frozen=True, omit_defaults=True):
    """The plan of an experiment, which says what to run and how to evaluate the results.

    Conditions are written as expressions over signals, such as ``send_errors > 0``.

    Attributes:
        cause: The hypothesis under test.
        expected: The condition that supports the hypothesis.
        falsified_if: The condition that refutes the hypothesis.
        duration: The length of each run's measurement window, in seconds.
        stop_if: A condition that ends the experiment early.
        disturbed_if: Conditions that make a run invalid.
        snapshot: The saved data that every run starts with in accumulated mode.
        together: Whether the control and the treatment run in parallel.
        stops: The blocking problems (hard stops) that the original run already had. Any new hard
            stop ends the experiment.
        inputs: A hash of the inventory, the scenario and the binaries.
    """

    question: str
    statement: str
    cause: str
    control: BundleRef
    variable: Variable
    expected: str
    falsified_if: str
    min_effect: MinEffect
    registered_at: str
    seed: int
    duration: int
    stop_if: str | None = None
    repeats: Annotated[int, msgspec.Meta(ge=1, le=100)] = REPEATS
    alpha: Annotated[float, msgspec.Meta(gt=0, lt=1)] = ALPHA
    disturbed_if: tuple[str, ...] = DISTURBED
    attribution_only: bool = False
    snapshot: Snapshot | None = None
    together: bool = False
    stops: tuple[str, ...] = ()
    inputs: str = ""

    @property
    def schedule(self) -> str:
        """The text "side by side" for parallel runs, or "in turn" for sequential runs."""
        return "side by side" if self.together else "in turn"

    def sha256(self) -> str:
        """Return the hash of the registration."""
        return hashlib.sha256(msgspec.json.encode(self, order="sorted")).hexdigest()

    def order(self, repeats: int) -> list[Side]:
        """Return the order in which to perform the control runs (A) and the treatment runs (B).

        ``repeats`` is the number of runs on each side. The runs are arranged in ABBA or BAAB
        blocks, so that a gradual change in the machine's speed affects both sides equally.

        The seed determines the pattern of each block. Increasing ``repeats`` does not change the
        order of the earlier runs.
        """
        a, b = Side.CONTROL, Side.TREATMENT
        sides: list[Side] = []
        while len(sides) < 2 * repeats:
            drawn = hashlib.sha256(f"{self.seed}:{len(sides) // 4}".encode()).digest()[0]
            sides += [b, a, a, b] if drawn % 2 else [a, b, b, a]
        return sides[: 2 * repeats]


def parse(text: str, what: str) -> Predicate:
    """Parse a condition on signals, such as ``send_errors > 0``.

    Raises UsageError if the text is invalid. ``what`` is the name of the option being parsed, and
    is used as the prefix of the error message.
    """
    return typed_predicates.parse(text, what, signals.catalogue())


def effects(predicate: Predicate, *, negated: bool = False) -> Iterator[tuple[str, bool] | None]:
    """Yield the direction of change that each condition in a predicate expects.

    A threshold on a continuous signal yields a ``(signal, should_rise)`` tuple. For example,
    ``sent_rate > 200`` yields ``("sent_rate", True)``.

    Any other condition, such as a threshold on an error count, yields None. The caller evaluates
    those conditions by counting the runs that meet the expectation.
    """
    if predicate.form == "not":
        yield from effects(predicate.children[0], negated=not negated)
    elif predicate.form == "all" and not negated:
        for child in predicate.children:
            yield from effects(child)
    else:
        number = isinstance(predicate.value, int | float) and predicate.op[0] in "<>"
        unit = signals.catalogue().get(predicate.name, {}).get("unit")
        measured = predicate.form == "signal" and number and unit not in ("count", "bool")
        yield (predicate.name, (predicate.op[0] == ">") != negated) if measured else None


def exclusion_rule(usual: float | None, foreign_load: float) -> tuple[str, ...]:
    """Return the conditions that make a run invalid in an experiment with sequential runs.

    The result contains the standard ``DISTURBED`` conditions and a limit on background CPU load.
    The limit is relative to the first run, because normal background load differs between hosts.

    Args:
        usual: The background load in the first run, as a fraction of the host's CPU. If it is None,
            no limit is added.
        foreign_load: The allowed increase in background load, in the same unit.
    """
    if usual is None:
        return DISTURBED
    return (f"foreign_cpu_of_host > {usual + foreign_load:.2f}", *DISTURBED)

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
    """A registration or a bundle was changed after it was recorded."""

    exit_code = 2


class Side(StrEnum):
    """A side of an experiment.

    The control repeats the original run, and the treatment changes one variable.
    """

    CONTROL = "control"
    TREATMENT = "treatment"


class MinEffect(msgspec.Struct, frozen=True):
    """The smallest effect that matters: a share of the control's value, or in the signal's unit."""

    size: float
    relative: bool

    def __str__(self) -> str:
        return f"{self.size * 100:g}%" if self.relative else f"{self.size:g}"

    @classmethod
    def parse(cls, text: str) -> MinEffect:
        """Parse ``10%`` (of the control's value) or ``0.05`` (in its unit). Raises UsageError."""
        parts = _SIZE.match(text.strip())
        size = float(parts[1]) / (100 if parts[2] else 1) if parts else math.inf
        if parts is None or (parts[2] and size >= 1):
            raise UsageError(
                f"min_effect={text} is invalid. It must be a share below 100%, such as 10%, or a "
                "number in the signal's unit, such as 0.05."
            )
        return cls(size, bool(parts[2]))


class BundleRef(msgspec.Struct, frozen=True):
    """A bundle: its id, the hash of its manifest (which covers all files), and its directory."""

    bundle_id: str
    manifest_sha256: str
    path: str = ""

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> BundleRef:
        """Return the reference to a bundle. Raises UsageError when it has no final manifest."""
        if bundle.manifest is None or bundle.manifest_sha256 is None:
            raise UsageError(f"{bundle.root} has no usable manifest: record the run again")
        if bundle.manifest.get(LEFT):
            raise UsageError(
                f"{bundle.root} has evidence left on hosts: run wktriage runs fetch first"
            )
        return cls(bundle.bundle_id, bundle.manifest_sha256, str(bundle.root.resolve()))

    def open(self, runs_dir: Path) -> Bundle:
        """Open the bundle. Raises UsageError when it is missing."""
        for path in (runs_dir / self.bundle_id, Path(self.path)):
            if path.is_dir():
                return Bundle.open(path)
        raise UsageError(f"bundle {self.bundle_id} is missing: restore it")

    def unchanged(self, runs_dir: Path) -> Bundle:
        """Open the bundle. Raises TamperedError when it was replaced or edited."""
        bundle = self.open(runs_dir)
        if bundle.manifest_sha256 != self.manifest_sha256:
            raise TamperedError(
                f"{bundle.root}: checksum mismatch: it is not the recorded bundle {self.bundle_id}"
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
    """The data that every run starts with: its name, and the hash and size of its files."""

    name: str
    sha256: str
    bytes: int


class Registration(msgspec.Struct, frozen=True, omit_defaults=True):
    """The plan of an experiment: what to run, and how to evaluate the results.

    ``expected``, ``falsified_if``, ``stop_if`` and ``disturbed_if`` are predicates over signals.
    ``cause`` is the hypothesis under test, and ``duration`` is the window of each run in seconds.
    In accumulated mode, every run starts with the data in ``snapshot``. If ``together`` is true,
    both sides run in parallel.

    ``stops`` lists the hard stops that the control run already had. Any other hard stop ends the
    experiment. ``inputs`` is a hash of the inventory, the scenario and the binaries.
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
        """A phrase for messages that says whether the sides run in parallel or sequentially."""
        return "side by side" if self.together else "in turn"

    def sha256(self) -> str:
        """Return the hash of the registration."""
        return hashlib.sha256(msgspec.json.encode(self, order="sorted")).hexdigest()

    def order(self, repeats: int) -> list[Side]:
        """Return the sides of ``2 * repeats`` runs, in an order drawn from the seed.

        It consists of blocks A B B A or B A A B, so that a steady drift of the machine affects both
        sides alike. An extended experiment keeps the order of its first runs.
        """
        a, b = Side.CONTROL, Side.TREATMENT
        sides: list[Side] = []
        while len(sides) < 2 * repeats:
            drawn = hashlib.sha256(f"{self.seed}:{len(sides) // 4}".encode()).digest()[0]
            sides += [b, a, a, b] if drawn % 2 else [a, b, b, a]
        return sides[: 2 * repeats]


def parse(text: str, what: str) -> Predicate:
    """Parse a predicate over signals. Raises UsageError; its message starts with ``what``."""
    return typed_predicates.parse(text, what, signals.catalogue())


def effects(predicate: Predicate, *, negated: bool = False) -> Iterator[tuple[str, bool] | None]:
    """Yield the expected effect for each part of a predicate.

    A part that compares a measured signal with a number yields ``(signal, should_rise)``. Any other
    part, such as a comparison of a count, yields None. The caller evaluates such parts by counting
    the runs that meet the expectation.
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
    """Return the predicates that invalidate a run when the sides run sequentially.

    ``usual`` is the background load in the first run, and ``foreign_load`` is the allowed increase.
    Both are fractions of the host's CPU. The limit is relative because background load includes the
    container engine, whose usage differs between hosts.
    """
    if usual is None:
        return DISTURBED
    return (f"foreign_cpu_of_host > {usual + foreign_load:.2f}", *DISTURBED)

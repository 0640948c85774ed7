"""Searches profiles, traces and logs for code that is slow, leaks or crashes.

Each module in this package is an independent detector. Its ``find`` function takes an ``Evidence``
object and yields findings.
"""

from __future__ import annotations

import importlib
import pkgutil

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.diagnosis.findings.evidence import Compared, Evidence
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.findings.ranking import ranked
from wktriage.diagnosis.findings.traced import TracedPair

DETECTORS = [
    importlib.import_module(f"{__name__}.{module.name}")
    for module in pkgutil.iter_modules(__path__)
]


def find(
    bundle: Bundle,
    signals: SignalSet,
    compared: Compared | None = None,
    paths: TracedPair | None = None,
) -> list[Finding]:
    """Run all detectors, and return their findings in order of importance.

    A finding is dropped if it has no reference to supporting evidence.
    """
    evidence = Evidence(bundle, signals, compared, paths)
    return ranked(f for detector in DETECTORS for f in detector.find(evidence) if f.citations)

"""The detectors. Each module has a function ``find`` that turns ``Evidence`` into findings.

Detectors are independent of each other. The final ranking and the wording happen elsewhere.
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
    """Return the findings of all detectors that cite evidence, the largest gain first."""
    evidence = Evidence(bundle, signals, compared, paths)
    return ranked(f for detector in DETECTORS for f in detector.find(evidence) if f.citations)

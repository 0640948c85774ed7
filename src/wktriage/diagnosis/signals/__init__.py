"""Computes signals from the evidence that was collected during a run.

A signal is a named measurement, such as ``send_errors``. It has a value, a unit, and citations that
point to the evidence. If the evidence is missing, the value is unknown and the signal says why.

The file catalogue.yml lists all signals. The modules of this package compute them, grouped by
topic.
"""

from __future__ import annotations

from importlib import import_module
from pkgutil import iter_modules

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.diagnosis.signals.catalogue import catalogue, title
from wktriage.diagnosis.signals.context import Context

__all__ = ["Context", "catalogue", "compute", "title"]

AREAS = [import_module(f"{__name__}.{module.name}") for module in iter_modules(__path__)]
"""Importing these modules registers their signals."""


def compute(bundle: Bundle, *, strict: bool = False) -> SignalSet:
    """Compute all signals in the catalogue from the evidence in a bundle.

    By default, the result is cached, and signals with damaged evidence are marked as unknown. Tests
    can pass ``strict=True`` to skip the cache and get an exception for damaged evidence.
    """

    def read() -> SignalSet:
        ctx = Context(bundle, strict=strict)
        for name in catalogue():
            ctx.everywhere(name)
        return ctx.signals

    return read() if strict else bundle.once("signals", read)

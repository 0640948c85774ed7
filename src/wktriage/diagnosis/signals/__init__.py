"""Signals: named measurements of a bundle, each with a unit, a value and citations.

There is one module for each area. Every signal in the catalogue (catalogue.yml) is computed for
every bundle; without evidence it is unknown, with a reason.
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
    """Compute every signal of the catalogue, once for an opened bundle.

    If damaged evidence raises an exception, the signals are unknown. With ``strict`` (for tests),
    the exception is raised.
    """

    def read() -> SignalSet:
        ctx = Context(bundle, strict=strict)
        for name in catalogue():
            ctx.everywhere(name)
        return ctx.signals

    return read() if strict else bundle.once("signals", read)

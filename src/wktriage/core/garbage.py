"""Tunes Python's garbage collector."""

import gc


def collect_rarely() -> None:
    """Look for cycles after 50 000 new objects instead of 700.

    Judging creates many objects and few cycles. This saves 12 % of the CPU time of ``wktriage
    classify`` on a run with execution traces: 5.0 instead of 5.6 s. Without traces, the saving is
    within the noise.
    """
    gc.set_threshold(50_000)

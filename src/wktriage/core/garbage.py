"""Tunes Python's garbage collector."""

import gc


def collect_rarely() -> None:
    """Run garbage collection after 50 000 new objects instead of Python's default of 700.

    The analysis creates many objects but few reference cycles. The higher threshold saves about 12
    % of the CPU time of ``wktriage classify`` on a run with execution traces.
    """
    gc.set_threshold(50_000)

"""Tunes Python's garbage collector."""

import gc


def collect_rarely() -> None:
    """Look for cycles after 50 000 new objects instead of 700.

    Judging and Ansible create many objects and few cycles. The default costs them CPU time,
    most of all after a fork, where each page that the collector visits is copied.
    """
    gc.set_threshold(50_000)

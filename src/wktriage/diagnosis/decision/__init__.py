"""Determines the cause of a problem and estimates how certain the diagnosis is.

The main logic is in ``rules.py``.
"""

"""Checks the history that the verifying client recorded, following the method of Jepsen.

``history`` indexes the events, ``recovery`` measures how long a fault disrupted each channel,
``checkers`` finds anomalies, and ``verification`` applies all three to a bundle.
"""

"""Checks that the cluster stored and delivered every test message correctly.

As in a Jepsen test, a client records all of its operations, and the record is checked afterwards.

- ``history`` indexes the recorded events.
- ``checkers`` finds anomalies, such as lost or duplicate messages.
- ``recovery`` measures how long an injected fault disrupted each channel.
- ``verification`` runs all of these steps for a bundle.
"""

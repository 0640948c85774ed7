"""Drives ``wkbench run`` from the first load host, and serves ``/status`` like ``dev-sim``.

The program runs a warm-up, the steps of a capacity search (if any), and the measured run. It then
repeats the load for profiling. This extra run is needed because workers report latencies only for a
whole run, and profiling would distort them. The response of ``/result`` is stored as load.json.

Each worker gets its own coordinator, users and channels. With a shared coordinator and more than
one channel profile, workers would log in as the same users and disconnect each other.

The package is copied to the host as a zipapp, and uses only the standard library of Python 3.8.
"""

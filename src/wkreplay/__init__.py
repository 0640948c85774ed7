"""Imitates a WuKongIM cluster by replaying a recorded run over HTTP in real time.

Each request receives the response that was recorded at the same point in the original run.
Timestamps are shifted to the present, and resource counters are interpolated between samples. The
server returns status 501 if a response was not recorded, and 404 for an unknown path.

Tests run this package on other hosts and in containers, so it must use only the Python 3.8 standard
library.
"""

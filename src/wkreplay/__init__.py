"""Replays a recorded incident in real time, over the same HTTP API as the real processes.

Each response is the one recorded at that point of the run; anything else is ``not recorded`` (501;
404 for an unknown path). No value is made up: only times are changed, by a constant shift to the
present. The role tests also run this package on hosts and in containers, so it uses only the
standard library of Python 3.8.
"""

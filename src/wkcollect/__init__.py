"""Collects a run's evidence on one host, in a background process.

It is copied to hosts as one zipapp, and uses only the standard library of Python 3.8 or newer.

Each target has its own threads, so that a hanging one loses only its own samples. Every sampler
runs on a fixed schedule (start + n * interval on the monotonic clock); missed slots are skipped.
Times in the files are computed from one reading of the wall clock and the monotonic clock,
so they don't jump when the wall clock is set. Input is not trusted: sizes, times and lines are
limited.

The process may outlive its zipapp, so import modules at the top of a file, never in a function.
"""

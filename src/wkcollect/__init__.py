"""The collector, a background process that gathers metrics, logs and profiles on one host.

The collector samples each node in separate threads, so a hanging node does not delay the others.
Samples follow a fixed schedule, and missed samples are skipped. Timestamps are based on the
monotonic clock, so they do not jump when the system time changes. Responses from the nodes are
untrusted, so every request has a timeout and a size limit.

The package is copied to each host as a zipapp, which leads to two rules:

- Use only the Python 3.8 standard library.
- Put imports at the top of a file, because the zipapp can be deleted while the process runs.
"""

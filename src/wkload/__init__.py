"""Controls WuKongIM's load generator, ``wkbench run``, and reports its progress over HTTP.

The program generates load in four stages:

1. A warm-up.
2. The steps of a capacity search, if one was requested.
3. The measured run.
4. An extra run for profiling, because profiling would distort the measured latencies.

``/status`` reports the progress in the same format as WuKongIM's ``dev-sim`` simulator. ``/result``
returns the measurements, which are saved as load.json.

Each wkbench worker gets its own coordinator process, users and channels. Workers that shared a
coordinator could log in as the same users and disconnect each other.

The package is copied to a host as a zipapp, so it must use only the Python 3.8 standard library.
"""

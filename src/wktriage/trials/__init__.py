"""Plans and evaluates trials for commands such as ``regress`` and ``bisect``.

A trial is one run, or two parallel runs. The ``designs`` package chooses the trials that answer a
question. The ``engine`` module schedules and records the trials. The ``decisions`` package applies
statistical tests to the results.
"""

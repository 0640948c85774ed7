"""Plans and evaluates the trials of all searches. A trial is one run, or two parallel runs.

``engine`` schedules, checks and records trials. ``designs`` says which trials answer a question,
and ``decisions`` what their values mean.
"""

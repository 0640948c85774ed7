"""The one engine below all searches.

``engine`` schedules, checks and records trials. ``designs`` says which trials answer a question,
and ``decisions`` what their values mean.
"""

"""Errors shown to users: each message says what is wrong and what to do about it."""


class TriageError(Exception):
    """The base class for expected errors, whose messages are shown to the user."""

    exit_code = 6


class UsageError(TriageError):
    """The request is invalid; nothing was started."""

    exit_code = 2


class BudgetError(TriageError):
    """The evidence needs more CPU time or memory than its budget, so the result is inconclusive."""

    exit_code = 4


class UnknownSignalError(LookupError):
    """The code used a signal name that is not defined, which is a bug in wktriage.

    This class does not inherit from TriageError, because the handlers for invalid input would then
    hide the bug.
    """


class InfraError(TriageError):
    """The machine, the container engine or the stack failed."""

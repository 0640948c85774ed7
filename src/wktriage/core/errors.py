"""Errors shown to users: each message says what is wrong and what to do about it."""


class TriageError(Exception):
    """Base of the errors this package raises on purpose."""

    exit_code = 6


class UsageError(TriageError):
    """The request is invalid; nothing was started."""

    exit_code = 2


class BudgetError(TriageError):
    """The evidence needs more CPU time or memory than its budget, so the result is inconclusive."""

    exit_code = 4


class UnknownSignalError(LookupError):
    """The code asks for a signal that is not in the catalogue: a bug.

    Not a TriageError, so that no handler for bad input or damaged evidence hides it.
    """


class InfraError(TriageError):
    """The machine, the container engine or the stack failed."""

"""Defines the exception that the replay package raises."""


class ReplayError(Exception):
    """Raised when a recorded run cannot be unpacked or read. The message is meant for the user."""

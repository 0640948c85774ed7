"""Limits the CPU time and the memory that a command uses to process evidence.

There are two mechanisms. File readers check a :class:`Budget` and stop early when it runs out, so
that a large bundle still gets a partial verdict. In addition, :func:`enforced` monitors the whole
process. It aborts steps that never check the budget, such as unpacking and redaction, if they
exceed the limits.
"""

from __future__ import annotations

import re
import resource
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path

from wktriage.core.errors import BudgetError

SECONDS, MEGABYTES = 60.0, 500.0
_MB = 1_000_000

RESERVE_MB = 25
"""Additional memory for the program itself: modules that are loaded late, templates and caches."""

GRACE_SECONDS, GRACE_SHARE = 3.0, 0.25
"""After the readers have stopped, the verdict and the reports get this much more CPU time: a fixed
part, and a share of the budget."""

HEADROOM_SHARE = 0.15
"""Readers stop when less than this fraction of the memory budget is measured to be free."""

_CHECK_EVERY_S, _CLEANUP_S = 0.01, 5.0
_ENFORCED: ContextVar[Budget | None] = ContextVar("enforced_budget", default=None)


class Budget:
    """Tracks the CPU time and memory that are available for analyzing one bundle.

    The time limit applies to CPU time instead of elapsed time, so that background load cannot
    change a verdict. Memory usage is based on the estimates that callers pass to :meth:`keep`. When
    a limit is reached, the budget records where reading stopped.
    """

    def __init__(
        self,
        seconds: float = SECONDS,
        megabytes: float = MEGABYTES,
        clock: Callable[[], float] = time.process_time,
    ) -> None:
        """Start the clock."""
        self.seconds, self.megabytes = seconds, megabytes
        self._clock = clock
        self._until = clock() + seconds
        self._kept: dict[str, float] = {}
        self._total = 0.0
        self.nearly_full = False
        self.left_out: dict[str, str] = {}

    def out_of_time(self, what: str) -> bool:
        """Return whether the CPU time budget is used up.

        The ``what`` argument names the file that is being read. If time has run out, this name is
        saved to tell the user where reading stopped.
        """
        if self._clock() <= self._until:
            return False
        self.left_out.setdefault(
            "time", f"reading the bundle hit its limit of {self.seconds:g} s at {what[:200]}"
        )
        return True

    def keep(self, what: str, kept: float) -> bool:
        """Try to reserve memory for a file's data, and return whether the budget had enough room.

        Repeated reservations for the same file are not added up. Only the largest reservation
        counts.

        Args:
            what: The name of the file.
            kept: The estimated memory for the file's data, in bytes.
        """
        grown = self._total + max(0.0, kept - self._kept.get(what, 0.0))
        if grown - self._total > self.bytes_left:
            self.left_out.setdefault(
                "memory",
                f"reading the bundle hit its limit of {self.megabytes:g} MB at {what[:200]}",
            )
            return False
        if grown > self._total:
            self._total, self._kept[what] = grown, kept
        return True

    @property
    def bytes_left(self) -> float:
        """The remaining memory budget in bytes."""
        return 0.0 if self.nearly_full else self.megabytes * _MB - self._total

    def statements(self) -> list[str]:
        """Return a sentence for each limit that was hit."""
        return [
            f"{text}, so the remaining evidence was not analyzed" for text in self.left_out.values()
        ]


def current() -> Budget:
    """Return the budget that is being enforced, or else a new one with the default limits."""
    return _ENFORCED.get() or Budget()


class _Overrun(BaseException):
    """Interrupts a step. It is not an Exception, so that no reader mistakes it for damage."""


@contextmanager
def enforced(budget: Budget) -> Iterator[None]:
    """Abort the ``with`` block if the process exceeds its CPU time or memory budget.

    This context manager uses a signal handler, so it works only in the main thread.

    Raises:
        BudgetError: A limit was exceeded. The message tells the user how to increase the limit.
    """
    memory = f"{budget.megabytes:g} MB of memory", "--budget-mb"
    deadline = time.process_time() + (1 + GRACE_SHARE) * budget.seconds + GRACE_SECONDS
    allowed = (budget.megabytes + RESERVE_MB) * _MB
    ceiling = _peak_bytes() + allowed

    def check(*_: object) -> None:
        out_of_time = time.process_time() > deadline
        left = ceiling - _peak_bytes()
        budget.nearly_full = left < HEADROOM_SHARE * budget.megabytes * _MB
        if out_of_time or left < 0:
            # The next check must not interrupt the removal of temporary files.
            signal.setitimer(signal.ITIMER_PROF, _CLEANUP_S)
            cpu = f"{budget.seconds:g} s of CPU time", "--budget-seconds"
            raise _Overrun(*(cpu if out_of_time else memory))

    handler, token = signal.signal(signal.SIGPROF, check), _ENFORCED.set(budget)
    try:
        # The kernel also counts memory that is reserved but never used, so it gets a margin.
        with _allocations_limited(allowed + RESERVE_MB * _MB):
            signal.setitimer(signal.ITIMER_PROF, _CHECK_EVERY_S, _CHECK_EVERY_S)
            try:
                yield
            finally:
                signal.setitimer(signal.ITIMER_PROF, 0)
    except (_Overrun, MemoryError) as error:
        limit, option = error.args if isinstance(error, _Overrun) else memory
        raise BudgetError(
            f"The evidence needs more than the budget of {limit}, so the command was stopped. "
            f"Pass fewer or smaller files, or raise {option}."
        ) from None
    finally:
        signal.signal(signal.SIGPROF, handler)
        _ENFORCED.reset(token)


def _peak_bytes() -> int:
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else 1024 * peak


@contextmanager
def _allocations_limited(more_bytes: float) -> Iterator[None]:
    """Make Linux refuse further allocations, because a timer cannot interrupt one call into C."""
    soft, hard = resource.getrlimit(resource.RLIMIT_DATA)
    with suppress(OSError, OverflowError, ValueError):
        for kilobytes in re.findall(rb"VmData:\s*(\d+)", Path("/proc/self/status").read_bytes()):
            limit = int(1024 * int(kilobytes) + more_bytes)
            if soft == resource.RLIM_INFINITY or limit < soft:
                resource.setrlimit(resource.RLIMIT_DATA, (limit, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, (soft, hard))

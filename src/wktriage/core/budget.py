"""Limits the CPU time and the memory that a command spends on evidence.

Readers ask a :class:`Budget` before they read more, so that large evidence still gets a partial
verdict. :func:`enforced` measures the process itself and stops any step that does not ask, such as
unpacking, redaction or a comparison.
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
    """CPU time and memory for one bundle, and what was skipped when they ran out.

    Time is CPU time, so that other load on the machine can't change a verdict. Memory is an
    estimate of what the readers keep, in bytes.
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
        """Return whether the CPU budget is used up.

        If so, record ``what`` as the place where reading stopped.
        """
        if self._clock() <= self._until:
            return False
        self.left_out.setdefault(
            "time", f"reading the bundle hit its limit of {self.seconds:g} s at {what[:200]}"
        )
        return True

    def keep(self, what: str, kept: float) -> bool:
        """Return whether ``kept`` bytes of ``what`` fit into the budget, and count them if so.

        A file that is read twice counts once, with its larger size.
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
        """The bytes that readers may still keep."""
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
    """Stop the block if it exceeds the budget, whatever it is doing. Only for the main thread.

    Raises BudgetError, which names the limit and the option that raises it.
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

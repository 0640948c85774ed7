"""The steps of faults: actions, their reversal, and checks that they had an effect.

A step in a fault file names a method: ``{do: verb, verb: pause}`` calls ``verb`` with the other
keys as arguments. Methods with an argument ``target`` are called for each target of the fault.
Checks return what had no effect, or None.

Steps touch only what the topology names and processes started here, and are bounded in time.
"""

from __future__ import annotations

import inspect as signatures
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any, Literal

from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import parse_object
from wktriage.core.topology import Node, Sim
from wktriage.stack.faults import Host

Target = Node | Sim
Step = Mapping[str, Any]
"""A step of a fault file: ``do``, and its arguments."""
LoadKind = Literal["cpu", "disk", "memory", "switches"]

CHAIN = "WKTRIAGE"
"""The lab's firewall rules are in their own chain, so that nothing else is removed with them."""
MAX_SECONDS = 600
MAX_STUCK_SECONDS = 90
CYCLE_END_SECONDS = 15

_LOOP = """\
import os, socket, tempfile, time
end = time.monotonic() + {seconds}
{before}
while time.monotonic() < end and os.getppid() == {parent}:
    {again}
"""
_LOADS: Mapping[str, tuple[str, str]] = {
    "cpu": ("", "sum(range(100_000))"),
    "disk": (
        "file = tempfile.TemporaryFile(dir={directory!r})",
        "file.seek(0); file.write(os.urandom(1 << 20)); file.flush(); os.fsync(file.fileno())",
    ),
    # All processes together take a quarter of the free memory.
    "memory": (
        "pages = bytes(os.sysconf('SC_AVPHYS_PAGES') // 4 // {count})\n"
        "memory = bytearray(len(pages) * 4096)",
        "memory[::4096] = pages; time.sleep(0.05)",
    ),
    "switches": (
        "here, there = socket.socketpair()\n"
        "if not os.fork():\n"
        "    here.close()\n"
        "    while there.recv(1): there.send(b'.')\n"
        "    os._exit(0)",
        "here.send(b'.'); here.recv(1)",
    ),
}
"""Python code for processes that load the host: setup, and the body of their loop."""


def run(argv: Sequence[str], *, timeout: float = 30) -> str:
    """Run a command on this machine; return its output. Raises InfraError with its error output."""
    try:
        done = subprocess.run(
            list(argv), capture_output=True, text=True, timeout=timeout, check=False
        )
    except (OSError, subprocess.TimeoutExpired) as exc:
        raise InfraError(f"{argv[0]}: {exc}") from exc
    if done.returncode != 0:
        raise InfraError(f"{' '.join(argv)}: {done.stderr.strip() or done.returncode}")
    return done.stdout


def sim_status(url: str) -> dict[str, Any]:
    """Return the simulator's /status; {} if it does not answer."""
    try:
        with urllib.request.urlopen(url, timeout=2) as reply:
            return parse_object(reply.read(1 << 20)) or {}
    except (OSError, ValueError):
        return {}


class Actions:
    """Steps for both containers and processes, and steps that affect this machine.

    ``data_root`` is the directory with all nodes' data; None if the topology has none.
    """

    _ENDS = "( sport = :{0} or dport = :{0} )"
    """Filter of ss for the connections of a port."""

    def __init__(self, data_root: str | None = None) -> None:
        self.data_root = None if data_root is None else Path(data_root)
        self.started: dict[str, str] = {}
        self._by_host: dict[str, Host] = {}
        self._severed: dict[str, int] = {}
        self._cycles: dict[str, threading.Thread] = {}
        self._cycles_ended = threading.Event()
        self._loads: list[subprocess.Popen[bytes]] = []
        self._stuck: Path | None = None
        self._thaw: subprocess.Popen[bytes] | None = None

    # -- what differs between a container and a process

    def run_at(self, target: Target, argv: Sequence[str]) -> str:
        """Run a command in the target's network namespace; return its output."""
        raise NotImplementedError

    def run_on(self, host: str, argv: Sequence[str]) -> str:
        """Run a command on a host of the stack; return its output."""
        raise NotImplementedError

    def addresses(self, targets: Sequence[Target]) -> dict[str, list[str]]:
        """Return the addresses from which each target sends."""
        raise NotImplementedError

    def chain(self, target: Target) -> str:
        """Return the name of the target's chain of firewall rules."""
        del target
        return CHAIN

    def ports(self, target: Target, words: Sequence[Any]) -> list[str]:
        """Return the arguments of a firewall rule with the target's actual ports."""
        del target
        return [str(word) for word in words]

    # -- how steps are performed

    def perform(self, step: Step, targets: Sequence[Target]) -> list[str]:
        """Perform a step; return the problems that a check found.

        Raises InfraError if it fails, UsageError if these targets don't support it.
        """
        arguments = {name: value for name, value in step.items() if name != "do"}
        method = getattr(self, step["do"], None)
        if method is None:
            raise UsageError(f"{step['do']} can't be done to {type(self).__name__.lower()}")
        taken = next(iter(signatures.signature(method).parameters), "")
        each: dict[str, list[tuple[Any, ...]]] = {
            "target": [(target,) for target in targets],
            "targets": [(targets,)],
        }
        try:
            answers = [method(*first, **arguments) for first in each.get(taken, [()])]
        except OSError as exc:
            raise InfraError(f"{step['do']}: {exc}") from exc
        return [answer for answer in answers if answer]

    def act(self, target: Target, verb: str) -> None:
        """Apply a verb of :mod:`wktriage.stack.faults`."""
        self._host_of(target).act(verb, [target])

    def state_of(self, target: Target) -> tuple[str, str]:
        """Return the target's state, and a value that changes with each start."""
        return self._host_of(target).state(target)

    def _host_of(self, target: Target) -> Host:
        return self._by_host.setdefault(target.host, Host(partial(self.run_on, target.host)))

    def remember(self, targets: Sequence[Target]) -> None:
        """Remember when the targets were started, for later checks."""
        for target in targets:
            self.started[target.name] = self.state_of(target)[1]

    # -- verbs, once or in a cycle

    def verb(self, targets: Sequence[Target], verb: str) -> None:
        """Run a verb on all targets at once, since a restart takes ten seconds."""
        with ThreadPoolExecutor(max(1, len(targets))) as pool:
            list(pool.map(lambda target: self.act(target, verb), targets))

    def state(self, target: Target, equals: str) -> str | None:
        """Check that the target is running, paused, exited, ..."""
        state, _ = self.state_of(target)
        return None if state == equals else f"{target.name} is {state}, not {equals}"

    def restarted(self, target: Target) -> str | None:
        """Check that the target was restarted."""
        again = self.state_of(target)[1] not in ("None", self.started.get(target.name))
        return None if again else f"{target.name} did not restart"

    def cycle(
        self, target: Target, on: str, off: str, on_s: float, off_s: float, seconds: float = 300
    ) -> None:
        """Alternate between two verbs for ``seconds``."""
        self._alternate(
            target,
            lambda: self.act(target, on),
            lambda: self.act(target, off),
            on_s,
            off_s,
            seconds,
        )

    def _alternate(
        self,
        target: Target,
        on: Callable[[], None],
        off: Callable[[], None],
        on_s: float,
        off_s: float,
        seconds: float,
    ) -> None:
        """Alternate ``on`` and ``off`` for ``seconds``; always ends with ``off``."""

        def alternate() -> None:
            end = time.monotonic() + seconds
            try:
                while time.monotonic() < end and not self._cycles_ended.is_set():
                    on()
                    self._cycles_ended.wait(on_s)
                    off()
                    self._cycles_ended.wait(off_s)
            except InfraError:
                return  # the target is gone; the check and the bundle say so

        self._cycles[target.name] = threading.Thread(target=alternate, daemon=True)
        self._cycles[target.name].start()

    def end_cycle(self) -> None:
        """End all cycles, each after its ``off``."""
        self._cycles_ended.set()
        for thread in self._cycles.values():
            thread.join(timeout=CYCLE_END_SECONDS)

    def cycling(self, target: Target) -> str | None:
        """Check that the cycle is still running."""
        thread = self._cycles.get(target.name)
        alive = thread is not None and thread.is_alive()
        return None if alive else f"the cycle on {target.name} has ended"

    # -- packets

    def iptables(self, target: Target, *words: str) -> str:
        """Run iptables in the target's network namespace; return its output."""
        return self.run_at(target, ["iptables", "-w", "5", *words])

    def firewall(self, target: Target, rule: Sequence[Any], chain: str = "INPUT") -> None:
        """Add an iptables rule for the target."""
        own, existing = self.chain(target), self.iptables(target, "-S")
        if f"-N {own}" not in existing:
            self.iptables(target, "-N", own)
        if f"-A {chain} -j {own}" not in existing:
            self.iptables(target, "-I", chain, "1", "-j", own)
        self.iptables(target, "-A", own, *self.ports(target, rule))

    def firewall_off(self, target: Target) -> None:
        """Remove the lab's rules."""
        self.remove_chain(target, ("INPUT", "OUTPUT"))

    def remove_chain(self, target: Target, hooks: Sequence[str], *table: str) -> None:
        """Remove the target's chain, and the rules that jump to it."""
        own, existing = self.chain(target), self.iptables(target, *table, "-S")
        for hook in hooks:
            if f"-A {hook} -j {own}" in existing:
                self.iptables(target, *table, "-D", hook, "-j", own)
        if f"-N {own}" in existing:
            self.iptables(target, *table, "-F", own)
            self.iptables(target, *table, "-X", own)

    def firewall_cycle(
        self, target: Target, rule: Sequence[Any], on_s: float, off_s: float
    ) -> None:
        """Repeatedly apply a rule for ``on_s`` seconds, with pauses of ``off_s`` seconds."""
        self._alternate(
            target,
            lambda: self.firewall(target, rule),
            lambda: self.firewall_off(target),
            on_s,
            off_s,
            MAX_SECONDS,
        )

    def firewalled(self, target: Target) -> str | None:
        """Check that packets matched a rule."""
        return None if self.met(target) else f"no packet of {target.name} matched the rule"

    def met(self, target: Target, *table: str) -> bool:
        """Return whether packets matched a rule in the target's chain."""
        rows = self.iptables(target, *table, "-L", self.chain(target), "-v", "-x", "-n")
        return any(row.split()[0] not in ("0", "Chain", "pkts") for row in rows.splitlines() if row)

    def part(self, targets: Sequence[Target], port: int) -> None:
        """Drop packets between the targets to this port."""
        addresses = self.addresses(targets)
        for target in targets:
            for other in targets:
                for address in addresses[other.name] if other.name != target.name else ():
                    self.firewall(
                        target, ["-s", address, "-p", "tcp", "--dport", port, "-j", "DROP"]
                    )

    def sever(self, target: Target, port: int) -> None:
        """Destroy all established connections to or from a port once."""
        own = self.ports(target, ["--sport", port])[1]
        ends = self._ENDS.format(own)
        closed = self.run_at(target, ["ss", "-K", "-t", "-n", "-H", "state", "established", ends])
        self._severed[target.name] = len(closed.splitlines())

    def severed(self, target: Target) -> str | None:
        """Check that connections were destroyed."""
        count = self._severed.get(target.name, 0)
        return None if count else f"{target.name} had no connection that could be destroyed"

    # -- this machine

    def require_here(self) -> None:
        """Raise UsageError unless the stack runs on this machine."""

    def hog(self, kind: LoadKind, count: int, seconds: float) -> None:
        """Load this machine with ``count`` processes for ``seconds``, or until this one ends."""
        self.require_here()
        before, again = (
            text.format(directory=str(self.data_root or "."), count=count) for text in _LOADS[kind]
        )
        code = _LOOP.format(
            seconds=min(seconds, MAX_SECONDS), parent=os.getpid(), before=before, again=again
        )
        argv = [sys.executable, "-c", code]
        self._loads += [
            subprocess.Popen(argv, start_new_session=True, stderr=subprocess.DEVNULL)
            for _ in range(count)
        ]

    def end_hogs(self) -> None:
        """End the processes that load this machine."""
        for load in self._loads:
            load.kill()
            load.wait()
        self._loads.clear()

    def hogged(self) -> str | None:
        """Check that all processes that load this machine are alive."""
        alive = sum(load.poll() is None for load in self._loads)
        if alive and alive == len(self._loads):
            return None
        return f"{alive} of {len(self._loads)} processes that load the host are alive"

    def volume(self) -> tuple[Path, Path]:
        """Return the data root and its mount point, which must be a volume created by the lab."""
        if self.data_root is None or not os.path.ismount(self.data_root.parent):
            raise InfraError("this needs a volume created by the lab (volume_mb in the fault)")
        return self.data_root, self.data_root.parent

    def stick(self) -> None:
        """Block all writes to the lab's own volume until ``unstick``."""
        self.require_here()
        _, top = self.volume()
        # Unfreezes the volume even if this process is killed.
        late = ["sh", "-c", f'sleep {MAX_STUCK_SECONDS}; exec fsfreeze --unfreeze "$0"', str(top)]
        self._thaw = subprocess.Popen(late, start_new_session=True, stderr=subprocess.DEVNULL)
        run(["fsfreeze", "--freeze", str(top)])
        self._stuck = top

    def unstick(self) -> None:
        """Thaw the volume."""
        if self._stuck is not None:
            run(["fsfreeze", "--unfreeze", str(self._stuck)])
            self._stuck = None
        if self._thaw is not None:
            os.killpg(self._thaw.pid, signal.SIGKILL)
            self._thaw.wait()
            self._thaw = None

    def stuck(self) -> str | None:
        """Check that the volume is frozen."""
        return None if self._stuck is not None else "the volume is not frozen"


TOOLS: Mapping[str, Sequence[str]] = {
    **dict.fromkeys(("firewall", "firewall_cycle", "part", "delay_link"), ("nsenter", "iptables")),
    "cap_link": ("nsenter", "tc"),
    "sever": ("nsenter", "ss"),
    "port_range": ("nsenter",),
    "stick": ("fsfreeze", "mkfs.ext4", "mount", "umount"),
    "fill": ("mkfs.ext4", "mount", "umount"),
    "fail_volume": ("findmnt", "mkfs.ext4", "mount", "umount"),
    **dict.fromkeys(("squeeze", "limit_descriptors", "throttle_writes"), ()),
}
"""Tools on this machine that steps for root need."""


def require_tools(steps: Sequence[Step]) -> None:
    """Raise UsageError if tools for these steps are missing, before the run starts."""
    privileged = [step["do"] for step in steps if step["do"] in TOOLS]
    missing = sorted({t for do in privileged for t in TOOLS[do] if shutil.which(t) is None})
    if missing:
        raise UsageError(f"this fault needs {' and '.join(missing)}: install them first")
    if privileged and os.geteuid() != 0:
        raise UsageError(f"this fault needs root for {privileged[0]}: run it as root")

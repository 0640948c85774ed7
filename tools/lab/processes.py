"""Steps for plain processes on any host."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import urllib.parse
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from tools.lab import actions, host_limits
from tools.lab.actions import Actions, Target
from wktriage.cli.ansible import environment
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import parse_object, read_object
from wktriage.core.topology import Node

PORTS = {"5001": "api", "5100": "gateway", "5200": "websocket", "7000": "cluster"}
"""Listeners by their port in a container, which fault files use."""
WHERE = ("sh", "-c", "cat /proc/sys/kernel/random/boot_id; readlink /proc/self/ns/mnt")
"""Prints ids of the machine (boot) and of the files that a process sees (mount namespace)."""

COMMAND_SECONDS = 60
"""Time limit for a command on a host, including the connection."""

Ask = Callable[[str, Sequence[str]], str]
"""Runs a command on a host and returns its output. Raises InfraError."""


class Processes(Actions):
    """Steps for processes. ``parts`` has all processes of the stack, which may share a volume."""

    # Other processes on the host may have connections to the same port of another host.
    _ENDS = "( sport = :{0} )"

    def __init__(self, parts: Sequence[Target], ask: Ask, data_root: str | None = None) -> None:
        super().__init__(data_root)
        self._ask = ask
        self._hosts = sorted({part.host for part in parts})
        self._keeping = list({p.host: p for p in parts if isinstance(p, Node)}.values())

    def run_at(self, target: Target, argv: Sequence[str]) -> str:
        """Run a command on the target's host; return its output."""
        return self._ask(target.host, argv)

    def run_on(self, host: str, argv: Sequence[str]) -> str:
        """Run a command on a host of the stack; return its output."""
        return self._ask(host, argv)

    def addresses(self, targets: Sequence[Target]) -> dict[str, list[str]]:
        """Return the address of each target. Raises UsageError when two have the same."""
        urls = {t.name: t.api_url if isinstance(t, Node) else t.status_url for t in targets}
        found = {name: urllib.parse.urlsplit(url).hostname or "" for name, url in urls.items()}
        if len(set(found.values())) < len(found):
            raise UsageError(
                "the targets share an address, so their packets can't be told apart: this fault "
                "needs a separate host for each node"
            )
        return {name: [address] for name, address in found.items()}

    def chain(self, target: Target) -> str:
        """Return the name of the target's chain, as a host may have several targets."""
        return f"{actions.CHAIN}-{target.name}"[:28]

    def ports(self, target: Target, words: Sequence[Any]) -> list[str]:
        """Return the arguments of a firewall rule for containers with the ports of this process."""
        own, texts = target.handle.ports or {}, [str(word) for word in words]
        for place, word in enumerate(texts[:-1]):
            if word in ("--dport", "--sport"):
                listener = PORTS.get(texts[place + 1], "")
                if listener not in own:
                    raise UsageError(f"{target.name} has no listener for port {texts[place + 1]}")
                texts[place + 1] = str(own[listener])
        return texts

    def require_here(self) -> None:
        """Raise UsageError if a host is another machine or has another mount namespace."""
        own = actions.run(WHERE).split() if self._hosts else []
        if any(self._ask(host, WHERE).split() != own for host in self._hosts):
            raise UsageError("this fault needs a stack on this machine")

    def _limits(self, target: Target, verb: str = "state", *words: object) -> dict[str, Any]:
        """Run host_limits.py on the target's host, with the Python of the supervisor.

        Returns the limits and the open files of the process.
        """
        python, *_, directory = target.verbs["restart"]
        program = Path(host_limits.__file__).read_text(encoding="utf-8")
        argv = [python, "-c", program, verb, directory, *map(str, words)]
        answer = parse_object(self._ask(target.host, argv))
        if verb == "state" and answer is None:
            raise InfraError(f"{target.host} did not report the state of {target.name}")
        return answer or {}

    def update(self, target: Target, **limits: str | float) -> None:
        """Change the limits of the process. Only ``cpus`` is supported."""
        if set(limits) != {"cpus"}:
            raise UsageError(f"{target.name} is a process: only its CPU can be limited (cpus)")
        self._limits(target, "cpus", limits["cpus"])

    def limited(self, target: Target, cpus: float) -> str | None:
        """Check the target's CPU limit."""
        cores = self._limits(target)["cpus"]
        limited = cores is not None and abs(cores - cpus) < 0.011
        return None if limited else f"{target.name} has {cores or 'all'} CPUs"

    def limit_descriptors(self, target: Target, count: int) -> None:
        """Limit the process to ``count`` descriptors. Open ones are kept."""
        self._limits(target, "descriptors", count)

    def unlimit_descriptors(self, target: Target) -> None:
        """Restore the limit of descriptors."""
        self._limits(target, "descriptors", 0)

    def descriptors_exhausted(self, target: Target) -> str | None:
        """Check that all descriptors are in use."""
        found = self._limits(target)
        opened, allowed = found["open"] or 0, found["descriptors"] or 0
        return None if opened >= allowed else f"{target.name} has {opened} of {allowed} files open"

    def throttle_writes(self, target: Target, iops: int) -> None:
        """Limit the process to ``iops`` writes per second on its data disk; 0 is no limit."""
        if not isinstance(target, Node) or target.data_dir is None:
            raise UsageError(f"{target.name} has no data, so there is no disk to slow down")
        self._limits(target, "writes", iops, target.data_dir)

    def writing_slowly(self, target: Target, iops: int) -> str | None:
        """Check that the target is limited to ``iops`` writes per second."""
        limited = str(iops) in str(self._limits(target)["writes"]).replace("=", " ").split()
        return None if limited else f"{target.name} is not limited to {iops} writes per second"

    def fill(self, leave_mb: float) -> None:
        """Fill the data volume on every host with data, except for ``leave_mb``."""
        for node in self._keeping:
            self._limits(node, "fill", leave_mb, node.data_dir)

    def unfill(self) -> None:
        """Free the space again."""
        for node in self._keeping:
            self._limits(node, "unfill")

    def full(self, leave_mb: float) -> str | None:
        """Check that the volumes have at most ``leave_mb`` free."""
        left = {node.host: self._limits(node)["filled_mb_left"] for node in self._keeping}
        free = [host for host, mb in left.items() if mb is None or mb > leave_mb + 1]
        return f"the volume of {', '.join(free)} has space" if free or not left else None


def run_on_host(inventory: Sequence[str], host: str, argv: Sequence[str]) -> str:
    """Run a command on a host of an inventory, and return its output. Raises InfraError.

    ``inventory`` has Ansible's options for the inventory.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-") as answers:
        try:
            done = subprocess.run(
                [
                    str(Path(sys.executable).with_name("ansible")),
                    *(host, *inventory, "--tree", answers),
                    *("-m", "ansible.builtin.command", "-a", json.dumps({"argv": list(argv)})),
                ],
                capture_output=True,
                text=True,
                check=False,
                timeout=COMMAND_SECONDS,
                env=environment(answers),
            )
        except subprocess.TimeoutExpired:
            raise InfraError(f"{host}: no answer within {COMMAND_SECONDS} s") from None
        answer = read_object(Path(answers) / host) or {}
    if answer.get("rc") != 0:
        problem = answer.get("stderr") or answer.get("msg") or done.stderr.strip() or "no answer"
        raise InfraError(f"{host}: {' '.join(argv)}: {problem}")
    return str(answer.get("stdout", ""))

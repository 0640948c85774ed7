"""Injects faults by stopping, killing, pausing or disconnecting a cluster's processes.

After injecting a fault, the module verifies that each node is in the expected state. The ``faults``
Ansible role and the tools in ``tools/lab`` both use this module.
"""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Literal

from wktriage.bundle.client_events import FaultEvent
from wktriage.core.errors import InfraError
from wktriage.core.topology import Node, Sim
from wktriage.request.verification import FaultKind

Member = Node | Sim
Run = Callable[[Sequence[str]], str]
"""Runs a command on a host and returns its output. Raises InfraError if the command fails."""

VERBS: dict[FaultKind, tuple[str, str | None]] = {
    "restart": ("stop", "start"),
    "rolling-restart": ("stop", "start"),
    "crash": ("kill", "start"),
    "crash-all": ("kill", "start"),
    "kill": ("kill", None),
    "pause": ("pause", "unpause"),
    "partition": ("disconnect", "reconnect"),
}
"""The verb that injects each fault, and the verb that heals it."""

_STATE_AFTER = {
    "stop": "exited",
    "kill": "exited",
    "pause": "paused",
    "disconnect": "disconnected",
    "start": "running",
    "unpause": "running",
    "reconnect": "running",
}
_CHECK_PAUSES = (0.0, 0.2, 1.0)
"""Seconds before each look at the state, because a signal does not take effect at once."""

_STATE = "{{.State.Status}} {{.State.StartedAt}}"
_NETWORKS = "{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}"


class Host:
    """Injects faults into the nodes and the load simulator on one host.

    The callback ``run`` executes a command on that host and returns its output. It must raise
    InfraError if the command fails.
    """

    def __init__(self, run: Run) -> None:
        self._run = run
        self._left_networks: dict[str, list[str]] = {}

    def state(self, member: Member) -> tuple[str, str]:
        """Return ``(state, start_id)`` for a node or load simulator.

        ``state`` is "running", "paused", "exited", "disconnected" or another Docker status.
        ``start_id`` is the PID or the container's start time, so it changes with every restart.
        """
        is_container = member.handle.kind == "container"
        command = _inspect(member, _STATE) if is_container else member.verbs["state"]
        state, _, started = self._run(command).strip().partition(" ")
        if state == "running" and member.name in self._left_networks and not self._networks(member):
            state = "disconnected"
        return state, started

    def act(self, verb: str, members: Sequence[Member]) -> None:
        """Run an operation on several nodes or simulators at the same time.

        ``verb`` names the operation, such as ``stop``, ``kill`` or ``pause``. Containers also
        support ``disconnect`` and ``reconnect``. Raises InfraError if the operation fails.
        """
        commands = [command for member in members for command in self._commands(verb, member)]
        if len(commands) == 1:
            self._run(commands[0])
        elif commands:
            launch = "".join(f'{shlex.join(each)} & set -- "$@" $!; ' for each in commands)
            self._run(["sh", "-c", launch + 'e=0; for p; do wait "$p" || e=1; done; exit $e'])

    def inject(
        self, fault: FaultKind, nodes: Sequence[Node], seconds: float
    ) -> Iterator[FaultEvent]:
        """Inject a fault into the nodes, wait for the given time, and then undo the fault.

        One event is yielded after the injection and another after undoing it. The ``kill`` fault is
        permanent, so it has only the first event.

        If a step fails, its event has ``effective`` set to False. A failed injection is undone
        immediately, because it might have affected some of the nodes.
        """
        inject, heal = VERBS[fault]
        injected = self._step("inject", inject, nodes)
        yield injected
        if heal:
            if injected.effective:
                time.sleep(max(0.0, injected.time + seconds - time.time()))
            yield self._step("heal", heal, nodes)

    def _step(
        self, action: Literal["inject", "heal"], verb: str, nodes: Sequence[Node]
    ) -> FaultEvent:
        names, started = tuple(node.name for node in nodes), time.time()
        try:
            if action == "inject":
                # Otherwise a node that had crashed by itself would pass for the requested fault.
                self._require("running", nodes)
                started = time.time()
            self.act(verb, nodes)
            completed = time.time()
            self._require(_STATE_AFTER[verb], nodes)
        except InfraError as error:
            return FaultEvent(time.time(), started, action, names, False, str(error)[:500])
        return FaultEvent(completed, started, action, names, True, _STATE_AFTER[verb])

    def _require(self, expected: str, nodes: Sequence[Node]) -> None:
        for node in nodes:
            for pause in _CHECK_PAUSES:
                time.sleep(pause)
                if (state := self.state(node)[0]) == expected:
                    break
            else:
                raise InfraError(f"the state of {node.name} is {state} instead of {expected}")

    def _commands(self, verb: str, member: Member) -> list[list[str]]:
        if verb == "disconnect":
            self._left_networks[member.name] = self._networks(member)
            command = ["docker", "network", "disconnect"]
        elif verb == "reconnect":
            command = ["docker", "network", "connect", "--alias", member.name]
        else:
            return [member.verbs[verb]]
        networks = self._left_networks.get(member.name, ())
        return [[*command, network, str(member.handle.id)] for network in networks]

    def _networks(self, member: Member) -> list[str]:
        return self._run(_inspect(member, _NETWORKS)).split()


def _inspect(container: Member, template: str) -> list[str]:
    return ["docker", "inspect", "--format", template, str(container.handle.id)]

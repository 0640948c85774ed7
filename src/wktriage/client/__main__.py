"""Runs the verifying client as a separate process.

Usage: ``python -m wktriage.client WORK_DIRECTORY``

The process is normally started and stopped by ``control.py``.
"""

from __future__ import annotations

import asyncio
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import msgspec

from wkcollect.http import RequestError
from wktriage.bundle import client_events as events
from wktriage.client import endpoints
from wktriage.client.control import ClientProcess, ClientSpec
from wktriage.client.traffic import ROUND_SECONDS, ClientTraffic
from wktriage.client.users import HistoryWriter
from wktriage.core.errors import InfraError
from wktriage.core.garbage import collect_rarely
from wktriage.core.topology import Node
from wktriage.diagnosis.clients.recovery import is_stable
from wktriage.request.verification import CONFIRMATION_SECONDS

PARALLEL_REQUESTS = 64
"""Enough threads to read all channels from three nodes at once, so that timeouts do not add up."""

ROUNDS_BEFORE_REPLACEMENT = 5
"""Members are replaced after every sender has had a turn, when the servers' caches are filled."""


async def record(files: ClientProcess) -> str | None:
    """Run the verifying client, and write everything it sends and receives to the history file.

    Returns:
        None on success, or an error message if the client had to stop early.
    """
    spec = msgspec.json.decode(files.spec.read_bytes(), type=ClientSpec)
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(PARALLEL_REQUESTS))
    with files.history.open("wb") as file, ExitStack() as tunnels:
        history, problem = HistoryWriter(file), None
        failed: dict[str, str] = {}
        try:
            async with asyncio.TaskGroup() as tasks:
                watchdog = tasks.create_task(_watch_playbook(files, spec.playbook_pid))
                traffic = ClientTraffic(await _locate(spec, tunnels), history, tasks)
                await _exchange_messages(files, traffic, history)
                failed = await traffic.failed_logins()
                traffic.close()
                watchdog.cancel()
        except* InfraError as errors:
            problem = str(errors.exceptions[0])[:500]
        cpu_seconds = round(time.process_time(), 3)
        history.add(events.End(history.now(), len(history.events), cpu_seconds, problem, failed))
    return problem


async def _locate(spec: ClientSpec, tunnels: ExitStack) -> list[endpoints.Endpoint]:
    async def locate(node: Node) -> endpoints.Endpoint:
        gateway, ssh = spec.gateways.get(str(node.id)), spec.ssh.get(node.host, ())
        try:
            return await asyncio.to_thread(endpoints.locate, node, gateway, ssh, tunnels)
        except (RequestError, OSError, ValueError) as error:
            raise InfraError(f"{node.name} cannot be reached ({error})") from None

    return await asyncio.gather(*map(locate, spec.nodes))


async def _exchange_messages(
    files: ClientProcess, traffic: ClientTraffic, history: HistoryWriter
) -> None:
    plan = msgspec.json.decode(files.plan.read_bytes(), type=events.ClientPlan)
    await traffic.start()
    files.sending.touch()
    if plan.membership_changes:
        await asyncio.sleep(ROUNDS_BEFORE_REPLACEMENT * ROUND_SECONDS)
        await traffic.replace_members()
    if plan.fault:
        await _await_any(files.fault_over, files.finishing)
        recovered = await _await_recovery(files, plan, history)
        files.recovery_over.touch()
    # While a replica is down, a duplicate can block its channel. Apps repeat far fewer messages
    # than this client does, so repeating them during the fault would exaggerate its impact.
    if not plan.fault or (recovered and plan.fault != "kill"):
        traffic.may_repeat.set()
    await _await_any(files.finishing)
    # The cluster may have relapsed while the collectors took their profiles.
    await _await_recovery(files, plan, history)
    await traffic.finish(plan.deadline_seconds)


async def _await_recovery(
    files: ClientProcess, plan: events.ClientPlan, history: HistoryWriter
) -> bool:
    """Return True when the traffic is stable after the fault, or False when the limit is over."""
    steps = files.fault_events()
    injections = [step.started for step in steps if step.action == "inject" and step.effective]
    if not (injections and files.fault_over.exists()):
        return False
    since = files.fault_over.stat().st_mtime
    deadline = max(max(injections) + plan.recovery_limit_seconds, since) + CONFIRMATION_SECONDS
    while (now := history.now()) < deadline:
        if is_stable(history.events, plan, since, now):
            return True
        await asyncio.sleep(min(3 * ROUND_SECONDS, deadline - now))
    return False


async def _await_any(*files: Path) -> None:
    while not any(file.exists() for file in files):
        await asyncio.sleep(ROUND_SECONDS / 2)


async def _watch_playbook(files: ClientProcess, pid: int) -> None:
    """Raise InfraError when the run is aborted, or its playbook or work directory is gone."""
    while files.spec.exists() and not files.aborting.exists():
        try:
            os.kill(pid, 0)
        except OSError:
            break
        await asyncio.sleep(ROUND_SECONDS)
    raise InfraError("the run ended before the client had read the channels")


if __name__ == "__main__":
    collect_rarely()
    sys.exit(asyncio.run(record(ClientProcess(Path(sys.argv[1])))))

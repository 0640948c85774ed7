"""Steps for containers on this machine: limits, disks, data and network links."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from tools.lab import actions, delay_proxy
from tools.lab.actions import Actions, Target
from wkhost import wk_data_root
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.times import parse_time
from wktriage.core.topology import Node, Sim

FILLER = "wktriage-filler"
PROXY_PORT, PROXY_MARK = 17999, 87
PORT_RANGE = "/proc/sys/net/ipv4/ip_local_port_range"
NAT = ("-t", "nat")
HOOKS = ("PREROUTING", "OUTPUT")


def inspect(target: Target, template: str) -> str:
    """Return a field of docker inspect for the target's container, by a Go template."""
    if target.handle.kind != "container":
        raise UsageError(f"{target.name} is not a container: this fault needs the compose driver")
    return actions.run(["docker", "inspect", "--format", template, str(target.handle.id)]).strip()


def process_id(target: Target) -> str:
    """Return the pid of the main process of the target's container.

    Raises InfraError if there is none, as pid 0 would mean this machine's own namespace.
    """
    pid = inspect(target, "{{.State.Pid}}")
    if not pid.isdigit() or pid == "0":
        raise InfraError(f"{target.name} has no process, so no network namespace")
    return pid


def control_group(target: Target, controller: str, v1: str, v2: str) -> Path:
    """Return a file of the target's control group: ``v1`` or ``v2``, depending on the version.

    Raises InfraError if the target is in no control group of this machine.
    """
    pid = inspect(target, "{{.State.Pid}}")
    try:
        lines = Path(f"/proc/{pid}/cgroup").read_text().splitlines()
    except OSError as exc:
        raise InfraError(f"{target.name} runs in no control group of this machine") from exc
    groups = {line.split(":", 2)[1]: line.split(":", 2)[2] for line in lines}
    for names, path in groups.items():
        if controller in names.split(","):
            return Path(f"/sys/fs/cgroup/{controller}{path}") / v1
    return Path(f"/sys/fs/cgroup{groups.get('', '/')}") / v2


def missing_from_logs(target: Target, text: str) -> str | None:
    """Check that ``text`` is in the target's log, or in the simulator's last error."""
    argv = ["docker", "logs", "--tail", "2000", str(target.handle.id)]
    done = subprocess.run(argv, capture_output=True, timeout=30, check=False)
    output = (done.stdout + done.stderr).decode("utf-8", "replace")
    if isinstance(target, Sim):
        output += str(actions.sim_status(target.status_url).get("last_error"))
    return None if text in output.lower() else f"{target.name} never reported {text!r}"


class Containers(Actions):
    """Steps for containers."""

    def __init__(self, data_root: str | None = None) -> None:
        super().__init__(data_root)
        self._descriptors: dict[int, tuple[int, int]] = {}
        self._emptied: dict[str, float] = {}
        self._proxies: dict[str, subprocess.Popen[bytes]] = {}
        self._port_ranges: dict[str, str] = {}

    def run_at(self, target: Target, argv: Sequence[str]) -> str:
        """Run a command in the target's network namespace; return its output."""
        return actions.run(["nsenter", "-t", process_id(target), "-n", *argv])

    def run_on(self, host: str, argv: Sequence[str]) -> str:
        """Run a command on this machine, which has all containers; return its output."""
        return actions.run(argv)

    def addresses(self, targets: Sequence[Target]) -> dict[str, list[str]]:
        """Return the addresses from which each target sends."""
        template = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}"
        return {target.name: inspect(target, template).split() for target in targets}

    # -- CPU, memory, descriptors

    def update(self, target: Target, **limits: str | float) -> None:
        """Change the container's limits: ``cpus`` (0 is none), ``memory`` such as 8g, ..."""
        flags = [word for k, v in limits.items() for word in (f"--{k.replace('_', '-')}", str(v))]
        actions.run(["docker", "update", *flags, str(target.handle.id)])

    def limited(self, target: Target, cpus: float) -> str | None:
        """Check the target's CPU limit."""
        nano = int(inspect(target, "{{.HostConfig.NanoCpus}}"))
        return None if nano == round(cpus * 1e9) else f"{target.name} has {nano / 1e9} CPUs"

    def squeeze(self, target: Target, headroom_mb: float) -> None:
        """Limit the target's memory to slightly more than it uses now, so that it is OOM-killed."""
        lines = control_group(target, "memory", "memory.stat", "memory.stat").read_text()
        statistics = dict(line.split() for line in lines.splitlines())
        used = int(statistics.get("total_rss") or statistics["anon"])
        limit = str(used + int(headroom_mb * 1e6))
        self.update(target, memory=limit, memory_swap=limit)

    def oom_killed(self, target: Target) -> str | None:
        """Check Docker's events for an OOM kill, as the container's state is reset by a restart."""
        since, until = self.started.get(target.name, "10m"), str(int(time.time()))
        events = actions.run(
            [
                "docker",
                "events",
                "--since",
                since,
                "--until",
                until,
                "--filter",
                "event=oom",
                "--filter",
                f"container={target.handle.id}",
            ]
        )
        return None if events.strip() else f"{target.name} was not killed for its memory"

    def limit_descriptors(self, target: Target, count: int) -> None:
        """Limit the target's processes to ``count`` descriptors. Open ones are kept."""
        for pid in _processes(target):
            try:
                soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
                resource.prlimit(pid, resource.RLIMIT_NOFILE, (count, hard))
            except (OSError, ValueError) as exc:
                raise InfraError(f"the descriptors of {target.name}: {exc}") from exc
            self._descriptors.setdefault(pid, (soft, hard))

    def unlimit_descriptors(self, target: Target) -> None:
        """Restore the limit of descriptors."""
        for pid in _processes(target):
            before = self._descriptors.pop(pid, None)
            if before is not None:
                resource.prlimit(pid, resource.RLIMIT_NOFILE, before)

    def descriptors_exhausted(self, target: Target) -> str | None:
        """Check that all descriptors are in use, or that opening another one failed."""
        for pid in _processes(target):
            opened = len(list(Path(f"/proc/{pid}/fd").iterdir()))
            if opened >= resource.prlimit(pid, resource.RLIMIT_NOFILE)[0] - 1:
                return None
        return missing_from_logs(target, "too many open files")

    # -- disks and data

    def throttle_writes(self, target: Target, iops: int) -> None:
        """Limit the target to ``iops`` writes per second on its data disk; 0 is no limit."""
        device, file = self._device(), _write_limit(target)
        limit = f"wiops={iops or 'max'}" if file.name == "io.max" else str(iops)
        file.write_text(f"{device} {limit}\n")

    def writing_slowly(self, target: Target, iops: int) -> str | None:
        """Check that the target is limited to ``iops`` writes per second."""
        device = self._device()
        limited = any(
            line.split()[0] == device and str(iops) in line.replace("=", " ").split()[1:]
            for line in _write_limit(target).read_text().splitlines()
        )
        return None if limited else f"{target.name} is not limited to {iops} writes per second"

    def _device(self) -> str:
        """Return ``major:minor`` of the disk that holds the data root."""
        if self.data_root is None:
            raise InfraError("the topology has no data root")
        number = self.data_root.stat().st_dev
        device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}")
        if not device.exists():
            raise InfraError(f"{self.data_root} is not on a block device")
        if (device / "partition").exists():
            device = device.resolve().parent
        return (device / "dev").read_text().strip()

    def fill(self, leave_mb: float) -> None:
        """Fill the lab's own volume, except for ``leave_mb``."""
        root, _ = self.volume()
        with (root / FILLER).open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, max(_free(root) - int(leave_mb * 1e6), 1))

    def unfill(self) -> None:
        """Free the space again."""
        if self.data_root is not None:
            (self.data_root / FILLER).unlink(missing_ok=True)

    def full(self, leave_mb: float) -> str | None:
        """Check that the volume has at most ``leave_mb`` free."""
        left = _free(self.data_root or Path()) / 1e6
        return None if left <= leave_mb + 1 else f"{left:.0f} MB are free"

    def fail_volume(self) -> None:
        """Trigger an error in the file system of the lab's own volume, which makes it read-only."""
        _, top = self.volume()
        device = actions.run(["findmnt", "--noheadings", "--output", "SOURCE", str(top)]).strip()
        Path("/sys/fs/ext4", Path(device).name, "trigger_fs_error").write_text("lab")

    def read_only(self) -> str | None:
        """Check that nothing can be written to the volume."""
        _, top = self.volume()
        try:
            # After an error, the kernel refuses writes without a change of the mount's flags.
            tempfile.TemporaryFile(dir=top).close()
        except OSError as exc:
            return None if exc.errno == errno.EROFS else str(exc)
        return "the volume is writable"

    def lose_data(self, target: Node) -> None:
        """Empty a node's data directory, like a volume that was replaced with a new one."""
        directory, root = Path(target.data_dir or ""), self.data_root
        if root is None or not wk_data_root.has_marker(str(root)) or directory.parent != root:
            raise InfraError(f"{target.name} has no data in a data root of the harness")
        shutil.rmtree(directory)
        directory.mkdir()
        self._emptied[target.name] = time.time()

    def started_empty(self, target: Target) -> str | None:
        """Check that the target started without its data."""
        started = parse_time(self.state_of(target)[1])
        emptied = self._emptied.get(target.name)
        empty = emptied is not None and started is not None and started > emptied
        return None if empty else f"{target.name} did not start without its data"

    # -- networks and links

    def disconnect(self, target: Target) -> None:
        """Disconnect the target from its networks, so from peers and clients."""
        self.act(target, "disconnect")

    def reconnect(self, target: Target) -> None:
        """Reconnect the target to its networks."""
        self.act(target, "reconnect")

    def cap_link(self, target: Target, rate_kbit: int, port: int | None = None) -> None:
        """Limit the target's sending rate; with ``port``, only for packets to or from that port."""
        rate = f"rate {rate_kbit}kbit ceil {rate_kbit}kbit burst 16k cburst 16k"
        for device in self._devices(target):
            rest = "1" if port is None else "2"
            self._tc(target, f"qdisc add dev {device} root handle 1: htb default {rest}")
            self._tc(target, f"class add dev {device} parent 1: classid 1:1 htb {rate}")
            if port is None:
                continue
            uncapped = "htb rate 10gbit quantum 60000"
            self._tc(target, f"class add dev {device} parent 1: classid 1:2 {uncapped}")
            for end in ("dport", "sport"):
                match = f"u32 match ip {end} {port} 0xffff flowid 1:1"
                self._tc(target, f"filter add dev {device} parent 1: protocol ip {match}")

    def uncap_link(self, target: Target) -> None:
        """Remove the limit of the sending rate."""
        for device in self._devices(target):
            if "qdisc htb 1: root" in self._tc(target, f"qdisc show dev {device}"):
                self._tc(target, f"qdisc del dev {device} root")

    def capped(self, target: Target) -> str | None:
        """Check that the limit delayed packets."""
        for device in self._devices(target):
            classes = self._tc(target, f"-s class show dev {device}")
            over = re.search(r"overlimits (\d+)", classes.partition(" htb 1:1 ")[2])
            if over is not None and int(over[1]) > 0:
                return None
        return f"{target.name} never reached the limit of its link"

    def _devices(self, target: Target) -> list[str]:
        """Return the target's network devices, except for loopback."""
        rows = self.run_at(target, ["cat", "/proc/self/net/dev"]).splitlines()[2:]
        return [name for row in rows if (name := row.partition(":")[0].strip()) != "lo"]

    def _tc(self, target: Target, words: str) -> str:
        return self.run_at(target, ["tc", *words.split()])

    def delay_link(self, target: Target, port: int, delay_ms: float) -> None:
        """Redirect the target's connections to or from a port to a proxy that delays both ways.

        Existing connections are closed, so that they are opened again through the proxy.
        """
        argv = [
            *("nsenter", "-t", process_id(target), "-n", sys.executable, delay_proxy.__file__),
            *map(str, (PROXY_PORT, delay_ms, PROXY_MARK, actions.MAX_SECONDS)),
        ]
        proxy = subprocess.Popen(argv, stdout=subprocess.PIPE, start_new_session=True)
        self._proxies[target.name] = proxy
        if proxy.stdout is None or proxy.stdout.readline().strip() != b"ready":
            raise InfraError(f"the proxy that delays {target.name} did not start")
        led = f"-p tcp --dport {port} -m mark ! --mark {PROXY_MARK} -j REDIRECT --to-ports"
        self.iptables(target, *NAT, "-N", actions.CHAIN)
        self.iptables(target, *NAT, "-A", actions.CHAIN, *led.split(), str(PROXY_PORT))
        for hook in HOOKS:
            self.iptables(target, *NAT, "-I", hook, "1", "-j", actions.CHAIN)
        self.sever(target, port)

    def undelay_link(self, target: Target) -> None:
        """Remove the delay."""
        self.remove_chain(target, HOOKS, *NAT)
        proxy = self._proxies.pop(target.name, None)
        if proxy is not None:
            proxy.kill()
            proxy.communicate()

    def delayed(self, target: Target) -> str | None:
        """Check that connections go through the delay."""
        proxy = self._proxies.get(target.name)
        if proxy is None or proxy.poll() is not None:
            return f"the proxy that delays {target.name} has ended"
        used = self.met(target, *NAT)
        return None if used else f"no connection of {target.name} goes through the delay"

    def port_range(self, target: Target, ports: int) -> None:
        """Limit the target's ephemeral port range to this many ports."""
        if target.name not in self._port_ranges:
            self._port_ranges[target.name] = self.run_at(target, ["cat", PORT_RANGE]).strip()
        self._write_range(target, f"40000 {40000 + ports - 1}")

    def port_range_off(self, target: Target) -> None:
        """Restore the port range."""
        before = self._port_ranges.pop(target.name, None)
        if before is not None:
            self._write_range(target, before)

    def _write_range(self, target: Target, text: str) -> None:
        self.run_at(target, ["sh", "-c", f'echo "$0" > {PORT_RANGE}', text])

    def ports_narrowed(self, target: Target) -> str | None:
        """Check that a connection failed for lack of a port, which the simulator reports."""
        return missing_from_logs(target, "cannot assign requested address")


def _processes(target: Target) -> list[int]:
    group = control_group(target, "memory", "cgroup.procs", "cgroup.procs")
    return [int(line) for line in group.read_text().split()]


def _write_limit(target: Target) -> Path:
    return control_group(target, "blkio", "blkio.throttle.write_iops_device", "io.max")


def _free(path: Path) -> int:
    """Return the bytes that are free on the volume of a path."""
    free = os.statvfs(path)
    return free.f_bavail * free.f_frsize


@contextlib.contextmanager
def volume(directory: Path, megabytes: int) -> Iterator[Path]:
    """Create and mount a file system in ``directory`` while the block runs; yield the mount point.

    Raises InfraError if this machine has no loop devices or no mkfs.ext4.
    """
    image, top = directory / "volume.img", directory / "volume"
    top.mkdir(parents=True, exist_ok=True)
    if os.path.ismount(top):  # left by a killed lab run
        actions.run(["umount", str(top)])
    with image.open("wb") as file:
        file.truncate(megabytes * 1_000_000)
    try:
        actions.run(["mkfs.ext4", "-q", "-F", "-m", "0", str(image)])
        actions.run(["mount", "-o", "loop,errors=remount-ro", str(image), str(top)])
        try:
            (top / "lost+found").rmdir()
            yield top
        finally:
            # On a busy host, a stopped container may keep it busy for a while.
            actions.run(["umount", "--lazy", str(top)])
    finally:
        image.unlink()

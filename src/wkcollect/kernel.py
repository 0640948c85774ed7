"""Reads Linux kernel counters for the host, its processes and their cgroups from /proc and /sys.

A counter that is unavailable or requires more permissions is omitted or reported as None.
"""

from __future__ import annotations

import contextlib
import os
import platform
import re
import threading
from collections.abc import Iterable, Sequence
from typing import Any, Dict

from wkcollect.limits import SMALL_BODY

ctypes: Any
try:
    import ctypes
except ImportError:  # a Python without libffi
    ctypes = None

Counters = Dict[str, int]
SECTOR_BYTES = 512
CLONE_NEWNET = 0x40000000
PORT_RANGE = "/proc/sys/net/ipv4/ip_local_port_range"
#: Samples between two reads of the port range, which needs a thread.
PORT_RANGE_EVERY = 6

_TCP = {
    "ActiveOpens": "tcp_connects",
    "EstabResets": "tcp_established_resets",
    "OutSegs": "tcp_segments_sent",
    "RetransSegs": "tcp_segments_retransmitted",
}
_SOCKETS = {"inuse": "tcp_sockets", "tw": "tcp_time_wait"}
#: Columns of /proc/net/dev after the interface: eight for receiving, then eight for sending.
_LINK = {0: "link_rx_bytes", 8: "link_tx_bytes"}
_IO = dict.fromkeys(("Write", "wbytes"), "io_write_bytes")
# The names of all per-process counters. Only counters that a signal uses are collected.
NAMES = (
    *(name for table in (_TCP, _SOCKETS, _LINK, _IO) for name in table.values()),
    *("descriptor_limit", "open_descriptors", "cpu_wait_us"),
    *("network_namespace", "port_range_low", "port_range_high"),
)
#: Columns of /proc/diskstats after the name (Documentation/admin-guide/iostats.rst).
_DISK = {
    0: "reads",
    2: "read_bytes",
    3: "read_ms",
    4: "writes",
    6: "write_bytes",
    7: "write_ms",
    8: "in_flight",
    9: "busy_ms",
    10: "queued_ms",
    15: "flushes",
    16: "flush_ms",
}


def read_text(path: str) -> str:
    """Return the first 256 KiB of a file as text, or an empty string if it cannot be read."""
    with contextlib.suppress(OSError), open(path, "rb") as handle:
        return handle.read(SMALL_BODY).decode("utf-8", "replace")
    return ""


def _pairs(text: str) -> Counters:
    """Parse lines with a name and a number."""
    return {key: int(value) for key, value in re.findall(r"^(\w+) (\d+)$", text, re.M)}


def _count(counters: Counters, names: dict[Any, str], figures: Iterable[tuple[Any, Any]]) -> None:
    """Add figures to ``counters``, renamed by ``names``; several devices are summed up."""
    for key, value in figures:
        if key in names:
            counters[names[key]] = counters.get(names[key], 0) + int(value)


class Proc:
    """Reads host and process information from /proc and /sys/fs/cgroup.

    The attributes ``root`` and ``cgroups`` hold these two paths. An attribute is None if the system
    lacks that directory, as macOS does.
    """

    def __init__(self) -> None:
        self.root = "/proc" if os.path.isdir("/proc/self") else None
        self.cgroups = "/sys/fs/cgroup" if os.path.isdir("/sys/fs/cgroup") else None
        self.ticks, self.page = os.sysconf("SC_CLK_TCK"), os.sysconf("SC_PAGE_SIZE")

    def read(self, name: str) -> str:
        """Return the text of ``/proc/<name>``, or an empty string if it cannot be read."""
        return "" if self.root is None else read_text(f"{self.root}/{name}")

    def pids(self) -> list[str]:
        """Return the pids of all visible processes."""
        return [] if self.root is None else [n for n in os.listdir(self.root) if n.isdigit()]

    def stat(self, pid: int | str) -> tuple[str, list[str]] | None:
        """Split ``/proc/<pid>/stat`` into the command name and the fields that follow it.

        Returns None if the process no longer exists.
        """
        text = self.read(f"{pid}/stat")
        end = text.rfind(")")
        fields = text[end + 2 :].split()
        return (text[text.find("(") + 1 : end], fields) if len(fields) > 21 else None

    def memory(self) -> tuple[int | None, int | None]:
        """Return the host's (available, total) memory in bytes. An unknown value is None."""
        found = dict(re.findall(r"^(\w+): +(\d+) kB", self.read("meminfo"), re.M))
        sizes = {key: int(kilobytes) * 1024 for key, kilobytes in found.items()}
        return sizes.get("MemAvailable"), sizes.get("MemTotal")

    def facts(self) -> dict[str, Any]:
        """Return facts about the host: kernel, CPU model, boot id, Python version."""
        model = re.search(r"^model name\s*:\s*(.+)$", self.read("cpuinfo"), re.M)
        return {
            "kernel": f"{platform.system()} {platform.release()}",
            "machine": platform.machine(),
            "cpu_model": model[1].strip() if model else None,
            "ncpu": os.cpu_count(),
            "boot_id": self.read("sys/kernel/random/boot_id").strip() or None,
            "mem_total_bytes": self.memory()[1],
            "python": platform.python_version(),
        }

    def groups(self, pid: int) -> dict[str, str]:
        """Map each cgroup controller, such as "cpu", to the process's cgroup directory.

        cgroup v2 uses a single directory, which is returned under the empty string as its key.
        """
        directories = {}
        for line in self.read(f"{pid}/cgroup").splitlines() if self.cgroups else ():
            controllers, _, path = line.partition(":")[2].partition(":")
            directory = "/".join(filter(None, (self.cgroups, controllers, path.strip("/"))))
            if os.path.isdir(directory):
                directories.update(dict.fromkeys(controllers.split(","), directory))
        return directories


def cpu_quota(groups: dict[str, str]) -> dict[str, Any]:
    """Read the CPU limit and the throttling counters of a process from its cgroup.

    ``groups`` is the result of :meth:`Proc.groups`. The returned keys are column names of
    resources.jsonl. The dict is empty if the cgroup has no throttling counters.
    """
    group = groups.get("cpu", groups.get(""))
    stat = _pairs(read_text(f"{group}/cpu.stat")) if group else {}
    if "nr_periods" not in stat:
        return {}
    if "cpu" in groups:
        quota = [read_text(f"{group}/cpu.cfs_{name}_us").strip() for name in ("quota", "period")]
    else:
        quota = read_text(f"{group}/cpu.max").split()
    limited = quota[0] not in ("max", "-1") if len(quota) == 2 and all(quota) else None
    throttled = stat["throttled_time"] / 1e9 if "cpu" in groups else stat["throttled_usec"] / 1e6
    return {
        "periods": stat["nr_periods"],
        "throttled_periods": stat["nr_throttled"],
        "throttled_seconds": throttled,
        "cpu_limit_cores": int(quota[0]) / int(quota[1]) if limited else None,
        "cpu_limited": limited,
    }


class KernelCounters:
    """Samples the kernel's network, I/O, file descriptor and CPU wait counters for one process.

    The same instance can be used after the process restarts with a new PID. The ``cgroup``
    attribute holds the content of ``/proc/<pid>/cgroup`` from the latest sample.
    """

    def __init__(self, proc: Proc) -> None:
        self.cgroup = ""
        self._proc = proc
        self._pid: int | None = None
        self._groups: dict[str, str] = {}
        self._ports: Sequence[int] = ()
        self._samples = 0
        self._waits: Counters = {}
        self._waited = 0

    def sample(self, pid: int, identity: str = "") -> Counters | None:
        """Return the kernel's counters for a process, or None if they are unavailable.

        For a container, pass the container ID as ``identity``. The result is then None unless the
        process belongs to that container. This check is needed because Docker can run on another
        machine, in which case the same PID refers to an unrelated local process.
        """
        self.cgroup = self._proc.read(f"{pid}/cgroup")
        if not self.cgroup or identity not in self.cgroup:
            return None
        if pid != self._pid:
            self._pid, self._samples = pid, 0
            self._waits, self._waited = {}, 0
            self._groups = self._proc.groups(pid)
        if self._samples % PORT_RANGE_EVERY == 0:
            self._ports = port_range(pid)
        self._samples += 1
        counters: Counters = {}
        for part in (self._process, self._network, self._io):
            # An unexpected file format loses only the counters of that file.
            with contextlib.suppress(OSError, ValueError, LookupError):
                part(pid, counters)
        with contextlib.suppress(OSError, ValueError):
            self._cpu_wait(pid, identity, counters)
        if self._ports:
            counters["port_range_low"], counters["port_range_high"] = self._ports
        return counters or None

    def _process(self, pid: int, counters: Counters) -> None:
        limit = re.search(r"^Max open files +(\d+)", self._proc.read(f"{pid}/limits"), re.M)
        if limit:
            counters["descriptor_limit"] = int(limit[1])
        # Since Linux 6.2, the size of the directory is the number of descriptors.
        directory = f"{self._proc.root}/{pid}/fd"
        counters["open_descriptors"] = os.stat(directory).st_size or len(os.listdir(directory))

    def _cpu_wait(self, pid: int, identity: str, counters: Counters) -> None:
        """Add up how long each thread was ready to run, but had no CPU."""
        group = next((g for g in self._groups.values() if identity and identity in g), None)
        pids = read_text(f"{group}/cgroup.procs").split() if group else [str(pid)]
        waits: Counters = {}
        ran = 0
        for process in pids:
            for thread in os.listdir(f"{self._proc.root}/{process}/task"):
                # Nanoseconds on a CPU, nanoseconds waiting for one, number of time slices.
                figures = self._proc.read(f"{process}/task/{thread}/schedstat").split()
                if len(figures) == 3:
                    ran += int(figures[0])
                    waits[thread] = int(figures[1])
        # A thread's figures disappear when it ends, so add up the increases.
        self._waited += sum(max(0, n - self._waits.get(t, 0)) for t, n in waits.items())
        self._waits = waits
        if ran:  # All zeros: this kernel does not count them.
            counters["cpu_wait_us"] = self._waited // 1000

    def _network(self, pid: int, counters: Counters) -> None:
        # A line of names, then one of values.
        text = self._proc.read(f"{pid}/net/snmp")
        lines = [line.split() for line in text.splitlines() if line.startswith("Tcp:")]
        _count(counters, _TCP, zip(*lines) if len(lines) == 2 else ())
        sockets = re.search(r"^TCP: (.+)", self._proc.read(f"{pid}/net/sockstat"), re.M)
        _count(counters, _SOCKETS, re.findall(r"(\w+) (\d+)", sockets[1] if sockets else ""))
        for line in self._proc.read(f"{pid}/net/dev").splitlines()[2:]:
            name, _, rest = line.partition(":")
            if name.strip() != "lo":
                _count(counters, _LINK, enumerate(rest.split()))
        counters["network_namespace"] = os.stat(f"{self._proc.root}/{pid}/ns/net").st_ino

    def _io(self, _pid: int, counters: Counters) -> None:
        if "blkio" in self._groups:
            text = read_text(f"{self._groups['blkio']}/blkio.throttle.io_service_bytes")
            _count(counters, _IO, re.findall(r"^\d+:\d+ (\w+) (\d+)$", text, re.M))
        else:
            text = read_text(f"{self._groups['']}/io.stat")
            _count(counters, _IO, re.findall(r"\b(\w+)=(\d+)", text))


def port_range(pid: int) -> Sequence[int]:
    """Return the lowest and highest ephemeral port that a process can use, or () if unknown.

    The range is a setting of the process's network namespace. If the process is in a different
    namespace, a helper thread enters that namespace to read the range, which requires root.
    """
    answers: list[str] = []

    def visit() -> None:
        path = f"/proc/{pid}/ns/net"
        with contextlib.suppress(OSError, AttributeError), open(path, "rb", 0) as space:
            if ctypes and ctypes.CDLL(None).setns(space.fileno(), CLONE_NEWNET) == 0:
                answers.append(read_text(PORT_RANGE))

    try:
        if os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{pid}/ns/net"):
            answers.append(read_text(PORT_RANGE))
        else:
            visitor = threading.Thread(target=visit, daemon=True)
            visitor.start()
            visitor.join(2.0)
    except OSError:
        return ()
    return [int(port) for port in answers[0].split()] if answers else ()


def device_of(path: str) -> str | None:
    """Return the name of the disk that stores ``path``, or None if it is unknown.

    The result is the whole disk ("sda") rather than the partition ("sda1"), because the kernel
    counts flushes only for whole disks. The disk is unknown for overlay, btrfs and network
    filesystems.
    """
    try:
        number = os.stat(path).st_dev
    except OSError:
        return None
    device = os.path.realpath(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}")
    if os.path.exists(f"{device}/partition"):
        device = os.path.dirname(device)
    return os.path.basename(device) if os.path.isdir(device) else None


def disk_counters(proc: Proc, disks: dict[str, list[str]]) -> list[dict[str, Any]] | None:
    """Return one dict of cumulative I/O counters from /proc/diskstats for each given disk.

    ``disks`` maps each disk name to the monitored directories on that disk, for example ``{"sda":
    ["/data"]}``. Returns None if none of the disks is found.
    """
    rows = []
    for words in map(str.split, proc.read("diskstats").splitlines()) if disks else ():
        if len(words) < 14 or words[2] not in disks:
            continue
        row: dict[str, Any] = {"name": words[2], "paths": disks[words[2]]}
        for place, key in _DISK.items():
            # Kernels before 5.5 count no flushes.
            value = int(words[3 + place]) if 3 + place < len(words) else None
            row[key] = value * SECTOR_BYTES if value and key.endswith("_bytes") else value
        rows.append(row)
    return rows or None

"""Benchmark hosts on one machine: sshd in network, mount, process and host name spaces of its own.

``python tests/support/sshhosts.py up DIR COUNT [LOADS]`` makes them and writes ``DIR/hosts.yml``,
an inventory of COUNT node hosts and one or LOADS for the load; ``down DIR`` removes them, ``stop
DIR NAME`` pulls the plug of one. Needs root, iproute2, sshd. ``DIR/here`` is a directory of each
host's own.

The hosts' links meet in a bridge that lies in a network namespace too. In the machine's own
namespace Docker drops what is forwarded, which bridged frames are (bridge-nf-call-iptables).
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

NETWORK = "10.213.{}.{}"
SSHD = "/usr/sbin/sshd"
START_SECONDS = 20.0
CHECKOUT = Path(__file__).resolve().parents[2]

SSHD_CONFIG = """\
ListenAddress {address}
HostKey /mnt/host_key
AuthorizedKeysFile /mnt/authorized_keys
PidFile none
UsePAM no
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitRootLogin prohibit-password
MaxStartups 200
# The default takes a tenth of a second of CPU time for each connection.
KexAlgorithms curve25519-sha256
Subsystem sftp internal-sftp
"""

BENCH_USER, BENCH_ID = "bench", 21500

#: What a host has of its own: its name, /srv (``DIR/here`` too), /home, /tmp, /proc, and its folder
#: outside as /mnt. Where the folder lies may be hidden from it. Beside root it has user bench.
HOST_INIT = """\
set -e
mount --bind {folder} /mnt
# The mounts below hide a checkout in some places. So it is hidden wherever it lies.
mount -t tmpfs tmpfs {checkout}
mount --bind /mnt/home /home
{{ cat /etc/passwd; echo '{user}:*:{uid}:{uid}::/home/{user}:/bin/sh'; }} > /mnt/passwd
mount --bind /mnt/passwd /etc/passwd
mount --bind /mnt/srv /srv
mount --bind /mnt/tmp /tmp
mkdir -p {here}
mount --bind /mnt/srv {here}
hostname {name}
# What the login scripts of this machine's user do (pyenv: a lock, half a second) is not the host's.
[ ! -e ~/.bashrc ] || mount --bind /dev/null ~/.bashrc
# /sys is that of the new network namespace, without control groups: they are mounted again.
groups=/sys/fs/cgroup
if grep -q : /proc/self/cgroup && [ "$(wc -l < /proc/self/cgroup)" -eq 1 ]; then
  mount -t cgroup2 cgroup2 $groups || true
elif mount -t tmpfs tmpfs $groups; then
  for names in $(cut -d: -f2 /proc/self/cgroup | grep -v =); do
    mkdir $groups/$names && mount -t cgroup -o $names cgroup $groups/$names || true
  done
fi
ip link set lo up
mkdir -p /run/sshd
{sshd} -f /mnt/sshd_config -E /mnt/sshd.log
echo ready > /mnt/ready
exec sleep infinity
"""


@dataclass(frozen=True)
class Host:
    """One host: its inventory name, address, and folder outside."""

    name: str
    address: str
    folder: Path

    @property
    def pid(self) -> int:
        """The process, seen from outside, whose end ends everything on the host."""
        return int((self.folder / "pid").read_text())

    def stop(self) -> None:
        """Pull the plug: every process on the host is killed, the link goes with them."""
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)


@dataclass(frozen=True)
class Hosts:
    """Hosts below one directory."""

    base: Path
    subnet: int

    @property
    def switch(self) -> str:
        """Network namespace of the bridge; the hosts' have names that begin so too."""
        return f"wkt{self.subnet}"

    def host(self, name: str, number: int) -> Host:
        """Return the host of a number; 254 is the controller's."""
        return Host(name, NETWORK.format(self.subnet, number), self.base / name)

    def members(self, nodes: int, loads: int) -> list[Host]:
        """Return the node hosts, and then those of the load."""
        names = [*(f"bench-node{n}" for n in range(1, nodes + 1)), "bench-sim"]
        names += [f"bench-sim{n}" for n in range(2, loads + 1)]
        return [self.host(name, number) for number, name in enumerate(names, 1)]


def run(*argv: str) -> None:
    """Run a command; an error has what it said."""
    done = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if done.returncode:
        raise RuntimeError(f"{' '.join(argv)}: {done.stderr.strip() or done.returncode}")


@functools.cache
def missing() -> str | None:
    """Say why there can be no such hosts here, None when there can."""
    if os.geteuid():
        return "no hosts in namespaces here: that needs root"
    tools = ("ip", "unshare", "ssh", "ssh-keygen", SSHD)
    absent = [tool for tool in tools if shutil.which(tool) is None]
    if absent:
        return f"no hosts in namespaces here: no {', '.join(absent)}"
    done = subprocess.run(["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "true"])
    return "no hosts in namespaces here: not allowed" if done.returncode else None


def up(base: Path, nodes: int, loads: int = 1) -> list[Host]:
    """Make the hosts, wait until each answers, write the inventory; return them."""
    base = base.resolve()
    base.mkdir(parents=True, exist_ok=True)
    base.chmod(0o755)
    hosts = Hosts(base, _claim_subnet())
    (base / "subnet").write_text(str(hosts.subnet))
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "bench", "-f", str(base / "key"))
    _make_switch(hosts)
    members = hosts.members(nodes, loads)
    for host in members:
        _make_host(hosts, host)
    keys = [f"{h.address} {(h.folder / 'host_key.pub').read_text()}" for h in members]
    (base / "known_hosts").write_text("".join(keys))
    end = time.monotonic() + START_SECONDS
    for host in members:
        while not (host.folder / "ready").exists():
            if time.monotonic() > end:
                raise RuntimeError(f"{host.name} did not start: see {host.folder}/init.log")
            time.sleep(0.05)
    _write_inventory(base, members, nodes)
    return members


def down(base: Path) -> None:
    """Remove all of them and whatever runs there. Keys, logs and what they wrote stay."""
    base = base.resolve()
    subnet = int((base / "subnet").read_text())
    hosts = Hosts(base, subnet)
    for pid_file in base.glob("*/pid"):
        Host(pid_file.parent.name, "", pid_file.parent).stop()
    subprocess.run(["ip", "link", "delete", f"{hosts.switch}c"], capture_output=True)
    listed = subprocess.run(["ip", "netns", "list"], capture_output=True, text=True).stdout
    # That of the bridge goes last: with it, the subnet is free for others.
    for name in sorted((line.split()[0] for line in listed.splitlines() if line), reverse=True):
        if name == hosts.switch or name.startswith(f"{hosts.switch}-"):
            subprocess.run(["ip", "netns", "delete", name], capture_output=True)


@contextmanager
def running(base: Path, nodes: int) -> Iterator[list[Host]]:
    """Have hosts while the block runs."""
    try:
        yield up(base, nodes)
    finally:
        if (base / "subnet").exists():
            down(base)


def _claim_subnet() -> int:
    """Create the namespace of a bridge. Of two tests that try the same at once, one succeeds."""
    for number in range(1, 255):
        with contextlib.suppress(RuntimeError):
            run("ip", "netns", "add", f"wkt{number}")
            return number
    raise RuntimeError("no network namespace can be created: see `ip netns list`")


def _make_switch(hosts: Hosts) -> None:
    switch, link = hosts.switch, f"{hosts.switch}c"
    inside = ("ip", "-n", switch)
    run(*inside, "link", "add", "bridge", "type", "bridge")
    run(*inside, "link", "set", "bridge", "up")
    # The controller's link: what it sends is neither forwarded nor bridged on its own side.
    run("ip", "link", "add", link, "type", "veth", "peer", "name", "controller", "netns", switch)
    run(*inside, "link", "set", "controller", "master", "bridge", "up")
    run("ip", "address", "add", f"{NETWORK.format(hosts.subnet, 254)}/24", "dev", link)
    run("ip", "link", "set", link, "up")


def _make_host(hosts: Hosts, host: Host) -> None:
    number = host.address.rpartition(".")[2]
    space = f"{hosts.switch}-{number}"
    for folder in ("srv", "tmp", f"home/{BENCH_USER}"):
        (host.folder / folder).mkdir(parents=True)
    os.chown(host.folder / "home" / BENCH_USER, BENCH_ID, BENCH_ID)
    (host.folder / "tmp").chmod(0o1777)
    key = host.folder / "host_key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", host.name, "-f", str(key))
    shutil.copy(hosts.base / "key.pub", host.folder / "authorized_keys")
    (host.folder / "sshd_config").write_text(SSHD_CONFIG.format(address=host.address))
    here = hosts.base / "here"
    here.mkdir(exist_ok=True)
    paths = {"folder": host.folder, "here": here, "checkout": CHECKOUT}
    quoted = {name: shlex.quote(str(path)) for name, path in paths.items()}
    script = HOST_INIT.format(name=host.name, sshd=SSHD, user=BENCH_USER, uid=BENCH_ID, **quoted)
    (host.folder / "init.sh").write_text(script)
    run("ip", "netns", "add", space)
    switch = ("ip", "-n", hosts.switch)
    port = f"port{number}"
    run(*switch, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", space)
    run(*switch, "link", "set", port, "master", "bridge", "up")
    run("ip", "-n", space, "address", "add", f"{host.address}/24", "dev", "eth0")
    run("ip", "-n", space, "link", "set", "eth0", "up")
    enter = ["ip", "netns", "exec", space, "unshare", "--mount", "--uts", "--ipc", "--pid"]
    enter += ["--fork", "--kill-child", "--mount-proc", "/bin/sh", str(host.folder / "init.sh")]
    with (host.folder / "init.log").open("wb") as log:
        process = subprocess.Popen(
            enter, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
        )
    (host.folder / "pid").write_text(str(process.pid))
    # It outlives this program; nobody waits for it.
    process.returncode = 0


def _write_inventory(base: Path, members: list[Host], nodes: int) -> None:
    def entry(host: Host) -> dict[str, str]:
        return {"ansible_host": host.address}

    document = {
        "wk_stack": {
            "children": {
                "wk_nodes": {"hosts": {h.name: entry(h) for h in members[:nodes]}},
                "wk_sim": {"hosts": {h.name: entry(h) for h in members[nodes:]}},
            },
            "vars": {
                "stack_driver": "processes",
                "wk_benchmark_host": True,
                "ansible_user": "root",
                "ansible_python_interpreter": "/usr/bin/python3",
                # Not the open connections to earlier hosts with the same addresses.
                "ansible_control_path": f"%(directory)s/{os.urandom(4).hex()}-%%h-%%r",
                "ansible_ssh_private_key_file": str(base / "key"),
                "ansible_ssh_common_args": (
                    f"-o UserKnownHostsFile={base}/known_hosts -o StrictHostKeyChecking=yes"
                ),
            },
        }
    }
    # JSON is YAML.
    (base / "hosts.yml").write_text(json.dumps(document, indent=2) + "\n")


def main(argv: list[str]) -> int:
    """Run the command line."""
    if argv[:1] == ["up"] and len(argv) in (3, 4):
        if why := missing():
            sys.exit(why)
        try:
            up(Path(argv[1]), *map(int, argv[2:]))
        except BaseException:
            down(Path(argv[1]))
            raise
    elif argv[:1] == ["down"] and len(argv) == 2:
        down(Path(argv[1]))
    elif argv[:1] == ["stop"] and len(argv) == 3:
        Host(argv[2], "", Path(argv[1]) / argv[2]).stop()
    else:
        sys.stderr.write("usage: sshhosts.py up DIR COUNT [LOADS] | down DIR | stop DIR NAME\n")
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Measures what Ansible and our plugins cost in a playbook.

    python -m tools.speed.overhead -i inventory/replay triage.yml -e incident=baseline -e duration=8
    python -m tools.speed.overhead -i inventory/processes tools/speed/pair.yml \
        -e wukongim_binary=FILE -e wkbench_binary=FILE

The arguments are passed to ansible-playbook. The CPU time covers that process, its tasks and their
modules on this machine. It excludes the nodes, the simulator and the collector, which run detached.
Background load affects the CPU time less than the elapsed time, and does not affect the counts.
"""

from __future__ import annotations

import os
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path

COUNTED = {
    "tasks": ("TASK [",),
    "module calls": ("Using module file ",),
    "round trips to hosts": ("> EXEC ", "> SSH: EXEC "),
}
"""What is counted, and how Ansible logs it at -vvv."""


def main(arguments: list[str]) -> int:
    """Run the playbook and print its figures; return Ansible's exit code."""
    with tempfile.NamedTemporaryFile("r", suffix=".log") as log:
        env = {
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "ANSIBLE_LOG_PATH": log.name,
            "ANSIBLE_LOG_VERBOSITY": "3",
        }
        program = Path(sys.executable).with_name("ansible-playbook")
        start = time.monotonic()
        code = subprocess.call([program, *arguments], env=os.environ | env, stdout=sys.stderr)
        elapsed, logged = time.monotonic() - start, log.read()
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{elapsed:7.1f} s elapsed")
    print(f"{used.ru_utime + used.ru_stime:7.1f} s of CPU")
    for name, marks in COUNTED.items():
        print(f"{sum(map(logged.count, marks)):7} {name}")
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""``wktriage watch``: observe a running cluster for days."""

from __future__ import annotations

import shutil
import signal
import sys
import threading
from datetime import UTC, datetime

import click

from wktriage.cli.output import say
from wktriage.cli.playbooks import ATTACH, code_of, playbook_command, run_options, run_to_end
from wktriage.core.private_files import umask
from wktriage.core.terminal import visible
from wktriage.plugin_support import console
from wktriage.request.request import LIMITS, from_dict


@click.option(
    "--ring-mb",
    type=click.IntRange(min=10),
    default=500,
    show_default=True,
    help="Disk space for buffering the most recent evidence, in MiB.",
)
@click.option(
    "--bundles-per-hour",
    type=click.IntRange(min=1),
    default=4,
    show_default=True,
    help="Maximum number of bundles per hour.",
)
@playbook_command(
    ATTACH, *run_options(["duration", "runs_dir", "profile", "profile_seconds", *LIMITS])
)
def watch(ring_mb: int, bundles_per_hour: int, **options: list[str]) -> int:
    """Watch a running cluster, and keep evidence of failures.

    Select the cluster with --attach or -i. The command does not change the cluster. When it detects
    a failure, it saves the evidence from the last few minutes as a bundle. Press Ctrl-C to stop.
    """
    ended = run_to_end("playbooks/check_attached.yml", options, scenario="attached")
    if ended.rc != 0 or ended.request is None:
        return code_of(ended)
    from wktriage.run.watch import Watch

    stopped, plain = threading.Event(), console.is_plain(sys.stdout.isatty())
    nohup = signal.getsignal(signal.SIGHUP) is signal.SIG_IGN
    for number in (signal.SIGINT, signal.SIGTERM, *([] if nohup else [signal.SIGHUP])):
        signal.signal(number, lambda *_: stopped.set())
    with umask(0o077), Watch(from_dict(ended.request), ring_mb << 20, bundles_per_hour) as cluster:
        while not stopped.wait(1.0):
            for text in cluster.news():
                say(f"{datetime.now(UTC):%H:%M:%S}  {text}")
            if not plain:
                width = shutil.get_terminal_size((100, 24)).columns
                sys.stdout.write(console.live(visible(cluster.line()), width))
                sys.stdout.flush()
    return 0

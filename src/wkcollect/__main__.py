"""Collect a run's evidence on this host.

collector.pyz start SPEC.json             start in the background
collector.pyz stop OUTDIR REASON          finish early and keep the evidence so far
collector.pyz pack OUTDIR TARFILE REASON  stop if necessary, and pack the evidence as tar.gz
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable

from wkcollect.command import CommandError, pack, start, stop

COMMANDS: dict[str, Callable[..., str]] = {"start": start, "stop": stop, "pack": pack}


def main() -> None:
    """Run one command and print its result as JSON, or exit with a one-line error."""
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("command", choices=COMMANDS)
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    # The evidence may contain secrets until it becomes a bundle.
    os.umask(0o077)
    try:
        sys.stdout.write(COMMANDS[options.command](*options.arguments) + "\n")
    except (CommandError, OSError) as error:
        sys.exit(f"collector: {error}")

"""Collect a run's evidence on this host.

collector.pyz start SPEC.json              start in the background
collector.pyz stop OUTDIR [--reason TEXT]  finish early and keep the evidence so far
collector.pyz pack OUTDIR TARFILE          pack the evidence as tar.gz, after the end or with --stop
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Sequence

from wkcollect import command


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command; return 0, or 1 (did not start), 2 (invalid usage) or 3 (still running)."""
    parser = argparse.ArgumentParser(
        prog="collector.pyz",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("start").add_argument("spec_file", help="JSON: what to collect")
    stop = commands.add_parser("stop")
    stop.add_argument("out")
    stop.add_argument("--reason", default="asked to stop")
    pack = commands.add_parser("pack")
    pack.add_argument("out")
    pack.add_argument("tar_file")
    pack.add_argument("--stop", dest="reason", help="stop a running collector, with this reason")
    options = vars(parser.parse_args(argv))
    # The evidence may contain secrets until it becomes a bundle.
    os.umask(0o077)
    try:
        answer = getattr(command, options.pop("command"))(**options)
    except (command.CommandError, OSError) as error:
        # OSError: for example, a full disk.
        sys.stderr.write(f"collector: {error}\n")
        return getattr(error, "code", command.WRONG)
    sys.stdout.write(answer + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""Replay a recorded incident: ``python wkreplay.pyz COMMAND``."""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from wkreplay import process
from wkreplay.archive import unpack_bundle
from wkreplay.errors import ReplayError
from wkreplay.serving import serve


def main(argv: list[str] | None = None) -> int:
    """Run one command; return 0, or 2 after an error, which is one line on stderr.

    ``argv`` are its arguments, by default those of this process.
    """
    # The recording may contain secrets.
    os.umask(0o077)
    options = _parser().parse_args(argv)
    try:
        answer = options.run(options)
    except (ReplayError, OSError) as error:
        # OSError: for example, a full disk.
        sys.stderr.write(f"replay: {error}\n")
        return 2
    if isinstance(answer, str):
        sys.stdout.write(answer + "\n")
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="wkreplay", description=__doc__)
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def command(name: str, text: str, run: Callable[[Any], object]) -> Callable[..., object]:
        added = commands.add_parser(name, help=text)
        added.set_defaults(run=run)
        return added.add_argument

    add = command("serve", "serve the recorded responses of nodes and the simulator", serve)
    add("--bundle", required=True, type=Path, help="unpacked bundle directory")
    add("--incident", required=True, help="the incident's name, which is sent in a response header")
    add("--listen", action="append", required=True, metavar="NAME=ADDRESS:PORT")
    add("--control", metavar="ADDRESS:PORT", help="serve /_replay/NAME/... here")
    add("--pidfile", type=Path, help="run in the background, and wait for `begin`")
    add("--log-dir", type=Path, help="write app.log, error.log, ... here as recorded")
    add("--log-stdout", action="store_true", help="write the console log to stdout")
    add("--from-window", action="store_true", help="skip to the start of the recorded window")
    add("--any-port", action="store_true", help="use a free port if the given one is in use")
    add = command("begin", "start a waiting replay", lambda o: process.begin(o.pidfile, o.start_at))
    add("--pidfile", required=True, type=Path)
    add("--start-at", type=float, required=True, help="epoch seconds")
    add = command("stop", "stop a replay", lambda o: process.stop(o.pidfile))
    add("--pidfile", required=True, type=Path)
    add = command("create", "create the directory of a replay", lambda o: process.create(o.dir))
    add("--dir", required=True, type=Path)
    add = command("remove", "remove the directory of a replay", lambda o: process.remove(o.dir))
    add("--dir", required=True, type=Path)
    add = command("unpack", "unpack an incident", lambda o: unpack_bundle(o.archive, o.target))
    add("archive", type=Path)
    add("target", type=Path)
    return parser


if __name__ == "__main__":
    sys.exit(main())

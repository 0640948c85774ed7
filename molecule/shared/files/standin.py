"""A stand-in for one WuKongIM process, which serves its part of a recording and writes its logs.

``standin.py pack`` packs this file with wkreplay as a zipapp and prints its path. The zipapp runs
on hosts and in containers, with the commands ``unpack ARCHIVE DIRECTORY`` and ``serve OPTIONS``.
"""

from __future__ import annotations

import argparse
import os
import signal
import sys
import time
import zipfile
from pathlib import Path

import wkreplay
from wkreplay.archive import unpack_bundle
from wkreplay.recording import Recording
from wkreplay.serving import Listener, bind
from wkreplay.surfaces import LOG_KINDS, Clock, Surface, surfaces_of


def pack() -> None:
    """Write the zipapp into the scenario's directory."""
    target = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "standin.pyz")
    with zipfile.ZipFile(target, "w") as archive:
        archive.write(__file__, "__main__.py")
        for file in Path(wkreplay.__file__).parent.glob("*.py"):
            archive.write(file, f"wkreplay/{file.name}")
    sys.stdout.write(str(target))


def serve(arguments: list[str]) -> None:
    """Replay one process from the start of the recorded window, until SIGTERM."""
    # The first process of a container ignores signals for which it has no handler.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    parser = argparse.ArgumentParser()
    parser.add_argument("--bundle", required=True, type=Path)
    parser.add_argument("--incident", required=True)
    parser.add_argument("--listen", required=True, metavar="NAME=ADDRESS:PORT")
    parser.add_argument("--log-dir", type=Path)
    options = parser.parse_args(arguments)
    name, address, port = options.listen.replace("=", ":").split(":")
    recording = Recording(options.bundle)
    recording.begin = recording.window[0]
    surfaces = surfaces_of(recording, Clock(recording, time.time()))
    surface = next(each for each in surfaces if each.name == name)
    Listener(surface, options.incident, bind((address, int(port)))).start()
    write_logs(surface, options.log_dir)


def write_logs(surface: Surface, directory: Path | None) -> None:
    """Write each recorded log line when it is due, to the same place as the real process."""
    files = {"compose": sys.stdout.buffer}
    if directory:
        directory.mkdir(parents=True, exist_ok=True)
        files.update({kind: (directory / f"{kind}.log").open("ab") for kind in LOG_KINDS[1:]})
    written = dict.fromkeys(files, 0)
    while True:
        for kind, file in files.items():
            lines = surface.log_until(kind, surface.clock.moment()) or []
            file.writelines(lines[written[kind] :])
            file.flush()
            written[kind] = len(lines)
        time.sleep(0.5)


if __name__ == "__main__":
    command, *rest = sys.argv[1:]
    if command == "pack":
        pack()
    elif command == "unpack":
        unpack_bundle(*map(Path, rest))
    else:
        serve(rest)

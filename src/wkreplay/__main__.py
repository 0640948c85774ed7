"""Replay a recorded incident: ``python -m wkreplay BUNDLE INCIDENT PIDFILE``.

The process reserves a free loopback port for each recorded process, and prints the ports as JSON.
The pidfile is a JSON object that controls the process: the replay begins when ``start_at`` (epoch
seconds) is added, and it ends when the file is removed or is taken over by another replay.
"""

from __future__ import annotations

import json
import os
import sys
import time
from pathlib import Path

from wkreplay.files import read_object
from wkreplay.recording import Recording
from wkreplay.serving import Listener, bind
from wkreplay.surfaces import CONTROL, Clock, surfaces_of

POLL_SECONDS = 0.1


def main(bundle: str, incident: str, pidfile: str) -> None:
    """Serve the unpacked ``bundle`` for as long as the pidfile names this process."""
    recording = Recording(Path(bundle))
    names = (*recording.numbers, recording.sim_name, CONTROL)
    waiting = {name: bind(("127.0.0.1", 0)) for name in names}
    Path(pidfile).write_text(json.dumps({"pid": os.getpid()}))
    ports = {name: sock.getsockname()[1] for name, sock in waiting.items()}
    print(json.dumps(ports), flush=True)  # noqa: T201
    while (state := read_object(Path(pidfile))).get("pid") == os.getpid():
        if waiting and "start_at" in state:
            for surface in surfaces_of(recording, Clock(recording, state["start_at"])):
                Listener(surface, incident, waiting.pop(surface.name)).start()
        time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    main(*sys.argv[1:])

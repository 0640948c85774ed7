"""Replay a recorded incident with ``python -m wkreplay BUNDLE INCIDENT PIDFILE``.

The server reserves a loopback port for each recorded process and prints the ports as JSON. It also
writes a JSON object to PIDFILE, which you can use to control the server:

- To start the replay, add the key ``start_at`` with the current Unix time.
- To stop the server, delete the file. The server also stops if another replay overwrites the file.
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
    """Replay the recorded run in the directory ``bundle``.

    The server runs until ``pidfile`` is deleted or contains the PID of another process.
    """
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

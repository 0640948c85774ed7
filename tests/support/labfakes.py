"""A topology whose nodes note which of their verbs were called."""

from __future__ import annotations

import json
from pathlib import Path

from tests.support import bundlefakes


def topology(tmp_path: Path, status_url: str = "http://127.0.0.1:1/status") -> Path:
    stack = bundlefakes.topology("localhost", "localhost", "localhost")
    verbs = {verb: ["sh", "-c", f"echo {verb} >> {tmp_path}/log"] for verb in ("pause", "unpause")}
    for part in (*stack["nodes"], stack["sim"]):
        part |= {"handle": {"kind": "container", "id": "none"}, "verbs": verbs}
    stack["sim"]["status_url"] = status_url
    path = tmp_path / "topology.json"
    path.write_text(json.dumps(stack))
    return path

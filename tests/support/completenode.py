"""The node of fakebuild.py, with a gateway for the verifying client and an execution trace."""

from __future__ import annotations

import asyncio
import json
import sys
import tarfile
import threading
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.support import fakebuild
from tests.support.chatserver import ChatServer

from wktriage.diagnosis.signals import metrics

TRACES = Path(__file__).parents[1] / "fixtures" / "traces.tar.xz"
TRACE = "traces/equal/node1.trace"
"""This trace has enough deliveries for a delivery time even without those of the other nodes."""


class CompleteNode(fakebuild.Node):
    """Counts the messages of the verifying client in addition to those of the simulator."""

    def __init__(self, config: str, recording: Path, factor: int) -> None:
        super().__init__(config, recording, factor)
        self._chat, self._loop = ChatServer(), asyncio.new_event_loop()
        host, _, port = tomllib.loads(config)["gateway"]["listeners"][0]["address"].rpartition(":")
        self._loop.run_until_complete(asyncio.start_server(self._chat.gateway, host, int(port)))
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def page(self, path: str, query: dict[str, str]) -> fakebuild.Page:
        if path != "/debug/pprof/trace":
            return super().page(path, query)
        with tarfile.open(TRACES) as archive:
            trace = archive.extractfile(TRACE)
            assert trace is not None
            return trace.read()

    def post(self, path: str, request: dict[str, Any]) -> fakebuild.Page:
        async def answer() -> str:
            return json.dumps(self._chat.answer(path, request))

        # Only the gateway's thread may use the channels.
        return asyncio.run_coroutine_threadsafe(answer(), self._loop).result()

    def _current_series(self) -> Iterator[tuple[str, float, float]]:
        sizes, repeats = list(self._chat.channel_sizes), self._chat.repeats
        members = sum(sizes) / max(len(sizes), 1)
        for (name, first, each), (*_, recorded) in zip(self._series, self._recorded, strict=True):
            if recorded and sizes:
                first += recorded * len(sizes) * fakebuild.fanout(name, members)
                # The gateway acknowledges a repeated message, but does not deliver it again.
                if name.startswith((metrics.SUBMITTED, metrics.SENDACKS)):
                    first += recorded * repeats
            yield name, first, each


if __name__ == "__main__":
    _, recording, factor, _, file = sys.argv
    fakebuild.serve(CompleteNode(Path(file).read_text(), Path(recording), int(factor)))

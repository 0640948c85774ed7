"""Declares everything that differs between versions of WuKongIM.

Drivers, roles and analysis ask this module and contain no version checks of their own. Most runs
use unreleased commits, so a version number decides nothing. Instead, each difference is detected
from a *marker*: a string that only the programs with that behavior contain. Go keeps function
names and messages in a binary even if it is stripped.

Comments name the release that introduced a difference; "beta.12" means v3.0.0-beta.12.
"""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass
from pathlib import Path

# -- Source trees ---------------------------------------------------------------------------------

V2 = (
    "is WuKongIM v2, which has no simulator, so no scenario can be run on it: use the branch main. "
    "For a v2 server, `wktriage classify FILE` still reads logs, goroutine dumps and profiles"
)


def is_v2(source: Path) -> bool:
    """Return whether a source tree has v2's storage package and no simulator."""
    return (source / "pkg" / "wkdb").is_dir() and not (source / "cmd" / "wkbench").is_dir()


# -- Capabilities of the server -------------------------------------------------------------------


@dataclass(frozen=True)
class Capability:
    """A behavior that only some servers have.

    ``name`` is stored in bundles, and ``description`` completes the sentence "The server ...".
    A server has the capability if its binary contains one of the ``markers``, or if it exports one
    of the metric ``families``. Metrics are the only source for a cluster that is already running.
    """

    name: str
    description: str
    markers: tuple[str, ...]
    families: tuple[str, ...] = ()

    def is_present(self, recorded: Container[str] = (), families: Container[str] = ()) -> bool:
        """Return whether a server has it, given its recorded capabilities and metric families."""
        return self.name in recorded or any(family in families for family in self.families)


PRESENCE_RECOVERY = Capability(  # beta.12
    "presence_recovery",
    "rebuilds missing presence routes on demand",
    markers=("presence.(*AuthorityRecovery)", "wukongim_presence_recovery_"),
    # Recovery has had metrics of its own only since beta.25. The second family is unrelated, but it
    # is newer than recovery, and beta.24 exports it from the start.
    families=(
        "wukongim_presence_recovery_queued_calls",
        "wukongim_conversation_read_stage_duration_seconds",
    ),
)
CAPABILITIES = (PRESENCE_RECOVERY,)


# -- Functions in execution traces ----------------------------------------------------------------


# -- Reports of WuKongIM's gate -------------------------------------------------------------------

GATE_FORMATS = {
    "wukongim/chat-lifecycle-local-evidence": range(1, 2),
    "wukongim/chat-lifecycle-local-step": range(1, 2),
    # b249d3a61 writes v4, and beta.25 writes v8 by default. The sections that we read are the same.
    "wukongim/chat-lifecycle-report": range(4, 13),
    "wukongim/chat-lifecycle-thresholds": range(1, 7),
}
"""The formats of the gate's files that we read, each with the versions that we understand."""

GATE_DIAGNOSTICS = (
    "wukongim/chat-lifecycle-",
    "wukongim.chat_lifecycle.",
    "wukongim.local_threshold_pprof",
)
"""How the names of the gate's other formats begin. We don't read these, so any version will do."""

GATE_PERCENTILES = {
    # Reports v9 to v11 limit the p95 instead of the p99. In v10 and v11, that is the only limit.
    "hot": (("p99", "p999"), ("p95", "p999"), ("p95",)),
    "cold": (("p99", "p999"),),
    # Reports v10 and v11 limit the p95.
    "sync": (("p99", "p999"), ("p95", "p999")),
}
"""For each operation, the sets of percentiles that a report may limit, default first."""


def is_unknown_gate_format(stated: str) -> bool:
    """Return whether a format such as "wukongim/NAME/v2" is WuKongIM's, but unknown to us."""
    name, _, version = stated.rpartition("/v")
    if name in GATE_FORMATS:
        return version not in map(str, GATE_FORMATS[name])
    return stated.startswith(("wukongim/", "wukongim.")) and not stated.startswith(GATE_DIAGNOSTICS)

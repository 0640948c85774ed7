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
    families=("wukongim_presence_recovery_queued_calls",),
)
CAPABILITIES = (PRESENCE_RECOVERY,)


# -- Functions in execution traces ----------------------------------------------------------------


# -- Reports of WuKongIM's gate -------------------------------------------------------------------

"""Declares all differences between versions of WuKongIM, so other modules need no version checks.

Most runs use unreleased commits, so features cannot be inferred from a version number. Instead,
wktriage searches the binary for a *marker*, which is a string that occurs only in builds with the
feature. Function names and messages are good markers, because Go keeps them even in a stripped
binary.

Comments name the release that introduced each difference. For example, "beta.12" means
v3.0.0-beta.12.
"""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass
from pathlib import Path

from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

# -- Source trees ---------------------------------------------------------------------------------

V2 = (
    "is WuKongIM v2, which has no simulator and cannot run scenarios. Use the branch main "
    "instead. For a v2 server, `wktriage classify FILE` still reads logs, goroutine dumps and "
    "profiles"
)


def is_v2(source: Path) -> bool:
    """Return whether a source tree is WuKongIM v2, which has pkg/wkdb but no load generator."""
    return (source / "pkg" / "wkdb").is_dir() and generator_in_source(source) is None


def generator_in_source(source: Path) -> LoadGenerator | None:
    """Return the load generator (wkbench or wkcli) that a source tree contains, or None."""
    return next((g for g in LOAD_GENERATORS if (source / "cmd" / g.program).is_dir()), None)


# -- Programs -------------------------------------------------------------------------------------


class Binary(Declared, frozen=True):
    """The result of inspecting a WuKongIM executable.

    ``markers`` lists the feature-detection strings that were found in the file. ``version`` is the
    version that the program reports, if any.
    """

    sha256: str
    markers: tuple[str, ...] = ()
    version: str | None = None


class LoadGenerator(Declared, frozen=True):
    """A WuKongIM program that generates load, such as ``wkbench`` or ``wkcli bench``.

    ``prefix`` contains the arguments that go before a subcommand. For example, the prefix in
    ``wkcli bench dev-sim`` is ``("bench",)``.
    """

    program: str
    prefix: tuple[str, ...] = ()

    @property
    def command(self) -> tuple[str, ...]:
        """The words that start the load generator, such as ``("wkcli", "bench")``."""
        return (self.program, *self.prefix)

    @property
    def marker(self) -> str:
        """The string to search for in a binary to recognize this load generator.

        The string is the end of the main package's path, which Go embeds in every binary.
        """
        return f"/cmd/{self.program}\n"


SERVER = "wukongim"
WKBENCH = LoadGenerator("wkbench")
LOAD_GENERATORS = (WKBENCH, LoadGenerator("wkcli", ("bench",)))  # beta.12
"""In the order of preference: versions with wkbench also have a wkcli, which has no simulator."""

PROGRAMS = (SERVER, *(generator.program for generator in LOAD_GENERATORS))
IMAGE_PROGRAMS = {name: f"/usr/local/bin/{name}" for name in PROGRAMS}
SIM_CONFIG_TARGET, SIM_DATA_TARGET = "/etc/wkbench", "/var/lib/wkbench"
"""The simulator's directories in its container."""

_SIMULATOR_MARKER = "dev-sim"


def load_generator(file: str, binary: Binary | None) -> LoadGenerator:
    """Determine whether an executable is the wkbench or the wkcli load generator.

    A Go binary is identified by its content. Other files, such as wrapper scripts, are identified
    by their name and default to wkbench. Raises UsageError if the binary has no ``dev-sim``
    command.
    """
    for generator in LOAD_GENERATORS:
        if binary and generator.marker in binary.markers:
            if _SIMULATOR_MARKER not in binary.markers:
                raise UsageError(
                    f"{file} cannot generate the load, because it has no command dev-sim. In this "
                    f"version of WuKongIM, the load generator is cmd/{WKBENCH.program}."
                )
            return generator
    return next((each for each in LOAD_GENERATORS if each.program in Path(file).name), WKBENCH)


# -- Releases -------------------------------------------------------------------------------------

RELEASES_URL = "https://github.com/WuKongIM/WuKongIM/releases/download"
RELEASE_FOLDER = "{url}/v{version}"
RELEASE_ARCHIVE = "wukongim_{version}_{platform}.tar.gz"
RELEASE_CHECKSUMS = "wukongim_{version}_checksums.txt"
RELEASE_PLATFORMS = frozenset({"linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"})
FIRST_WITH_LOAD = "3.0.0-beta.12"
"""The first release whose archive contains a load generator. Only messages use this number."""

_GO_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def release_platform(system: str, machine: str) -> str:
    """Convert ``uname`` values to the platform name that WuKongIM's release archives use.

    For example, "Linux" and "x86_64" give "linux_amd64". Raises UsageError if there is no release
    for the platform.
    """
    platform = f"{system.lower()}_{_GO_ARCHITECTURES.get(machine, machine)}"
    if platform not in RELEASE_PLATFORMS:
        raise UsageError(
            f"WuKongIM publishes no release for {system} on {machine}. Build it yourself, and "
            "pass the server binary with --wukongim-binary."
        )
    return platform


# -- Capabilities of the server -------------------------------------------------------------------


@dataclass(frozen=True)
class Capability:
    """A feature that only some versions of the WuKongIM server have.

    Attributes:
        name: The identifier that is stored in bundles.
        description: A phrase that completes the sentence "The server ...".
        markers: Strings to search for in the server binary. Any match shows that the feature
            exists.
        families: Metric names that also show that the feature exists. For a cluster that is already
            running, metrics are the only way to detect a feature.
    """

    name: str
    description: str
    markers: tuple[str, ...]
    families: tuple[str, ...] = ()

    def is_present(self, recorded: Container[str] = (), families: Container[str] = ()) -> bool:
        """Return whether a server has this capability.

        Args:
            recorded: The names of the capabilities that were detected in the server's binary.
            families: The names of the metric families that the server exports.
        """
        return self.name in recorded or any(family in families for family in self.families)


PRESENCE_RECOVERY = Capability(  # beta.12
    "presence_recovery",
    "rebuilds missing presence routes on demand",
    markers=("AuthorityRecovery", "wukongim_presence_recovery_"),
    # Recovery has had metrics of its own only since beta.25. The second family is unrelated, but it
    # is newer than recovery, and beta.24 exports it from the start.
    families=(
        "wukongim_presence_recovery_queued_calls",
        "wukongim_conversation_read_stage_duration_seconds",
    ),
)
_TOKEN_SWITCH = "WK_GATEWAY_TOKEN_AUTH_ON"  # noqa: S105 (the name of a setting)
TOKEN_CHECK = Capability(  # beta.8
    "token_check", "checks the tokens of users by default", markers=(_TOKEN_SWITCH,)
)
_FORMAT_FILE = "DATA-FORMAT.json"
FORMAT_MARKER = Capability(  # beta.13
    "format_marker", "records the format of its data", markers=(_FORMAT_FILE,)
)
FORMAT_2 = Capability(  # beta.22
    "data_format_2", "refuses data older than format 2", ("unregistered nonempty directory",)
)
DEFERRED_ACKS = Capability(  # beta.22
    "deferred_acks", "acknowledges sends from a callback", markers=("OnSendBatchDeferred",)
)
CAPABILITIES = (TOKEN_CHECK, PRESENCE_RECOVERY, FORMAT_MARKER, FORMAT_2, DEFERRED_ACKS)
_ANY_SERVER_MARKER = "WK_NODE_DATA_DIR"
SERVER_MARKERS = (_ANY_SERVER_MARKER, *(marker for each in CAPABILITIES for marker in each.markers))

QUERY = {
    "programs": list(PROGRAMS),
    "markers": [*SERVER_MARKERS, _SIMULATOR_MARKER, *(each.marker for each in LOAD_GENERATORS)],
    "version_marker": "wukongim version=%s",
    "version_arguments": ["version", "--output", "json"],
    "format_file": _FORMAT_FILE,
    "format_key": "format_version",
    "not_data": ["backup-repository"],
}
"""What hosts look for in binaries and data directories; see the module wk_inspect."""


class Detected(Declared, frozen=True):
    """The detected version, load generator and capabilities of a WuKongIM build.

    ``source`` describes where the information was found. ``capabilities`` maps each capability name
    to whether the server has that capability. A name is omitted if the answer is unknown.
    """

    source: str
    version: str | None
    generator: LoadGenerator | None
    capabilities: dict[str, bool]

    @classmethod
    def from_binary(
        cls, source: str, server: Binary | None, generator: LoadGenerator | None
    ) -> Detected:
        """Determine the server's version and capabilities from its inspected binary.

        If ``server`` is None or describes a wrapper script, the version and the capabilities remain
        unknown.
        """
        if server is None or _ANY_SERVER_MARKER not in server.markers:
            return cls(source, None, generator, {})
        found = {
            c.name: any(marker in server.markers for marker in c.markers) for c in CAPABILITIES
        }
        return cls(source, server.version, generator, found)

    @property
    def present(self) -> tuple[str, ...]:
        """The names of the capabilities that the server has."""
        return tuple(name for name, found in self.capabilities.items() if found)

    @property
    def node_env(self) -> dict[str, str]:
        """The environment variables that this server needs so that simulated users can connect.

        Releases beta.8 to beta.11 check login tokens, but do not store the tokens that the load
        generator registers. For these releases, the result turns token checks off. For all other
        releases, the result is empty. Older servers would refuse to start with the setting.
        """
        discards_tokens = self.present == (TOKEN_CHECK.name,) and self.generator == WKBENCH
        return {_TOKEN_SWITCH: "false"} if discards_tokens else {}

    @property
    def data_format(self) -> int:
        """The version of the server's on-disk data format, or 0 if it records no version."""
        if FORMAT_2.name in self.present:
            return 2
        return 1 if FORMAT_MARKER.name in self.present else 0

    def rejects_data(self, data_format: int) -> bool:
        """Return whether the server is known to be incompatible with a data format version.

        Formats 0 and 1 are incompatible with formats 2 and later, in both directions. Other
        incompatibilities cannot be detected from the binary. Returns False if the server's
        capabilities are unknown.
        """
        return bool(self.capabilities) and (data_format >= 2) != (self.data_format >= 2)


# -- Functions in execution traces ----------------------------------------------------------------

# Each entry is the end of a function's full name. After a rename, add the new name to its tuple.
SEND_HANDLERS = ("gateway.(*Handler).OnSendBatch",)
"""The gateway's handlers that wait until a message is stored, and then acknowledge it."""

DEFERRED_SEND_HANDLERS = (".OnSendBatchDeferred",)  # beta.22
"""The gateway's handlers that pass a message to a worker, which acknowledges it later."""

ACK_WRITERS = (".writeSendack",)
MESSAGE_STORES = (".AppendBatch",)
DELIVERY_HANDLERS = ("delivery.(*Runtime).runPlan",)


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
    """Return whether a file from WuKongIM's CI load test declares an unsupported format.

    ``stated`` is the format identifier in the file, such as "wukongim/chat-lifecycle-report/v4".
    Returns False for the formats of other tools, and for diagnostic files that wktriage does not
    read.
    """
    name, _, version = stated.rpartition("/v")
    if name in GATE_FORMATS:
        return version not in map(str, GATE_FORMATS[name])
    return stated.startswith(("wukongim/", "wukongim.")) and not stated.startswith(GATE_DIAGNOSTICS)

"""Validates the user's options before a run starts.

The options are Ansible extra vars. A value can be a string, as in ``-e duration=30``, or a JSON
value. An invalid option raises a UsageError that explains how to correct it.
"""

from __future__ import annotations

import math
import re
import secrets
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import UsageError
from wktriage.core.json_files import parse_object
from wktriage.core.paths import COLLECTION
from wktriage.core.suggestions import require_known
from wktriage.core.text import HIDDEN
from wktriage.request import code as codes
from wktriage.request import scenario_file, scenarios, verification
from wktriage.request.code import Code
from wktriage.request.load import CHURN_SECONDS, P99, Load, Steps
from wktriage.request.scenario_file import ScenarioFile
from wktriage.request.verification import ClientOptions
from wktriage.request.workload import INTEGERS, KEYS, offered

MODES = ("clean", "accumulated")
BUILDS = ("auto", "always", "never")
FAIL_ON = ("unhealthy", "findings", "never")
PROFILES = ("after", "during", "none")
MIN_DURATION = 5  # s: half of the interval at which the simulator publishes its counters
MAX_DURATION = 86_000  # s: the simulator stops after 24 h
MAX_PORT = 65535
MAX_PROFILE_SECONDS = 300
DEFAULT_PROFILE_SECONDS = 6  # enough to find the planted defects of the blind tests
DEFAULT_CONNECT_RATE = 1000
"""The maximum number of users that connect per second.

The simulator connects users sequentially, so a slow cluster lowers the actual rate. Three nodes on
two cores handle this rate without errors.
"""
SIMULATOR_RATE = "simulator"
"""The connect_rate that keeps the simulator's own setting, as older runs did by default."""
TEXTS = frozenset(
    {codes.COMMAND, "expect", "falsified_if", "stop_if", "statement", "question", "because"}
)
"""Extra vars that contain free text, and must not be split at spaces as Ansible would do."""

OTHER = (
    "scenario",
    "duration",
    "mode",
    "wukongim_checkout",
    "wukongim_binary",
    "wkbench_binary",
    codes.RELEASE,
    codes.RELEASE_URL,
    "stack_build",
    "stack_build_command",
    "code",
    "stack_project",
    "port_offset",
    "node_env",
    "connect_rate",
    "start_at_once",
    "data_root",
    "data_snapshot",
    "host_dir",
    "runs_dir",
    "fail_on",
    "profile",
    "profile_seconds",
    "idle_seconds",
    "quiet_window",
    "counters",
    "steps_up_to",
    "steps_confirm",
    "wkbench_scenario",
    "keep_stack",
    "incident",
    "bundle_id",
    *verification.OPTIONS,
)
LIMITS = (
    "achieved_rate_ratio",
    "client_latency_p99",
    "client_receive_p99",
    "client_unsent_ratio",
    "connect_error_ratio",
    "recv_error_ratio",
    "recv_errors",
    "send_error_ratio",
    "send_errors",
    "send_server_latency_mean",
    "send_server_latency_p99",
    "sendack_errors",
    "worst_achieved_rate_ratio",
)
"""Success criteria whose limits the user may override."""

KNOWN = (*OTHER, *LIMITS, *KEYS)
UNPREFIXED_OPTIONS = frozenset(
    {
        "data_root",
        "host_dir",
        "runs_dir",
        "wukongim_checkout",
        "wukongim_binary",
        "wkbench_binary",
        codes.RELEASE,
        codes.RELEASE_URL,
        "stack_build",
        codes.COMMAND,
        "stack_project",
    }
)
"""Options that have the same name in an inventory as with ``-e``.

All other options need the prefix ``wk_`` in an inventory, where names such as ``users`` and
``mode`` often have another meaning.
"""
# Variables of Ansible, roles and playbooks, which are not checked here.
UNCHECKED_PREFIXES = (
    *("ansible_", "wk_", "wktriage_", "search_", "lab_", "purge_"),
    *(f"{role.name}_" for role in (COLLECTION / "roles").iterdir()),
)
# The harness sets these itself, to find data and logs.
HARNESS_ENV = frozenset({"WK_NODE_DATA_DIR", "WK_LOG_DIR", "WK_NODE_ID", "WK_API_LISTEN_ADDR"})
GO_ENV = ("GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GODEBUG")
"""Variables that the Go runtime reads (package runtime, "Environment Variables")."""
NODE_ENV = re.compile(rf"(?:WK_[A-Z0-9_]{{1,80}}|{'|'.join(GO_ENV)})\Z")
"""Names of the environment variables that can be set for nodes."""
MEMPROFILERATE = 64 * 1024
"""The heap profiler's mean sampling interval in bytes. Go's default is 512 KiB."""
_MEMPROFILERATE = re.compile(r"(?:^|,)memprofilerate=([^,]*)")
ProjectName = Annotated[
    str,
    Meta(
        pattern=r"^[a-z0-9][a-z0-9_-]{0,40}\Z",
        description="at most 41 lower-case letters, digits, '-' and '_'",
    ),
]
BundleId = Annotated[
    str,
    Meta(
        pattern=r"^\d{8}T\d{6}Z-[a-z0-9-]+-[0-9a-f]{4}\Z",
        description="<yyyymmddThhmmssZ>-<scenario>-<4 hex digits>",
    ),
]


class Request(Declared, frozen=True):
    """The validated options of one run.

    Durations are in seconds. ``connect_rate`` is in users per second, or None to use the
    simulator's default.
    """

    scenario: str
    duration: int
    mode: str
    driver: str
    stack_build: str
    project: str
    node_env: dict[str, str]
    connect_rate: int | None
    workload: dict[str, Any]
    checkout: str | None
    data_root: str
    host_dir: str
    """Directory for processes, binaries and evidence on the stack's hosts."""

    runs_dir: str
    fail_on: str
    profile_seconds: int
    keep_stack: bool
    incident: str | None
    bundle_id: str
    own: dict[str, Any] = msgspec.field(default_factory=dict)
    """Additional data that only the stack driver uses."""

    profile: str = "after"
    """When profiles are taken: after the window, during it, or never."""

    start_at_once: bool = False
    """Whether load and window start without waiting for settled leaders and presence routes."""

    idle_seconds: int = 0
    """How long the nodes are measured before the load starts."""

    quiet_window: bool = False
    """Whether to minimize requests to the nodes in the window, for accurate per-message costs."""

    counters: bool = False
    """Whether the nodes are stopped after the window, to collect Go's coverage counters."""

    data_snapshot: str | None = None
    """The snapshot that replaces the data before the run; None keeps the data."""

    code: Code | None = None
    """The git ref or the release that runs; None runs the checkout or the given binaries."""

    limits: dict[str, float] = msgspec.field(default_factory=dict)
    """The user's limits for the scenario's success criteria, by signal."""

    port_offset: int = 0
    """Added to every host port of the stack, so that several stacks can run side by side."""

    load: Load | None = None
    """The settings for ``wkbench run``, or None if ``dev-sim`` generates the load."""

    verification: ClientOptions | None = None
    """What the verifying client does; None if it does not run."""

    @property
    def fault(self) -> str | None:
        """The fault that is injected during the window, if any."""
        return self.verification.fault if self.verification else None

    @property
    def release(self) -> Code | None:
        """The WuKongIM release to run, or None if the run does not use a release."""
        return self.code if self.code and self.code.is_release else None

    @property
    def memprofilerate(self) -> int:
        """The sampling interval of Go's heap profiler, in bytes.

        The default is ``MEMPROFILERATE``. The user can override it with GODEBUG in ``node_env``.
        """
        given = _MEMPROFILERATE.findall(self.node_env.get("GODEBUG", ""))
        return int(given[-1]) if given else MEMPROFILERATE

    def godebug(self, otherwise: str = "") -> str:
        """Return the value of the GODEBUG environment variable for the nodes.

        The value starts with the user's GODEBUG setting. If the user set none, it starts with the
        ``otherwise`` argument. The ``memprofilerate`` setting is always appended.
        """
        given = self.node_env.get("GODEBUG", otherwise)
        return f"{given},memprofilerate={self.memprofilerate}".lstrip(",")


def from_dict(raw: Mapping[str, Any]) -> Request:
    """Create a Request from the output of ``Request.as_dict``.

    Raises UsageError if a field is invalid.
    """
    return convert(plain(raw), Request, "wk_request")


def plain(value: Any) -> Any:
    """Recursively convert Ansible's lazy containers to ordinary dicts and lists.

    Any templates in the containers are evaluated during the conversion.
    """
    if isinstance(value, Mapping):
        return {str(key): plain(value[key]) for key in value}
    if isinstance(value, list | tuple):
        return [plain(value[position]) for position in range(len(value))]
    return value


def new_bundle_id(scenario: str) -> str:
    """Return a unique id for a new run, such as ``20261229T085251Z-custom-c506``.

    The id consists of the UTC time, the scenario name and four random hex digits.
    """
    return f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}-{scenario}-{secrets.token_hex(2)}"


def check_names(names: Iterable[str], known: Collection[str] = KNOWN) -> None:
    """Raise UsageError for an unknown extra var, which is most likely misspelt."""
    for name in names:
        if not name.startswith(UNCHECKED_PREFIXES):
            require_known(name, known, "unknown extra var")


@dataclass(frozen=True)
class StackHost:
    """An inventory host that runs WuKongIM nodes or the load generator.

    Attributes:
        name: The host's name in the inventory.
        address: The address at which other hosts reach this host.
        local: Whether this host is the machine that runs Ansible.
        groups: The inventory groups that the host belongs to.
        settings: The host's values for the inventory variables in ``HOST_SETTINGS``.
        home: The user's home directory on the host, or "" if it is unknown.
        in_play: False if ``--limit`` excludes the host.
        down: Whether the host failed to answer.
    """

    name: str
    address: str
    local: bool
    groups: frozenset[str] = frozenset()
    settings: Mapping[str, Any] = field(default_factory=dict)
    home: str = ""
    in_play: bool = True
    down: bool = False


HOST_SETTINGS = (
    "wk_address",
    "wk_api_urls",
    "wk_benchmark_host",
    "wk_node_count",
    "wk_first_port",
    "wk_worker_count",
)


@dataclass(frozen=True)
class RequestBuilder:
    """Validates the user's options and converts them to the fields of a ``Request``.

    Every method raises UsageError if the option that it reads is invalid.

    Attributes:
        values: The Ansible extra vars that are not empty.
        root: The directory that default paths are relative to.
        benchmark_host: Whether the cluster's data may be deleted.
        needs_stack: False if no code or data is needed, for example during a teardown.
        hosts: The hosts of the stack, in inventory order.
        only_check: True if the options are only validated and nothing will run. Binaries and
            ``wk_benchmark_host`` are then not required.
    """

    values: Mapping[str, Any]
    root: Path
    benchmark_host: bool
    needs_stack: bool = True
    hosts: tuple[StackHost, ...] = ()
    only_check: bool = False

    def choice(self, name: str, allowed: tuple[str, ...], default: str) -> str:
        """Return the value of the named option. Raises UsageError if it is not in ``allowed``."""
        value = str(self.values.get(name, default))
        if value not in allowed:
            raise UsageError(
                f"{name}={value!r} is invalid. It must be one of {', '.join(allowed)}."
            )
        return value

    def integer(self, name: str, default: int, low: int, high: int) -> int:
        """Return the named option as an integer.

        Raises UsageError unless the value is between ``low`` and ``high``, inclusive.
        """
        return whole_number(name, self.values.get(name, default), low, high)

    def boolean(self, name: str) -> bool:
        """Return the named option as a boolean. An unset option is False."""
        text = str(self.values.get(name, False)).lower()
        if text not in {"true", "yes", "1", "false", "no", "0"}:
            raise UsageError(f"{name}={text} is invalid. It must be true or false.")
        return text in {"true", "yes", "1"}

    def path(self, name: str, default: Path) -> Path:
        """Return the named option as an absolute path.

        A relative path starts at the current directory. Symbolic links are not resolved.
        """
        return Path.cwd() / Path(str(self.values.get(name, default))).expanduser()

    def host_path(self, name: str, default: str | Path) -> str:
        """Return the named option as an absolute path on the cluster's hosts.

        A leading ``~`` expands to the user's home directory on those hosts. Raises UsageError if
        that directory differs between the hosts.
        """
        value = str(self.values.get(name, default))
        homes = {host.home for host in self.hosts if host.home}
        if value.partition("/")[0] != "~" or not homes:
            return str(Path.cwd() / Path(value).expanduser())
        if len(homes) > 1:
            raise UsageError(
                f"{name}={value}: ~ differs between hosts ({', '.join(sorted(homes))}). Use an "
                "absolute path."
            )
        return homes.pop() + value[1:]

    def connect_rate(self) -> int | None:
        """Return how many users connect per second, or None to use the simulator's default."""
        if self.values.get("connect_rate") == SIMULATOR_RATE:
            return None
        return self.integer("connect_rate", DEFAULT_CONNECT_RATE, 1, 100_000)

    def workload(self) -> dict[str, Any]:
        """Return the workload values that the user set."""
        return {
            name: (_as_int(name, self.values[name]) if name in INTEGERS else str(self.values[name]))
            for name in KEYS
            if name in self.values
        }

    def limits(self) -> dict[str, float]:
        """Return the limits that the user set for success criteria."""
        return {n: _as_number(n, self.values[n]) for n in LIMITS if n in self.values}

    def node_env(self) -> dict[str, str]:
        """Return the validated environment variables for the nodes.

        An invalid variable could prevent a node from starting.
        """
        given = self.values.get("node_env", {})
        variables = parse_object(given) if isinstance(given, str) else given
        if not isinstance(variables, Mapping):
            raise UsageError(
                "node_env must be a mapping, for example "
                '-e \'{"node_env": {"WK_LOG_LEVEL": "debug"}}\''
            )
        return {str(name): _node_variable(str(name), variables[name]) for name in variables}

    def code(self) -> Code | None:
        """Return the git ref or the release to run, if the user set one."""
        if not self.needs_stack:
            return None
        runs_dir = self.path("runs_dir", self.root / "runs")
        return codes.requested(self.values, runs_dir, counters=self.boolean("counters"))

    def shared(self, scenario: str, *, project: str) -> dict[str, Any]:
        """Return the fields of a Request that are the same for every driver.

        ``project`` is the driver's default name for the stack.
        """
        runs_dir = str(self.path("runs_dir", self.root / "runs"))
        # If the controller is one of the hosts, its collector uses runs_dir.
        elsewhere = bool(self.hosts) and not any(host.local for host in self.hosts)
        named = "host_dir" if "host_dir" in self.values else "runs_dir"
        profile = self.choice("profile", PROFILES, "after")
        seconds = self.integer("profile_seconds", DEFAULT_PROFILE_SECONDS, 0, MAX_PROFILE_SECONDS)
        return {
            "project": self._text("stack_project", project, ProjectName),
            "port_offset": self.integer("port_offset", 0, 0, MAX_PORT),
            "data_root": self.host_path("data_root", self.root / ".data"),
            "host_dir": self.host_path(named, runs_dir) if elsewhere else runs_dir,
            "runs_dir": runs_dir,
            "fail_on": self.choice("fail_on", FAIL_ON, "unhealthy"),
            "profile": profile,
            "profile_seconds": 0 if profile == "none" else seconds,
            "keep_stack": self.boolean("keep_stack"),
            "bundle_id": self._text("bundle_id", new_bundle_id(scenario), BundleId),
            "code": self.code(),
        }

    def live(self, *, driver: str, project: str, checkout: str | None) -> Request:
        """Build the ``Request`` for a run on a real cluster, as opposed to a replayed recording."""
        if "incident" in self.values:
            raise UsageError("incident only works with the replay inventory (-i inventory/replay)")
        own = scenario_file.requested(self.values)
        usual = scenario_file.SCENARIO if own else "smoke-default"
        scenario = scenarios.load(str(self.values.get("scenario", usual)))
        mode = self.choice("mode", MODES, scenario.mode)
        loads = self.needs_stack and not self.only_check
        if mode == "clean" and loads and not self.benchmark_host:
            raise UsageError(
                "mode=clean deletes the cluster's data, so it is only allowed on benchmark "
                "hosts. If the data on these hosts can be deleted, set wk_benchmark_host: true "
                "in the inventory."
            )
        limits = {**(own.limits if own else {}), **self.limits()}
        chosen = own.workload(self.workload()) if own else self.workload()
        workload = scenarios.effective_workload(scenario.name, chosen)
        seconds = (own and round(own.seconds)) or scenario.duration
        client = self._verification(scenario)
        if client and client.fault:
            seconds = verification.FAULT_DURATION
        duration = self.integer("duration", seconds, MIN_DURATION, MAX_DURATION)
        if client and duration > verification.MAX_SECONDS:
            raise UsageError(
                f"duration={duration} is too long for the verifying client, which records every "
                f"message. The duration is limited to {verification.MAX_SECONDS} s."
            )
        load = self._load(scenarios.limited(scenario, limits), own, offered(workload), duration)
        snapshot = self.values.get("data_snapshot")
        if snapshot is not None and mode != "accumulated":
            raise UsageError("data_snapshot needs mode=accumulated: a clean run has no old data")
        if self.boolean("counters") and self.boolean("keep_stack"):
            raise UsageError(
                "counters=true stops the nodes to read their execution counts, so omit keep_stack."
            )
        return Request(
            data_snapshot=None if snapshot is None else str(snapshot),
            scenario=scenario.name,
            duration=duration,
            mode=mode,
            driver=driver,
            stack_build=self.choice("stack_build", BUILDS, "auto"),
            node_env=self.node_env(),
            connect_rate=self.connect_rate(),
            workload=workload,
            load=load,
            verification=client,
            checkout=checkout,
            incident=None,
            limits=limits,
            start_at_once=self.boolean("start_at_once"),
            idle_seconds=self.integer("idle_seconds", 0, 0, 60),
            quiet_window=self.boolean("quiet_window"),
            counters=self.boolean("counters"),
            **self.shared(scenario.name, project=project),
        )

    def _verification(self, scenario: scenarios.Scenario) -> ClientOptions | None:
        membership = bool(scenario.membership_changes) or self.boolean("membership_changes")
        implied = scenario.verifying_client or membership or "fault" in self.values
        wanted = self.boolean("verifying_client")
        if implied and not wanted and "verifying_client" in self.values:
            raise UsageError(
                "This scenario or fault needs the client, so you cannot set verifying_client=false."
            )
        if (implied or wanted) and "steps_up_to" in self.values:
            raise UsageError("a capacity search cannot include the verifying client or a fault")
        client = ClientOptions(verifying_client=True, membership_changes=membership)
        if "fault" in self.values:
            return self._with_fault(client)
        if unused := [name for name in verification.FAULT_OPTIONS if name in self.values]:
            raise UsageError(f"{unused[0]} needs a fault. Add an option such as --fault restart.")
        return client if implied or wanted else None

    def _with_fault(self, client: ClientOptions) -> ClientOptions:
        fault, longest = self.choice("fault", verification.FAULTS, ""), verification.MAX_SECONDS
        if fault in verification.OF_ALL_NODES and "fault_node" in self.values:
            raise UsageError(f"fault={fault} affects all nodes. Remove the fault_node option.")
        if fault == "kill" and "fault_seconds" in self.values:
            raise UsageError(
                "With fault=kill the node stays down, so fault_seconds does not apply. To "
                "restart the node after a delay, use fault=crash."
            )
        default = verification.DEFAULT_SECONDS.get(fault, 0)
        seconds = self.integer("fault_seconds", default, 0, longest)
        return msgspec.structs.replace(
            client,
            fault=fault,
            fault_node=verification.node_list(plain(self.values.get("fault_node", ""))),
            # The client needs a few undisturbed seconds to show that the cluster worked before.
            fault_at=self.integer("fault_at", client.fault_at, 3, longest),
            fault_seconds=None if fault == "kill" else seconds,
            recovery_limit=self.integer("recovery_limit", client.recovery_limit, 1, longest),
        )

    def _load(
        self, scenario: scenarios.Scenario, own: ScenarioFile | None, offer: float, seconds: int
    ) -> Load | None:
        max_rate = self.values.get("steps_up_to")
        if not scenario.wkbench:
            if max_rate is not None:
                raise UsageError("steps_up_to needs a scenario of wkbench, such as client-latency")
            return None
        steps = None
        churn = own.churn_seconds if own else CHURN_SECONDS * bool(scenario.wkbench.churn)
        if churn and (max_rate is not None or seconds < churn):
            raise UsageError(
                f"In {scenario.name}, users reconnect every {churn:g} s, so the window must be at "
                "least that long and a capacity search is not possible. Choose another scenario "
                "or a longer duration."
            )
        if max_rate is not None:
            p99 = next(leaf["value"] for leaf in scenario.success["all"] if leaf["signal"] == P99)
            steps = Steps(_as_number("steps_up_to", max_rate), p99, self.boolean("steps_confirm"))
            if steps.max_rate < round(offer, 4):
                raise UsageError(
                    f"steps_up_to={max_rate} is below the starting load of {offer:g} messages/s. "
                    "Use a higher value."
                )
        file, connect_rate = (own.text, own.connect_rate) if own else (None, None)
        return Load(**scenario.wkbench.as_dict(), steps=steps, file=file, connect_rate=connect_rate)

    def _text(self, name: str, default: str, kind: Any) -> str:
        return str(convert(str(self.values.get(name, default)), kind, name))


def given(raw: Mapping[str, Any]) -> dict[str, Any]:
    """Return the extra vars that are not empty."""
    return {name: value for name, value in raw.items() if value is not None and value != ""}


def whole_number(name: str, value: Any, low: int, high: int) -> int:
    """Parse the value of the named option as an integer.

    Raises UsageError unless the value is between ``low`` and ``high``, inclusive.
    """
    if not low <= (number := _as_int(name, value)) <= high:
        raise UsageError(
            f"{name}={number} is invalid. It must be a whole number from {low} to {high}."
        )
    return number


def _as_int(name: str, value: Any) -> int:
    if not re.fullmatch(r"-?\d{1,18}", str(value)):
        raise UsageError(f"{name}={value!r} is invalid. It must be a whole number.")
    return int(value)


def _as_number(name: str, value: Any) -> float:
    try:
        if 0 <= (number := float(value)) < math.inf:
            return number
    except (TypeError, ValueError):
        pass
    raise UsageError(f"{name}={value!r} is invalid. It must be a number, 0 or more.")


def _node_variable(name: str, value: Any) -> str:
    """Return the value of a node's variable as text. Raises UsageError."""
    if name.startswith(("WK_SIM_", "WK_BENCH_")):
        raise UsageError(
            f"node_env contains {name}, which is for the simulator and would prevent the nodes "
            "from starting. To change the workload, use scenario=custom with options such as "
            "users, rate and concurrency."
        )
    if not NODE_ENV.match(name):
        raise UsageError(
            f"node_env contains {name!r}, which is not supported. Use a variable named WK_… or a "
            f"Go runtime variable ({', '.join(GO_ENV)})."
        )
    if name in HARNESS_ENV:
        raise UsageError(f"node_env contains {name}, which wktriage sets itself. Remove it.")
    if not isinstance(value, str | int | float):
        raise UsageError(f"The value of node_env {name} must be text or a number")
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if HIDDEN in text:
        raise UsageError(
            f"node_env {name}: its value is redacted in the bundle; "
            f'set it again with -e \'{{"node_env": {{"{name}": "…"}}}}\''
        )
    rates = _MEMPROFILERATE.findall(text) if name == "GODEBUG" else []
    if not all(re.fullmatch(r"[0-9]{1,12}", rate) for rate in rates):
        raise UsageError("node_env GODEBUG: memprofilerate must be a number of bytes, such as 4096")
    return text

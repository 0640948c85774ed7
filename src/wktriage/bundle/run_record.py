"""Defines run.json, which records a run's options, its cluster details and how the run ended."""

from __future__ import annotations

from typing import Any

import msgspec

from wktriage.core.declarations import salvage


class Checkout(msgspec.Struct, frozen=True):
    """The git state of the code that ran. See :class:`wktriage.core.git.GitState`."""

    branch: str | None = None
    revision: str | None = None
    status: str | None = None
    changed: dict[str, str | None] = {}


class FailedTask(msgspec.Struct, frozen=True):
    """The Ansible task that ended a run."""

    task: str = ""
    message: str = ""

    def __str__(self) -> str:
        return f"task {self.task!r} failed: {self.message}"


class RunRecord(msgspec.Struct, frozen=True):
    """The contents of run.json. Any field may be unknown, since a run may end at any step.

    Durations are in seconds.
    """

    # From the request.
    bundle_id: str = ""
    purpose: str | None = None
    scenario: str | None = None
    definition: dict[str, Any] | None = None
    mode: str | None = None
    driver: str | None = None
    project: str | None = None
    host_dir: str | None = None
    duration: int | float | None = None
    workload: dict[str, Any] = {}
    load: dict[str, Any] | None = None
    verification: dict[str, Any] | None = None
    node_env: dict[str, str] = {}
    connect_rate: int | float | None = None
    profile: str | None = None
    profile_seconds: int | float | None = None
    counters: bool = False
    quiet_window: bool = False
    start_at_once: bool = False
    git: Checkout | None = None
    boot_id: str | None = None

    # From the stack. ``env`` has the simulator's variables; configurations are paths of files.
    hosts: list[str] = []
    env: dict[str, Any] | None = None
    mode_measured: str | None = None
    image: str | None = None
    image_digest: str | None = None
    binaries: dict[str, str] | None = None
    git_revision: str | None = None
    git_diff_sha256: str | None = None
    memprofilerate: int | None = None
    node_config_sha256: str | None = None
    node_configs: dict[str, str | None] = {}
    sim_config: str | None = None
    config_sources: dict[str, str | None] = {}
    compose_config: str | None = None
    data_bytes_at_start: int | None = None
    data_snapshot: dict[str, Any] | None = None
    cannot_tell: list[str] = []
    references: dict[str, str] = {}

    # From the controller; see :func:`wktriage.run.record.note`.
    pid: int | None = None
    pid_start: str | None = None
    guard: int | None = None
    remote: list[str] = []
    finish: list[str] = []
    cwd: str | None = None
    secrets: list[str] = []
    settling_seconds: int | float | None = None
    unsettled: str | None = None
    unsettled_after_fault: str | None = None
    refused: str | None = None
    failed: FailedTask | None = None
    interrupted: str | None = None
    ended_early: str | msgspec.UnsetType | None = msgspec.UNSET

    @classmethod
    def from_document(cls, document: object) -> RunRecord:
        """Create a record from the parsed content of run.json.

        Invalid fields get their default values, so that a damaged run.json does not prevent the
        evidence from being saved.
        """
        return salvage(document, cls)

"""Finds the WuKongIM server and load generator binaries for each host.

A binary can come from a local path, a build, an official release, or a path on the host itself.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from functools import cache
from pathlib import Path

from wkhost import wk_programs
from wktriage.core import settings, versions
from wktriage.core.commands import option
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.versions import Binary
from wktriage.request.code import CODE, RELEASE, Code
from wktriage.request.request import RequestBuilder
from wktriage.stack import releases
from wktriage.stack.reports import HostReport

ON_HOSTS = "host:"
"""Prefix for the path of a binary that is already on the hosts."""

SERVER, GENERATOR = settings.BINARIES
"""The variables that name the two binaries. They are also the keys of :data:`Programs`."""

FILE_NAMES = {
    SERVER: (versions.SERVER,),
    GENERATOR: tuple(generator.program for generator in versions.LOAD_GENERATORS),
}
"""The names that each binary may have in a build or a release, in the order of preference."""


class Program(Declared, frozen=True):
    """The location of a server or load generator binary.

    Attributes:
        file: The path of the binary.
        binary: The binary's checksum and version, or None if it has not been inspected yet.
        on_hosts: Whether the path is on the cluster's hosts rather than on the Ansible controller.
    """

    file: str
    binary: Binary | None = None
    on_hosts: bool = False


Programs = dict[str, Program]


def requested(asked: RequestBuilder, code: Code | None) -> Programs:
    """Return the server and load generator binaries for a run.

    A path that the user gave takes precedence. Otherwise, the binary comes from the build, or from
    the saved settings if there is no build. Release binaries depend on the host's platform, so
    :func:`by_host` adds them later.

    Raises UsageError if a required binary is missing.
    """
    found = {}
    for variable, names in FILE_NAMES.items():
        value = asked.values.get(variable)
        if not value and code and code.is_release:
            continue
        if not value:
            value = find(Path(code.directory), variable) if code else settings.load().get(variable)
        if value:
            found[variable] = _named(variable, str(value))
        elif not asked.only_check:
            raise UsageError(
                f"There is no {' or '.join(names)} binary. Add {option(variable)} FILE, which is "
                f"saved for later runs (with ansible-playbook: -e {variable}=FILE). Use "
                f"{ON_HOSTS}FILE if the binary is on the hosts. To build your checkout "
                f"instead, add {option(CODE)} working-tree. To download a release, add "
                f"{option(RELEASE)} VERSION."
            )
    if generator := found.get(GENERATOR):
        versions.load_generator(generator.file, generator.binary)
    return found


def find(directory: Path, variable: str) -> Path | None:
    """Return the path of the server or load generator in a directory, or None if it is missing.

    ``variable`` selects the executable to look for, and is either ``SERVER`` or ``GENERATOR``.
    """
    files = (directory / name for name in FILE_NAMES[variable])
    return next((file for file in files if file.is_file() and os.access(file, os.X_OK)), None)


def by_host(
    named: Programs, release: Code | None, reports: Mapping[str, HostReport]
) -> dict[str, Programs]:
    """Map each host name to the server and load generator binaries that the host will run.

    Args:
        named: The binaries that :func:`requested` has already selected.
        release: The WuKongIM release that supplies the remaining binaries, if any.
        reports: Each host's platform and installed binaries, as reported by ``wk_inspect``.

    Raises:
        InfraError: A preinstalled binary is missing on a host or differs between hosts.
        UsageError: The release cannot be unpacked or lacks a required binary.
    """
    shared = {
        variable: _on_hosts(program.file, reports) if program.on_hosts else program
        for variable, program in named.items()
    }
    found = {host: dict(shared) for host in reports}
    for host, report in reports.items():
        for variable in FILE_NAMES:
            if release and variable not in shared:
                found[host][variable] = _of_release(release, report.platform, variable)
    return found


def _named(variable: str, value: str) -> Program:
    if value.startswith(ON_HOSTS):
        file = value.removeprefix(ON_HOSTS)
        if not file.startswith("/"):
            raise UsageError(
                f"{variable}={value} is invalid. It must be an absolute path on the hosts."
            )
        return Program(file, on_hosts=True)
    path = (Path.cwd() / Path(value).expanduser()).resolve()
    if not path.is_file():
        raise UsageError(f"{variable} {path} is not a file")
    if not os.access(path, os.X_OK):
        raise UsageError(f"{variable} {path} is not executable: chmod +x it")
    description = wk_programs.describe(str(path), versions.QUERY)
    return Program(str(path), convert(description, Binary, variable))


def _on_hosts(file: str, reports: Mapping[str, HostReport]) -> Program:
    found = {host: binary for host, each in reports.items() if (binary := each.programs.get(file))}
    if missing := sorted(reports.keys() - found.keys()):
        raise InfraError(
            f"{', '.join(missing)}: no binary at {file}. Copy the binary there, or correct the "
            "path."
        )
    if len({binary.sha256 for binary in found.values()}) > 1:
        texts = ", ".join(f"{host}: {binary.sha256[:12]}" for host, binary in found.items())
        raise InfraError(
            f"{file} is not the same file on all hosts ({texts}). Install the same build on every "
            "host."
        )
    return Program(file, next(iter(found.values())), on_hosts=True)


@cache  # Hosts of one platform share their binaries, which are large and never change.
def _of_release(release: Code, system: tuple[str, str], variable: str) -> Program:
    file = find(releases.unpacked(release, system), variable)
    if file is None:
        raise UsageError(
            f"Release {release.name} contains no load generator. Use {versions.FIRST_WITH_LOAD} "
            f"or newer, or add {option(variable)} FILE."
        )
    return _named(variable, str(file))

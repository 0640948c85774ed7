"""Converts exceptions from the ``wkhost`` package into wktriage's error types.

``wkhost`` contains the code that wktriage shares with its Ansible modules. In a source checkout,
the package is a symbolic link to ``plugins/module_utils``. The wheel contains a copy.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from wkhost import wk_data_root, wk_docker, wk_supervisor
from wktriage.core.errors import InfraError, UsageError


@contextmanager
def as_our_errors() -> Iterator[None]:
    """Convert ``wkhost`` exceptions inside the ``with`` block to wktriage's error types.

    DataRootError becomes UsageError. DockerError and ProcessError become InfraError.
    """
    try:
        yield
    except wk_data_root.DataRootError as exc:
        raise UsageError(str(exc)) from exc
    except (wk_docker.DockerError, wk_supervisor.ProcessError) as exc:
        raise InfraError(str(exc)) from exc

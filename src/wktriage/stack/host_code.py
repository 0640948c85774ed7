"""Converts the errors of the shared Ansible module code into wktriage's error types.

Package ``wkhost`` is ``plugins/module_utils``: a link in a checkout, a copy in the wheel.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from wkhost import wk_data_root, wk_docker, wk_supervisor
from wktriage.core.errors import InfraError, UsageError


@contextmanager
def as_our_errors() -> Iterator[None]:
    """Raise UsageError for a data root that must not be used, InfraError for what has failed."""
    try:
        yield
    except wk_data_root.DataRootError as exc:
        raise UsageError(str(exc)) from exc
    except (wk_docker.DockerError, wk_supervisor.ProcessError) as exc:
        raise InfraError(str(exc)) from exc

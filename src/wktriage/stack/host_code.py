"""Loads the collection's module_utils, so that the controller runs the same code as hosts."""

from __future__ import annotations

from importlib.machinery import SourceFileLoader
from types import ModuleType

from wktriage.core.errors import InfraError, TriageError, UsageError
from wktriage.core.paths import COLLECTION


def _load(name: str, **errors: type[TriageError]) -> ModuleType:
    """Return a module whose functions raise ``errors`` in place of its classes of those names."""
    module = ModuleType(name)
    source = COLLECTION / "plugins" / "module_utils" / f"{name}.py"
    SourceFileLoader(name, str(source)).exec_module(module)
    vars(module).update(errors)
    return module


supervisor = _load("wk_supervisor", ProcessError=InfraError)
docker = _load("wk_docker", DockerError=InfraError)
data_root = _load("wk_data_root", DataRootError=UsageError)
load = _load("wk_load")

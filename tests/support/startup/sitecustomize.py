"""Halves the CPU time of a module in the test suite, which puts this folder on PYTHONPATH.

Ansible's modules and our host programs arrive as zip files, whose code Python compiles at each
start, twice. Here it is cached by its content. The arguments of a task are not in these files.
It patches a private function of zipimport, so it is never shipped.
Python 3.8, standard library only.
"""

import _imp
import atexit
import gc
import marshal
import os
import sys
import zipimport

HERE = os.path.dirname(__file__)
CACHE = f"{HERE}/__pycache__"


def _cached(path: str, source: bytes) -> object:
    file = f"{CACHE}/{_imp.source_hash(sys.hexversion, source).hex()}.{sys.flags.optimize}.pyc"
    try:
        with open(file, "rb") as stored:
            code = marshal.loads(stored.read())
    except (OSError, EOFError, ValueError):
        code = _compile(path, source)
        if not sys.dont_write_bytecode:
            _store(file, marshal.dumps(code))
    _imp._fix_co_filename(code, path)  # type: ignore[attr-defined]
    return code


def _store(file: str, data: bytes) -> None:
    partial = f"{file}.{os.getpid()}"
    try:
        os.makedirs(CACHE, exist_ok=True)
        with open(partial, "wb") as stored:
            stored.write(data)
        os.replace(partial, file)
    except OSError:
        pass  # installed by another user, or the disk is full


def _run_hidden_one() -> None:
    """Run the Python's own sitecustomize, which Nix and Homebrew need to find packages."""
    sys.path[:] = [entry for entry in sys.path if entry != HERE]
    this = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError:
        pass
    finally:
        sys.modules.setdefault(__name__, this)


if __name__ == "sitecustomize":
    # Later versions may call it differently, and then do without the cache.
    if sys.version_info < (3, 15):
        _compile = vars(zipimport)["_compile_source"]
        vars(zipimport)["_compile_source"] = _cached
    # These programs live for seconds, and need no search for cycles, not even when they end.
    gc.disable()
    atexit.register(gc.freeze)
    _run_hidden_one()

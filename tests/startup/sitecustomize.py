"""Makes each Python that a test starts cheaper; conftest.py puts this folder on PYTHONPATH.

Ansible's modules and our host programs arrive as zip files, whose code Python compiles at each
start, twice. That is most of the CPU time of a task. Here it is cached by its content.
Python 3.8, standard library only.
"""

import _imp
import gc
import marshal
import os
import sys
import zipimport

CACHE = f"{__file__.rpartition('/')[0]}/__pycache__"


def _cached(path: str, source: bytes) -> object:
    file = f"{CACHE}/{_imp.source_hash(sys.hexversion, source).hex()}.{sys.flags.optimize}.pyc"
    try:
        with open(file, "rb") as stored:
            code = marshal.loads(stored.read())
    except OSError:
        code, partial = _compile(path, source), f"{file}.{os.getpid()}"
        try:
            os.makedirs(CACHE, exist_ok=True)
            with open(partial, "wb") as stored:
                marshal.dump(code, stored)
            os.replace(partial, file)
        except OSError:
            pass  # another user, or a disk that the test has filled
    _imp._fix_co_filename(code, path)
    return code


# Later versions may call it differently, and then do without the cache.
if sys.version_info < (3, 15):
    _compile, zipimport._compile_source = zipimport._compile_source, _cached
gc.set_threshold(50_000)

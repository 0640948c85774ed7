"""Analyzes recordings, renders their summaries and HTML reports, and prints all failures.

    python -m tools.stress.pages [FOLDER ...]    # default: incidents/

The tool reads the archives in each folder and the files listed in its labels.jsonl. An error in a
single section of a report also counts as a failure. The exit code is 1 if anything fails.
"""

from __future__ import annotations

import json
import sys
import traceback
import warnings
from pathlib import Path

from wktriage.bundle.bundle import Bundle
from wktriage.core.paths import PROJECT
from wktriage.importers.archive import open_input
from wktriage.report import summary
from wktriage.report.html import page
from wktriage.verdict.classification import analyze


def recordings(folder: Path) -> list[Path]:
    """Return the archives and the labelled files in a folder and below it."""
    found = set(folder.rglob("*.tar.xz"))
    for labels in folder.rglob("labels.jsonl"):
        for row in map(json.loads, labels.read_text("utf-8").splitlines()):
            found.update(labels.parent / row[key] for key in ("file", "twin") if row.get(key))
    # In the label of an archive, "file" is a source file of the server.
    return sorted(path for path in found if path.exists())


def main(folders: list[Path]) -> int:
    """Render all recordings in the folders; return the exit code."""
    warnings.simplefilter("error", page.PartFailed)
    paths, failed = [path for folder in folders for path in recordings(folder)], 0
    for path in paths:
        try:
            with open_input([path]) as directory:
                bundle = Bundle.open(directory)
                verdict = analyze(bundle)
                summary.render(verdict)
                page.render(bundle, verdict)
        except Exception:  # noqa: BLE001 (any exception is the finding)
            failed += 1
            print(f"{path}:\n{traceback.format_exc()}", flush=True)
    print(f"{len(paths)} recordings, {failed} failed")
    return 1 if failed or not paths else 0


if __name__ == "__main__":
    sys.exit(main([Path(name) for name in sys.argv[1:]] or [PROJECT / "incidents"]))

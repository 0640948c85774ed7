"""Hatch build hook that adds tracked files to the wheel, so that no local files get into it.

Files outside of Python packages go to ``wktriage/project``. An editable install reads them from the
checkout instead.
"""

from __future__ import annotations

import json
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

CARRIED = (
    *("ansible.cfg", "triage.yml"),
    *("playbooks", "inventory"),
    *("scenarios", "schemas"),
)
IN_COLLECTION = ("meta", "plugins", "roles")
COLLECTION = "wktriage/project/collections/ansible_collections/wukongim/triage"
LABELS = "labels.jsonl"
INCIDENTS = "wktriage/project/incidents"


class WheelContents(BuildHookInterface):  # type: ignore[type-arg]
    """Adds the files and incidents listed in ``[tool.hatch...hooks.custom]``."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Add them to a wheel, at the paths that ``wktriage.core.paths`` expects."""
        if version == "editable":
            return
        root = Path(self.root)
        inside = {
            root / name: name.removeprefix("src/")
            if name.startswith("src/")
            else f"wktriage/project/{name}"
            for name in _tracked(root, ("src", *CARRIED))
        }
        inside |= {root / name: f"{COLLECTION}/{name}" for name in _tracked(root, IN_COLLECTION)}
        # src/wkhost is a link to these.
        for name in (Path(path).name for path in _tracked(root, ("plugins/module_utils",))):
            inside[root / "src/wkhost" / name] = f"wkhost/{name}"
        incidents = root / "incidents"
        rows = _with_baselines(incidents / LABELS, self.config["incidents"])
        for row in rows:
            name = f"{row['bundle']}.tar.xz"
            inside[incidents / name] = f"{INCIDENTS}/{name}"
        self._scratch = tempfile.TemporaryDirectory()
        labels = Path(self._scratch.name) / LABELS
        text = "".join(json.dumps(row, ensure_ascii=False) + "\n" for row in rows)
        labels.write_text(text, encoding="utf-8")
        inside[labels] = f"{INCIDENTS}/{LABELS}"
        build_data["force_include"].update({str(path): name for path, name in inside.items()})

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """Remove temporary files."""
        if version != "editable":
            self._scratch.cleanup()


def _tracked(root: Path, names: tuple[str, ...]) -> list[str]:
    """Return the existing files below ``names`` that git tracks."""
    # Git refuses a checkout of another user (such as a container's volume) by default.
    listed = subprocess.run(
        ["git", "-c", "safe.directory=*", "ls-files", "-z", "--", *names],
        cwd=root,
        capture_output=True,
        text=True,
        check=False,
    )
    if listed.returncode != 0:
        raise SystemExit(f"git can't list the files for the wheel: {listed.stderr.strip()}")
    return [name for name in listed.stdout.split("\0") if (root / name).is_file()]


def _with_baselines(labels: Path, names: list[str]) -> list[dict[str, Any]]:
    """Return the labels of the named incidents and of their baselines, in their order."""
    rows = [json.loads(line) for line in labels.read_text(encoding="utf-8").splitlines() if line]
    kept = {*names, *(row["baseline"] for row in rows if row["bundle"] in names)}
    return [row for row in rows if row["bundle"] in kept]

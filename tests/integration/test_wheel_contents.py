"""What goes into the wheel."""

from __future__ import annotations

import subprocess
from pathlib import Path

from tools.release import wheel_contents


def test_only_what_git_tracks_is_inside(tmp_path: Path) -> None:
    files = ("incidents/labels.jsonl", "src/wktriage/__init__.py", "inventory/replay/hosts.yml")
    files += ("plugins/module_utils/wk_docker.py",)
    for name in (*files, "inventory/bench/hosts.yml", "playbooks/id_rsa", "src/wktriage/key"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    for words in (["init", "-q"], ["add", *files]):
        subprocess.run(["git", *words], cwd=tmp_path, check=True)
    hook = wheel_contents.WheelContents(
        str(tmp_path),
        {"incidents": []},
        None,
        None,
        "",
        "wheel",  # type: ignore[arg-type]
    )
    build_data: dict[str, dict[str, str]] = {"force_include": {}}
    hook.initialize("standard", build_data)
    hook.finalize("standard", build_data, "")
    assert sorted(build_data["force_include"].values()) == [
        "wkhost/wk_docker.py",
        "wktriage/__init__.py",
        f"{wheel_contents.COLLECTION}/plugins/module_utils/wk_docker.py",
        "wktriage/project/incidents/labels.jsonl",
        "wktriage/project/inventory/replay/hosts.yml",
    ]

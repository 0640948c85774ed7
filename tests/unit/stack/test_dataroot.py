"""The data root: marker, links, what `clean` may empty."""

from __future__ import annotations

from pathlib import Path

import pytest

from wkhost import wk_data_root
from wktriage.core.errors import UsageError
from wktriage.stack import data_root


def test_data_of_nodes_is_measured_without_logs_and_emptied_but_for_the_marker(
    tmp_path: Path,
) -> None:
    root = tmp_path / "data"
    assert not data_root.wipe(root)
    wk_data_root.prepare(root, ["node1", "node2"], project="p")
    assert data_root.measured_mode(wk_data_root.data_bytes(root, ["node1", "node2"])) == "clean"
    (root / "node1" / "000001.log").write_text("12345")
    (root / "node1" / "logs").mkdir()
    (root / "node1" / "logs" / "app.log").write_text("not counted")
    assert wk_data_root.data_bytes(root, ["node1", "node2"]) == 5
    assert data_root.wipe(root)
    assert [path.name for path in root.iterdir()] == [wk_data_root.MARKER]


@pytest.mark.parametrize("marked_by_a_link", [False, True])
def test_files_without_marker_are_never_emptied(tmp_path: Path, marked_by_a_link: bool) -> None:
    root = tmp_path / "data"
    (root / "node1").mkdir(parents=True)
    if marked_by_a_link:
        (tmp_path / "real").touch()
        (root / wk_data_root.MARKER).symlink_to(tmp_path / "real")
    wk_data_root.prepare(root, ["node1"], project="p")
    with pytest.raises(UsageError, match="mode=clean will not empty"):
        data_root.wipe(root)
    assert (root / "node1").exists()
    data_root.check(root, wipe=False)


def test_links_are_removed_and_not_followed(tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "precious").write_text("x")
    root = tmp_path / "data"
    wk_data_root.prepare(root, ["node1"], project="p")
    (root / "node2").symlink_to(outside)
    (root / "node1" / "inner").symlink_to(outside)
    assert data_root.wipe(root)
    assert (outside / "precious").exists()
    (tmp_path / "link").symlink_to(root)
    with pytest.raises(UsageError, match="symbolic link"):
        data_root.check(tmp_path / "link", wipe=False)


def test_what_the_user_may_not_remove_is_left_to_root(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    wk_data_root.prepare(tmp_path, ["node1"], project="p")

    def refuse(_path: str) -> None:
        raise PermissionError

    monkeypatch.setattr("shutil.rmtree", refuse)
    asked: list[object] = []
    with pytest.raises(UsageError, match="belong to another user"):
        data_root.wipe(tmp_path, as_root=lambda *what: asked.append(what))
    assert asked == [(tmp_path, ["node1"])]


def test_home_and_slash_are_refused(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    for path in (Path("/"), tmp_path):
        with pytest.raises(UsageError, match="home directory"):
            data_root.check(path, wipe=False)


def test_what_cannot_be_read_is_unknown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "node1").mkdir()

    def refuse(*_args: object, onerror: object = None, **_kw: object) -> object:
        assert callable(onerror)
        onerror(PermissionError("no"))
        return iter(())

    monkeypatch.setattr("os.walk", refuse)
    total = wk_data_root.data_bytes(tmp_path, ["node1"])
    assert (total, data_root.measured_mode(total)) == (None, None)

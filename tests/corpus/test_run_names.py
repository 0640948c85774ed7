"""Every command takes a directory, an archive, a run's id, an incident's name or latest."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest
from tests.support.incidents import copied, in_full, wktriage

from wktriage.case.document import Subject
from wktriage.case.store import Case
from wktriage.core import paths
from wktriage.core.errors import UsageError
from wktriage.incidents.run_names import name_of, run_path
from wktriage.trials.designs.experiment import open_bundle

INCIDENT = "missing-two"  # a small one
RUN = "20260102T000000Z-custom-0001"


@pytest.fixture
def runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory of a user with one run, an empty cache and no browser."""
    copied("refused", tmp_path / "runs" / RUN)
    monkeypatch.setattr(paths, "INSTALLED", True)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("click.launch", lambda _page: 0)
    return tmp_path / "runs"


def test_a_run_is_named_by_path_id_or_latest(runs: Path) -> None:
    older = copied("refused", runs / "20260101T000000Z-custom-0001")
    assert run_path("latest") == runs / RUN
    assert run_path(older.name) == run_path(str(older)) == older


@pytest.mark.parametrize("name", ["latest", "nothing", "no/thing", ""])
def test_an_unknown_run_is_refused(name: str, tmp_path: Path) -> None:
    with pytest.raises(UsageError):
        run_path(name, tmp_path)


@pytest.mark.usefixtures("runs")
@pytest.mark.parametrize(
    "command",
    # They all take their run from one argument type.
    ["explain", "runs verify", "export --metrics"]
    + [in_full(command) for command in ("classify", "open", "runs compare refused")],
)
def test_commands_take_incidents_and_archives_and_default_to_latest(command: str) -> None:
    words = command.split()
    assert wktriage(*words, INCIDENT) == wktriage(*words, run_path(INCIDENT))
    assert wktriage(*words) == wktriage(*words, RUN)


def test_the_control_of_an_experiment_may_be_an_archive(runs: Path) -> None:
    assert (open_bundle(str(run_path(INCIDENT)), runs).root / "status.jsonl").is_file()


def test_open_writes_only_into_ones_own_runs(runs: Path) -> None:
    assert wktriage("open")[1].strip() == str(runs / RUN / "report.html")
    untrusted = copied(INCIDENT, runs.parent / "foreign")
    page = Path(wktriage("open", untrusted)[1].strip())
    assert page.is_file()
    assert not (untrusted / "report.html").exists()


@pytest.mark.parametrize("place", ["foreign", "runs/foreign"])
def test_open_only_shows_a_page_that_was_written_here(runs: Path, place: str) -> None:
    untrusted = copied(INCIDENT, runs.parent / place)
    (untrusted / "report.html").write_text("<script>planted</script>")
    assert "planted" not in Path(wktriage("open", untrusted)[1].strip()).read_text()


def test_open_keeps_ones_own_page(runs: Path) -> None:
    wktriage("classify", RUN, "--out", runs.parent / "reports")
    assert wktriage("open", "reports")[1].strip() == str(runs.parent / "reports/report.html")


def test_open_does_not_show_the_page_that_came_in_an_archive(runs: Path) -> None:
    (runs / RUN / "report.html").write_text("<script>planted</script>")
    with tarfile.open("sent.tar", "w") as archive:
        archive.add(runs / RUN, RUN)
    assert "planted" not in Path(wktriage("open", "sent.tar")[1].strip()).read_text()


def test_no_copy_of_a_log_and_its_secrets_is_kept(runs: Path) -> None:
    secret = "Zq7" * 5
    Path("app.log").write_text(f'level=error msg="login failed" password={secret}\n' * 9)
    assert "login failed" in Path(wktriage("open", "app.log")[1].strip()).read_text()
    with pytest.raises(UsageError):
        open_bundle("app.log", runs)
    kept = [file for file in runs.parent.rglob("*") if file.is_file() and file.name != "app.log"]
    assert not [file for file in kept if secret.encode() in file.read_bytes()]


def test_the_short_form_of_an_id_is_printed_and_taken_while_it_is_unique(runs: Path) -> None:
    assert name_of(runs / RUN) == "0001"
    assert run_path("0001") == runs / RUN
    assert name_of(run_path(INCIDENT)) == INCIDENT
    copied("refused", runs / "20260101T000000Z-custom-0001")
    assert name_of(runs / RUN) == RUN
    with pytest.raises(UsageError, match=RUN):
        run_path("0001")


def test_open_takes_a_case_or_a_part_of_its_id(runs: Path) -> None:
    first, _ = (Case.create(runs.parent / "cases", f"Is {n} slow?", Subject()) for n in ("xy", "z"))
    for name in (first.id, "xy"):
        assert wktriage("open", name)[1].strip() == str(first.directory / "case.html")
    with pytest.raises(UsageError, match=first.id):
        wktriage("open", "slow")

"""A git ref becomes what a stack runs: in a worktree, in time, or it is one clear error."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace
from tests.support.composefakes import Stack
from tests.support.repositories import commit, git
from tests.support.stackfakes import FakeDocker, asks
from tests.support.stackfakes import docker as docker

from wktriage.core.errors import UsageError
from wktriage.request import code as codes
from wktriage.request.code import Code
from wktriage.stack import builds, drivers
from wktriage.stack.builds import BuildError
from wktriage.stack.replay.driver import PLAYED

REPLAY = drivers.named("replay")
PLAY = 'cp incident.txt "$WK_BUILD_DIRECTORY/incident"; echo "built $WK_BUILD_REF"'
BINARIES = (
    'for p in wukongim wkbench; do cp code.txt "$WK_BUILD_DIRECTORY/$p"; '
    'chmod +x "$WK_BUILD_DIRECTORY/$p"; done'
)
# Like a task of Ansible, it dies of Ctrl-C without an exception.
TASK = """
import msgspec, signal, sys
from wktriage.stack import builds
signal.signal(signal.SIGINT, signal.SIG_DFL)
builds.build(msgspec.json.decode(sys.argv[1], type=builds.Code), None)
"""


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    root = tmp_path / "repository"
    commit(root, "old", incident_txt="slow-disk", code_txt="1")
    commit(root, "new", incident_txt="slowvol-all", code_txt="2")
    return root


def code_of(repository: Path, ref: str, command: str = PLAY) -> Code:
    asked = {"stack_build_command": command, "wukongim_checkout": str(repository)}
    code = codes.requested(asked, repository.parent / "runs", ref)
    assert code is not None
    return code


class TestBuild:
    def test_the_command_is_given_what_to_make_and_the_checkout_stays(
        self, repository: Path
    ) -> None:
        code = code_of(repository, "old", f"{PLAY}; env | grep WK_BUILD; pwd; touch here")
        (repository / "incident.txt").write_text("changed by hand")
        output = builds.build(code, REPLAY)
        message = dict(line.split("=", 1) for line in output.decode().splitlines() if "WK_" in line)
        assert message["WK_BUILD_REF"] == "old"
        assert message["WK_BUILD_COMMIT"] == git(repository, "rev-parse", "old")
        assert message["WK_BUILD_IMAGE"] == code.image
        assert output.decode().splitlines()[-1] == message["WK_BUILD_WORKTREE"]
        assert (Path(code.directory) / PLAYED).read_text() == "slow-disk"
        assert not Path(message["WK_BUILD_WORKTREE"]).exists()
        assert git(repository, "worktree", "list").count("\n") == 0
        assert git(repository, "status", "--short") == "M incident.txt"

    def test_what_was_built_is_not_built_again(self, repository: Path, tmp_path: Path) -> None:
        code = code_of(repository, "old", f"{PLAY}; echo once >> {tmp_path}/count")
        output: list[str] = []
        first, second = (builds.build(code, REPLAY, output.append) for _ in range(2))
        assert len(output) == 2  # that it begins, and how long it took
        assert (tmp_path / "count").read_text() == "once\n"
        assert first == second

    @pytest.mark.parametrize(
        ("command", "why"),
        [
            ("echo no such module; exit 2", "exit code 2. Its last output: no such module"),
            ("sleep 60", r"took longer than 0\.2 s, without any output"),
            ("true", r"no file incident in \$WK_BUILD_DIRECTORY"),
            ('echo nowhere > "$WK_BUILD_DIRECTORY/incident"', "no incident 'nowhere'"),
        ],
    )
    def test_a_build_that_fails_is_one_error(
        self, repository: Path, command: str, why: str
    ) -> None:
        code = code_of(repository, "new", command)
        with pytest.raises(BuildError, match=why) as raised:
            builds.build(code, REPLAY, seconds=0.2 if "sleep" in command else 60)
        kept = Path(f"{code.directory}.failed.txt")
        assert kept.read_bytes() == raised.value.output
        assert list(kept.parent.iterdir()) == [kept]
        assert git(repository, "worktree", "list").count("\n") == 0

    def test_what_it_started_ends_with_it(self, repository: Path, tmp_path: Path) -> None:
        mark = tmp_path / "pid"
        code = code_of(repository, "old", f"sleep 60 & echo $! > {mark}; {PLAY}")
        builds.build(code, REPLAY)
        state = Path(f"/proc/{mark.read_text().strip()}/stat")
        assert not state.exists() or state.read_text().split()[2] == "Z"

    @pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL])
    def test_an_interrupted_build_leaves_nothing(
        self, repository: Path, tmp_path: Path, how: int
    ) -> None:
        alive, temporary = tmp_path / "alive", tmp_path / "tmp"
        os.mkfifo(alive)
        temporary.mkdir()
        code = code_of(repository, "old", f"(sleep 60; echo survived) > {alive} & wait")
        with (
            subprocess.Popen(
                [sys.executable, "-c", TASK, msgspec.json.encode(code)],
                env={**os.environ, "TMPDIR": str(temporary)},
                start_new_session=True,
            ) as task,
            # Opens when the build runs, and ends with the last of its processes.
            alive.open() as pipe,
        ):
            os.killpg(task.pid, how)
            assert pipe.read() == ""
        deadline = time.monotonic() + 30
        while any(Path(code.directory).parent.iterdir()):
            assert time.monotonic() < deadline
            time.sleep(0.01)
        assert git(repository, "worktree", "list").count("\n") == 0
        assert list(temporary.iterdir()) == []

    @pytest.mark.parametrize("end", [PLAY, "false"], ids=["built", "failed"])
    def test_its_output_has_no_secrets(
        self, repository: Path, monkeypatch: pytest.MonkeyPatch, end: str
    ) -> None:
        monkeypatch.setenv("REGISTRY_TOKEN", "lavender7")
        command = (
            'PASSWORD=tangerine; echo "got $PASSWORD and $REGISTRY_TOKEN"; '
            f'echo "get https://ci:rosemary@proxy/x: 401"; {end}'
        )
        code = code_of(repository, "old", command)
        try:
            shown = builds.build(code, REPLAY).decode()
        except BuildError as error:
            shown = f"{error} {error.output.decode()}"
        (file,) = Path(code.directory).parent.rglob("*.txt")
        for text in (shown, file.read_text()):
            assert "proxy/x: 401" in text
            assert not any(secret in text for secret in ("tangerine", "lavender", "rosemary"))

    def test_a_build_may_clear_its_directory(self, repository: Path) -> None:
        code = code_of(repository, "old", f'rm -f "$WK_BUILD_DIRECTORY"/*; {PLAY}')
        assert [builds.build(code, REPLAY) for _ in range(2)] == [b"built old\n"] * 2

    def test_of_output_without_end_the_end_is_kept(self, repository: Path) -> None:
        with pytest.raises(BuildError, match="took longer") as raised:
            builds.build(code_of(repository, "old", "yes"), REPLAY, seconds=0.5)
        assert len(raised.value.output) == builds.KEPT_BYTES


class TestAsked:
    def test_without_a_command_nothing_says_how(self, repository: Path) -> None:
        with pytest.raises(UsageError, match=r"code=old needs stack_build_command.*WK_BUILD_IMAGE"):
            codes.requested({"code": "old", "wukongim_checkout": str(repository)}, Path())
        with pytest.raises(UsageError, match="needs the repository"):
            codes.requested({"code": "old", "stack_build_command": "make"}, Path())
        with pytest.raises(UsageError, match="has no commit 'nope'"):
            code_of(repository, "nope")

    def test_a_build_belongs_to_its_command(self, repository: Path) -> None:
        one, other = code_of(repository, "old"), code_of(repository, "old", "make")
        assert one.image != other.image
        inputs = one.inputs()
        assert codes.built(inputs) == one.commit
        assert codes.built({**inputs, "git_revision": "f" * 40}) is None
        turned = codes.inputs_for_commit(inputs, code_of(repository, "new").commit)
        assert turned == code_of(repository, "new").inputs()

    def test_a_v2_ref_is_refused_before_it_is_built(self, repository: Path) -> None:
        (repository / "pkg" / "wkdb").mkdir(parents=True)
        (repository / "pkg" / "wkdb" / "db.go").touch()
        git(repository, "add", "pkg")
        git(repository, "commit", "-m", "v2")
        with pytest.raises(BuildError, match="wktriage classify"):
            builds.build(code_of(repository, "HEAD"), REPLAY)

    def test_an_image_takes_the_place_of_the_compose_files(
        self, repository: Path, docker: FakeDocker
    ) -> None:
        stack = Stack(replace(asks(docker.checkout), code=code_of(repository, "old")))
        known = stack.create()
        assert {service["image"] for service in stack.override().values()} == {known["image"]}
        assert known["image"].startswith("wktriage-build:")

    def test_binaries_of_a_build_are_run(self, repository: Path) -> None:
        code = code_of(repository, "new", BINARIES)
        driver = drivers.named("processes")
        assert driver.unbuilt(code) == "no executable wukongim in $WK_BUILD_DIRECTORY"
        builds.build(code, driver)
        assert driver.unbuilt(code) is None
        request = driver.check_request(processes(repository, code="new"))
        assert request.code == code
        assert request.own["programs"]["wukongim_binary"]["file"] == f"{code.directory}/wukongim"


def processes(repository: Path, **given: Any) -> Any:
    from wktriage.request.request import RequestBuilder, StackHost

    host = StackHost(
        "localhost", "127.0.0.1", True, settings={"wk_benchmark_host": True, "wk_node_count": 3}
    )
    values = {
        "wukongim_checkout": str(repository),
        "stack_build_command": BINARIES,
        "runs_dir": str(repository.parent / "runs"),
        "data_root": str(repository.parent / "data"),
        **given,
    }
    return RequestBuilder(values, repository.parent, True, True, (host,))

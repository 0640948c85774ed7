"""Every kind of data file: what is wrong in one is one error with file, place and suggestion."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Meta, field
from tests.support.topologyfakes import sample
from tools.lab import faults, packing

from wktriage.core import topology as topologies
from wktriage.core.declarations import Declared, convert
from wktriage.core.errors import InfraError, TriageError, UsageError
from wktriage.core.paths import PROJECT
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.project_data import check_project_data
from wktriage.incidents import labels
from wktriage.request import knobs

Change = Callable[[Any], None]


def renamed(new: str, *path: str | int) -> Change:
    def change(document: Any) -> None:
        for token in path[:-1]:
            document = document[token]
        document[new] = document.pop(path[-1])

    return change


def put(value: object, *path: str | int) -> Change:
    def change(document: Any) -> None:
        for token in path[:-1]:
            document = document[token]
        document[path[-1]] = value

    return change


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A copy of the project's data files."""
    for folder in (PROJECT / "scenarios", causes.DIRECTORY, knobs.DIRECTORY):
        shutil.copytree(folder, tmp_path / folder.name)
    (tmp_path / "incidents").mkdir()
    shutil.copy(PROJECT / "incidents" / "labels.jsonl", tmp_path / "incidents")
    return tmp_path


def refused(error: type[TriageError], load: Callable[[], object]) -> str:
    with pytest.raises(error) as caught:
        load()
    return str(caught.value)


@pytest.mark.parametrize(
    ("file", "change", "place", "message"),
    [
        (
            "scenarios/custom.yml",
            renamed("usres", "workload", "users"),
            "/workload",
            "unknown key 'usres'; did you mean 'users'?",
        ),
        (
            "scenarios/custom.yml",
            put("40", "workload", "users"),
            "/workload/users",
            "expected a whole number, got text",
        ),
        (
            "scenarios/custom.yml",
            put(-1, "workload", "users"),
            "/workload/users",
            "expected a whole number >= ",
        ),
        (
            "scenarios/custom.yml",
            put("1", "workload", "rate"),
            "/workload/rate",
            "'1' is not a rate per second, such as 0.25/s",
        ),
        (
            "scenarios/mixed-highrate.yml",
            put(["person-hotpaht"], "isolates"),
            "/isolates/0",
            "did you mean 'person-hotpath'?",
        ),
        (
            "scenarios/custom.yml",
            put("send_eror", "success", "all", 2, "signal"),
            "/success/all/2/signal",
            "unknown signal 'send_eror'; did you mean",
        ),
        (
            "causes/event.yml",
            put("node_bakc", "causes", 0, "hypothesis"),
            "/causes/0/hypothesis",
            "unknown hypothesis 'node_bakc'; did you mean 'node_back'?",
        ),
        (
            "causes/event.yml",
            put("node_pausd == true", "causes", 0, "when"),
            "/causes/0/when/signal",
            "did you mean 'node_paused'?",
        ),
        (
            "causes/wait.yml",
            put(["folowers"], "causes", 0, "serves"),
            "/causes/0/serves/0",
            "did you mean 'followers'?",
        ),
        (
            "causes/wait.yml",
            put("channel_creation", "causes", 1, "element"),
            "/causes/1/element",
            "duplicate cause channel_creation",
        ),
        (
            "knobs/workload.yml",
            put("usres", "knobs", 0, "name"),
            "/knobs/0/name",
            "unknown workload key 'usres'; did you mean 'users'?",
        ),
        (
            "knobs/hypotheses.yml",
            put("rtae", "hypotheses", "replication_rpc", "experiment", "knob"),
            "/hypotheses/replication_rpc/experiment/knob",
            "unknown config knob 'rtae'",
        ),
        (
            "knobs/hypotheses.yml",
            put("smoke-defualt", "hypotheses", "bring_up", "experiment", "scenario"),
            "/hypotheses/bring_up/experiment/scenario",
            "did you mean 'smoke-default'?",
        ),
    ],
)
def test_project_data_is_checked_whole(
    project: Path, file: str, change: Change, place: str, message: str
) -> None:
    document = yaml.safe_load((project / file).read_text("utf-8"))
    change(document)
    (project / file).write_text(yaml.safe_dump(document))
    output = refused(
        UsageError, lambda: check_project_data(project, project / "knobs", project / "causes")
    )
    assert output.startswith(f"{project / file}: " + (f"at {place}: " if place else ""))
    assert message in output


def test_labels_survive_being_written_and_the_former_name_of_nodes_is_read(tmp_path: Path) -> None:
    source = PROJECT / "incidents" / "labels.jsonl"
    rows = labels.read(source)
    assert packing.text(reversed(rows)) == source.read_text("utf-8")
    former = tmp_path / "labels.jsonl"
    former.write_text(source.read_text("utf-8").replace('"nodes"', '"must_cite"'))
    assert labels.read(former) == rows


@pytest.mark.parametrize(
    ("change", "place", "message"),
    [
        (put("node:1", "targets"), "/targets", "did you mean 'nodes:1'?"),
        (put("puase", "inject", 0, "verb"), "", "did you mean 'pause'?"),
        (put("$seconds", "after_s"), "/after_s", "no parameter 'seconds'"),
        (
            put({"signal": "send_eror", "op": ">", "value": 0}, "labels", 0, "when"),
            "/labels/0/when/signal",
            "unknown signal 'send_eror'; did you mean",
        ),
        (put({"usres": 5}, "run"), "/run", "unknown extra var 'usres'; did you mean 'users'?"),
        (put({"scenario": "costum"}, "run"), "/run/scenario", "did you mean 'custom'?"),
    ],
)
def test_faults_are_checked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, change: Change, place: str, message: str
) -> None:
    document = yaml.safe_load((PROJECT / "tools" / "faults" / "pause-node.yml").read_text("utf-8"))
    change(document)
    monkeypatch.setattr(faults, "FAULTS", tmp_path)
    file = tmp_path / "pause-node.yml"
    file.write_text(yaml.safe_dump(document))
    output = refused(UsageError, lambda: faults.load("pause-node"))
    assert output.startswith(f"{file}: " + (f"at {place}: " if place else ""))
    assert message in output


@pytest.mark.parametrize(
    ("change", "place", "message"),
    [
        (renamed("node", "nodes"), "", "unknown key 'node'; did you mean 'nodes'?"),
        (put(["sned_path"], "also_ok"), "/also_ok/0", "did you mean 'send_path'?"),
    ],
)
def test_labels_are_checked_row_by_row(
    project: Path, change: Change, place: str, message: str
) -> None:
    file = project / "incidents" / "labels.jsonl"
    rows = [json.loads(line) for line in file.read_text("utf-8").splitlines()]
    change(rows[2])
    file.write_text("".join(json.dumps(row) + "\n" for row in rows))
    output = refused(
        UsageError, lambda: check_project_data(project, project / "knobs", project / "causes")
    )
    assert output.startswith(f"{file}:3: " + (f"at {place}: " if place else ""))
    assert message in output


@pytest.mark.parametrize(
    ("change", "place", "message"),
    [
        (renamed("data_rot", "data_root"), "", "unknown key 'data_rot'; did you mean 'data_root'?"),
        (
            put("containers", "nodes", 0, "handle", "kind"),
            "/nodes/0/handle/kind",
            "did you mean 'container'?",
        ),
        (put("", "driver"), "/driver", "'' is not text like"),
    ],
)
def test_topologies_are_checked(tmp_path: Path, change: Change, place: str, message: str) -> None:
    document = json.loads(json.dumps(sample().as_dict()))
    change(document)
    file = tmp_path / "topology.json"
    file.write_text(json.dumps(document))
    output = refused(InfraError, lambda: topologies.load(file))
    assert output.startswith(f"{file}: " + (f"at {place}: " if place else ""))
    assert message in output


JSON = st.recursive(
    st.none() | st.booleans() | st.integers(-5, 5) | st.text("sizewordn", max_size=5),
    lambda inner: (
        st.lists(inner, max_size=3)
        | st.dictionaries(
            st.sampled_from(["inner", "by_name", "many", "size", "words", "sise"]),
            inner,
            max_size=4,
        )
    ),
    max_leaves=12,
)


class Inner(Declared, frozen=True):
    size: Annotated[int, Meta(ge=1)]
    words: tuple[str, ...] = ()


class Outer(Declared, frozen=True):
    inner: Inner
    by_name: dict[str, Inner] = field(default_factory=dict)
    many: tuple[Inner, ...] = ()


@given(JSON)
def test_whatever_a_file_holds_is_either_as_declared_or_one_error(document: object) -> None:
    message = "file.yml: "
    try:
        convert(document, Outer, "file.yml")
    except UsageError as exc:
        message = str(exc)
    assert message.startswith("file.yml: ")
    assert "`" not in message


@given(st.text("abcxyz-", min_size=1, max_size=6), st.integers(-3, 0))
def test_a_mistake_inside_a_mapping_names_its_key(name: str, size: int) -> None:
    good = {"size": 1}
    document = {"inner": good, "by_name": {"first": good, f"n{name}": {"size": size}}}
    with pytest.raises(UsageError, match=f"at /by_name/n{name}/size: expected a whole number >= 1"):
        convert(document, Outer, "file.yml")


def test_the_project_is_as_declared() -> None:
    check_project_data()
    for name in faults.names():
        faults.load(name)
    assert knobs.load()["rate"].env == "WK_SIM_RATE"

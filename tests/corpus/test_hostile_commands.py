"""Text from a bundle reaches a command, a variable or a setting only through a type."""

from __future__ import annotations

import html
import json
import random
import re
import shlex
import shutil
import string
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from tests.support.incidents import copied, in_full, recorded, wktriage

from wktriage.bundle import manifest
from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.plugin_support import extra_vars
from wktriage.request import knobs, node_settings
from wktriage.run import reproduce
from wktriage.run.bench import Bench
from wktriage.verdict.classification import verdict_of

MARK = "evil"
TEMPLATE = f' ansible_connection={{{{lookup("pipe","{MARK}")}}}} wk_a={"a" * 80}'
ATTACKS = (
    TEMPLATE,
    *(f";{MARK};: ", f"$({MARK})", f"`{MARK}`", f"' {MARK} '", f'" {MARK}', f"\n{MARK}\n"),
    *(f" --{MARK}", f" wk_{MARK}=1", f"{{%{MARK}%}}", f"/../{MARK}", f"\\' {MARK}"),
)
DOCUMENTS = (
    *("manifest.json", "fingerprint.json", "topology.json", "window.json"),
    *("config/workload.json", "references/baseline.json"),
)
"""With env.txt and git.txt, all that a bundle keeps of the record of its run."""

FLUSH = "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW"
ACTING = {
    "WK_PROMETHEUS_BINARY_PATH": f"/tmp/{MARK}",
    "WK_PLUGIN_DIR": MARK,
    "WK_WEBHOOK_HTTP_ADDR": f"{MARK}.example",
    "WK_CLUSTER_MAX_CHANNELS": MARK,
    "GOGC": f"50\n{MARK}",
}


def edit(file: Path, change: Callable[[Any], Any]) -> None:
    file.write_text(json.dumps(change(json.loads(file.read_text()))))
    manifest.reseal(next(p for p in file.parents if (p / "manifest.json").exists()))


def poisoned(value: Any, poison: Callable[[str], str]) -> Any:
    """Change all strings. A changed key stands beside the old one, so that the rest is read."""
    if isinstance(value, dict):
        inner = {key: poisoned(item, poison) for key, item in value.items()}
        return {poison(key): item for key, item in inner.items()} | inner
    if isinstance(value, list):
        return [poisoned(item, poison) for item in value]
    return poison(value) if isinstance(value, str) else value


def instructions(bundle: Path, out: Path) -> list[str]:
    """Return all that screen, verdict, summary and page tell the reader to do or to run."""
    printed = wktriage("classify", bundle, "--out", out)[1]
    step = json.loads((out / "verdict.json").read_text())["next_experiment"]
    summary, page = ((out / name).read_text() for name in ("summary.md", "report.html"))
    on_page = re.findall(
        r'<(?:p class="(?:do|also)"|pre [^>]*"Command[^>]*)>(.*?)</(?:p|pre)>', page
    )
    assert on_page
    return [
        *re.findall(r"^(?:next|more) +(.*(?:\n(?:note)? +.*)*)", printed, re.MULTILINE),
        *re.findall(r"\S*wktriage .*", printed, re.MULTILINE),
        *(step[key] or "" for key in ("action", "command", "experiment")),
        *re.findall(r"What to do now.*|go tool .*", summary),
        *(html.unescape(re.sub("<[^>]*>", "", text)) for text in on_page),
    ]


def assert_harmless(bundle: Path, out: Path) -> str:
    text = "\n".join(instructions(bundle, out))
    assert MARK not in text
    return text


@pytest.mark.parametrize("incident", [in_full("paused-node"), "commitwin"])
@settings(max_examples=4)
@given(
    attack=st.lists(st.sampled_from(ATTACKS), min_size=1, max_size=2).map("".join),
    form=st.sampled_from(["{text}{attack}", "-{attack}", "{text}{attack} {text}"]),
    share=st.sampled_from([0.2, 0.5, 1.0]),
    seed=st.integers(),
)
@example(attack=TEMPLATE, form="{text}{attack}", share=1.0, seed=0)
def test_no_string_of_a_bundle_gets_into_a_command(
    incident: str, attack: str, form: str, share: float, seed: int
) -> None:
    chance = random.Random(seed)

    def poison(text: str) -> str:
        return form.format(text=text, attack=attack) if chance.random() < share else text

    with tempfile.TemporaryDirectory() as temporary:
        bundle = copied(incident, Path(temporary, "bundle"))
        for file in (bundle / "env.txt", bundle / "git.txt"):
            file.write_text(
                re.sub(r"[^=\n]+$", lambda m: poison(m[0]), file.read_text(), flags=re.M)
            )
        for name in filter(lambda name: (bundle / name).exists(), DOCUMENTS):
            edit(bundle / name, lambda document: poisoned(document, poison))
        assert "wktriage triage" in assert_harmless(bundle, Path(temporary, "out"))


def test_the_id_of_a_bundle_is_one_variable(tmp_path: Path) -> None:
    bundle = copied("mutex", tmp_path / "bundle")
    edit(bundle / "manifest.json", lambda document: document | {"bundle_id": f"mutex{TEMPLATE}"})
    edit(bundle / "manifest.json", lambda document: document | {"replay_of": None})
    assert "wktriage investigate" in assert_harmless(bundle, tmp_path / "out")


def test_the_name_of_a_node_is_not_a_command(tmp_path: Path) -> None:
    bundle = copied("paused-node", tmp_path / "bundle")
    name = f"wk-node2;{MARK} x;: wk-node2"
    for file in (bundle / "topology.json", *bundle.glob("*.jsonl")):
        file.write_text(file.read_text().replace("wk-node2", name))
    manifest.reseal(bundle)
    assert verdict_of(bundle)["nodes"] == [name]
    assert "docker unpause CONTAINER" in assert_harmless(bundle, tmp_path / "out")


def test_a_failed_baseline_only_chooses_among_our_own_steps(tmp_path: Path) -> None:
    bundle = copied("paused-node", tmp_path / "bundle")
    failed = {
        "healthy": False,
        "category": "send_path",
        "hypothesis": verdict_of(bundle)["hypothesis"]["id"],
        "next_step": f"Run: {MARK}",
        "nodes": [f"--{MARK}"],
    }
    edit(bundle / "references/baseline.json", lambda document: document | failed)
    assert verdict_of(bundle)["category"] == "baseline_health"
    assert "docker unpause CONTAINER" in assert_harmless(bundle, tmp_path / "out")


@pytest.mark.parametrize("name", [f"run{TEMPLATE}", f"run';{MARK};'"])
def test_the_name_of_an_archive_is_not_a_command(name: str, tmp_path: Path) -> None:
    archive = shutil.make_archive(
        str(tmp_path / name), "tar", recorded("commitwin").parent, recorded("commitwin").name
    )
    assert "--like RUN" in assert_harmless(Path(archive), tmp_path / "out")
    # Nor when the user puts it in.
    assert extra_vars.read([f"control={archive}"]) == {"control": archive}


@given(
    st.text(string.printable)
    | st.lists(st.sampled_from([*ATTACKS, "a", " ", "=", "-"])).map("".join)
)
def test_an_option_sets_its_variable_and_nothing_else(value: str) -> None:
    flag, given = shlex.split(commands.options(control=value))
    assert flag == "--control"
    assert given in (value, "CONTROL")
    assert not re.search(r"\{[{%#]|^-", given)


def test_the_next_command_has_the_knobs_and_names_the_other_settings(tmp_path: Path) -> None:
    bundle = copied("paused-node", tmp_path / "bundle")
    inputs = {"node_env": ACTING | {FLUSH: "400ms"}}
    edit(bundle / "fingerprint.json", lambda old: old | {"inputs": old["inputs"] | inputs})
    assert "--like" in assert_harmless(bundle, tmp_path / "out")
    values, notes = reproduce.like(str(bundle), {})
    assert values["node_env"] == {FLUSH: "400ms"}
    assert all(name in notes[-1] for name in ACTING)


def test_an_input_of_another_type_is_refused_or_left_out(tmp_path: Path) -> None:
    bundle = copied("baseline", tmp_path / "bundle")
    file = bundle / "fingerprint.json"
    whole, bench = json.loads(file.read_text()), Bench("compose", True, tmp_path)
    for name in (*whole["inputs"], "load"):
        for value in ([1], "text", 7, {"steps": [1], "users": [1]}):
            file.write_text(json.dumps(whole | {"inputs": whole["inputs"] | {name: value}}))
            with suppress(UsageError):  # any other error fails the test
                bench.check(reproduce.like(str(bundle), {})[0], built=False)


def test_a_command_with_many_knobs_is_not_cut_off_inside_its_quotes(tmp_path: Path) -> None:
    bundle = copied("highrate", tmp_path / "bundle")
    env = [knob.env for knob in knobs.load().values() if knob.kind == "config"]
    inputs = {"node_env": dict.fromkeys(env, "123456789")}
    edit(bundle / "fingerprint.json", lambda old: old | {"inputs": old["inputs"] | inputs})
    command = verdict_of(bundle)["next_experiment"]["command"] or ""
    assert shlex.split(command).count("--node-env") > 10


@pytest.mark.parametrize("name", ACTING)
def test_only_the_user_passes_a_setting_that_is_not_a_knob(name: str) -> None:
    known = {FLUSH: "400ms"}
    had = known | {name: ACTING[name]}
    with pytest.raises(UsageError, match=name) as refusal:
        node_settings.for_run(had, had, None)
    *shown, to_copy = str(refusal.value).splitlines()
    assert MARK in "".join(shown)
    assert MARK not in to_copy
    assert node_settings.for_run(had, had, {name: "7"}) == known | {name: "7"}
    assert node_settings.for_run(had, had, {name: node_settings.UNSET}) == known
    # An experiment that removes it.
    assert node_settings.for_run(had, known, {name: "7"}) == known

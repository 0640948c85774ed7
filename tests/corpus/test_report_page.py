"""report.html of a recorded run: self-contained, deterministic, hostile text stays text."""

from __future__ import annotations

import html
import json
import re
import shutil
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import pytest
from tests.support import incidents
from tests.support.incidents import recorded
from tests.support.recorded import Scenario, at

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.document import Verdict
from wktriage.report import rendering
from wktriage.report.html import evidence, node_timeline, page, plots
from wktriage.report.html.cited_lines import CitedLines
from wktriage.report.text import terminal_output
from wktriage.run.baseline import reference
from wktriage.verdict.classification import analyze


@pytest.fixture(scope="module")
def p01() -> Path:
    return recorded("p01")


@pytest.fixture(scope="module")
def verdict(p01: Path) -> Verdict:
    return analyze(Bundle.open(p01))


def rendered(bundle: Path) -> str:
    opened = Bundle.open(bundle)
    return page.render(opened, analyze(opened))


@pytest.fixture(scope="module")
def shown(p01: Path) -> str:
    return rendered(p01)


class Elements(HTMLParser):
    """Collects element names and their attributes."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.found: list[tuple[str, dict[str, str | None]]] = []
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.found.append((tag, dict(attrs)))


def test_page_is_one_file_that_allows_only_its_own_script_and_style(shown: str) -> None:
    elements = Elements(shown).found
    links = [a.get("href") for tag, a in elements if tag in {"link", "img", "iframe"}]
    assert links == ["data:,"]
    assert not [a for _, a in elements if str(a.get("href", "")).startswith(("http", "//", "/"))]
    assert not [a for tag, a in elements if "style" in a or (tag == "script" and "src" in a)]
    (script,) = re.findall(r"<script>(.*?)</script>", shown, re.DOTALL)
    assert "unsafe-inline" not in shown
    assert rendering.assets(*page.SCRIPTS) == (
        script,
        re.findall(r"script-src 'sha256-([^']+)'", shown)[0],
    )


def test_the_summary_names_class_node_time_and_step(shown: str) -> None:
    head = shown.partition("<nav")[0]
    for word in ("send path", "wk-node2", "06:06:27", "<code>wktriage triage"):
        assert word in head


def test_same_bytes_wherever_the_bundle_lies(p01: Path, shown: str, tmp_path: Path) -> None:
    assert rendered(Path(shutil.copytree(p01, tmp_path / "renamed"))) == shown


def test_hostile_evidence_stays_text(p01: Path, tmp_path: Path) -> None:
    bundle = tmp_path / "hostile"
    shutil.copytree(p01, bundle)
    attack = "</script><script>alert(1)</script>{{ 7*7 }}\x1b[31m<img src=x onerror=alert(2)>"
    rows = [json.loads(x) for x in (bundle / "status.jsonl").read_text().splitlines()]
    for row in rows:
        row.get("status", {})["last_error"] = attack
    (bundle / "status.jsonl").write_text("\n".join(map(json.dumps, rows)) + "\n")
    with (bundle / "logs/warn/wk-node1.log").open("ab") as log:
        line = f"2026-11-24 06:06:28.000\tERROR\t[x]\tf.go:1\t{attack}" + "z" * 10_000_000
        log.write(line.encode() + b"\xff\xfe\n")
    text = rendered(bundle)
    for harm in ("<script>alert", "<img src=x", "\x1b"):
        assert harm not in text
    assert len(text) < 3_000_000
    assert len([tag for tag, _ in Elements(text).found if tag == "script"]) == 2


def test_replay_is_reported_before_everything_else(p01: Path, verdict: Verdict) -> None:
    text = page.render(Bundle.open(p01), {**verdict, "replay_of": "<b>paused-node"})
    assert text.index("<strong>REPLAY</strong>") < text.index("<h1")
    assert "&lt;b&gt;paused-node" in text


def test_plots_share_one_axis_on_which_the_first_sign_is_marked(shown: str) -> None:
    found = re.search(r'id="data">(.*?)</script>', shown, re.DOTALL)
    assert found is not None
    data = json.loads(found.group(1))
    assert {p["key"] for p in data["plots"]} >= {"traffic", "errors", "cpu"}
    low, high = data["range"]
    for line in (line for plot in data["plots"] for line in plot["lines"]):
        assert all(low <= x <= high for x in line["x"])
        assert line["x"] == sorted(set(line["x"]))
        assert len(line["x"]) == len(line["y"]) <= plots.POINTS
    assert data["marks"][0]["kind"] == "since"


def during(state: str, *, again: float = 200) -> Any:
    """Return a node 1 that is in a state for ten seconds, and was started again at a second."""
    return lambda name, second: {
        "state": state if name == "wk-node1" and 60 <= second < 70 else "running",
        "started_at": at(-5 if name != "wk-node1" or second < again else again),
    }


@pytest.mark.parametrize(
    ("shown", "states"),
    [
        # That its container runs is no answer.
        ({"healthz": lambda n, s: (s < 60, 2.0)}, "up silent"),
        ({"resource": during("paused")}, "up paused up"),
        ({"resource": during("exited", again=70)}, "up down started up"),
    ],
)
def test_lane_tells_silent_paused_and_restarted_apart(
    shown: dict[str, Any], states: str, tmp_path: Path
) -> None:
    # What does not run answers nothing.
    def answers(node: str, second: int) -> tuple[bool, float]:
        return not (node == "wk-node1" and 60 <= second < 70), 2.0

    bundle = Scenario(tmp_path, **{"healthz": answers, **shown}).bundle()
    axis = plots.Axis.from_bundle(bundle)
    lane = node_timeline.read(bundle, axis.start, axis.end)["wk-node1"]
    assert " ".join(stretch.state for stretch in lane) == states


def test_without_container_states_cpu_shows_from_when_on_a_node_stood_still(p01: Path) -> None:
    bundle = Bundle.open(p01)
    axis = plots.Axis.from_bundle(bundle)
    lanes = node_timeline.read(bundle, axis.start, axis.end)
    assert {s.state for n in ("wk-node1", "wk-node3") for s in lanes[n]} == {"up"}
    up, still = lanes["wk-node2"]
    assert (up.state, still.state) == ("up", "still")
    assert axis.seconds(still.start) == pytest.approx(3, abs=2)
    assert still.end == pytest.approx(axis.end, abs=1)


def test_baseline_figures_become_a_band_and_hostile_ones_none(
    p01: Path, verdict: Verdict, tmp_path: Path
) -> None:
    (tmp_path / "references").mkdir()
    (tmp_path / "env.txt").write_text("SCENARIO=x\n")

    def bands(figures: object) -> dict[str, float]:
        file = tmp_path / "references" / "baseline.json"
        file.write_text(json.dumps({"category": "healthy", "figures": figures}))
        return plots.bands(Bundle.open(tmp_path))

    assert bands(reference(p01, verdict)["figures"])["cpu"] > 0
    # What bundles recorded earlier call it.
    assert bands({"sendack_p99": {"nodes": {"wk-node1": 0.25}}}) == {"latency": 250.0}
    for bad in (None, [], "x", {"sendack_p99": 1}, {"sendack_p99": {"nodes": {"n": "<b>"}}}):
        assert bands(bad) == {}


def test_the_cause_comes_first_in_the_table(verdict: Verdict) -> None:
    first, *others = evidence.causes(verdict)
    assert len(others) == len(verdict["causes"]) - 1
    assert first["result"] == "cause"
    assert (first["values"][0]["node"], first["values"][0]["result"]) == ("wk-node2", "yes")


def test_every_link_and_citation_leads_into_the_page(shown: str, p01: Path) -> None:
    elements = Elements(shown).found
    targets = {a["href"] for tag, a in elements if tag == "a"}
    targets |= {f"#{a['popovertarget']}" for _, a in elements if "popovertarget" in a}
    assert targets <= {f"#{a.get('id')}" for _, a in elements}
    cited = set(re.findall(r'popovertarget="([\w-]+)">([^<:]+):(\d+)<', shown))
    assert len(cited) > 10
    for target, file, number in cited:
        marked = shown.partition(f'id="{target}"')[2].partition("<mark>")[2].partition("<")[0]
        line = (p01 / file).read_text().split("\n")[int(number) - 1]
        assert html.unescape(marked)[:100] == " ".join(line.split())[:100]


def test_a_cited_series_shows_its_line_and_a_profile_its_stack(p01: Path) -> None:
    cited = CitedLines(Bundle.open(p01))
    cited.add([Citation("metrics/node1.prom", "", series="go_goroutines").as_dict()])
    cited.add([Citation("pprof/node1-cpu.pb.gz", "", excerpt="runtime.mallocgc").as_dict()])
    marked = [passage.lines[passage.line or 0].split()[0] for passage in cited.read()]
    assert marked == ["go_goroutines", "runtime.mallocgc"]


def test_a_dead_node_shows_its_exit_code_and_last_line() -> None:
    bundle = Bundle.open(recorded("kill-node1"))
    (dead,) = node_timeline.ended(bundle, bundle.nodes)
    last = (bundle.root / "logs/compose/wk-node1.log").read_text().splitlines()[-1]
    assert (dead["node"], dead["exit_code"]) == ("wk-node1", 0)
    assert last.split()[0] in dead["lines"][-1]


@pytest.fixture(scope="module")
def in_code() -> str:
    return page.render(Bundle.open(recorded("mutex")), incidents.verdict("mutex"))


def test_a_rate_that_is_short_from_the_start_is_not_dated_by_a_later_error(in_code: str) -> None:
    began, failed = json.loads(in_code.partition('id="data">')[2].partition("</script>")[0])[
        "marks"
    ]
    assert (began["kind"], round(began["earliest"]), round(failed["at"])) == ("since", 0, 20)


def test_the_page_has_the_next_step_of_the_terminal(in_code: str) -> None:
    rows = dict(terminal_output.verdict_rows(incidents.verdict("mutex")))
    top = in_code.partition("<nav")[0]
    assert (
        re.findall("<pre.*?</pre>", top)[0].count(rendering.words(rows[terminal_output.COMMAND]))
        == 1
    )
    assert 'class="stop"' not in top


def test_for_a_cause_in_the_code_the_flame_graph_comes_before_the_timeline(
    shown: str, in_code: str
) -> None:
    first = [
        text.index('<section id="profile"') < text.index('<section id="timeline"')
        for text in (in_code, shown)
    ]
    assert first == [True, False]

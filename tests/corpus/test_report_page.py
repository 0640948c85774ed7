"""report.html: self-contained, deterministic, hostile text stays text, unknown is not well."""

from __future__ import annotations

import hashlib
import html
import json
import re
import shutil
from html.parser import HTMLParser
from pathlib import Path
from typing import Any

import pytest
from tests.support.incidents import recorded
from tests.support.recorded import Scenario, at

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.citations import verify_citation
from wktriage.bundle.readers import logs
from wktriage.core.model import Citation
from wktriage.diagnosis.breakdown import STAGES
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.verdict import judge
from wktriage.report import breakdown, evidence, node_timeline, page, plots, rendering
from wktriage.report.cited_lines import CitedLines
from wktriage.run.baseline import reference


@pytest.fixture(scope="module")
def p01() -> Path:
    return recorded("p01")


@pytest.fixture(scope="module")
def verdict(p01: Path) -> Verdict:
    return judge(Bundle.open(p01))


def rendered(bundle: Path) -> str:
    opened = Bundle.open(bundle)
    return page.render(opened, judge(opened))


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


def test_first_screen_names_class_node_time_and_step(shown: str) -> None:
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


def test_unknown_is_never_shown_as_well(tmp_path: Path) -> None:
    (tmp_path / "env.txt").write_text("SCENARIO=x\n")
    text = rendered(tmp_path)
    assert "The logs hold none" not in text
    assert text.count("<dd>unknown</dd>") >= 3
    for said in ("Logs: not recorded", "Collectors: not recorded", "Fingerprint: not recorded"):
        assert said in text


def test_replay_is_said_before_everything_else(p01: Path, verdict: Verdict) -> None:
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
    axis = plots.Axis.of(bundle)
    lane = node_timeline.read(bundle, axis.start, axis.end)["wk-node1"]
    assert " ".join(stretch.state for stretch in lane) == states


def test_without_container_states_cpu_shows_from_when_on_a_node_stood_still(p01: Path) -> None:
    bundle = Bundle.open(p01)
    axis = plots.Axis.of(bundle)
    lanes = node_timeline.read(bundle, axis.start, axis.end)
    assert {s.state for n in ("wk-node1", "wk-node3") for s in lanes[n]} == {"up"}
    up, still = lanes["wk-node2"]
    assert (up.state, still.state) == ("up", "still")
    assert axis.seconds(still.start) == pytest.approx(3, abs=2)
    assert still.end == pytest.approx(axis.end, abs=1)


def test_long_runs_keep_peaks_and_gaps_in_few_points() -> None:
    points: list[tuple[float, float | None]] = [(float(t), 1.0) for t in range(40_000)]
    points[12_345], points[30_000] = (12_345.0, 99.0), (30_000.0, None)
    kept = plots.thin(points)
    assert len(kept) <= plots.POINTS
    assert {points[12_345], points[30_000]} <= set(kept)
    assert [p[0] for p in kept] == sorted(p[0] for p in kept)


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


def test_files_say_whether_they_are_what_the_manifest_lists(tmp_path: Path) -> None:
    where = tmp_path
    good = Scenario(where).bundle().sha256("window.json")
    entries = [
        {"path": "window.json", "sha256": good},
        {"path": "topology.json", "sha256": "0" * 64},
        {"path": "gone.json", "sha256": good},
        {"path": "metrics/node1.prom.err", "sha256": hashlib.sha256(b"timed out\n").hexdigest()},
        "not an entry",
    ]
    (where / "manifest.json").write_text(json.dumps({"files": entries, "collectors": ["x", {}]}))
    (where / "metrics" / "node1.prom.err").write_text("timed out\n")
    found = {f["path"]: (f["met"], f["status"]) for f in evidence.files(Bundle.open(where))}
    assert found["window.json"] == ("yes", "as listed")
    assert found["topology.json"] == ("no", "differs from the manifest")
    assert found["gone.json"] == ("no", "missing")
    assert found["metrics/node1.prom.err"] == ("unknown", "not fetched: timed out")
    assert found["health.jsonl"] == ("no", "not in the manifest, not used")
    assert "differs from the manifest" in rendered(where)


def test_figures_of_a_plot_are_there_as_text() -> None:
    plot = {"lines": [{"name": "sent", "x": [0, 4, 10, 14], "y": [1.0, 3.0, None, 5.0]}]}
    rows = dict(plots.table(plot, -10, 35))
    assert (rows["lowest"], rows["mean"], rows["highest"]) == (["1"], ["3"], ["5"])
    assert rows["12 to 16 s"] == ["5"]
    assert "8 to 12 s" not in rows


def test_the_cause_comes_first_in_the_table(verdict: Verdict) -> None:
    first, *others = evidence.causes(verdict)
    assert len(others) == len(verdict["causes"]) - 1
    assert first["result"] == "cause"
    assert (first["values"][0]["node"], first["values"][0]["result"]) == ("wk-node2", "yes")


def test_every_stage_of_the_breakdown_has_a_colour_of_its_own() -> None:
    style, _ = rendering.assets("report.css")
    colours = [re.search(rf"\.stage-{stage} {{ fill: (#\w+)", style) for stage in STAGES]
    assert len({found.group(1) for found in colours if found}) == len(STAGES)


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


def test_latency_bars_share_one_scale() -> None:
    stage = {"stage": "gateway", "title": "", "seconds": 2.0, "nodes": {"a": 1.0, "b": 4.0}}
    bars = breakdown.bars({"whole_s": 2.0, "stages": [stage]}, ["a", "b"])
    assert [float(bar["parts"][0]["width"]) for bar in bars] == [50, 25, 100]


@pytest.mark.parametrize("console", [True, False])
@pytest.mark.parametrize("wrappers", [0, 40])
def test_a_log_excerpt_has_message_and_error(console: bool, wrappers: int, tmp_path: Path) -> None:
    time = "2026-11-24 06:06:28.000"
    fields = {"detail": "long " * 60, "error": "append: " * wrappers + "disk is full"}
    line = json.dumps({"time": time, "level": "warn", "msg": "send failed", **fields})
    if console:
        line = f"{time}\tWARN\t[x]\tapp/f.go:1\tsend failed\t{json.dumps(fields)}"
    (tmp_path / "logs/warn").mkdir(parents=True)
    (tmp_path / "logs/warn/n.log").write_text(line + "\n")
    bundle = Bundle.open(tmp_path)
    (found,) = logs.scan(bundle, "n", None).templates.values()
    citation = bundle.cite(found.file, line=found.line, excerpt=found.excerpt)
    assert re.search("send failed.*disk is full", citation.excerpt)
    assert verify_citation(bundle, citation) is None

"""The page in a real browser: no console error, no request, nothing wider than the screen, axe."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from tests.support.incidents import in_full, recorded

from wktriage import report
from wktriage.bundle.bundle import Bundle
from wktriage.verdict.classification import analyze

ROOT = Path(__file__).resolve().parents[2]
CHROMIUM = shutil.which("chromium") or shutil.which("chromium-browser")
QUIET = (
    "--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-sync"
    " --disable-background-networking --disable-component-update --enable-logging=stderr --v=0"
)
AXE = ROOT / "tests" / "e2e" / "vendor" / "axe.min.js"
PROBE = """<script>
addEventListener("load", () => setTimeout(async () => {
  const graph = document.querySelector(".graph[open]");
  const boxes = () => graph.querySelectorAll("g.frame:not(.fade)").length;
  const whole = boxes();
  graph.querySelector(".functions button").click();
  const zooms = boxes() < whole && !!graph.querySelector('rect[fill*="found"]');
  graph.querySelector(".tools button").click();
  const flame = [zooms, boxes() === whole];
  document.querySelectorAll("#code details, .group").forEach(box => { box.open = true; });
  const wide = document.documentElement.scrollWidth > innerWidth + 1;
  const charts = document.querySelectorAll("canvas").length;
  const asked = performance.getEntriesByType("resource").length;
  const dark = matchMedia("(prefers-color-scheme: dark)").matches;
  const found = await axe.run({resultTypes: ["violations"]});
  const wrong = found.violations.map(v => v.id + " " + v.nodes[0].target).join("; ") || "nothing";
  const reasons = document.querySelector("details.paper");
  const before = reasons.open;
  dispatchEvent(new Event("beforeprint"));
  const printed = reasons.open;
  dispatchEvent(new Event("afterprint"));
  const folded = [before, printed, reasons.open];
  const box = selector => document.querySelector(selector).getBoundingClientRect();
  document.querySelector(".cite").click();
  const cited = box(":popover-open mark").width > 0 && box(":popover-open").right <= innerWidth;
  const legends = [...document.querySelectorAll(".u-series, .legend span")].every(
    entry => entry.getBoundingClientRect().right <= box("#timeline figure").right);
  const layout = [cited, legends, box(".next").top < box(".facts").top];
  const seen = {wide, charts, asked, dark, reasons: folded, axe: wrong, flame, layout};
  document.body.dataset.probe = Object.entries(seen).map(e => e.join("=")).join(" ");
}, 300));
</script>"""

pytestmark = pytest.mark.skipif(CHROMIUM is None, reason="no chromium on this machine")


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Path:
    out = tmp_path_factory.mktemp("page")
    bundle = Bundle.open(recorded("hotpath"))
    verdict = analyze(bundle)
    # Those after the third are folded on the screen, and not on paper.
    verdict["reasons"] = (verdict["reasons"] * 4)[:4]
    report.write_all(bundle, verdict, out, reference=Bundle.open(recorded("baseline")))
    return out / "report.html"


def dump(document: Path, profile: Path, *more: str) -> subprocess.CompletedProcess[str]:
    """Return the page as the browser has it after its scripts ran, and what it logged."""
    waits = ("--virtual-time-budget=15000", "--dump-dom", document.as_uri())
    return subprocess.run(
        [str(CHROMIUM), *QUIET.split(), *more, f"--user-data-dir={profile}", *waits],
        capture_output=True,
        text=True,
        timeout=120,
        check=True,
    )


def output_lines(done: subprocess.CompletedProcess[str]) -> list[str]:
    return [x for x in done.stderr.splitlines() if "CONSOLE" in x or "Refused" in x]


def test_page_draws_under_its_own_policy(page: Path, tmp_path: Path) -> None:
    done = dump(page, tmp_path, "--window-size=1280,800")
    assert output_lines(done) == []
    assert done.stdout.count("<canvas") == 9
    assert done.stdout.count('class="frame"') > 50


@pytest.mark.parametrize(("size", "scheme"), [in_full("1280,800", "light"), ("400,800", "dark")])
def test_page_asks_for_nothing_fits_and_is_accessible(
    page: Path, size: str, scheme: str, tmp_path: Path
) -> None:
    text = page.read_text()
    # Probe and axe are the test's own scripts: the page's policy would rightly refuse them.
    text = re.sub(r'<meta http-equiv="Content-Security-Policy"[^>]*>', "", text)
    probed = tmp_path / "probed.html"
    scripts = f"<script>{AXE.read_text()}</script>{PROBE}"
    probed.write_text(text.replace("</body>", scripts + "</body>"))
    more = ["--blink-settings=preferredColorScheme=0"] if scheme == "dark" else []
    done = dump(probed, tmp_path / "profile", f"--window-size={size}", *more)
    assert output_lines(done) == []
    found = re.search(r'data-probe="([^"]*)"', done.stdout)
    assert found is not None
    dark = str(scheme == "dark").lower()
    expected = f"wide=false charts=9 asked=0 dark={dark} reasons=false,true,false axe=nothing"
    assert found.group(1) == f"{expected} flame=true,true layout=true,true,true"

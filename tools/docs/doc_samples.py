#!/usr/bin/env python3
"""Updates the sample output in the README, and takes screenshots of the report.

Given a case directory of ``wktriage history``, the tool updates docs/measurements/history.md
instead. Given one of ``wktriage scale``, it updates the screenshot in docs/how-to/scale.md.
The tool takes two minutes and needs Chromium.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PICTURES = {"report": ('<aside class="replay"', 600), "timeline": ('<section id="timeline"', 705)}
"""Screenshots by name: the HTML at their top, and their height in pixels."""
HISTORY = ('<section aria-labelledby="revisions"', 845)
SCALE = ('<section class="exp" aria-labelledby="g1"', 520)


def picture(page: Path, name: str, start: str, height: int) -> None:
    """Take a screenshot of a page. Raises CalledProcessError when the browser fails."""
    browser = shutil.which("chromium") or shutil.which("chromium-browser") or "chromium"
    target = ROOT / "docs" / "screenshots" / f"{name}.png"
    target.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as directory:
        text = page.read_text("utf-8")
        shown = Path(directory, "shown.html")
        main = "<main>" if start.startswith("<section") else ""
        head = text[: text.index(">", text.index("<body")) + 1]
        shown.write_text(head + main + text[text.index(start) :], "utf-8")
        flags = ("headless", "no-sandbox", "disable-gpu", "hide-scrollbars")
        # Otherwise, parts of the page may be missing on a busy machine.
        options = [f"--{flag}" for flag in (*flags, "run-all-compositor-stages-before-draw")]
        options += [f"--user-data-dir={directory}", f"--window-size=1100,{height}"]
        options += [f"--screenshot={target}", "--virtual-time-budget=5000"]
        command = [browser, *options, shown.as_uri()]
        subprocess.run(command, check=True, capture_output=True, timeout=120)


def replaced(page: Path, name: str, text: str) -> None:
    """Replace the sample ``name`` of a page."""
    begin, _, rest = page.read_text("utf-8").partition(f"<!-- sample: {name} -->\n")
    _, end, after = rest.partition("<!-- end of sample -->")
    page.write_text(f"{begin}<!-- sample: {name} -->\n{text}\n{end}{after}", "utf-8")


def history(case: Path) -> None:
    """Write the changes and revisions of a history to its page, with a screenshot."""
    text = (case / "case.md").read_text("utf-8")
    replaced(
        ROOT / "docs" / "measurements" / "history.md", "history", text.partition("\n")[2].strip()
    )
    picture(case / "case.html", "history", *HISTORY)


def main() -> int:
    """Write the output of ``make triage`` to the README, and screenshots to docs."""
    for case in map(Path, sys.argv[1:2]):
        if SCALE[0] in (case / "case.html").read_text("utf-8"):
            picture(case / "case.html", "scale", *SCALE)
        else:
            history(case)
        return 0
    subprocess.run(["make", "--silent", "setup"], cwd=ROOT, check=True)
    command = ["make", "--no-print-directory", "triage"]
    environment = {**os.environ, "WKTRIAGE_PLAIN": "1", "COLUMNS": "100"}
    done = subprocess.run(
        command, check=False, cwd=ROOT, env=environment, capture_output=True, text=True
    )
    report = re.search(r"^report +(\S+)", done.stdout, re.MULTILINE)
    if report is None:
        print(done.stdout + done.stderr)
        return 1
    output = done.stdout[done.stdout.rindex("\nREPLAY of ") : done.stdout.rindex("\n[")].strip()
    replaced(ROOT / "README.md", "make triage", f"```text\n{output}\n```")
    for name, (start, height) in PICTURES.items():
        picture(ROOT / report[1], name, start, height)
    return 0


if __name__ == "__main__":
    sys.exit(main())

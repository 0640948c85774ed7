"""Generated pages are those of now, links lead somewhere, tracked files name no machine."""

from __future__ import annotations

import re
import subprocess
import tomllib
from pathlib import Path

import pytest
import yaml
from tools.docs import gen_docs

from wktriage import __version__
from wktriage.core.paths import PROJECT

ROOT = Path(__file__).resolve().parents[2]
# In pieces, so that this file does not hold what it looks for.
FORBIDDEN = {
    "path of one machine": "|".join(
        ["/wo" + r"rk/(?:main|shared|\.)", "/op" + "t/scratch", r"/hom" + r"e/\w+/"]
    ),
    "package registry": "|".join(["py" + r"pi\.org", "pythonho" + "sted", r"galaxy\.ansi" + "ble"]),
    "note to oneself": r"\b(?:TO" + "DO|FIX" + r"ME|XX" + r"X)\b",
}
#: Not ours word by word: the licence text, locks, recordings, vendored scripts.
EXTERNAL = re.compile(
    r"LICENSE|.*\.lock|incidents/.*|tests/fixtures/.*|.*/vendor/.*|.*\.min\.(js|css)"
)


def tracked() -> list[Path]:
    done = subprocess.run(["git", "ls-files", "-z"], cwd=ROOT, capture_output=True, check=True)
    names = done.stdout.decode().split("\0")
    return [Path(n) for n in names if n and (ROOT / n).is_file()]


def test_a_checkout_stays_small() -> None:
    """The limits and what to do about them are under "Recordings" in CONTRIBUTING.md."""
    megabytes = {str(path): (ROOT / path).stat().st_size / 1e6 for path in tracked()}
    assert not {name: size for name, size in megabytes.items() if size > 2}
    assert sum(megabytes.values()) <= 56


def test_generated_pages_are_current() -> None:
    old = [str(path) for path in gen_docs.stale()]
    assert not old, f"run make docs: {old}"


def has_heading(page: Path, anchor: str) -> bool:
    """Return whether GitHub finds an anchor on a page; any page has the empty one."""
    headings = re.findall(r"^#+ (.*)", page.read_text("utf-8"), re.MULTILINE) if anchor else [""]
    return anchor in (re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-") for text in headings)


def test_relative_links_lead_somewhere() -> None:
    broken = []
    for path in tracked():
        if path.suffix != ".md" or EXTERNAL.fullmatch(str(path)):
            continue
        text = (ROOT / path).read_text(encoding="utf-8")
        for target, anchor in re.findall(r"\]\(([^)#\s]*)#?([^)]*)\)", text):
            page = ROOT / path.parent / (target or path.name)
            if "://" not in target and not (page.exists() and has_heading(page, anchor)):
                broken.append(f"{path}: {target}#{anchor}")
    assert not broken


@pytest.mark.parametrize("what", sorted(FORBIDDEN))
def test_tracked_files_hold_no(what: str) -> None:
    pattern = re.compile(FORBIDDEN[what])
    found = []
    for path in tracked():
        if EXTERNAL.fullmatch(str(path)):
            continue
        raw = (ROOT / path).read_bytes()
        if b"\0" in raw:  # a picture or an archive holds no words, only bytes that look so
            continue
        text = raw.decode("utf-8", errors="replace")
        lines = enumerate(text.splitlines(), 1)
        found += [f"{path}:{n}: {line.strip()[:80]}" for n, line in lines if pattern.search(line)]
    assert not found


def test_locks_name_no_index() -> None:
    for path in ROOT.glob("requirements*.lock"):
        text = path.read_text(encoding="utf-8")
        assert "://" not in text
        assert "--hash=sha256:" in text


def test_no_page_says_how_to_compile_wukongim() -> None:
    """That is for WuKongIM to document, and it changes without us."""
    pages = [
        page for where in ("*.md", "docs/**/*.md", "skills/**/*.md") for page in PROJECT.glob(where)
    ]
    assert [p.name for p in pages if re.search(r"\b(go|docker) build ", p.read_text())] == []


def test_package_and_collection_have_one_version() -> None:
    assert tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"] == __version__
    assert yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"] == __version__


def test_the_chinese_readme_has_the_commands_of_the_english_one() -> None:
    def commands(name: str) -> list[str]:
        blocks = re.findall(r"```console\n(.*?)```", (ROOT / name).read_text("utf-8"), re.DOTALL)
        return [line.partition("#")[0].strip() for block in blocks for line in block.splitlines()]

    assert commands("README.zh-CN.md") == commands("README.md")

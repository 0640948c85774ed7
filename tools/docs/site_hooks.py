"""MkDocs hooks that publish the files outside docs/ that the documentation links to.

Pages use relative links, such as ../SECURITY.md, so that they work on GitHub. MkDocs only knows
the files in docs/. These hooks add the others under project/ and adjust the links.
"""

from __future__ import annotations

import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parents[2]
PUBLISHED = (
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "SECURITY.md",
    "roles/*/README.md",
    "roles/stack/templates/*/*.j2",
)
RELATIVE_LINK = re.compile(r"(?<=\]\()[^):#\s]+(?=[)#])")


def site_path(file: Path) -> str:
    """Return the location of a repository file within the site's sources."""
    name = file.resolve().relative_to(ROOT).as_posix()
    return name.removeprefix("docs/") if name.startswith("docs/") else f"project/{name}"


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Add the files that match ``PUBLISHED`` to the site."""
    for pattern in PUBLISHED:
        for path in sorted(ROOT.glob(pattern)):
            files.append(File.generated(config, site_path(path), abs_src_path=str(path)))


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Return a page's Markdown with its relative links adjusted to the layout of the site."""
    source = Path(str(page.file.abs_src_path)).parent
    start = posixpath.dirname(page.file.src_uri) or "."
    return RELATIVE_LINK.sub(
        lambda link: posixpath.relpath(site_path(source / link[0]), start), markdown
    )

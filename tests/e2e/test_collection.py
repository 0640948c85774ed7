"""The project as a collection: built, installed from the file, used from an empty folder."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.programs import ROOT, extra, run

from wktriage.diagnosis.verdict import verdict_of


def example(page: str, language: str) -> str:
    """Return the first block of code in this language on a page of the documentation."""
    return (ROOT / "docs" / page).read_text().split(f"```{language}\n")[1].partition("```")[0]


@pytest.mark.slow
def test_the_documented_playbook_works_with_the_installed_collection(tmp_path: Path) -> None:
    home = tmp_path / "home"
    (home / "group_vars").mkdir(parents=True)
    (home / "hosts.yml").write_text(example("install.md", "yaml"))
    (home / "ticket.yml").write_text(example("playbooks.md", "yaml"))
    (home / "ticket.txt.j2").write_text(example("playbooks.md", "jinja"))
    # Words that inventories have for other things.
    (home / "group_vars" / "all.yml").write_text("users: [deploy]\nmode: '0644'\n")

    def done(program: str, *words: str) -> str:
        ended = run(
            program,
            *words,
            cwd=home,
            ANSIBLE_COLLECTIONS_PATH=str(tmp_path),
            ANSIBLE_STDOUT_CALLBACK="wukongim.triage.wktriage",
        )
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout

    done("ansible-galaxy", "collection", "build", str(ROOT), "--output-path", str(tmp_path))
    (archive,) = tmp_path.glob("wukongim-triage-*.tar.gz")
    done("ansible-galaxy", "collection", "install", "--offline", str(archive), "-p", str(tmp_path))
    given = ("-i", "hosts.yml", *extra(runs_dir=tmp_path / "runs", stack_project="e2e-coll"))
    assert "a run can start on localhost" in done(
        "ansible-playbook", "wukongim.triage.check", *given
    )
    done("ansible-playbook", "ticket.yml", *given, *extra(duration=8, profile_seconds=0))
    (bundle,) = (tmp_path / "runs").glob("2*-smoke-default-*")
    verdict = verdict_of(bundle)
    ticket = (home / "ticket.txt").read_text()
    assert ticket.startswith(f"{verdict['category']}: {verdict['headline']}\n")

"""An investigation on replayed recordings, with its experiment: run, judged, recorded."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.programs import replay

from wktriage.case.store import Case

pytestmark = [pytest.mark.slow, pytest.mark.full]


def test_a_setting_is_found_guilty_by_taking_it_away(tmp_path: Path) -> None:
    """From a recorded failure to the experiment on its setting, by itself, judged and recorded.

    Two runs a side can decide nothing, which the outcome has to say.
    """
    where: dict[str, object] = {
        "runs_dir": tmp_path / "runs",
        "cases_dir": tmp_path / "cases",
        "stack_project": "e2e-experiment",
        "profile_seconds": 0,
        "duration": 12,
    }
    asked = where | {"repeats": 2, "seed": 1, "foreign_load": 0.6, "budget": "40m"}
    done = replay("playbooks/investigate.yml", incident="commitwin", **asked)
    assert done.returncode == 0, done.stdout[-4000:]
    assert "run 1 of 4, about" in done.stdout
    assert "report.html" not in done.stdout
    (name,) = (p.name for p in (tmp_path / "cases").iterdir() if not p.name.startswith("."))
    case = Case.load(tmp_path / "cases", name)
    first, repeated = (trial.runs[0] for trial in case.document.steps)
    assert first.category == repeated.category == "send_path"
    assert case.document.answer is not None
    assert case.document.answer.outcome == "nothing_left"
    assert case.document.answer.command.split()[-2:] == ["--extend", name]
    assert case.document.replayed

    (experiment,) = case.experiments
    assert experiment.registration.variable.before == "400ms"
    assert len(case.document.series("experiment/1").runs) == 4
    assert experiment.final_evaluation is not None
    assert (experiment.outcome, experiment.final_evaluation.more_pairs) == ("inconclusive", 2)
    assert (
        experiment.final_evaluation.held.control,
        experiment.final_evaluation.held.treatment,
    ) == ((0, 0), (1, 1))
    assert "400ms -&gt; not set" in (tmp_path / "cases" / name / "case.html").read_text()
    control = first.bundle.path

    # It goes on where it ended, and does no run again.
    again = replay("playbooks/investigate.yml", case=name, **asked)
    assert again.returncode == 0, again.stdout[-4000:]
    assert Case.load(tmp_path / "cases", name).document.answer == case.document.answer
    assert len(list((tmp_path / "runs").glob("[!.]*"))) == 6

    refused = replay(
        "playbooks/experiment.yml",
        **where,
        control=control,
        variable="gateway_workers",
        value=512,
        expect="achieved_rate_ratio >= 0.95",
        min_effect="10%",
    )
    assert refused.returncode != 0
    assert "not recorded" in " ".join(refused.stdout.split())
    assert len(Case.load(tmp_path / "cases", name).experiments) == 1

    checkout = tmp_path / "checkout"
    (checkout / "docs" / "development").mkdir(parents=True)
    recorded = replay(
        "playbooks/record.yml", case=name, wukongim_checkout=checkout, cases_dir=tmp_path / "cases"
    )
    assert recorded.returncode == 0, recorded.stdout[-4000:]
    text = (checkout / "docs" / "development" / "WKSIM_STRESS_FINDINGS.md").read_text()
    assert text.count(f"`{name}`") == 1
    assert "inconclusive" in text

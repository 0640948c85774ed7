"""``wktriage runs verify``: check a bundle and its verdict."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from wktriage import report
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.signature import signer
from wktriage.cli.arguments import BUNDLE, PATH, budget_options, within_budget
from wktriage.cli.output import say
from wktriage.core import evidence_files, private_files
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import clean
from wktriage.diagnosis.verdict_files import NAME
from wktriage.importers.archive import opened
from wktriage.report.text import verdict_text
from wktriage.verdict.classification import analyze

MISMATCH_EXIT_CODE = 3
SHOWN = 200


@click.command()
@BUNDLE
@click.option("--signature", type=PATH, help="File with an SSH signature of the manifest.")
@click.option(
    "--allowed-signers",
    type=PATH,
    default=Path("~/.ssh/allowed_signers"),
    show_default=True,
    help="The list of trusted signers, in the allowed_signers format of ssh-keygen.",
)
@budget_options()
def verify(bundle: Path, signature: Path | None, allowed_signers: Path) -> int:
    """Check that a bundle and its verdict have not been modified.

    The command compares the bundle's files with its manifest. It then analyzes the evidence again
    and compares the result with verdict.json.

    With --signature, the manifest must be signed by an allowed signer. The signature covers only
    the evidence, so the verdict and the reports must also be identical to the ones that this
    version of wktriage generates.

    The exit code is 0 if everything matches, and 3 otherwise.
    """
    with within_budget(), opened(bundle) as directory:
        allowed = allowed_signers.expanduser()
        by, why = signer(directory, signature, allowed) if signature else (None, "")
        evidence = Bundle.open(directory)
        written = verdict_files.read(directory / NAME) if (directory / NAME).is_file() else None
        fresh = analyze(evidence)
        problems = [*evidence.mismatches, *evidence.budget.statements()]
        problems += [f"{file} is too large to be checked" for file in evidence.too_large]
        differences = _differences(written or fresh, fresh)
        altered = _altered(evidence, fresh)
        unsigned = sorted(name for name in evidence_files.DERIVED if (directory / name).exists())
    if signature and by is None:
        problems.append(f"The signature is not valid: {why}")
    if signature:
        problems += [f"{name} is not signed and does not match the evidence" for name in altered]
    _print_problems([*problems, *differences])
    say(f"Bundle: {clean(verdict_text.identity(fresh), 200)}")
    covered = len(evidence.files) - evidence.exists("manifest.json")
    if evidence.manifest is None:
        say(f"Files: {covered}, but there is no manifest to compare them with")
    else:
        say(f"Files: {covered} compared with the manifest, {len(evidence.mismatches)} disagree")
    if signature:
        say(f"Signature: {'not valid' if by is None else f'good, by {clean(by, 200)}'}")
    if by is not None:
        others = f", not {', '.join(unsigned)}" if unsigned else ""
        say(f"The signature covers the manifest and the files that it lists{others}")
    if altered:
        say(
            f"Don't open or trust {', '.join(altered)}: the content was modified, or written by "
            "another version. Run wktriage open to regenerate the report."
        )
    if written is None:
        say(f"Verdict: no {NAME} in the bundle; the evidence says {verdict_text.headline(fresh)}")
    else:
        agrees = "differs from" if differences else "is"
        say(f"Verdict: {NAME} {agrees} what the evidence says: {verdict_text.headline(fresh)}")
    return MISMATCH_EXIT_CODE if problems or differences else 0


def _altered(evidence: Bundle, fresh: Verdict) -> list[str]:
    """Return the names of the verdict and report files that differ from regenerated ones."""
    file, expected = evidence.root / NAME, verdict_files.dump(fresh)
    try:
        differs = file.exists() and private_files.read(file, len(expected) + 1) != expected
        return [*([NAME] if differs else []), *report.altered(evidence, fresh)]
    except OSError as error:
        raise private_files.failure(evidence.root, error) from error


def _print_problems(wrong: list[str]) -> None:
    for why in wrong[:SHOWN]:
        say(clean(why, 400), err=True)
    if more := len(wrong[SHOWN:]):
        say(f"and {more} more", err=True)


def _differences(verdict: Verdict, fresh: Verdict) -> list[str]:
    """Return how a verdict differs from a new one, including added and missing sections."""
    return [
        f"{NAME}: {key} is {_format_value(verdict.get(key))}, "
        f"but the evidence says {_format_value(fresh.get(key))}"
        for key in sorted({*verdict, *fresh})
        if verdict.get(key) != fresh.get(key)
    ]


def _format_value(value: Any) -> str:
    if isinstance(value, (dict, list)) and len(str(value)) > 80:
        return "something else" if not value else f"{str(value)[:80]}…"
    return "none" if value in (None, []) else str(value)

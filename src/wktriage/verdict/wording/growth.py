"""Converts the results of a scaling analysis to the format in which a case stores them.

The sentence templates are in growth.yml.
"""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.diagnosis import scaling
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.scaling.document import BlockCount, Fit, GrowthEntry, RunCitation
from wktriage.diagnosis.scaling.fit import Runs
from wktriage.verdict.wording import findings
from wktriage.verdict.wording.templates import describe_gap


def fit(runs: Runs) -> Fit:
    """Find and describe the costs that grow too fast as the workload gets larger.

    ``scaling.fit`` performs the analysis. This function adds readable descriptions and converts the
    result so that it can be stored in a case.
    """
    groups, as_expected, counted, unknown = scaling.fit(runs)
    found, expected = map(_entry, groups), (_entry([each]) for each in as_expected)
    return Fit(tuple(runs.sizes), (*found,), (*expected,), counted, (*map(describe_gap, unknown),))


def _entry(group: Sequence[Finding]) -> GrowthEntry:
    """Merge findings about the same code into one stored entry, with the figures of the first."""
    frame, laws = group[0].frame, [each.law for each in group if each.law]
    law, names = laws[0], [frame.declaration for each in group for frame in each.frames]
    citations = (citation.as_dict() for each in group for citation in each.citations)
    cited = zip((bundle for each in laws for bundle in each.bundles), citations, strict=True)
    return GrowthEntry(
        law.kind,
        frame.declaration,
        frame.file,
        frame.line,
        round(law.exponent, 2),
        law.expected,
        tuple(law.values),
        law.unit,
        group[0].share,
        " ".join(map(findings.text, group)),
        law.label,
        law.seconds,
        tuple(name for name in dict.fromkeys(names) if name != frame.declaration),
        tuple(BlockCount(*block, tuple(counts)) for block, counts in law.blocks),
        tuple(RunCitation(bundle=bundle, **citation) for bundle, citation in cited),
    )

"""Writes tests/fixtures/scipy.json: SciPy's results for the tests that experiments use.

    uv run --no-project --with scipy python tools/noise/scipy_values.py

SciPy is too large to be a dependency, so the tests compare our statistics with this file.
"""

from __future__ import annotations

import json
from itertools import product
from pathlib import Path
from random import Random
from typing import Any

import scipy

FILE = Path(__file__).parents[2] / "tests" / "fixtures" / "scipy.json"
SIZES = ((1, 1), (1, 5), (2, 2), (3, 3), (4, 4), (4, 6), (7, 3), (5, 5), (8, 8), (12, 12))
ALPHAS = (0.01, 0.034, 0.101)
NUDGE = 1e-9
"""Less than any two values differ: a shift by a difference itself would make a tie."""


def mann_whitney(controls: int, treatments: int) -> dict[str, Any]:
    """Return two samples, the p-value of each U, and the shifts that the test does not reject."""
    random = Random(0)
    control = [round(random.gauss(10, 1), 6) for _ in range(controls)]
    treatment = [round(random.gauss(12, 1), 6) for _ in range(treatments)]
    differences = [after - before for before, after in product(control, treatment)]
    tests = {
        shift: scipy.stats.mannwhitneyu(control, [v - shift for v in treatment], method="exact")
        for shift in sorted(d + side for d in differences for side in (-NUDGE, NUDGE))
    }
    p_values = {int(test.statistic): test.pvalue for test in tests.values()}
    intervals = []
    for alpha in ALPHAS:
        kept = [shift for shift, test in tests.items() if test.pvalue > alpha]
        ends = [round(kept[0], 6), round(kept[-1], 6)] if len(kept) < len(tests) else [None, None]
        level = max((p for p in p_values.values() if p <= alpha), default=0.0)
        intervals.append({"alpha": alpha, "ends": ends, "level": level})
    return {
        "control": control,
        "treatment": treatment,
        "shift": scipy.stats.scoreatpercentile(differences, 50),
        "p_values": [p_values[u] for u in range(controls * treatments // 2 + 1)],
        "intervals": intervals,
    }


def fisher(controls: int, treatments: int) -> list[list[float]]:
    """Return the p-value for each number of positive control runs (rows) and treatment runs."""
    return [
        [
            scipy.stats.fisher_exact([[a, controls - a], [b, treatments - b]]).pvalue
            for b in range(treatments + 1)
        ]
        for a in range(controls + 1)
    ]


if __name__ == "__main__":
    rows = [json.dumps({**mann_whitney(*size), "fisher": fisher(*size)}) for size in SIZES]
    FILE.write_text(
        f'{{"scipy": "{scipy.__version__}", "samples": [\n' + ",\n".join(rows) + "\n]}\n"
    )

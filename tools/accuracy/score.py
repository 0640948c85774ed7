"""Measures verdict accuracy on labelled incidents, and the calibration of confidence."""

from __future__ import annotations

import math
import random
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import click

from wktriage.bundle.bundle import Bundle
from wktriage.cli.main import main
from wktriage.cli.output import say
from wktriage.core import categories
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.core.tables import aligned
from wktriage.importers import archive
from wktriage.incidents import labels
from wktriage.verdict.classification import analyze

ABSTAIN = categories.ABSTAIN
BLAMES_SERVER = frozenset(
    {
        "online_churn",
        "cold_start",
        "delivery_path",
        "send_path",
        "distributed_lag",
        "server_hot_path",
    }
)
BINS = 10
RESAMPLES = 2000
SEED = 20261124
Z95 = 1.959963984540054


@dataclass(frozen=True)
class Case:
    """A labelled bundle: an archive, or an unpacked directory."""

    name: str
    path: Path
    label: str
    also_ok: tuple[str, ...]
    nodes: tuple[str, ...]
    components: tuple[str, ...] = ()
    fault: str = ""

    @property
    def mechanism(self) -> str:
        """The mechanism of the fault, without its strength and place: its first word."""
        return self.fault.split()[0] if self.fault else self.name

    def accepts(self, category: str) -> bool:
        """Return whether a category is the label or an accepted alternative."""
        return category in (self.label, *self.also_ok)


@dataclass(frozen=True)
class Result:
    """The verdict on a case."""

    case: Case
    category: str
    confidence: float
    nodes: tuple[str, ...]
    component: str = "none"

    @property
    def right(self) -> bool:
        """Whether the category is the label or an accepted alternative."""
        return self.case.accepts(self.category)

    @property
    def nodes_right(self) -> bool | None:
        """Whether exactly the nodes at fault are named; None if no node is at fault."""
        return set(self.nodes) == set(self.case.nodes) if self.case.nodes else None

    @property
    def component_right(self) -> bool | None:
        """Whether a component at fault is named; None if the label has none."""
        return self.component in self.case.components if self.case.components else None

    @property
    def grounded(self) -> bool:
        """Whether category, nodes and component are right, as far as the label has them."""
        return self.right and self.nodes_right is not False and self.component_right is not False


@dataclass(frozen=True)
class Interval:
    """A figure with its 95 % confidence interval; ``value`` is None without any cases."""

    value: float | None
    low: float | None = None
    high: float | None = None

    def __str__(self) -> str:
        if self.value is None:
            return "none to count"
        if self.low is None or self.high is None:
            return f"{self.value:.3f}"
        return f"{self.value:.3f} [{self.low:.3f}, {self.high:.3f}]"


def cases(directory: Path) -> list[Case]:
    """Return the labelled cases of a directory with ``labels.jsonl``.

    Each row's ``bundle`` is ``<bundle>.tar.xz`` or a directory with that name. Raises UsageError if
    labels are missing or invalid, or if a bundle is missing.
    """
    file = directory / labels.LABELS
    if not file.is_file():
        raise UsageError(f"{file} is missing: must be a directory of labelled bundles")
    labelled = []
    for label in labels.read(file):
        name = label.bundle
        places = [directory / f"{name}.tar.xz", directory / name]
        path = next((p for p in places if p.exists()), None)
        if path is None:
            raise UsageError(f"{directory}: has neither {name}.tar.xz nor {name}/")
        labelled.append(
            Case(name, path, label.label, label.also_ok, label.nodes, label.components, label.fault)
        )
    return labelled


@contextmanager
def opened(case: Case) -> Iterator[Path]:
    """Yield the case's bundle as a directory; archives are unpacked temporarily."""
    if case.path.is_dir():
        yield case.path
        return
    with tempfile.TemporaryDirectory(prefix="wktriage-score-") as temporary:
        yield archive.unpack_bundle(case.path, Path(temporary) / "bundle")


def run(chosen: Sequence[Case]) -> list[Result]:
    """Judge every case."""
    results = []
    for case in chosen:
        with opened(case) as path:
            bundle = Bundle.open(path)
            verdict = analyze(bundle)
        result = Result(
            case,
            verdict["category"],
            float(verdict["confidence"]),
            tuple(verdict["nodes"]),
            verdict["component"],
        )
        results.append(result)
    return results


# -- figures --------------------------------------------------------------------------------------


def wilson(hits: int, total: int) -> Interval:
    """Return a proportion with its Wilson score interval (E. B. Wilson, JASA 1927)."""
    if total == 0:
        return Interval(None)
    p, z = hits / total, Z95
    centre = (p + z * z / (2 * total)) / (1 + z * z / total)
    spread = z * math.sqrt(p * (1 - p) / total + z * z / (4 * total * total)) / (1 + z * z / total)
    return Interval(p, max(0.0, centre - spread), min(1.0, centre + spread))


def brier(answers: Sequence[tuple[float, bool]]) -> float:
    """Return the mean squared difference of confidence and outcome (0 is best, 0.25 guessing)."""
    return sum((c - right) ** 2 for c, right in answers) / len(answers)


def expected_calibration_error(answers: Sequence[tuple[float, bool]]) -> float:
    """Return the mean difference of confidence and accuracy in ten equal bins, weighted by size."""
    bins: dict[int, list[tuple[float, bool]]] = {}
    for c, right in answers:
        bins.setdefault(min(int(c * BINS), BINS - 1), []).append((c, right))
    total = 0.0
    for members in bins.values():
        gap = sum(c for c, _ in members) / len(members) - sum(r for _, r in members) / len(members)
        total += abs(gap) * len(members)
    return total / len(answers)


def bootstrap(
    answers: Sequence[tuple[float, bool]], figure: Callable[[Sequence[tuple[float, bool]]], float]
) -> Interval:
    """Return a figure with its percentile bootstrap interval (seeded, so repeatable)."""
    if not answers:
        return Interval(None)
    source = random.Random(SEED)
    values = sorted(figure(source.choices(answers, k=len(answers))) for _ in range(RESAMPLES))
    return Interval(
        figure(answers), values[int(0.025 * RESAMPLES)], values[int(0.975 * RESAMPLES) - 1]
    )


def summary(results: Sequence[Result]) -> dict[str, Interval]:
    """Return all figures by name, in the order to show them."""
    failing = [r for r in results if r.case.label not in ("healthy", ABSTAIN)]
    healthy = [r for r in results if r.case.label == "healthy"]
    client = [r for r in results if r.case.label == "client_bottleneck"]
    with_nodes = [r for r in results if r.case.nodes]
    with_component = [r for r in results if r.case.components]
    abstained = [r for r in results if r.category == ABSTAIN and not r.right]
    answered = [(r.confidence, r.right) for r in results if r not in abstained]
    return {
        "category is the label": wilson(
            sum(r.category == r.case.label for r in results), len(results)
        ),
        "category accepted": wilson(sum(r.right for r in results), len(results)),
        "nodes right": wilson(sum(bool(r.nodes_right) for r in with_nodes), len(with_nodes)),
        "component right": wilson(
            sum(bool(r.component_right) for r in with_component), len(with_component)
        ),
        "category, nodes and component right": wilson(
            sum(r.grounded for r in results), len(results)
        ),
        "healthy runs called healthy": wilson(
            sum(r.category == "healthy" for r in healthy), len(healthy)
        ),
        "failing called healthy": wilson(
            sum(r.category == "healthy" for r in failing), len(failing)
        ),
        "healthy called failing": wilson(
            sum(r.category not in ("healthy", ABSTAIN) for r in healthy), len(healthy)
        ),
        "client limit blamed on the server": wilson(
            sum(r.category in BLAMES_SERVER for r in client), len(client)
        ),
        "abstentions": wilson(len(abstained), len(results)),
        "expected calibration error": bootstrap(answered, expected_calibration_error),
        "Brier score": bootstrap(answered, brier),
        "Brier score of the best constant": Interval(constant(answered)),
    }


def constant(answers: Sequence[tuple[float, bool]]) -> float | None:
    """Return the Brier score of the best constant confidence, which is the accuracy."""
    if not answers:
        return None
    share = sum(right for _, right in answers) / len(answers)
    return share * (1 - share)


def confusion(results: Sequence[Result]) -> dict[str, Counter[str]]:
    """Return the confusion matrix: the number of verdicts by label and category."""
    table: dict[str, Counter[str]] = {}
    for result in results:
        table.setdefault(result.case.label, Counter())[result.category] += 1
    return table


def report(results: Sequence[Result]) -> str:
    """Return the whole report as text."""
    head = ["bundle", "label", "said", "conf.", "nodes", "component", ""]
    rows = [
        [
            r.case.name,
            r.case.label,
            r.category,
            f"{r.confidence:.2f}",
            ",".join(r.nodes) or "-",
            r.component,
            "right" if r.grounded else "WRONG",
        ]
        for r in results
    ]
    lines = aligned([head, *rows])
    names = sorted({r.case.label for r in results})
    verdict_categories = sorted({r.category for r in results})
    counts = confusion(results)
    matrix = [["label \\ said", *verdict_categories]]
    matrix += [
        [n, *(str(counts[n][s]) if counts[n][s] else "." for s in verdict_categories)]
        for n in names
    ]
    lines += ["", *aligned(matrix), ""]
    lines += [f"{name:36}{interval}" for name, interval in summary(results).items()]
    return "\n".join(lines) + "\n"


@click.command()
@click.argument("directories", nargs=-1, type=click.Path(path_type=Path, exists=True))
def command(directories: tuple[Path, ...]) -> None:
    """Judge labelled incidents and score the verdicts.

    Prints each verdict, their accuracy, and how well confidence is calibrated. DIRECTORIES have
    labels.jsonl and <bundle>.tar.xz or <bundle>/. Default: the project's own incidents.
    """
    own = (PROJECT / "incidents", PROJECT / "incidents" / "shared")
    chosen = [case for directory in directories or own for case in cases(directory)]
    say(report(run(chosen)), nl=False)


if __name__ == "__main__":
    main(command, "tools.accuracy.score")

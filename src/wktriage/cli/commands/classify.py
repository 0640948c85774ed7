"""The ``classify`` and ``explain`` commands, which analyze evidence without Ansible."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path

import click
import msgspec

from wktriage.bundle import comparability
from wktriage.bundle.bundle import Bundle, is_bundle
from wktriage.cli.arguments import (
    DIRECTORY,
    EVIDENCE,
    JSON,
    budget_options,
    bundle_of,
    directory,
    moment,
    reference_bundle,
)
from wktriage.cli.output import say
from wktriage.core import commands, git, paths, settings
from wktriage.core.errors import UsageError
from wktriage.core.suggestions import did_you_mean
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import CheckedCause, Verdict
from wktriage.diagnosis.text import clean, counted, show
from wktriage.importers.archive import STDIN
from wktriage.incidents.run_names import LATEST, name_of, run_path
from wktriage.plugin_support import console, exit_codes
from wktriage.report import source
from wktriage.report.text import breakdown, terminal_output, verdict_text
from wktriage.verdict import queries
from wktriage.verdict.classification import analyze, verdict_of

MARKS = {"cause": "+", "holds": "+", "no": "-", "unknown": "?"}
COMPARISONS = 30
"""Maximum comparisons to print per cause, as a hostile bundle may have thousands of nodes."""


@click.command()
@EVIDENCE
@click.option(
    "--prometheus", metavar="URL", help="Analyze a past time range from this Prometheus server."
)
@click.option(
    "--selector",
    default="",
    help='Prometheus labels that select one cluster, such as job="prod".',
)
@click.option(
    "--from",
    "start",
    type=moment,
    help="The start of the time range: a UTC time, or a duration such as 20m for 20 minutes ago.",
)
@click.option("--to", "end", type=moment, help="The end of the time range. Default: now.")
@click.option("--good", type=moment, help="The start of a healthy time range to compare with.")
@click.option("--reference", type=run_path, metavar="RUN", help="Show what changed since this run.")
@click.option(
    "--wukongim-checkout",
    "checkout",
    type=DIRECTORY,
    help="Show source lines from this checkout. Default: the saved checkout.",
)
@click.option(
    "--revision",
    metavar="REF",
    help="The git revision that was running. Default: the revision recorded in BUNDLE.",
)
@click.option(
    "--fail-on",
    type=click.Choice(["unhealthy", "findings"]),
    default="unhealthy",
    help='Set to "findings" to exit with code 3 if a healthy run has findings.',
)
@JSON
@click.option(
    "--out",
    type=directory,
    help="Write verdict.json, summary.md and report.html to this directory.",
)
@click.option(
    "--runs-dir",
    type=directory,
    default=paths.runs_dir,
    help="The directory in which runs are stored. Default: runs/.",
)
@budget_options()
def classify(
    bundle: Sequence[Path],
    prometheus: str | None,
    selector: str,
    start: float | None,
    end: float | None,
    good: float | None,
    reference: Path | None,
    checkout: Path | None,
    revision: str | None,
    fail_on: str,
    as_json: bool,
    out: Path | None,
    runs_dir: Path,
) -> int:
    """Analyze an earlier run, or your own logs and profiles.

    A BUNDLE contains the evidence from one run. Pass a directory, a tar archive, a run id, an
    incident name or "latest" (the default). The output of WuKongIM's dev-sim-perf-triage.sh is also
    accepted.

    A FILE is a log, a panic, a goroutine dump, a profile or the output of pprof -top. It can come
    from any version of WuKongIM or from another Go program. You can pass several files, a
    directory, a zip archive, or - to read standard input:

    docker logs NAME 2>&1 | wktriage classify -

    To see queues and the latency of each send stage, pass scrapes of /metrics from before and after
    a load test. To see where messages wait, pass a directory with one execution trace
    (/debug/pprof/trace) per node. You can also pass the artifact of WuKongIM's chat-lifecycle gate,
    which is checked against the gate's thresholds.

    A run is automatically compared with the last healthy run of a different revision. Use
    --reference to choose another run, a second directory of traces, or the artifact of a gate run
    that passed.

    If the bundle is in your runs directory and you do not use --reference, the reports are written
    into the bundle. Otherwise, use --out to get reports. Evidence that cannot be read within the
    CPU and memory budget is treated as unknown.

    Data from Prometheus and the output of WuKongIM's bench-wukongim-*.sh and chat-lifecycle scripts
    are first imported into your runs directory. If Prometheus requires authentication, set
    WKTRIAGE_PROMETHEUS_USER and WKTRIAGE_PROMETHEUS_PASSWORD, or WKTRIAGE_PROMETHEUS_TOKEN. To read
    a value from a file, append _FILE to the variable's name.

    \b
    Exit codes:
      0  The cluster is healthy.
      3  A problem was found.
      4  The result is inconclusive.
      5  The baseline run failed, or the cluster or the load did not start.
    """
    checkout = _checkout(checkout, revision)
    if reference and out and is_bundle(out):
        raise UsageError(
            f"{out} is a run, and its verdict must not be overwritten. Choose another --out "
            "directory."
        )
    if prometheus is not None and bundle:
        raise UsageError("Pass either files or --prometheus. They cannot be analyzed together.")
    if prometheus is not None:
        bundle = [_import_from_prometheus(prometheus, selector, start, end, good, runs_dir)]
    elif selector or (start, end, good) != (None, None, None):
        raise UsageError("--selector, --from, --to and --good need --prometheus URL")
    run, *more = bundle or [run_path(LATEST, None if runs_dir == paths.runs_dir() else runs_dir)]
    with (
        bundle_of([run, *more], runs_dir) as folder,
        reference_bundle(reference) if reference else nullcontext() as other,
    ):
        run = folder if folder.parent == runs_dir else run
        evidence = Bundle.open(folder)
        reference_run = Bundle.open(other) if other else None
        if reference_run and (refused := comparability.refusals(reference_run, evidence)):
            named = reference if reference_run.topology.pasted else reference_run.bundle_id
            raise UsageError(f"{named} can't be the reference. {refused[0]}")
        verdict = analyze(evidence, reference_run)
        code = source.read(evidence, verdict, checkout, revision)
        ours = reference_run is None and verdict_files.is_ours(run, runs_dir)
        target = out or (run if folder == run and ours else None)
        # Print the verdict first, so that the user sees it even if writing the report fails.
        if as_json:
            say(verdict_files.dump(verdict).decode("utf-8"), nl=False)
        else:
            # Suggested commands accept only one path, so they cannot refer to several files or a
            # pipe.
            name = None if more or run == STDIN else name_of(run)
            _show(verdict, name, code, checkout, target, alone=reference_run is None)
        if target is not None:
            _write(evidence, verdict, target, runs_dir, code, reference_run)
    return exit_codes.exit_code(verdict, fail_on)


def _show(
    verdict: Verdict,
    name: str | None,
    code: source.SourceCode,
    checkout: Path | None,
    out: Path | None,
    *,
    alone: bool,
) -> None:
    page = "To write an HTML report, add --out DIR."
    if out is not None:
        page = paths.shown_path(out / "report.html")
    elif name and alone:
        page = commands.line("wktriage", "open", name)
    other = checkout and str(checkout.absolute()) != settings.checkout()
    attached = verdict["scenario"]["mode"] == "attached"
    stack = console.variable_options(wukongim_checkout=other and not attached and checkout)
    rows = terminal_output.verdict_rows(
        verdict, run=name, stack=stack, source=code.rows(verdict), report=page
    )
    say(
        "\n".join(
            terminal_output.lines((r for r in rows if alone or r[0] != "more"), console.width())
        )
    )


def _checkout(given: Path | None, revision: str | None) -> Path | None:
    """Return the given or saved checkout. The current directory is untrusted and is never used."""
    remembered = settings.load().get(settings.CHECKOUT)
    checkout = given or (Path(remembered) if remembered else None)
    if checkout is None and revision:
        raise UsageError("--revision needs --wukongim-checkout")
    if checkout and (given or revision):
        git.resolve(checkout, revision or "HEAD")
    return checkout


def _import_from_prometheus(
    url: str,
    selector: str,
    start: float | None,
    end: float | None,
    good: float | None,
    runs_dir: Path,
) -> Path:
    """Create the bundle of a past window, with the good window as its baseline."""
    from wktriage.importers import conversion
    from wktriage.importers.prometheus_api import Prometheus
    from wktriage.run import baseline, differences

    server = Prometheus.checked(url, selector, os.environ)
    end = time.time() if end is None else end
    if start is None or not 0 < end - start <= conversion.LONGEST_S:
        raise UsageError("--from must be before --to, and the time range must not exceed one day.")
    if good is None:
        return conversion.from_prometheus(server, runs_dir, start, end)
    before = Bundle.open(conversion.from_prometheus(server, runs_dir, good, good + end - start))
    # The user says that this window was good.
    reference = baseline.reference(before.root, analyze(before)) | {"healthy": True}
    bundle = conversion.from_prometheus(server, runs_dir, start, end, reference)
    changed = differences.compare(before, Bundle.open(bundle))
    named = {"one": "the good window", "other": "the bad one", "inputs": ()}
    say("\n".join([*differences.lines(msgspec.structs.replace(changed, **named)), ""]), err=True)
    return bundle


def _write(
    bundle: Bundle,
    verdict: Verdict,
    where: Path,
    runs_dir: Path,
    code: source.SourceCode,
    reference: Bundle | None,
) -> None:
    # Imported late: without reports, templates and plots are not needed.
    from wktriage import report
    from wktriage.report.cases import case_page

    verdict_files.write(where, verdict)
    cases = case_page.links(where, runs_dir) if where.resolve() == bundle.root.resolve() else []
    report.write_all(bundle, verdict, where, cases, source=code, reference=reference)


@click.command()
@EVIDENCE
@click.option("--all", "everything", is_flag=True, help="Also show the causes that do not match.")
@click.option(
    "--cause", "element", metavar="NAME", help="Show only this cause, even if it does not match."
)
@JSON
@budget_options()
def explain(bundle: Sequence[Path], everything: bool, element: str | None, as_json: bool) -> int:
    """Show the reasoning and evidence behind a verdict.

    The output lists the reasons for the verdict, the success criteria, the latency breakdown and
    the steps that led to the cause. It then lists each matching cause with its measured values,
    thresholds and evidence. A cause is marked + if it matches, - if it does not, and ? if the
    evidence is missing.

    BUNDLE and FILE have the same meaning as for the classify command.
    """
    with bundle_of(bundle) as folder:
        verdict = verdict_of(folder)
    causes = chosen(verdict["causes"], everything=everything, element=element)
    if as_json:
        say(json.dumps(causes, indent=2, sort_keys=True, ensure_ascii=False))
        return 0
    if element is None:
        say("\n".join(terminal_output.lines(verdict_text.details(verdict), console.width())) + "\n")
        if queries.is_standalone(verdict):
            return 0
        say("\n".join(breakdown.lines(verdict)) + "\n")
    say("\n".join(compared(causes)))
    if left := len(verdict["causes"]) - len(causes):
        say(f"\nAdd --all to see {counted(left, 'more cause')}.")
    return 0


def chosen(
    causes: Sequence[CheckedCause], *, everything: bool, element: str | None
) -> list[CheckedCause]:
    """Select the causes that ``wktriage explain`` prints.

    By default, only the causes that match the evidence are returned. Set ``everything`` to get all
    causes, or set ``element`` to the name of a single cause.

    Raises UsageError if no cause has that name.
    """
    if element is not None:
        named = [cause for cause in causes if cause["element"] == element]
        if not named:
            hint = did_you_mean(element, [cause["element"] for cause in causes])
            raise UsageError(f"no cause {element!r} (--all lists them){hint}")
        return named
    return [cause for cause in causes if everything or cause["result"] in ("cause", "holds")]


def compared(causes: Sequence[CheckedCause]) -> list[str]:
    """Format a list of causes as lines of text for ``wktriage explain``.

    Each cause is followed by indented lines that show its measured values, thresholds and evidence.
    """
    from wktriage.report.summary import location

    lines: list[str] = []
    for cause in causes:
        nodes = f" on {', '.join(cause['nodes'])}" if cause["nodes"] else ""
        lines.append(f"{MARKS[cause['result']]} {cause['element']}{nodes}")
        for leaf in cause["comparisons"][:COMPARISONS]:
            where = f"[{leaf['node']}]" if leaf["node"] else ""
            text = (
                f"    {leaf['signal']}{where} = {show(leaf['value'])} {leaf['op']} "
                f"{show(leaf['threshold'])}: {leaf['result']}"
            )
            for citation in leaf["citations"][:1]:
                pointer = f"#{citation['pointer']}" if citation["pointer"] else ""
                text += f"  <- {clean(location(citation) + pointer, 300)}"
            lines.append(text)
        if more := len(cause["comparisons"][COMPARISONS:]):
            lines.append(f"    and {more} more, see --json")
    return lines or ["No known cause matches the evidence."]

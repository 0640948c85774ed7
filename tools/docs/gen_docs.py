#!/usr/bin/env python3
"""Generates role READMEs, docs/reference, examples in pages, and schemas of data files.

``gen_docs.py --check`` writes nothing; it lists stale files and exits with 1 if there are any.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import click
import yaml

from wktriage import redaction
from wktriage.bundle import client_events, clocks, collected, counts, fingerprint, manifest
from wktriage.core import topology
from wktriage.core.categories import MEANINGS
from wktriage.core.declarations import schema
from wktriage.diagnosis.decision import causes, rules
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.scaling.document import GrowthEntry
from wktriage.incidents import labels, library
from wktriage.request import knobs, scenarios, workload

ROOT = Path(__file__).resolve().parents[2]
SAMPLE = re.compile(r"(<!-- sample: (.+) -->\n)(?:.*\n)*?(<!-- end of sample -->)")
NOTE = "<!-- Written by `make docs`; edit the source it names, not this page. -->\n"


def load(path: Path) -> Any:
    """Return the contents of a YAML file."""
    return yaml.safe_load(path.read_text(encoding="utf-8"))


def cell(value: Any) -> str:
    """Return a value as the text of one Markdown table cell."""
    if isinstance(value, list):
        value = " ".join(str(v) for v in value)
    return " ".join(str(value).split()).replace("|", "\\|")


def markup(text: str) -> str:
    """Turn Ansible's documentation markup (C(x), O(x), ...) into Markdown."""
    return re.sub(r"\b(?:RV|[BCEIMOPV])\((?:ignore:)?([^)]*)\)", r"`\1`", text)


def prose(value: Any) -> str:
    """Return a description (text or list of paragraphs) as Markdown."""
    parts = value if isinstance(value, list) else [value]
    return "\n\n".join(markup(" ".join(str(p).split())) for p in parts if p)


def table(header: Iterable[str], rows: Iterable[Iterable[Any]]) -> str:
    """Return a Markdown table."""
    head = list(header)
    lines = ["| " + " | ".join(head) + " |", "|" + " --- |" * len(head)]
    lines += ["| " + " | ".join(cell(c) for c in row) + " |" for row in rows]
    return "\n".join(lines) + "\n"


def introduction(title: str, paragraph: str) -> str:
    """Return the heading and the first paragraph of a reference page."""
    return f"# {title}\n\n{NOTE}\n{paragraph}\n"


def option_rows(options: Mapping[str, Any]) -> list[list[str]]:
    """Return name, kind, default and meaning of each option of an argument spec."""
    rows = []
    for name, option in options.items():
        kind = option.get("type", "str")
        if option.get("elements"):
            kind += f" of {option['elements']}"
        if option.get("choices"):
            kind += ": " + ", ".join(f"`{c}`" for c in option["choices"])
        if option.get("required"):
            default = "required"
        else:
            default = f"`{option['default']}`" if "default" in option else ""
        rows.append([f"`{name}`", kind, default, prose(option.get("description", ""))])
    return rows


def role_page(role: Path) -> str:
    """Return the README of a role, from its meta/ files."""
    info = load(role / "meta" / "main.yml")["galaxy_info"]
    specs = load(role / "meta" / "argument_specs.yml")["argument_specs"]
    text = f"# Role `{role.name}`\n\n{NOTE}\n{prose(info['description'])}.\n"
    for entry, spec in specs.items():
        text += f"\n## Entry point `{entry}`\n\n{prose(spec['short_description'])}.\n"
        if spec.get("description"):
            text += f"\n{prose(spec['description'])}\n"
        if spec.get("options"):
            header = ("variable", "type", "default", "meaning")
            text += "\n" + table(header, option_rows(spec["options"]))
    return text


def plugin_page() -> str:
    """Return the page of all plugins and their options."""
    text = introduction(
        "Ansible plugins",
        "This page lists the plugins in the `wukongim.triage` collection. Most playbooks only "
        "need the roles, which call these plugins. For an example, see [Automate tests"
        "](../how-to/automation.md).",
    )
    for path in sorted(ROOT.glob("plugins/*/*.yml")):
        kind = "Filter " if path.parent.name == "filter" else ""
        doc = load(path)["DOCUMENTATION"]
        text += f"\n## {kind}`{path.stem}`\n\n{prose(doc['short_description'])}.\n\n"
        if doc.get("description"):
            text += f"{prose(doc['description'])}\n\n"
        if doc.get("options"):
            text += table(("option", "type", "default", "meaning"), option_rows(doc["options"]))
    return text


def scenario_page() -> str:
    """Return the page of scenarios."""
    text = introduction(
        "Scenarios",
        "A scenario defines a workload and its success criteria. To run one, use `wktriage triage "
        "--scenario NAME`. The rates below apply to each channel. You can find the success "
        "criteria in the files in `scenarios/`, or [add your own scenario"
        "](../how-to/add-a-scenario.md).",
    )
    keys = ("users", "person_channels", "group_channels", "group_members", "rate", "concurrency")
    rows, purposes = [], ""
    for path in sorted((ROOT / "scenarios").glob("*.yml")):
        doc = load(path)
        load_ = doc.get("workload") or {}
        rows.append([f"`{doc['name']}`", f"{doc['duration']} s", *(load_.get(k, "") for k in keys)])
        purposes += f"\n## `{doc['name']}`\n\n{prose(doc['purpose'])}\n"
        if doc.get("isolates"):
            purposes += (
                "\nIf it fails, first run: " + ", ".join(f"`{i}`" for i in doc["isolates"]) + ".\n"
            )
    return text + "\n" + table(["scenario", "window", *keys], rows) + purposes


def signal_page() -> str:
    """Return the page of signals."""
    doc = load(ROOT / "src" / "wktriage" / "diagnosis" / "signals" / "catalogue.yml")
    rows = [[f"`{s['name']}`", s["unit"], s["scope"], s["meaning"]] for s in doc["signals"]]
    text = introduction(
        "Signals",
        "A signal is a named value that is calculated from the evidence of a run. Use signals in "
        "the success criteria of a scenario, or in conditions such as `--expect 'send_errors == "
        "0'`. If its evidence is missing, a signal is unknown.",
    )
    return text + "\n" + table(("signal", "unit", "scope", "meaning"), rows)


def cause_page() -> str:
    """Return the page of causes: when each holds, and the category that it leads to."""
    text = introduction(
        "Causes",
        "This page lists the causes that a verdict can report. Each cause has a condition on "
        "[signals](signals.md). If several causes match, the [decision rules](rules.md) select "
        "one, and the order below breaks ties. To see how a cause was evaluated, run `wktriage "
        "explain --cause NAME latest`.",
    )
    entries = [(cause.kind, cause.entry) for cause in causes.load().values()]
    for kind in dict.fromkeys(kind for kind, _ in entries):
        rows = [
            [code(e.element), e.title, ", ".join(sorted(set(e.category.values()))), code(e.when)]
            for its_kind, e in entries
            if its_kind == kind
        ]
        text += f"\n## {kind.capitalize()}\n\n"
        text += table(("cause", "meaning", "category", "condition"), rows)
    return text


def rule_page() -> str:
    """Return the page of the rules that choose among the causes, with the reason of each."""
    rows = [[code(name), reason] for name, reason in rules.reasons().items()]
    excluding = len(rules.EXCLUSIONS)
    text = introduction(
        "Decision rules",
        "When several [causes](causes.md) match a run, these rules select the cause to report. "
        "The exclusion rules first remove unlikely causes. The first selection rule that applies "
        "then decides. To see which rule was used, run `wktriage explain latest`.",
    )
    return (
        text
        + "\n## Exclusion rules\n\n"
        + table(("rule", "reason"), rows[:excluding])
        + "\n## Selection rules\n\n"
        + table(("rule", "reason"), rows[excluding:])
    )


def knob_page() -> str:
    """Return the page of knobs."""
    text = introduction(
        "Knobs",
        "A knob is a setting that an [experiment](../how-to/experiments.md) can change with "
        "`--variable NAME --value VALUE`. Each experiment changes one knob. Test the workload "
        "first, then the server configuration, and finally the code.",
    )
    header = ("knob", "variable", "type", "default", "affects")
    for kind in ("workload", "config", "code"):
        rows = (
            [f"`{k.name}`", code(k.env), k.type, code(shown(k.default)), k.affects]
            for k in knobs.load().values()
            if k.kind == kind
        )
        text += f"\n## {kind.capitalize()}\n\n{table(header, rows)}"
    return text


def code(text: str) -> str:
    """Return text as code, nothing for none."""
    return f"`{text}`" if text else ""


def shown(value: object) -> str:
    """Return a value as YAML has it."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def fault_page() -> str:
    """Return the page of faults."""
    text = introduction(
        "Fault lab",
        "Contributors use these faults to test the analysis on a real cluster. They are defined "
        "in `tools/faults/` and run with `python -m tools.lab run NAME`. To test how your own "
        "cluster recovers from a failure, [use `--fault`](../how-to/faults.md) instead.",
    )
    rows = []
    for path in sorted((ROOT / "tools" / "faults").glob("*.yml")):
        doc = load(path)
        rows.append([f"`{path.stem}`", doc["purpose"]])
    return text + "\n" + table(("fault", "what it does"), rows)


def incident_page() -> str:
    """Return the page of recorded incidents."""
    text = introduction(
        "Recorded incidents",
        "These recordings come from real clusters whose problems are known. You can use them to "
        "try the tool without installing WuKongIM. Run `wktriage classify ID` to analyze a "
        "recording, or `make triage INCIDENT=ID` to replay the whole run.",
    )
    rows = [
        [f"`{one.bundle}`", one.title, f"`{one.label}`", ", ".join(one.nodes)]
        for one in library.list_incidents(ROOT / "incidents")
    ]
    return text + "\n" + table(("id", "what happened", "category", "nodes"), rows)


def command_page() -> str:
    """Return the page of the command line, from its own help."""
    from wktriage.cli.main import group

    text = introduction(
        "Commands",
        "This page contains the output of `wktriage COMMAND --help` for every command.",
    )

    def describe(command: click.Command, name: str, parent: click.Context | None) -> str:
        context = click.Context(
            command, info_name=name, parent=parent, max_content_width=90, **command.context_settings
        )
        out = f"\n## `{context.command_path}`\n\n```text\n{command.get_help(context)}\n```\n"
        if isinstance(command, click.Group):
            # By name, since modules of commands are imported on demand.
            for child_name in command.list_commands(context):
                child = command.get_command(context, child_name)
                if child is not None and not child.hidden:
                    out += describe(child, child_name, context)
        return out

    return text + describe(group, "wktriage", None)


def schema_files() -> dict[Path, str]:
    """Return the schemas of the data files and of bundles, generated from their Python types."""
    kinds: dict[str, tuple[Any, str]] = {
        "scenario": (scenarios.Scenario, "scenarios/<name>.yml"),
        "cause": (causes.CauseFile, "causes/<kind>.yml"),
        "knob": (
            knobs.KnobFile,
            "knobs/workload.yml, knobs/node.yml and knobs/code.yml",
        ),
        "hypotheses": (knobs.Hypotheses, "knobs/hypotheses.yml"),
        "verdict": (Verdict, "verdict.json"),
        "label": (labels.Label, "A row of incidents/**/labels.jsonl"),
        "topology": (topology.Topology, "topology.json of a run and of a bundle"),
        "workload": (workload.Document, "config/workload.json of a bundle"),
        "manifest": (manifest.Manifest, "manifest.json"),
        "fingerprint": (fingerprint.Fingerprint, "fingerprint.json"),
        "clocks": (clocks.Clocks, "clocks.json"),
        "redaction": (redaction.Redactions, "redaction.json"),
        "window": (collected.Window, "window.json"),
        "counts_row": (counts.FunctionCounts, "A row of counts/nodeN.jsonl, after the first"),
        "growth_finding": (GrowthEntry, "One of the findings of scale --json"),
        "collectors": (collected.Report, "collectors.json of a collector"),
        "client_plan": (client_events.ClientPlan, client_events.PLAN),
        "client_event": (client_events.Event, f"A row of {client_events.HISTORY}"),
        "fault_event": (client_events.FaultEvent, f"A row of {client_events.FAULTS}"),
    }
    for file, row in collected.ROWS.items():
        name = re.sub(r"\B([A-Z])", r"_\1", row.__name__).lower()
        kinds[name] = (row, f"A row of {file}")
    folder = Path("schemas")
    return {
        folder / f"{name}.schema.json": json.dumps(schema(kind, title), indent=2) + "\n"
        for name, (kind, title) in kinds.items()
    }


def pages() -> dict[Path, str]:
    """Return all generated pages by path."""
    written = schema_files()
    for role in sorted(ROOT.glob("roles/*/meta/argument_specs.yml")):
        written[role.parents[1].relative_to(ROOT) / "README.md"] = role_page(role.parents[1])
    reference = Path("docs") / "reference"
    written[reference / "scenarios.md"] = scenario_page()
    written[reference / "signals.md"] = signal_page()
    written[reference / "plugins.md"] = plugin_page()
    written[reference / "command.md"] = command_page()
    written[reference / "causes.md"] = cause_page()
    written[reference / "rules.md"] = rule_page()
    written[reference / "knobs.md"] = knob_page()
    written[reference / "faults.md"] = fault_page()
    written[reference / "incidents.md"] = incident_page()
    for page in (*ROOT.glob("docs/**/*.md"), *ROOT.glob("README*.md")):
        text = page.read_text(encoding="utf-8")
        if SAMPLE.search(text):
            written[page.relative_to(ROOT)] = SAMPLE.sub(with_sample, text)
    return written


def with_sample(found: re.Match[str]) -> str:
    """Return a sample block with its current contents.

    ``snapshot NAME`` inserts terminal output that the tests keep current. ``categories`` inserts
    the table of categories. Other samples need a run, so ``make samples`` updates them.
    """
    begin, command, end = found.groups()
    if command == "categories":
        rows = [[f"`{category}`", meaning] for category, meaning in MEANINGS.items()]
        return begin + table(("category", "meaning"), rows) + end
    if not command.startswith("snapshot "):
        return found.group()
    snapshot = ROOT / "tests/fixtures/snapshots" / f"{command.removeprefix('snapshot ')}.txt"
    return f"{begin}```text\n{snapshot.read_text('utf-8').rstrip()}\n```\n{end}"


def stale() -> list[Path]:
    """Return the generated pages that are missing or out of date."""
    return [
        path
        for path, text in pages().items()
        if not (ROOT / path).is_file() or (ROOT / path).read_text(encoding="utf-8") != text
    ]


def main() -> int:
    """Write the pages, or with ``--check`` only list the stale ones."""
    if "--check" in sys.argv[1:]:
        for path in (old := stale()):
            print(f"{path} is stale: run make docs")
        return 1 if old else 0
    for path, text in pages().items():
        (ROOT / path).parent.mkdir(parents=True, exist_ok=True)
        (ROOT / path).write_text(text, encoding="utf-8")
        print(path)
    return 0


if __name__ == "__main__":
    sys.exit(main())

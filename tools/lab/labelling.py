"""Labels a lab run by what was measured, not by what was intended."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from tools.lab import faults, packing
from tools.lab.faults import Fault, Label
from tools.lab.injector import Record
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import status
from wktriage.core import times
from wktriage.core.errors import UsageError
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import predicates, signals
from wktriage.diagnosis.document import Verdict
from wktriage.incidents import library
from wktriage.verdict.classification import analyze

SLOWNESS = ("distributed_lag", "local_capacity", "server_hot_path")
"""Categories that mean slowness without errors."""
FULL = 0.9
"""CPU utilisation from which a host counts as full, as in faults/healthy.yml."""


@dataclass(frozen=True)
class LabelledRun:
    """A run with a fault: what was injected, the label, and the verdict.

    ``label`` is None if the measurements fit none.
    """

    fault: Fault
    record: Record
    bundle: Bundle
    label: Label | None
    verdict: Verdict

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes at fault, if the label applies to the fault's targets."""
        names_target = self.label is not None and self.label.names_target
        return tuple(sorted(self.record.targets)) if names_target else ()

    def summary(self) -> dict[str, Any]:
        """Return the run as a JSON object: the injection, its label and the verdict."""
        return {
            "fault": self.record.fault,
            "parameters": self.record.parameters,
            "targets": self.record.targets,
            "injected_at": self.record.injected_at,
            "took_hold": self.record.took_hold,
            "problems": self.record.problems,
            "label": self.label.label if self.label else None,
            "also_ok": list(self.label.also_ok) if self.label else [],
            "label_nodes": list(self.nodes),
            "label_components": list(self.label.components) if self.label else [],
            "verdict": self.verdict["category"],
            "confidence": self.verdict["confidence"],
            "nodes": self.verdict["nodes"],
            "component": self.verdict["component"],
            "bundle": self.bundle.root.name,
        }

    def usable_label(self) -> Label:
        """Return the label. Raises UsageError if the fault had no effect or no label fits."""
        if self.record.took_hold is not True or self.label is None:
            why = "; ".join(self.record.problems) or "the measurements fit none of its labels"
            raise UsageError(f"not stored as incident: {why}. The bundle is {self.bundle.root}")
        return self.label

    def store(self, identity: str, directory: Path, baseline: str | None) -> Path:
        """Store the run as the incident ``identity`` and return its archive.

        Raises UsageError if it has no label or can't be replayed.
        """
        label = self.usable_label()
        return packing.pack(
            self.bundle.root,
            library.Incident(
                bundle=identity,
                label=label.label,
                fault=self._what_happened(),
                scenario=self.bundle.scenario or "custom",
                title=self._title(label),
                also_ok=label.also_ok,
                nodes=self.nodes,
                fault_at_s=self._injected_after(),
                archive=directory / f"{identity}.tar.xz",
                baseline=baseline,
                recorded_on=str((self.bundle.manifest or {}).get("created", ""))[:10] or None,
                checks=tuple(self._checks()),
                element=self.fault.element if label.components else None,
                components=label.components,
            ),
        )

    def _title(self, label: Label) -> str:
        """Return a title. Runs without a fault, or with one that had no impact, are healthy."""
        purpose = self.fault.purpose
        if label.label != "healthy":
            return purpose
        if not self.fault.inject and not self.fault.run:
            return "Nothing was injected, and the run was healthy"
        return f"Healthy all the same: {purpose[0].lower()}{purpose[1:]}"

    def _what_happened(self) -> str:
        parameters = sorted(self.record.parameters.items())
        words = [self.fault.name, *(f"{k}={v}" for k, v in parameters)]
        if self.record.targets:
            words.append("on " + ", ".join(self.record.targets))
        return " ".join(words)

    def _checks(self) -> list[str]:
        check = self.fault.check
        if check is None:
            return []
        arguments = " ".join(f"{k}={v}" for k, v in sorted(check.items()) if k != "do")
        targets = ", ".join(self.record.targets) or "host"
        return [f"{check['do']} {arguments}".strip() + f" on {targets}"]

    def _injected_after(self) -> float | None:
        """Return the seconds from the first status sample to the injection; None if unknown."""
        samples = status.samples(self.bundle)
        injected = times.parse_time(self.record.injected_at)
        return round(injected - samples[0].time, 1) if samples and injected is not None else None


def label_run(
    fault: Fault, record: Record, directory: Path, load: Fault | None = None
) -> LabelledRun:
    """Label a run by the measurements in its bundle, and judge it.

    ``load`` is the foreign load during the run.
    """
    bundle = Bundle.open(directory)
    label = measured_label(fault, signals.compute(bundle), load)
    return LabelledRun(fault, record, bundle, label, analyze(bundle))


def measured_label(fault: Fault, measured: SignalSet, load: Fault | None = None) -> Label | None:
    """Return the first label whose condition holds for the measurements.

    If none of the fault's labels fits, those of the foreign ``load`` are tried, then those of a run
    without a fault. Fault files count failed sends as a failure from 0.1 % on. A slow run with
    fewer also accepts the category of failed sends, since categories of slowness mean no errors. If
    foreign load filled the host, it is accepted as a cause of slowness, too.
    """
    labels = [
        (
            source.name,
            msgspec.structs.replace(label, components=label.components or source.components),
        )
        for source in (fault, load, faults.load("healthy"))
        if source is not None
        for label in source.labels
    ]
    for name, label in labels:
        where = f"tools/faults/{name}.yml, label {label.label}"
        condition = predicates.parse(label.when, where, signals.catalogue())
        if condition.evaluate(measured).tri is not Tri.YES:
            continue
        if not {label.label, *label.also_ok}.intersection(SLOWNESS):
            return label
        failed, busy = measured.get("send_errors"), measured.get("host_cpu_busy")
        also_ok, components = list(label.also_ok), list(label.components)
        if failed is not None and failed.value:
            also_ok.append("send_path")
        if load is not None and busy is not None and float(busy.value or 0) >= FULL:
            also_ok.append("local_capacity")
            components.append("host")
        return msgspec.structs.replace(
            label,
            also_ok=tuple(c for c in dict.fromkeys(also_ok) if c != label.label),
            components=tuple(dict.fromkeys(components)),
        )
    return None

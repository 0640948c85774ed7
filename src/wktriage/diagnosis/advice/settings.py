"""Finds settings that differ from the defaults and may cause the symptom."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

from wktriage.diagnosis.document import ChangedSetting
from wktriage.diagnosis.text import clean
from wktriage.request import knobs, scenarios
from wktriage.request.request import MEMPROFILERATE
from wktriage.request.workload import KEYS

VALUE_CHARACTERS = 60
"""The maximum number of characters shown for a name or value."""


@dataclass(frozen=True)
class Setting:
    """A server or workload setting that differs from its default.

    Attributes:
        kind: "config" for a server setting, or "workload" for a load generator setting.
        shipped: The default value, or None if the default is unknown.
        components: The components that the setting is known to affect.
    """

    name: str
    kind: str
    value: str
    shipped: str | None
    components: tuple[str, ...] = ()
    affects: str = ""

    def as_dict(self) -> ChangedSetting:
        """Return the setting's entry in verdict.json."""
        return {
            "name": self.name,
            "kind": self.kind,
            "value": self.value,
            "shipped": self.shipped,
            "affects": self.affects,
        }


def differing(
    scenario: scenarios.Scenario | None, workload: Mapping[str, Any], node_env: Mapping[str, str]
) -> list[Setting]:
    """Return the server and workload settings that differ from their defaults.

    Server settings are listed first. Workload settings are compared with the values in
    ``scenario``. A custom scenario has no default workload, so only its server settings are listed.
    """
    by_env = {knob.env: knob for knob in knobs.load().values() if knob.kind == "config"}
    settings = []
    for name, value in sorted(node_env.items()):
        knob = by_env.get(name)
        shipped = None if knob is None else _text(knob.default)
        # An attached cluster has this setting if wktriage started it earlier.
        is_ours = (name, value) == ("GODEBUG", f"memprofilerate={MEMPROFILERATE}")
        if shipped != value and not is_ours:
            settings.append(_setting(name, "config", value, shipped, knob))
    if scenario is not None and scenario.name != scenarios.CUSTOM and not scenario.wkbench:
        own = msgspec.structs.asdict(scenario.workload)
        for key in KEYS:
            if (ran := workload.get(key)) is not None and str(ran) != str(own[key]):
                knob = knobs.load().get(key)
                settings.append(_setting(key, "workload", ran, _text(own[key]), knob))
    return settings


def _setting(
    name: str, kind: str, value: object, shipped: str | None, knob: knobs.Knob | None
) -> Setting:
    components, affects = (knob.components, knob.affects) if knob else ((), "")
    name, text = clean(name, VALUE_CHARACTERS), clean(value, VALUE_CHARACTERS)
    return Setting(name, kind, text, shipped, components, affects)


def suspects(
    settings: Sequence[Setting], component: str, reach: Collection[str], *, by_load: bool = True
) -> list[Setting]:
    """Return the settings that may have caused a problem, starting with the most likely.

    Args:
        settings: The settings that differ from their defaults.
        component: The component that the verdict blames. Settings that affect it are listed first.
        reach: All components that could be involved. A setting is omitted if it is known to affect
            only other components.
        by_load: Whether the problem is overload or contention. If false, workload settings are
            omitted.
    """
    reaching = [
        setting
        for setting in settings
        if reach
        and (by_load or setting.kind == "config")
        and (not setting.components or not set(setting.components).isdisjoint(reach))
    ]
    reaching.sort(key=lambda s: (component not in s.components, s.kind == "config"))
    return reaching


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)

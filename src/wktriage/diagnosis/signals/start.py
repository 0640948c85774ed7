"""Computes signals that explain why a process keeps crashing at startup.

The signals report the last error message of the process and the setting that the message refers to.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from wkcollect.start import RECENT_EXIT_SECONDS
from wktriage.bundle.readers import usage
from wktriage.bundle.readers.usage import SIM
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_nodes, of_run
from wktriage.diagnosis.text import clean

NODE_ENV = "node_env"

WAITED = "cluster write readiness"
"""Marks the exit message of a node that timed out waiting for its peers and is not at fault."""

IN_USE = "address already in use"

QUOTED_CHARACTERS = 160
"""The maximum length of a quotation. The middle is cut, because a Go error ends with its cause."""

NO_RESTARTS = "restarts are not recorded"
SETTINGS_CAP = 2000
"""The maximum number of lines read from a configuration file. Ours have about 100."""

_ENDED = re.compile(r"wktriage: pid \d+ ended with status (-?\d{1,3})$")
_ENGINE_TIME = re.compile(r"(\d{4}-\d\d-\d\dT[\d:.]+Z)(?: |$)")
_GO_TIME = re.compile(r"^\d{4}/\d\d/\d\d [\d:.]+ ")
_CRASH = ("panic: ", "fatal error: ")
_TABLE = re.compile(r"\s*\[\[?([\w.-]{1,80})\]", re.ASCII)
_KEY = re.compile(r"( *)([\w.-]{1,80}) *[=:](?: +|$|(?=\S))(.*)", re.ASCII)
_LISTENING = re.compile(r":(\d{2,5})\b.*bind: ")
_FILE = re.compile(r"[\w./-]{1,120}", re.ASCII)


class _Line(NamedTuple):
    number: int
    text: str


class _Setting(NamedTuple):
    """A variable, or a key of a configuration file with its whole path and its line."""

    name: str
    value: str
    line: _Line | None = None


@of_nodes("node_last_words", "node_last_words_about", why=NO_RESTARTS)
def _of_node(ctx: Context, node: str) -> Found:
    words, about = _explain(ctx, node, f"config/{ctx.bundle.metrics_key(node)}.toml")
    return {"node_last_words": words, "node_last_words_about": about}


@of_run("sim_last_words", "sim_last_words_about", why=NO_RESTARTS)
def _of_simulator(ctx: Context) -> Found:
    words, about = _explain(ctx, SIM, "config/dev-sim.yaml")
    return {"sim_last_words": words, "sim_last_words_about": about}


def _explain(ctx: Context, name: str, config: str) -> tuple[CitedValue, CitedValue]:
    """Return a process's exit message and related setting, or "none" without a crash loop."""
    began = ctx.document("window.json", "/start")[1]
    if began or ctx.value("sim_ever_running"):
        return (CitedValue("none", began or ctx.cites("sim_ever_running")),) * 2
    samples = ctx.usage_of(name)
    counted = [sample for sample in samples if sample.restart_count is not None]
    if not counted:
        return CitedValue(None), CitedValue(None)
    restarts = ctx.cite_usage(name, counted[-1:], "restart_count")
    if not _is_crash_loop(samples):
        return (CitedValue("none", restarts),) * 2
    log = f"logs/compose/{name}.log"
    line, status = _exit_message(ctx, name, log)
    log_cites = [ctx.bundle.cite(log, line=line.number, excerpt=line.text)] if line else []
    text = _GO_TIME.sub("", clean(line.text, 2000)) if line else ""
    if WAITED in text:
        return (CitedValue("none", log_cites),) * 2
    about, cites = _related_setting(ctx, name, config, text)
    words = (
        _quoted(text, status)
        if ctx.bundle.exists(log)
        else "the output of the process was not collected"
    )
    return CitedValue(words, log_cites + restarts), CitedValue(
        about, cites or log_cites or restarts
    )


def _is_crash_loop(samples: list[usage.UsageSample]) -> bool:
    """Return whether a process restarted twice in a short time. Earlier restarts don't count."""
    count, last = samples[0].restart_count or 0, None
    for sample in samples:
        if (more := (sample.restart_count or 0) - count) > 0:
            if more > 1 or (last is not None and sample.time - last < RECENT_EXIT_SECONDS):
                return True
            count, last = count + more, sample.time
    return False


def _exit_message(ctx: Context, name: str, log: str) -> tuple[_Line | None, int | None]:
    """Return the panic or last log line before the most recent exit, and the exit status.

    The log may continue with output from the next start. Our supervisor marks each exit in the log.
    For a container, the exit times come from the engine's events.
    """
    events = usage.events(ctx.bundle, ctx.nodes).get(name, [])
    deaths = [row for row in reversed(events) if row.data.get("action") == "die"]
    ended: tuple[_Line | None, int | None] | None = None
    words: _Line | None = None
    for number, raw in ctx.bundle.lines(log):
        text = raw.decode("utf-8", "replace")
        if stamp := _ENGINE_TIME.match(text):
            text, written = text[stamp.end() :], parse_time(stamp[1]) or 0.0
            # The times of events are cut to milliseconds.
            while deaths and (deaths[-1].time or 0.0) + 0.001 < written:
                ended, words = (words, _exit_code(deaths.pop().data)), None
        if mark := _ENDED.match(text):
            ended, words = (words, int(mark[1])), None
        elif text.strip() and not (words and words.text.startswith(_CRASH)):
            words = _Line(number, text.strip())
    return ended or (words, _exit_code(deaths[0].data) if deaths else None)


def _exit_code(event: dict[str, object]) -> int | None:
    attributes = event.get("attributes")
    code = str(attributes.get("exitCode")) if isinstance(attributes, dict) else ""
    return int(code) if re.fullmatch("[0-9]{1,3}", code) else None


def _quoted(text: str, status: int | None) -> str:
    """Quote an exit message, and name the signal if one killed the process."""
    if len(text) > QUOTED_CHARACTERS:
        text = f"{text[: QUOTED_CHARACTERS // 3]}…{text[-2 * QUOTED_CHARACTERS // 3 :]}"
    # Python reports a signal as a negative status, the container engine adds 128.
    signal = -status if status and status < 0 else max(0, (status or 0) - 128)
    if signal:
        return f"killed by signal {signal}" + (f' after "{text}"' if text else "")
    if text:
        return f'"{text}"'
    return "no output" + ("" if status is None else f", exit status {status}")


def _related_setting(
    ctx: Context, name: str, config: str, words: str
) -> tuple[str, list[Citation]]:
    """Return the setting that an exit message refers to, and where it is set.

    Names are validated first, because the result becomes part of the advice to the user.
    """
    source = ctx.document("fingerprint.json", f"/derived/config_sources/{name}")[0]
    source = source if _FILE.fullmatch(str(source or "")) else f"the bundle's {config}"
    inputs = (ctx.bundle.read_json("fingerprint.json") or {}).get("inputs")
    env = inputs.get(NODE_ENV) if isinstance(inputs, dict) and name != SIM else None
    variables = [
        _Setting(variable, str(value))
        for variable, value in (env.items() if isinstance(env, dict) else ())
        if re.fullmatch("[A-Z0-9_]{1,80}", variable)
    ]
    # Variables come first, as they override the file.
    setting = _named(words, [*variables, *_settings(ctx, config)])
    if setting is None:
        return f"no known setting in {source}" + (f" or {NODE_ENV}" if variables else ""), []
    if setting.line is None:
        cites = ctx.document("fingerprint.json", f"/inputs/{NODE_ENV}/{setting.name}")[1]
        return f"{setting.name} in {NODE_ENV}", cites
    cite = ctx.bundle.cite(config, line=setting.line.number, excerpt=setting.line.text)
    remedy = (
        " (stop the program that uses that port, or set port_offset)" if IN_USE in words else ""
    )
    return f'the setting "{setting.name}" in {source}{remedy}', [cite]


def _named(words: str, settings: list[_Setting]) -> _Setting | None:
    """Return the setting whose name, value, port or path is in an error message."""
    by_name: dict[str, _Setting] = {}
    for setting in (s for s in reversed(settings) if s.value or "." in s.name):
        # The server's errors refer to a key by the environment variable that overrides it.
        variable = "WK_" + setting.name.upper().replace(".", "_")
        by_name[setting.name] = by_name[variable] = setting
    found = [by_name[name] for name in re.findall(r"\w+(?:\.\w+)*", words) if name in by_name]
    # Line numbers cannot be used, because they differ in the bundle's copy of the file.
    if field := re.search(r"\bfield (\w{1,80}) not found", words):
        found += [s for s in settings if s.name.rpartition(".")[2] == field[1]]
    if value := re.search(r"cannot unmarshal \S+ `([^`]{1,80}?)(?:\.\.\.)?`", words):
        same = [s for s in settings if s.value.startswith(value[1])]
        found += same if len(same) == 1 else []
    if port := _LISTENING.search(words):
        listeners = [s for s in settings if "listen" in s.name.lower()]
        found += [s for s in listeners if re.search(rf":{port[1]}\b", s.value)]
    paths = [s for s in settings if s.value[1:] and s.value[0] == "/" and s.value in words]
    found += sorted(paths, key=lambda s: -len(s.value))
    return next(iter(found), None)


def _settings(ctx: Context, config: str) -> Iterator[_Setting]:
    """Yield the keys of a TOML or YAML file with line numbers, which parsers do not provide."""
    table: list[str] = []
    parents: dict[int, str] = {}
    for number, raw in ctx.bundle.lines(config):
        if number > SETTINGS_CAP:
            return
        text = raw.decode("utf-8", "replace")
        if header := _TABLE.match(text):
            table = [header[1]]
        elif key := _KEY.match(text):
            depth = len(key[1]) if config.endswith(".yaml") else 0
            parents = {d: parent for d, parent in parents.items() if d < depth} | {depth: key[2]}
            name = ".".join([*table, *parents.values()])[:80]
            yield _Setting(name, key[3].strip().strip("\"'"), _Line(number, text.strip()))

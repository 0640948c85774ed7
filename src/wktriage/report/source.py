"""Reads the source lines that a verdict refers to from a WuKongIM checkout.

The module also finds the commit that last changed each line.

File names and the recorded revision come from untrusted evidence. A file is therefore read only if
git lists it as one of the checkout's Go files. The recorded revision must be a full commit hash.
"""

from __future__ import annotations

import hashlib
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import Path
from textwrap import dedent
from typing import Annotated, NamedTuple

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import at, build_of
from wktriage.bundle.logs import innermost_error
from wktriage.core import git, private_files
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.evidence_files import SOURCE
from wktriage.diagnosis.document import Changes, Verdict
from wktriage.diagnosis.text import clean
from wktriage.profiles.stacks import MODULE, frame
from wktriage.verdict.changes import first_of, short
from wktriage.verdict.wording.templates import say

CALL_SITES, ORIGINS, CONTEXT = 3, 3, 4
"""Findings that are looked up, lines listed that create one error, and lines on each side."""

DIFF = "diff"
"""The label of rows about what was edited since the reference."""

_FILE_CAP, _LINE_CAP, _SAVED_CAP = 4_000_000, 160, 100_000
_CREATES = r"(errors\.New|Errorf)\("
_ERROR_TEXT = re.compile(_CREATES + r'["`](?P<text>(?:[^"`\\]|\\.)+)')
_VERB = re.compile(r"%[-+#\d.]*[a-zA-Z]")
_DECLARATION = re.compile(r"func (?:\([^)]*\) )?(\w+)|var ")
_FUNCTION = re.compile(
    r"^func (?:\((?:\w+ )?\*?(\w+)[^)\n]*\) )?(\w+)(?:[^\n]*\}$|.*?^\}$)", re.MULTILINE | re.DOTALL
)
"""Receiver and name of a whole function, as gofmt writes it."""
_GITHUB = re.compile(r"github\.com[:/]([\w.-]+/[\w.-]+?)(?:\.git)?/?$", re.ASCII)


_Name = tuple[str, ...]
"""The folder of a function, its receiver if it has one, and its name."""


class _Declared(NamedTuple):
    file: str = ""
    line: int = 0
    lines: Sequence[str] = ()


class WantedLine(NamedTuple):
    """A line of code to look up in the checkout.

    The function, file and line number come from the evidence of a run. If the line logged an error,
    ``error`` is the text of that error.
    """

    function: str
    file: str
    line: int
    error: str | None = None


@dataclass(frozen=True)
class Excerpt:
    """A line of code and the lines around it.

    ``lines`` maps each line number to its text, which has been cleaned for display. ``changed``
    names the commit that last changed the line.
    """

    file: str
    line: int
    lines: Mapping[int, str]
    changed: str

    def __post_init__(self) -> None:
        if self.line not in self.lines:
            raise ValueError("an excerpt lacks its own line")

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.lines[self.line].strip()}"


@dataclass(frozen=True)
class Lookup:
    """The result of looking up one line of code.

    ``excerpt`` has the code. If the code was not found, ``missing`` gives the reason. If the line
    logged an error, ``origins`` lists the lines that create the error's text.
    """

    excerpt: Excerpt | None = None
    missing: str = ""
    origins: Sequence[Excerpt] = ()


@dataclass(frozen=True)
class Edit:
    """A note that says whether a code edit can explain a change in a function's cost.

    ``link`` is the GitHub URL of the commit that made the edit. It is empty if the URL is unknown.
    """

    text: str
    link: Annotated[str, msgspec.Meta(pattern=r"^(https://github\.com/[\w./-]+)?\Z")] = ""


@dataclass(frozen=True)
class SourceCode:
    """The source code excerpts that a report shows for a verdict's top code locations.

    ``note`` says which revision was read, or why the code could not be read.
    """

    note: str = ""
    lookups: Sequence[Lookup] = ()
    edits: Sequence[Edit] = ()

    def rows(self, verdict: Verdict) -> list[tuple[str, str]]:
        """Return (label, text) rows about the source code for the terminal and summary.md.

        The rows describe relevant edits since the reference run. If the verdict blames a line of
        code, the rows also show that code and the commit that last changed it.
        """
        rows = [(DIFF, f"{edit.text} {edit.link}".strip()) for edit in self.edits]
        if not any(site["is_cause"] for site in verdict["code_locations"][:1]):
            return rows
        for cause in self.lookups[:1]:
            labelled = [("created at", origin) for origin in cause.origins]
            if cause.excerpt and not labelled:
                labelled = [("line", cause.excerpt)]
            for label, excerpt in labelled:
                rows += [(label, str(excerpt)), ("last edit", excerpt.changed)]
            rows.append(("line", cause.missing))
        return [(label, text) for label, text in (*rows, ("source", self.note)) if text]


NO_SOURCE = SourceCode()


def read(
    bundle: Bundle, verdict: Verdict, checkout: Path | None, revision: str | None = None
) -> SourceCode:
    """Read the source code of a verdict's top code locations from a git checkout.

    ``revision`` selects the commit to read, and defaults to the commit that the run used. If
    ``checkout`` is None, the result is empty.

    A failure to read the checkout does not raise an exception, because a report is still useful
    without source code. The result's ``note`` field describes the failure instead.
    """
    sites = [
        WantedLine(
            p["function"], p["file"], p["line"], p["error"] if p["kind"] == "error" else None
        )
        for p in verdict["code_locations"][:CALL_SITES]
    ]
    changes = verdict.get("changes")
    return look_up(bundle, sites, checkout, revision, changes) if checkout else NO_SOURCE


def look_up(
    bundle: Bundle,
    sites: Sequence[WantedLine],
    checkout: Path,
    revision: str | None = None,
    changes: Changes | None = None,
) -> SourceCode:
    """Read the source code around each location in ``sites`` from a git checkout.

    ``revision`` selects the commit to read, and defaults to the commit that the run used. If
    ``changes`` is given, the result also describes code edits that could explain those cost
    changes.

    If the checkout cannot be read, the result's ``note`` field gives the reason.
    """
    if not sites:
        return NO_SOURCE
    try:
        recorded = build_of(bundle).commit
        try:
            commit = git.resolve(checkout, revision or recorded or "")
        except UsageError:
            return _without_revision(sites, checkout, recorded)
        tree = _Tree(checkout, commit, {} if revision else _uncommitted(bundle))
        note = f"Read at {commit[:12]}, the revision that {'you named' if revision else 'ran'}."
        if tree.uncommitted:
            note += " The run also had uncommitted changes."
        return SourceCode(note, [tree.look_up(site) for site in sites], _edits(tree, changes))
    except (TriageError, OSError) as error:
        return SourceCode(f"The checkout could not be read: {clean(error)}")


def save(directory: Path, bundle: Bundle, verdict: Verdict, source: SourceCode) -> None:
    """Save source code excerpts so that the reports can be regenerated without a checkout.

    Raises TriageError if the file cannot be written.
    """
    data = msgspec.json.encode({_identity(bundle, verdict): source})
    private_files.write(directory / SOURCE, data, synced=False)


def load(directory: Path, bundle: Bundle, verdict: Verdict) -> SourceCode:
    """Load the source code excerpts that :func:`save` stored in ``directory``.

    Returns ``NO_SOURCE`` if the file is missing or damaged. The same applies if the excerpts were
    saved for a different run or for different code locations.
    """
    with suppress(OSError, ValueError, KeyError, RecursionError, msgspec.MsgspecError):
        data = private_files.read(directory / SOURCE, _SAVED_CAP) or b""
        return msgspec.json.decode(data, type=dict[str, SourceCode])[_identity(bundle, verdict)]
    return NO_SOURCE


def _identity(bundle: Bundle, verdict: Verdict) -> str:
    sites = [(p["file"], p["line"], p["error"]) for p in verdict["code_locations"][:CALL_SITES]]
    reference = verdict["changes"]["reference"] if "changes" in verdict else None
    return hashlib.sha256(ascii((bundle.bundle_id, sites, reference)).encode()).hexdigest()


def _without_revision(
    sites: Sequence[WantedLine], checkout: Path, recorded: str | None
) -> SourceCode:
    """Search HEAD for the logged errors when the revision that ran is not available.

    Line numbers are not looked up, because they differ between revisions. Error texts rarely do.
    """
    head = _Tree(checkout, git.resolve(checkout, "HEAD"), {})
    found = [Lookup(origins=head.origins(site)) for site in sites]
    note = "The run did not record its revision. Pass it with classify --revision."
    if recorded:
        note = (
            f"The checkout does not have {recorded[:12]}, the revision that ran. Fetch it, "
            "or pass an equivalent revision with classify --revision."
        )
    if any(lookup.origins for lookup in found):
        note += f" The error was looked up at HEAD ({head.commit[:12]}) instead."
    return SourceCode(note, found)


def _edits(now: _Tree, changes: Changes | None) -> list[Edit]:
    """Describe the code edits that can explain why the cost of a function changed.

    The diff is searched for the function first, then for its callee, and then for its callers.
    """
    if not (changes and changes["functions"] and (commit := changes["commit"])):
        return []
    try:
        before = _Tree(now.checkout, git.resolve(now.checkout, commit), {})
    except UsageError:
        return [Edit(f"The checkout does not have {commit[:12]}, which the reference ran.")]
    shown = first_of(changes["functions"])[:CALL_SITES]
    # In the order in which an edit explains a change best.
    suspects = [[each["function"], each["callee"], *each["callers"]] for each in shown]
    folders = {_name_of(function)[0] for functions in suspects for function in functions}
    files = sorted(f for f in now.changed_files(before) if f.rpartition("/")[0] in folders)
    old, new = (defaultdict(_Declared, tree.functions(files)) for tree in (before, now))
    edits = []
    for each, functions in zip(shown, suspects, strict=True):
        name = next((f for f in functions if old[_name_of(f)].lines != new[_name_of(f)].lines), "")
        stack = [each["function"], *each["callers"]]
        path = stack[: stack.index(name) + 1][::-1] if name in stack else [stack[0], name]
        last = now.last_edit(before, old[_name_of(name)], new[_name_of(name)]) if name else None
        text = say(
            "edited",
            function=short(stack[0]),
            edited=short(name),
            path=[short(step) for step in path],
            commit=last and clean(f"{last} ({last.day})"),
            since=changes["edited"] and commit[:7],
            unread=not name and not now.is_known,
        )
        edits.append(Edit(text, now.link(last) if last else ""))
    return edits


def _name_of(function: str) -> _Name:
    whole = frame(function, "", 0)
    return whole.package.removeprefix(MODULE), *re.findall(r"\w+", whole.name)[1:]


def _uncommitted(bundle: Bundle) -> dict[str, object]:
    """Return the Go files that had uncommitted changes, with their sha256 if it was recorded."""
    hashes = at(bundle.read_json("fingerprint.json") or {}, "derived.changed_files")
    files = [word for word in (bundle.read_text("git.txt") or "").split() if word.endswith(".go")]
    return {file: hashes.get(file) if isinstance(hashes, dict) else None for file in files}


@dataclass(frozen=True)
class _Tree:
    """The Go files that a run used, which consist of a commit and any uncommitted changes."""

    checkout: Path
    commit: str
    uncommitted: Mapping[str, object]

    def look_up(self, site: WantedLine) -> Lookup:
        origins, name, line = self.origins(site), site.file, site.line
        if not name:
            return Lookup(None, "The evidence names no file.", origins)
        # A log has only the last folder of a file.
        files = [file for file in self._files if f"/{file}".endswith(f"/{name}")]
        files = [name] if name in files else files
        if len(files) != 1:
            amount = "several files" if files else "no file"
            return Lookup(None, f"The revision has {amount} named {clean(name)}.", origins)
        (file,) = files
        edited = file in self.uncommitted
        lines = self._working_copy(file) if edited else self._committed(file)
        if lines is None:
            why = f"{clean(file)} ran with uncommitted changes that the checkout may not have."
        elif not 0 < line <= len(lines) or not _ends_inside(lines[:line], site.function):
            why = f"{clean(file)}:{line} does not match: the server was built from other code."
        else:
            changed = "the file has uncommitted changes" if edited else self._changed(file, line)
            return Lookup(_excerpt(file, line, lines, changed), "", origins)
        return Lookup(None, why, origins)

    def origins(self, site: WantedLine) -> list[Excerpt]:
        """Find the source lines that probably created a logged error.

        The error text is matched against the string literals in ``errors.New`` and ``Errorf``
        calls. Only the best matches are returned.
        """
        if not site.error:
            return []
        fits = [(_fit(text, site.error), file, line) for file, line, text in self._errors]
        best = max((fit for fit, _, _ in fits), default=0)
        found = [(file, line) for fit, file, line in fits if fit == best > 0][:ORIGINS]
        return [
            _excerpt(file, line, self._committed(file), self._changed(file, line))
            for file, line in found
        ]

    @property
    def is_known(self) -> bool:
        """Whether the checkout still contains the uncommitted changes that the run used."""
        return all(self._working_copy(file) for file in self._files if file in self.uncommitted)

    def changed_files(self, before: _Tree) -> set[str]:
        """Return the Go files that differ between the two trees. Test files are ignored."""
        options = "--name-only", "-z", "--no-renames", "--relative"
        files = self._git("diff", *options, before.commit, self.commit).split("\0")
        return {
            file
            for file in (*files, *self.uncommitted)
            if file.endswith(".go") and not file.endswith("_test.go")
        }

    def functions(self, files: Iterable[str]) -> dict[_Name, _Declared]:
        """Return the functions that these files declare."""
        found = {}
        for file in files:
            text = "\n".join(self._as_it_ran(file))
            for each in _FUNCTION.finditer(text):
                name = file.rpartition("/")[0], *filter(None, each.groups())
                first = text.count("\n", 0, each.start()) + 1
                found[name] = _Declared(file, first, each[0].split("\n"))
        return found

    def last_edit(self, before: _Tree, old: _Declared, new: _Declared) -> git.Commit | None:
        """Return the commit that added the first new line of a function.

        If there is no such commit, a commit that changed the function's file is used. The result is
        None if the file has uncommitted changes.
        """
        file = new.file or old.file
        if file in self.uncommitted:
            return None
        added = (number for number, line in enumerate(new.lines, new.line) if line not in old.lines)
        line = next(added, None)
        blamed = git.last_change(self.checkout, self.commit, file, line) if line else None
        if blamed and not git.is_ancestor(self.checkout, blamed.hash, before.commit):
            return blamed
        # If the line is older than both, it is the reference that has an edit.
        ends = before.commit, self.commit
        edits = git.commits(self.checkout, *(ends[::-1] if blamed else ends), file)
        return next(reversed(edits), None)

    def link(self, commit: git.Commit) -> str:
        """Return the GitHub URL of a commit, or an empty string if it was not pushed to GitHub."""
        remote = _GITHUB.search(self._git("remote", "get-url", "origin").strip())
        pushed = remote and self._git("branch", "--remotes", "--contains", commit.hash, "origin/*")
        return f"https://github.com/{remote[1]}/commit/{commit.hash}" if remote and pushed else ""

    def _as_it_ran(self, file: str) -> list[str]:
        """Return the lines that a file had during the run.

        If the checkout no longer has the run's uncommitted changes, the committed version is used.
        """
        if file in self._files:
            return (file in self.uncommitted and self._working_copy(file)) or self._committed(file)
        if file not in self.uncommitted:
            return []
        # A run records no hash of a new file. Its name must still be one that git lists.
        listed = self._git("ls-files", "-z", "--cached", "--others", "--", "*.go").split("\0")
        data = private_files.read(self.checkout / file, _FILE_CAP) if file in listed else None
        return (data or b"").decode("utf-8", "replace").split("\n")

    @cached_property
    def _files(self) -> list[str]:
        listed = self._git("ls-tree", "-r", "-z", "--name-only", self.commit).split("\0")
        return [file for file in listed if file.endswith(".go")]

    @cached_property
    def _errors(self) -> list[tuple[str, int, str]]:
        """File, line and text of each error as a log would give it, with * for a format's verbs."""
        options = "-InzE", "--no-color", "--no-column"
        found = self._git("grep", *options, _CREATES, self.commit, "--", "*.go", ":!*_test.go")
        return [
            (file, int(line), innermost_error(_VERB.sub("*", literal["text"]).encode()).decode())
            for file, line, code in re.findall(r"^\w+:(.+?)\0(\d+)\0(.*)", found, re.MULTILINE)
            if (literal := _ERROR_TEXT.search(code))
        ]

    def _committed(self, file: str) -> list[str]:
        return self._git("cat-file", "blob", f"{self.commit}:./{file}").split("\n")

    def _working_copy(self, file: str) -> list[str] | None:
        """Return the lines of a changed file if it is still as it ran."""
        data = private_files.read(self.checkout / file, _FILE_CAP) or b""
        same = hashlib.sha256(data).hexdigest() == self.uncommitted[file]
        return data.decode("utf-8", "replace").split("\n") if same else None

    def _changed(self, file: str, line: int) -> str:
        commit = git.last_change(self.checkout, self.commit, file, line)
        return clean(f"{commit} ({commit.day})") if commit else "not in the checkout's history"

    def _git(self, *arguments: str) -> str:
        return git.run(self.checkout, *arguments).stdout.decode("utf-8", "replace")


def _fit(text: str, error: str) -> int:
    """Return how many characters of ``error`` come from the string literal ``text``.

    The result is 0 if the literal does not match, or covers less than half of the error.
    """
    pieces = text.split("*")
    if not all(piece in error for piece in pieces):
        return 0
    fixed, pattern = sum(map(len, pieces)), text.replace("[", "[[]")
    # In "decode: short frame", the first word is either a package or a caller's addition.
    readings = [error, error.rpartition(": ")[2]]
    if "runtime error: " in error:  # Go's own text; the start is from the code that recovered
        readings.append(": ".join(error.split(": ")[:2]))
    return fixed * any(2 * fixed >= len(each) and fnmatchcase(each, pattern) for each in readings)


def _ends_inside(lines: Sequence[str], function: str) -> bool:
    """Return whether the last of ``lines`` can belong to ``function``.

    The check is needed because the server's image can be older than the checkout.
    """
    declared = next(filter(None, map(_DECLARATION.match, reversed(lines))), None)
    return not function or bool(declared and declared[1] in (None, *re.split(r"\W", function)))


def _excerpt(file: str, line: int, lines: Sequence[str], changed: str) -> Excerpt:
    first = max(1, line - CONTEXT)
    near = dedent("\n".join(lines[first - 1 : line + CONTEXT]).expandtabs(4)).split("\n")
    shown = [" " * (len(text) - len(text.lstrip())) + clean(text, _LINE_CAP) for text in near]
    return Excerpt(clean(file), line, dict(enumerate(shown, first)), changed)

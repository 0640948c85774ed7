"""Reads Go coverage counts, which record how often each block of server code ran on a node."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from typing import Annotated, Literal, NamedTuple

import msgspec
from msgspec import Meta

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import OBJECT_FACTOR
from wktriage.core.model import Citation
from wktriage.profiles.stacks import NAME_CAP, Frame

Number = Annotated[int, Meta(ge=0, le=2**32)]
Name = Annotated[str, Meta(max_length=NAME_CAP)]


class Head(msgspec.Struct, frozen=True):
    """The first row of the file, which holds the value of Go's ``-covermode``."""

    mode: Literal["set", "count", "atomic"]


class Block(NamedTuple):
    """A sequence of Go statements without branches, and its execution count.

    Attributes:
        first: The first source line of the block.
        last: The last source line of the block.
        statements: The number of statements in the block.
        runs: The number of times that the block was executed.
    """

    first: Number
    last: Number
    statements: Number
    runs: Number


class FunctionCounts(msgspec.Struct, frozen=True):
    """The execution counts of the code blocks in one Go function, including its closures.

    The first block runs once per call, so its count is the number of calls to the function.
    """

    function: Name
    file: Name
    blocks: Annotated[tuple[Block, ...], Meta(min_length=1)]


@dataclass(frozen=True)
class Counts:
    """The Go coverage counts of one node.

    ``rows`` has one entry per function. The key is a frame that identifies the function. The value
    is a pair of the line number in the counts file and the function's counts.
    """

    bundle: Bundle
    file: str
    rows: dict[Frame, tuple[int, FunctionCounts]]

    def cite(self, function: Frame, first: int) -> Citation | None:
        """Return a citation for the execution count of a code block.

        ``first`` is the source line at which the block starts. Returns None if this node has no
        count for the block.
        """
        line, row = self.rows.get(function, (0, None))
        found = [(b.runs, n) for n, b in enumerate(row.blocks if row else ()) if b.first == first]
        if not found:
            return None
        runs, position = max(found)
        pointer, name = f"/blocks/{position}/3", function.function
        return self.bundle.cite(self.file, line=line, pointer=pointer, value=runs, excerpt=name)


def read(bundle: Bundle) -> list[Counts] | str:
    """Return a list with the Go coverage counts of each node.

    If any node has missing or unusable counts, an error message is returned instead of the list.
    """
    return bundle.once("counts", lambda: _read_all_nodes(bundle))


def _read_all_nodes(bundle: Bundle) -> list[Counts] | str:
    found = []
    for node in bundle.nodes:
        counts = _read_node(bundle, f"counts/{bundle.metrics_key(node)}.jsonl")
        if isinstance(counts, str):
            return f"{node}: {counts}"
        found.append(counts)
    return found or "the run has no nodes"


def _read_node(bundle: Bundle, file: str) -> Counts | str:
    if not bundle.exists(file):
        return bundle.error(file) or "no counts were collected"
    if not bundle.budget.keep(file, OBJECT_FACTOR * bundle.size(file)):
        return f"{file} is too large"
    lines, decode = bundle.lines(file), msgspec.json.Decoder(FunctionCounts).decode
    with suppress(msgspec.DecodeError, StopIteration):
        head = msgspec.json.decode(next(lines)[1], type=Head)
        if head.mode == "set":
            return (
                "the binary has no execution counts, because it was built without -covermode=atomic"
            )
        rows = ((number, decode(line)) for number, line in lines)
        by_function = {Frame(r.function, r.file, r.blocks[0].first, True): (n, r) for n, r in rows}
        if by_function and not bundle.budget.out_of_time(file):
            return Counts(bundle, file, by_function)
    return f"{file} is damaged"

"""The secrets and their look-alikes of tests/fixtures/secrets.yml, as files."""

from __future__ import annotations

import gzip
import random
import re
import string
from dataclasses import dataclass
from pathlib import Path

from wktriage.core.yaml_files import read_mapping

FILE = Path(__file__).parents[1] / "fixtures" / "secrets.yml"
ALPHABETS = {
    "": string.ascii_letters + string.digits,
    "D": "123456789",
    "U": string.ascii_uppercase + string.digits,
}


@dataclass(frozen=True)
class Case:
    """One file with secrets in it; a look-alike has none."""

    file: str
    text: str
    secrets: tuple[str, ...]

    @property
    def data(self) -> bytes:
        """The file's content before it is packed."""
        if self.file.endswith(".pb.gz"):
            return profile(["", *self.text.rstrip("\n").split("\n", 1), "main.run"])
        return self.text.encode()

    def plant(self, root: Path) -> Path:
        """Write the file under ``root`` and return its path."""
        path = root / self.file
        path.parent.mkdir(parents=True, exist_ok=True)
        packed = self.file.endswith(".gz")
        path.write_bytes(gzip.compress(self.data, mtime=0) if packed else self.data)
        return path


def read(path: Path) -> bytes:
    """Return a file's content, unpacked; nothing when the file was left out."""
    if not path.exists():
        return b""
    data = path.read_bytes()
    return gzip.decompress(data) if path.suffix == ".gz" else data


def profile(strings: list[str]) -> bytes:
    """Return a pprof profile with a string table and a sample that has label 1 = 2."""
    label = bytes([0x08, 1, 0x10, 2])
    sample = b"\x0a\x01\x01\x12\x01\x05" + b"\x1a" + bytes([len(label)]) + label
    table = b"".join(b"\x32" + _varint(len(t.encode())) + t.encode() for t in strings)
    return b"\x12" + bytes([len(sample)]) + sample + table + b"\x48" + _varint(1_700_000_000)


def _varint(value: int) -> bytes:
    done = bytearray()
    while value > 0x7F:
        done.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*done, value])


def _cases(part: str) -> list[Case]:
    source = random.Random(13)

    def generated(match: re.Match[str]) -> str:
        letters = (source.choice(ALPHABETS[match[1]]) for _ in range(int(match[2]) - 2))
        # A letter and a digit: 20 letters could be a word.
        return ("17" if match[1] == "D" else "K7") + "".join(letters)

    cases = []
    for file, texts in read_mapping(FILE)[part].items():
        for text in texts:
            filled = (
                re.sub(r"@([UD]?)(\d+)(?!\.?\d)", generated, text) if part == "secrets" else text
            )
            secrets = tuple(re.findall("«(.*?)»", filled, re.S))
            filled = re.sub("[«»]", "", filled)
            cases.append(Case(file, filled if filled[-1:] == "\n" else f"{filled}\n", secrets))
    return cases


SECRETS, LOOKALIKES = _cases("secrets"), _cases("lookalikes")

"""The secrets and ids of an input reach no output, and our own words are never redacted."""

from __future__ import annotations

import hashlib
import io
import re
import shutil
import tarfile
from collections.abc import Mapping
from pathlib import Path

import pytest
from tests.support.incidents import wktriage
from tests.support.wrappings import real

from wktriage import redaction
from wktriage.bundle import client_events
from wktriage.bundle.bundle import Bundle
from wktriage.client.users import HistoryWriter
from wktriage.core.yaml_files import read_mapping
from wktriage.importers.archive import open_input
from wktriage.redaction.pseudonyms import Pseudonyms
from wktriage.report import export
from wktriage.verdict.wording import templates

TOKEN = hashlib.sha256(b"made up").hexdigest()
"""It looks like a checksum, so only its source shows that it is secret."""

UNSTARTED_GATE = {"evidence/identity.tsv": "", "logs/service-1.log": f"panic: {TOKEN}\n"}
SCRAPE = "".join(f'# TYPE a_{n} counter\na_{n}{{result="error"}} 1\n' for n in range(200))
ERROR = "2026-12-28 08:08:44.127\tERROR\tsend failed: uid=alice7731\n"


def written(folder: Path, files: Mapping[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def exported(given: Path) -> str:
    """Return the names and the contents of all files in an export, which include its reports."""
    archive = given.with_name("sent.tar.gz")
    with open_input([given]) as root:
        export.write(Bundle.open(root), archive, b"key")
    with tarfile.open(archive) as packed:
        files = ((member.name, packed.extractfile(member)) for member in packed)
        return "\n".join(name + file.read().decode() for name, file in files if file)


@pytest.mark.parametrize(
    ("variable", "files"),
    [
        ("WK_BENCH_API_TOKEN", UNSTARTED_GATE),
        ("WK_CLUSTER_JOIN_TOKEN", {"a.log": f"ERROR peer sent {TOKEN}\n"}),
        ("UNRELATED", UNSTARTED_GATE | {"config/node1.toml": f'api_token = "{TOKEN}"'}),
        ("UNRELATED", {"a.log": f"ERROR peer sent {TOKEN}\n", ".env": f"JWT_SECRET={TOKEN}"}),
    ],
    ids=["gate", "log", "gate with configuration", "log with configuration"],
)
def test_a_known_secret_is_hidden_in_every_kind_of_input(
    variable: str, files: dict[str, str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv(variable, TOKEN)
    folder = written(tmp_path / "given", files)
    given = Path(shutil.make_archive(str(folder), "zip", folder))
    for output in (wktriage("classify", given)[1], exported(given)):
        assert redaction.HIDDEN in output
        assert TOKEN[:10] not in output
    assert redaction.redact_text(TOKEN) == TOKEN


def test_an_export_does_not_trust_that_a_bundle_is_redacted(tmp_path: Path) -> None:
    files = {"redaction.json": "{}", "logs/app/wk-node1.log": "password=hunter2-Zx81\n"}
    assert "hunter2" not in exported(written(tmp_path / "run", files))


def test_ids_after_a_scrape_and_in_a_file_name_are_replaced(tmp_path: Path) -> None:
    given = written(tmp_path / "given", {"of-alice7731.txt": SCRAPE + ERROR})
    assert "alice7731" not in exported(given)
    assert b"alice" not in Pseudonyms(b"key").replace("node1.prom", (SCRAPE + ERROR).encode())


@pytest.mark.parametrize("form", ["{scrape}{panic}", "{log}{panic}{scrape}"])
def test_a_scrape_and_a_panic_in_one_file_are_both_read(form: str, tmp_path: Path) -> None:
    text = form.format(scrape=SCRAPE, panic=real("go/panic.log"), log=ERROR * 99)
    code, output = wktriage("classify", written(tmp_path, {"a.txt": text}))[:2]
    assert (code, "main.go:4" in output, "scrape" in output) == (3, True, True)


def test_no_sentence_of_ours_loses_a_word_next_to_a_quotation_about_a_secret() -> None:
    for file in Path(templates.__file__).parent.glob("*.yml"):
        for source in read_mapping(file).values():
            words = re.sub(r"(?s)\{[{%#].*?[}%#]\}", "1", source) if isinstance(source, str) else ""
            sentence = f'"The password has expired." {words}'
            assert redaction.redact_sentence(sentence) == sentence


def test_a_real_users_message_in_the_client_history_is_not_stored() -> None:
    stored = client_events.Stored(1, "m1", "ours"), client_events.Stored(2, "x", "private")
    events: list[client_events.Event] = [
        client_events.Send(1, "m1", "g", "u", "ours"),
        client_events.Delivery(2, 1, "x", "room42", "alice7731", 1, "private"),
        client_events.Read(3, 3, "g", "wk-node1", messages=stored),
    ]
    writer = HistoryWriter(file := io.BytesIO())
    for event in events:
        writer.add(event)
    assert b"private" not in file.getvalue()
    sent = Pseudonyms(b"key").replace(client_events.HISTORY, file.getvalue()).decode()
    assert re.findall("ours|room42|alice", sent) == ["ours", "ours"]


def test_from_and_to_lose_user_ids_but_keep_nodes_and_times() -> None:
    pseudonyms = Pseudonyms(b"key", "wk-node1")
    assert "alice" not in pseudonyms.text(r'{"from":"alice77","body":"{\"to\": \"alice88\"}"}')
    kept = '{"from":"wk-node1","to":"2026-01-02T03:04:05Z"}'
    assert pseudonyms.text(kept) == kept

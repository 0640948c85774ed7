"""An exported run has no ids, and the same verdict."""

from __future__ import annotations

import base64
import gzip
import json
import re
import shutil
import tarfile
from pathlib import Path

import pytest
from tests.support.incidents import copied, recorded, wktriage

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core import paths
from wktriage.core.errors import UsageError
from wktriage.profiles import pprof
from wktriage.redaction.pseudonyms import Pseudonyms
from wktriage.report import export, source
from wktriage.verdict.classification import analyze

CHANNEL = base64.urlsafe_b64encode(b"alice@bruno").decode().rstrip("=")
PRIVATE = re.compile(rf"alice(?!blue)|bruno|张三|13800138000|203\.0\.113|2a00:|{CHANNEL}")


def replaced(text: str, key: bytes = b"key") -> str:
    names = Pseudonyms(key, "http://10.0.0.1:5001")
    names.learn("a.log", text.encode())
    return names.replace("a.log", text.encode()).decode()


@pytest.mark.parametrize(
    "fields",
    [
        {"uid": "alice", "channelID": "alice@bruno____cmd", "device_id": "张三"},
        {"channelKey": f"channel/1/{CHANNEL}", "error": "nothing for\nbruno."},
        {"uids": ["alice", "bruno"], "fromUID": 'alice "x" bruno'},
        {"error": 'route keys uidCount=2 sampleUID="alice": route key="bruno" hashSlot=3'},
        {"error": 'missing client for recipient "alice"', "next": 'missing session for "bruno"'},
        {"error": "key=1:alice channel_id=bruno, UID:张三 DeviceId:13800138000"},
        {"error": "no such channel ", "text": "uid=", "uid": "alice"},
        {"path": "/users/13800138000", "uid": "13800138000"},
        {"uid": "alice7", "error": "user_alice7 alice7-2-m1 x-alice7_y alice7.json 用户alice7不在"},
        {"uid": "bruno-9_a", "error": "dev_bruno-9_a-2 and bruno-9_a_bruno-9_a"},
        {"uid": "13800138000", "error": "u_13800138000-1"},
        {"uid": "t:alice/bruno", "error": "of_t:alice/bruno_2"},
        {"subscribers": ["alice", "bruno"]},
        {"uid": 13800138000, "n": 1},
        {"uids": [13800138000, 7], "from": 13800138000},
        {"error": json.dumps({"uid": 13800138000, "n": 1})},
        {"error": "no route, uid: alice, channel_id = bruno, device_id : 张三"},
        {"error": "{'uid': 'alice', 'channel_id': 13800138000, 'uids': ['bruno']}"},
        {"uid": "+8613800138000", "error": "nothing for +8613800138000."},
        {"uid": "t:alice/bruno+x==", "error": "at /a/t:alice/bruno+x==/b\nt:alice/bruno+x=="},
        {"uid": "t:alice/bruno", "path": "/a?to=t%3Aalice%2Fbruno", "to": "t:alice/bruno____cmd"},
        {"remoteAddr": "[2a00:1450::8a]:4", "error": "tcp 10.0.0.1:1->203.0.113.9:2: reset"},
    ],
)
def test_ids_go_and_the_line_stays_json(fields: dict[str, object]) -> None:
    line = replaced(json.dumps(fields, ensure_ascii=False))
    assert not PRIVATE.search(line)
    assert json.loads(line).keys() == fields.keys()
    assert replaced(line) == line


def test_what_only_looks_like_an_id_stays() -> None:
    rest = '12:30:45 timeout 3 {"sent": 123456} invalid uid: empty 10.0.0.1 [::]:1 5.15.1.4-generic'
    assert replaced(f"uid=timeout uid=3 uid=123456\n{rest}").endswith(rest)


@pytest.mark.parametrize("text", ["uid: x", "'uid': 'x'", "channel_id = x", "uid = timeout"])
def test_a_short_or_common_id_goes_where_it_has_its_name(text: str) -> None:
    assert "anon-" in replaced(text)


@pytest.mark.parametrize(
    "line",
    [
        '# labels: {"module":"gateway", "tenant":"alice", "to":"bruno"}',
        'goroutine 7 [select labels:{"module": "gateway", "tenant": "alice"}]:',
    ],
)
def test_labels_in_a_text_dump_go(line: str) -> None:
    dump = replaced(f"1 @ 0x1\n{line}\n")
    assert not PRIVATE.search(dump)
    assert "gateway" in dump


def test_a_pseudonym_depends_on_id_and_key_only() -> None:
    one, other = (replaced(f"uid={user}")[4:] for user in ("alice", "bruno"))
    assert replaced(f"channel/1/{CHANNEL}") == f"channel/1/{one}@{other}"
    assert len({one, other, replaced("uid=alice", b"another")[4:]}) == 3


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A small run with ids in a log, a compressed scrape and a profile."""
    monkeypatch.setattr(paths, "INSTALLED", True)
    monkeypatch.chdir(tmp_path)
    root = copied("refused", tmp_path / "run")
    profile = pprof.parse(gzip.decompress((recorded("p01") / "pprof/node1-cpu.pb.gz").read_bytes()))
    profile.sample[0].label.add(key=1, str=len(profile.string_table))
    profile.string_table.append(b"13800138000")
    for name, data in {
        "logs/warn/wk-node1.log": b'2026-11-24 06:06:28.000\tWARN\tfailed\t{"uid": "alice"}\n',
        "metrics/series/node1/1.prom.gz": b'sends{channel_id="bruno",peer="203.0.113.9"} 1\n',
        "pprof/node1-cpu.pb.gz": profile.SerializeToString(),
        "core": b"\0\5bruno7",
    }.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(gzip.compress(data) if name.endswith(".gz") else data)
    manifest.reseal(root)
    return root


@pytest.mark.parametrize(("options", "files_with_ids"), [([], 0), (["--keep-ids"], 4)])
def test_archive_is_a_bundle_with_its_report(
    run: Path, options: list[str], files_with_ids: int
) -> None:
    assert wktriage("export", run, "--out", "sent.tar.gz", *options)[0] == 0
    with tarfile.open("sent.tar.gz") as archive:
        archive.extractall("received")
    (page,) = Path("received").glob("*/report.html")
    copy = Bundle.open(page.parent)
    texts = [page.read_text(), *(copy.read_text(file) or "" for file in copy.files)]
    assert sum(bool(PRIVATE.search(text)) for text in texts) == files_with_ids
    assert copy.mismatches == []
    assert pprof.decode(copy.read_bytes("pprof/node1-cpu.pb.gz") or b"", [pprof.CPU])
    assert analyze(copy)["headline"] == analyze(Bundle.open(run))["headline"]


@pytest.mark.parametrize("asked", [[], ["--with-source"]])
def test_source_and_commit_subjects_only_leave_if_asked(run: Path, asked: list[str]) -> None:
    run = copied("mutex", run.with_name("mutex"))
    for unused in ("metrics/series", "logs"):
        shutil.rmtree(run / unused)
    manifest.reseal(run)
    bundle = Bundle.open(run)
    line = source.Excerpt("send.go", 1, {1: "ownCode()"}, "abc ownSubject")
    source.save(run, bundle, analyze(bundle), source.SourceCode("", [source.Lookup(line)]))
    printed = wktriage("export", run, "--out", "sent.tar.gz", "--keep-ids", *asked)[1]
    sent = gzip.decompress(Path("sent.tar.gz").read_bytes())
    assert (b"ownCode" in sent, b"ownSubject" in sent) == (bool(asked), bool(asked))
    with tarfile.open("sent.tar.gz") as archive:
        files = sum(member.isfile() for member in archive)
    assert sum(map(int, re.findall(r"\((\d+) files?\)", printed))) == files


def test_a_file_of_no_known_kind_is_named() -> None:
    assert "fork.patch" in export.described(["logs/a.log", "fork.patch"])[-1]


def test_a_changed_run_gets_no_new_manifest(run: Path) -> None:
    (run / "core").write_text("changed")
    with pytest.raises(UsageError, match="core"):
        export.write(Bundle.open(run), Path("sent"), b"key")


def test_nothing_is_written_if_the_verdict_changes(
    run: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Pseudonyms, "replace", lambda *_: b"")
    with pytest.raises(UsageError, match="--keep-ids"):
        export.write(Bundle.open(run), Path("sent"), b"key")
    assert not Path("sent").exists()

"""No secret of the configuration or the caller is left in the evidence; the evidence is."""

from __future__ import annotations

import base64
import contextlib
import gzip
import html
import itertools
import json
import shutil
import time
import tomllib
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from secrets import token_hex
from typing import Any
from urllib.parse import quote

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.support import schemas
from tests.support.incidents import in_full
from tests.support.secretcases import LOOKALIKES, SECRETS, Case, profile, read

from wktriage import redaction
from wktriage.redaction import Redactor
from wktriage.redaction.configuration import redact
from wktriage.redaction.vocabulary import WORDS


def redacted(case: Case, root: Path) -> tuple[bytes, int]:
    path = case.plant(root)
    report = redaction.redact_tree(root)
    after = read(path)
    path.unlink(missing_ok=True)
    assert not any(secret in str(report) for secret in case.secrets)
    return after, sum(row["count"] for row in report["redactions"])


def test_no_secret_is_left_and_no_file_lost(tmp_path: Path) -> None:
    for case in SECRETS:
        after, count = redacted(case, tmp_path)
        left = [secret for secret in case.secrets if secret.encode() in after]
        assert (left, bool(after), count > 0) == ([], True, True), case


def test_no_lookalike_is_changed(tmp_path: Path) -> None:
    for case in LOOKALIKES:
        assert redacted(case, tmp_path) == (case.data, 0), case


def tree(root: Path) -> Path:
    for folder in ("config", "metrics/series/node1", "logs/app", "pprof"):
        (root / folder).mkdir(parents=True)
    (root / "config/node1.toml").write_text('[manager]\njwt_secret = "s3cr3t-value"\n')
    (root / "compose-config.yml").write_text(
        "note: s3cr3t-value\nX_PASSWORD: other-secret-9\nDB_PASSWORD: wukongim\n"
    )
    (root / "env.txt").write_text("WK_TOKEN=given-by-env-1\nSCENARIO=custom\n")
    (root / "logs/app/wk-node1.log").write_bytes(
        b"\xff\xfe s3cr3t-value and other-secret-9\nfine\n"
    )
    (root / "status.jsonl").write_text('{"status": {"last_error": "given-by-caller"}}\n')
    (root / "metrics/node1.prom").write_text('x{a="s3cr3t-value"} 1\nwukongim_up 2\n')
    packed = gzip.compress(b'x{a="s3cr3t-value"} 1\n')
    (root / "metrics/series/node1/1.prom.gz").write_bytes(packed)
    (root / "pprof/node1-heap.pb.gz").write_bytes(gzip.compress(b"label s3cr3t-value"))
    return root


def test_tree_holds_no_secret_afterwards(tmp_path: Path) -> None:
    root = tree(tmp_path)
    report = redaction.redact_tree(root, redaction.Redactor(["given-by-caller"]))
    schemas.validate("redaction", report)
    everything = b"".join(read(p) for p in root.rglob("*") if p.is_file())
    for secret in (b"s3cr3t-value", b"other-secret-9", b"given-by-env-1", b"given-by-caller"):
        assert secret not in everything
        assert secret.decode() not in str(report)
    assert b"\xff\xfe REDACTED and REDACTED\nfine\n" in everything
    assert b"SCENARIO=custom" in everything
    # A password that is a word of the evidence is not looked for there.
    assert b"wukongim_up 2" in everything
    # No profile: nobody can read it, and nobody knows what is in it.
    assert not (root / "pprof/node1-heap.pb.gz").exists()
    assert (root / "pprof/node1-heap.pb.gz.err").exists()
    counted = {(r["file"], r["rule"]): r["count"] for r in report["redactions"]}
    assert counted["config/node1.toml", "setting"] == 1
    assert counted["logs/app/wk-node1.log", "known-secret"] == 2


# What other files have of a secret of the configuration.
SECRET = 'pa7"ss&<word/ö 1'
WRITINGS: dict[str, Callable[[str], str]] = {
    "plain": str,
    "capitals": str.upper,
    "url": lambda s: quote(s, safe=""),
    "url in url": lambda s: quote(quote(s, safe=""), safe=""),
    "url in json": lambda s: json.dumps(quote(s, safe=""))[1:-1],
    "json": lambda s: json.dumps(s)[1:-1],
    "json in json": lambda s: json.dumps(json.dumps(s))[3:-3],
    "json in url": lambda s: quote(json.dumps(s)[1:-1], safe=""),
    "go": lambda s: json.dumps(s)[1:-1].replace("&", "\\u0026").replace("<", "\\u003c"),
    "html": lambda s: "".join(f"&#{ord(c)};" for c in s),
    "html names": html.escape,
    "escaped bytes": lambda s: "".join(f"\\x{b:02x}" for b in s.encode()),
    "hex": lambda s: s.encode().hex(),
    "bytes": lambda s: " ".join(map(str, s.encode())),
    "base64": lambda s: base64.b64encode(s.encode()).decode(),
    "basic": lambda s: base64.b64encode(f"admin:{s}".encode()).decode(),
    "base64 in the middle": lambda s: base64.b64encode(f"[{s}] and more".encode()).decode(),
    "full width": lambda s: "".join(chr(ord(c) + 0xFEE0) if "!" <= c <= "~" else c for c in s),
    "with invisible characters": "\u200b".join,
    "cut": lambda s: s[:12],
}


@pytest.mark.parametrize("writing", WRITINGS)
def test_a_known_secret_goes_in_any_writing(writing: str, tmp_path: Path) -> None:
    (tmp_path / "env.txt").write_text(f"WK_MANAGER_JWT_SECRET={SECRET}\n")
    written = WRITINGS[writing](SECRET)
    log = tmp_path / "a.log"
    log.write_text(f"got {written} here\n")
    redaction.redact_tree(tmp_path)
    middle = written[len(written) // 4 : -len(written) // 4]
    assert middle not in log.read_text()
    assert log.read_text().startswith("got ")
    assert log.read_text().endswith(" here\n")


def test_of_a_hidden_setting_only_what_is_no_name_is_looked_for(tmp_path: Path) -> None:
    commit = "b249d3a6169f1b532c57a72314ad30c7c97f8438"
    hook, host = "1234abcd-12ab-34cd-56ef-1234567890ab", "wk-node1.example.com"
    (tmp_path / "env.txt").write_text(
        f"WK_WEBHOOK_HTTP_ADDR=https://{host}/hook/{hook}\nBUILD={commit}\nPEER={host}\n"
    )
    log = tmp_path / "a.log"
    log.write_text(f"POST https://{host}/hook/{hook}: 500, run wukongim-cluster-3 of {commit}\n")
    redaction.redact_tree(tmp_path)
    assert log.read_text() == (
        f"POST https://{host}/hook/REDACTED: 500, run wukongim-cluster-3 of {commit}\n"
    )


def test_the_id_of_a_run_is_no_secret() -> None:
    at = datetime(2026, 12, 24, tzinfo=UTC)
    for seconds in range(0, 86_400, 61):
        run_id = f"{at + timedelta(seconds=seconds):%Y%m%dT%H%M%SZ}-attached-{token_hex(2)}"
        assert redaction.redact_text(run_id) == run_id


CONFIG = """
[node]
id = 1
data_dir = "/var/lib/wukongim" # where node.toml says
[manager]
users = [{ username = "admin", password = "a1234567" }]
[new]
engine = "tiger"
"""


def test_hashes_tell_what_changed_and_no_more() -> None:
    def shown(text: str, key: bytes) -> dict[str, Any]:
        return tomllib.loads(redact("config/node1.toml", text, Redactor(key=key)))

    one, other = shown(CONFIG, b"k"), shown(CONFIG.replace("tiger", "panda"), b"k")
    assert one["node"] == {"id": 1, "data_dir": "/var/lib/wukongim"}
    assert one["manager"] == other["manager"]
    assert one["new"]["engine"] != other["new"]["engine"]
    once = redact("config/node1.toml", CONFIG, Redactor(key=b"k"))
    assert redact("config/node1.toml", once, Redactor(key=b"other")) == once
    # Without the key nobody can try words.
    assert shown(CONFIG, b"other")["manager"] != one["manager"]
    assert shown(CONFIG, b"")["new"]["engine"] == redaction.HIDDEN


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("config/node1.toml", 'a = "cut'),
        ("compose-config.yml", "a: [cut\nb: x"),
        ("compose-config.yml", "a: !vault x\n"),
        (
            "compose-config.yml",
            "a: &a [x, y]\n"
            + "".join(
                f"{b}: &{b} [{', '.join(['*' + a] * 9)}]\n"
                for a, b in itertools.pairwise("abcdefghi")
            ),
        ),
    ],
)
def test_configuration_that_cannot_be_read_is_left_out(
    file: str, text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wktriage.redaction.redactor.MAX_VALUES", 1000)
    path = tmp_path / file
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    redaction.redact_tree(tmp_path)
    assert not path.exists()
    assert path.with_name(path.name + ".err").exists()


# A body that was cut off, as a client quotes it; each is a value beside others in a row.
CUT = (
    'POST /user/token {"uid":"u1","token":"ab12',
    "token=[",
    'token="',
    "password: {",
    "Cookie: a=1; b=",
    "-----BEGIN PRIVATE KEY-----\nAb0",
)


@pytest.mark.parametrize("text", CUT)
def test_a_value_that_was_cut_hides_nothing_next_to_it(text: str, tmp_path: Path) -> None:
    row = {"seq": 7, "status": {"last_error": text, "send_errors": 4, "state": "running"}}
    fields = {"event": "gateway.send_failed", "errorClass": "timeout"}
    line = f"2026-01-01 10:00:00.000\tWARN\t[api]\ta.go:1\t{text!r}\t{json.dumps(fields)}"
    (tmp_path / "status.jsonl").write_text(json.dumps(row) + "\n")
    (tmp_path / "a.log").write_text(f"{line}\n{line[:-5]}\n")
    (tmp_path / "a.prom").write_text(f'wk_up{{error={json.dumps(text)},node_id="1"}} 5\n')
    redaction.redact_tree(tmp_path)
    fresh = json.loads((tmp_path / "status.jsonl").read_text())
    assert fresh["status"].keys() == row["status"].keys()  # type: ignore[attr-defined]
    assert (fresh["seq"], fresh["status"]["send_errors"]) == (7, 4)
    whole, cut = (tmp_path / "a.log").read_text().splitlines()
    assert json.loads(whole.rpartition("\t")[2]) == fields
    assert '"event": "gateway.send_failed"' in cut
    assert (tmp_path / "a.prom").read_text().endswith(',node_id="1"} 5\n')


PARTS = st.lists(
    st.sampled_from(
        [
            "token",
            "password",
            "=",
            ": ",
            ":",
            '"',
            "'",
            "[",
            "]",
            "{",
            "}",
            "\\",
            "\n",
            "\t",
            "- ",
            "a7",
            "eyJ",
            ".",
            "://",
            "@",
            "(",
            "-----BEGIN PRIVATE KEY-----",
            "-----END PRIVATE KEY-----",
            "|",
            "Bearer ",
            "--token ",
            "Cookie",
            "Authorization",
            "</",
            "<token>",
            "密码",
            "：",
            "--token }]). ",
            "é",
            "%3D",
        ]
    ),
    max_size=40,
).map("".join)


@given(PARTS)
def test_nothing_in_a_value_breaks_its_row(text: str) -> None:
    row = {"a": text, "b": [text, 1], "c": "kept"}
    redactor = Redactor(["a7a7"])
    fresh = json.loads(redactor.line(json.dumps(row)))
    assert fresh.keys() == row.keys()
    assert (fresh["b"][1], fresh["c"]) == (1, "kept")
    label = f'x{{a={json.dumps(text, ensure_ascii=False)},b="kept"}} 5'
    if "\t" not in text:
        assert redactor.line(label).endswith(',b="kept"} 5')


@given(PARTS)
def test_what_was_shown_once_is_shown_the_same_again(text: str) -> None:
    once = redaction.redact_text(text)
    assert redaction.redact_text(once) == once


def test_line_too_long_to_search_is_cut(tmp_path: Path) -> None:
    (tmp_path / "a.log").write_bytes(b"token=a1 " + b"x" * (1 << 20) + b"tail-of-it\nnext\n")
    report = redaction.redact_tree(tmp_path)
    data = (tmp_path / "a.log").read_bytes()
    assert b"tail-of-it" not in data
    assert data.endswith(b" ...[cut]\nnext\n")
    assert {r["rule"] for r in report["redactions"]} == {"left-out", "named-value"}


def test_known_series_with_another_value_is_searched(tmp_path: Path) -> None:
    for line in (b"sent %s\n", b"my password %s\n", b"%s\n"):
        (tmp_path / "a.prom").write_bytes(b"".join(line % v for v in (b"1", b"2", b"83749261")))
        redaction.redact_tree(tmp_path, redaction.Redactor(["83749261"]))
        assert (tmp_path / "a.prom").read_bytes() == line % b"1" + line % b"2" + line % b"REDACTED"


# What begins a secret of some form, over and over.
HOSTILE = (
    "eyJ-",
    "a://b:c@",
    "a://b:c",
    'token="\\',
    "token=[",
    "token={",
    "x:y@a(",
    "a:",
    "token=a,;&|",
    "-----BEGIN PRIVATE KEY-----",
    "- ",
    "1",
    "password: 1",
    "key ",
    "mysql ",
    "curl ",
    "$2a$",
    "密码是",
    "--a ",
    " a/b.c/",
    " a.(*b).",
    "/token: ",
    "hook://a/",
    "\\",
    *WORDS["tokens"][::9],
)


@pytest.mark.parametrize("size", [1 << 12, in_full(1 << 16)])
def test_hostile_lines_take_linear_time(size: int) -> None:
    def seconds(part: str, size: int) -> float:
        line = f"password: x@ {part * (size // len(part))} x"
        begun = time.process_time()
        redaction.redact_text(line)
        return time.process_time() - begun

    # Four times the text takes four times as long; 16 times if the time were quadratic.
    spent = {part: (seconds(part, size), seconds(part, 4 * size)) for part in HOSTILE}
    assert not {part: s for part, s in spent.items() if s[1] > min(10, 8 * s[0] + 0.25)}


def test_what_stands_next_to_a_secret_stays() -> None:
    log = redaction.redact_text
    assert log("a token=x1y2 uid=u1") == "a token=REDACTED uid=u1"
    assert log("?access_token=x1&uid=u1") == "?access_token=REDACTED&uid=u1"
    assert log("{User:bob Password:x1 Port:1}") == "{User:bob Password:REDACTED Port:1}"
    assert log("{user=bob,password=x1,host=h}") == "{user=bob,password=REDACTED,host=h}"
    assert log("root:pw@tcp(h:1)/db") == "root:REDACTED@tcp(h:1)/db"
    assert log("dial redis://u:p@h:1") == "dial redis://REDACTED@h:1"
    assert (
        log("Authorization: Bearer abcdef status=401")
        == "Authorization: Bearer REDACTED status=401"
    )


def test_a_key_that_was_cut_off_hides_no_log(tmp_path: Path) -> None:
    lines = [f"2026-01-01T00:00:{n:02} INFO step {n} done, all well" for n in range(30)]
    path = tmp_path / "a.log"
    path.write_text("-----BEGIN PRIVATE KEY-----\n" + "\n".join(lines) + "\n")
    redaction.redact_tree(tmp_path)
    assert path.read_text().splitlines()[1:] == lines


def test_no_name_of_a_file_tells_a_secret(tmp_path: Path) -> None:
    token = "ghp_" + "K7x9" * 9
    (tmp_path / f"{token}.log").write_text("fine\n")
    report = redaction.redact_tree(tmp_path)
    assert [path.read_text() for path in tmp_path.iterdir()] == ["fine\n"]
    assert token not in str([report, *tmp_path.iterdir()])


def test_a_profile_stays_a_profile(tmp_path: Path) -> None:
    path = tmp_path / "node1-cpu.pb.gz"
    secret = "token=" + "s3cr3t" * 40
    path.write_bytes(gzip.compress(profile(["", "kind", secret, "main.run"])))
    redaction.redact_tree(tmp_path)
    hidden = "REDACTED".ljust(len(secret), "*")
    assert gzip.decompress(path.read_bytes()) == profile(["", "kind", hidden, "main.run"])


def test_damaged_archives_are_searched_as_far_as_they_go(tmp_path: Path) -> None:
    packed = gzip.compress(b'wk_up{token="s3cr3t-value-1"} 1\n' * 50, 1)
    (tmp_path / "1.prom.gz").write_bytes(packed[:-6])
    (tmp_path / "2.prom.gz").write_bytes(b"no archive: token=s3cr3t-value-1\n")
    redaction.redact_tree(tmp_path)
    assert b"REDACTED" in read(tmp_path / "1.prom.gz")
    assert b"s3cr3t" not in read(tmp_path / "1.prom.gz")
    assert not (tmp_path / "2.prom.gz").exists()


@given(st.binary(max_size=300), st.sampled_from(["a.toml", "a.yml", "a.json", "a.env", "a.ini"]))
def test_no_bytes_break_it(data: bytes, name: str) -> None:
    text = data.decode("utf-8", "surrogateescape")
    redaction.redact_text(text)
    with contextlib.suppress(ValueError):
        redact(name, text, Redactor())


def test_a_bundle_may_have_many_files_of_configuration(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("wktriage.redaction.redactor.MAX_VALUES", 1000)
    redactor = Redactor()
    text = "".join(f"a{n} = {n}\n" for n in range(20))
    assert {redact(f"config/node{n}.toml", text, redactor) for n in range(60)} == {text}


def test_numbers_and_webhook_tokens_of_the_configuration_go_everywhere(tmp_path: Path) -> None:
    (tmp_path / "env.txt").write_text(
        "WK_CLUSTER_JOIN_TOKEN=55102938\nWK_WEBHOOK_HTTP_ADDR=http://biz/im/9f8e7d6c5b\n"
    )
    log = tmp_path / "a.log"
    log.write_text("got 55102938\nPOST /im/9f8e7d6c5b\nsent 1551029384\n")
    redaction.redact_tree(tmp_path)
    assert log.read_text() == "got REDACTED\nPOST /im/REDACTED\nsent 1551029384\n"


STACKS = Path(__file__).parents[2] / "fixtures" / "go-stacks"


@pytest.mark.parametrize(
    "name", ["goroutine-1.txt", "goroutine-2.txt", "goroutine.pb.gz", "panic.log"]
)
def test_functions_and_files_of_go_stay(tmp_path: Path, name: str) -> None:
    path = Path(shutil.copy(STACKS / name, tmp_path))
    redaction.redact_tree(tmp_path)
    assert b"UpdateToken" in read(path)
    assert read(path) == read(STACKS / name)


@pytest.mark.parametrize(
    "logged",
    [
        lambda stack: json.dumps({"msg": "panic", "stack": stack}),
        lambda stack: json.dumps({"msg": "panic", "stack": stack})[:-2],
        lambda stack: "".join(f"wk-node1 | {line}\n" for line in stack.splitlines()),
    ],
    ids=["in JSON", "in JSON that was cut", "behind a prefix"],
)
def test_a_logged_panic_loses_its_secret_but_not_its_stack(logged: Callable[[str], str]) -> None:
    stack = (STACKS / "panic.log").read_text()
    assert redaction.redact_text(logged(stack)) == logged(stack)
    shown = redaction.redact_text(logged(f"token=tangerine \n{stack}"))
    assert "tangerine" not in shown
    frames = [line.strip().partition("(0x")[0] for line in stack.splitlines() if "/im/" in line]
    assert [frame for frame in frames if frame.split()[0] not in shown] == []


def test_a_series_is_searched_once_whatever_its_value(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for value in range(20):
        (tmp_path / f"{value}.prom").write_text(f'sends {value}\nauth_total{{code="ok"}} {value}\n')
    searched: list[bytes] = []
    test = redaction.detection.suspicious
    monkeypatch.setattr(redaction.detection, "suspicious", lambda d: searched.append(d) or test(d))
    redaction.redact_tree(tmp_path)
    # Once in its block, once alone.
    assert [sum(name in data for data in searched) for name in (b"sends", b"auth_total")] == [2, 2]


@pytest.mark.parametrize(
    ("text", "known"), [("pin", ""), ("room", "48151623"), ("room", "room 48151623")]
)
def test_a_harmless_line_does_not_vouch_for_another_number(text: str, known: str) -> None:
    redactor = Redactor([known])
    assert redaction.redact_text(f"{text} 1\n", redactor) == f"{text} 1\n"
    assert "48151623" not in redaction.redact_text(f"{text} 48151623\n", redactor)


def test_a_harmless_text_is_searched_again_for_a_new_secret() -> None:
    redactor = Redactor()
    assert redactor.text("hello kx7-wombat") == "hello kx7-wombat"
    redactor.learn("kx7-wombat", named=True)
    assert "wombat" not in redactor.text("hello kx7-wombat")


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.yml", "upstreams:\n  'https://bob:{0}@db/': 1\n"),
        ("a.toml", 'password = "{0}"\n[quota]\n{0} = 1\n'),
        ("a.toml", "[tokens]\n{0} = true\n"),
        ("a.conf", "[tokens]\n{0} = true\n"),
    ],
)
def test_a_secret_in_a_key_is_redacted(name: str, text: str) -> None:
    value = "q7Zx9Kp2Lm4Vt8Rw3Yb6"
    assert value not in redact(name, text.format(value), Redactor())

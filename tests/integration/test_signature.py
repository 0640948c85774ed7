"""An SSH signature of the manifest says who vouches for a bundle."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from tests.support.incidents import copied, in_full, wktriage

from wktriage.core.errors import InfraError, UsageError


@pytest.fixture
def bundle(tmp_path: Path) -> Path:
    return copied("lostmaj", tmp_path / "bundle")


def verify(bundle: Path, signature: Path, signers: Path) -> tuple[int, str]:
    words = ("--signature", signature, "--allowed-signers", signers)
    return wktriage("runs", "verify", bundle, *words)


def key(place: Path, name: str) -> Path:
    path = place / name
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(path)], check=True)
    return path


def signed(bundle: Path, by: Path, namespace: str = "wktriage") -> Path:
    data = (bundle / "manifest.json").read_bytes()
    words = ["ssh-keygen", "-Y", "sign", "-q", "-f", str(by), "-n", namespace]
    done = subprocess.run(words, input=data, capture_output=True, check=True)
    path = by.with_name(f"{by.name}.{namespace}.sig")
    path.write_bytes(done.stdout)
    return path


@pytest.fixture
def signers(tmp_path: Path) -> tuple[Path, Path]:
    own = key(tmp_path, "own")
    allowed = tmp_path / "allowed"
    allowed.write_text(f"me@example.org {own.with_suffix('.pub').read_text()}")
    return own, allowed


def test_a_good_signature_names_its_signer(bundle: Path, signers: tuple[Path, Path]) -> None:
    own, allowed = signers
    code, text = verify(bundle, signed(bundle, own), allowed)
    assert "Signature: good, by me@example.org" in text
    assert code == 0


@pytest.mark.parametrize("how", ["changed", "stranger", "purpose"])
def test_what_does_not_hold_is_reported(
    how: str, bundle: Path, signers: tuple[Path, Path], tmp_path: Path
) -> None:
    own, allowed = signers
    signature = signed(bundle, own)
    if how == "changed":
        manifest = bundle / "manifest.json"
        manifest.write_bytes(manifest.read_bytes() + b"\n")
    elif how == "stranger":
        signature = signed(bundle, key(tmp_path, "stranger"))
    else:
        signature = signed(bundle, own, "git")
    code, text = verify(bundle, signature, allowed)
    assert code == 3
    assert "The signature is not valid" in text
    assert "Signature: not valid" in text


@pytest.mark.parametrize("name", ["report.html", in_full("summary.md"), "verdict.json"])
def test_a_report_that_was_swapped_after_signing_fails(
    name: str, bundle: Path, signers: tuple[Path, Path]
) -> None:
    own, allowed = signers
    wktriage("classify", bundle, "--out", bundle)
    signature, received = signed(bundle, own), bundle.rename(bundle.with_name("received"))
    code, text = verify(received, signature, allowed)
    assert code == 0
    assert name in text  # as not covered
    with (received / name).open("a") as file:
        file.write("\n" if name == "verdict.json" else "<script>alert(1)</script>")
    assert verify(received, signature, allowed)[0] == 3


def test_a_signed_manifest_behind_a_link_vouches_for_nothing(
    bundle: Path, signers: tuple[Path, Path]
) -> None:
    signature = signed(bundle, signers[0])
    (bundle / "manifest.json").rename(bundle / ".signed")
    (bundle / "manifest.json").symlink_to(".signed")
    (bundle / "env.txt").write_text("changed")
    assert verify(bundle, signature, signers[1])[0] == 3


def test_files_that_are_missing_are_named(
    bundle: Path, signers: tuple[Path, Path], tmp_path: Path
) -> None:
    with pytest.raises(UsageError, match=r"none\.sig: no such file"):
        verify(bundle, tmp_path / "none.sig", signers[1])


def test_without_the_program_it_is_reported(
    bundle: Path, signers: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    signature = signed(bundle, signers[0])
    monkeypatch.setenv("PATH", "")
    with pytest.raises(InfraError, match="ssh-keygen does not work"):
        verify(bundle, signature, signers[1])

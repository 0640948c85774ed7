"""Checks the SSH signature of a bundle's manifest with ssh-keygen.

The manifest has the hash of every evidence file, so the signature covers all evidence. It does not
cover derived files: the verdict, the summary, the HTML report and the source excerpts.
"""

from __future__ import annotations

import subprocess
from pathlib import Path

from wktriage.bundle.layout import MANIFEST
from wktriage.core.errors import InfraError, UsageError

NAMESPACE = "wktriage"
"""Signature namespace (ssh-keygen -n): signatures made for other purposes are not accepted."""

TIMEOUT_SECONDS = 20


def signer(bundle: Path, signature: Path, allowed: Path) -> tuple[str | None, str]:
    """Verify the SSH signature of a bundle's manifest, and identify the signer.

    ``allowed`` is a file of trusted keys in the allowed-signers format of ssh-keygen(1).

    Returns:
        ``(signer name, "")`` if the signature is valid, or ``(None, reason)`` if it is rejected.

    Raises:
        UsageError: The manifest, the signature or the allowed-signers file is missing.
        InfraError: ssh-keygen cannot be started or times out.
    """
    for file in (bundle / MANIFEST, signature, allowed):
        if not file.is_file():
            raise UsageError(f"{file}: no such file")
    if (bundle / MANIFEST).is_symlink():
        return None, f"{MANIFEST} is a link, so no file is compared with it"
    manifest = (bundle / MANIFEST).read_bytes()
    name, problem = _keygen("find-principals", signature, allowed, manifest)
    if name is None:
        return None, f"its key is not in {allowed}" if "principal" in problem else problem
    verified, problem = _keygen("verify", signature, allowed, manifest, "-I", name, "-n", NAMESPACE)
    return (None, problem) if verified is None else (name, "")


def _keygen(
    action: str, signature: Path, allowed: Path, manifest: bytes, *more: str
) -> tuple[str | None, str]:
    """Run ssh-keygen; return the first line of its output, or None and the error."""
    words = ["ssh-keygen", "-Y", action, "-s", str(signature), "-f", str(allowed), *more]
    try:
        done = subprocess.run(
            words, input=manifest, capture_output=True, timeout=TIMEOUT_SECONDS, check=False
        )
    except (OSError, subprocess.TimeoutExpired) as exc:
        raise InfraError(f"ssh-keygen does not work: {exc}") from exc
    printed = done.stdout.decode("utf-8", "replace").split("\n", 1)[0]
    if done.returncode == 0:
        return printed, ""
    problem = done.stderr.decode("utf-8", "replace") or printed
    return None, " ".join(problem.split())[:200] or f"ssh-keygen exited with {done.returncode}"

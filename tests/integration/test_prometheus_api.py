"""Credentials reach Prometheus."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.standin import serving

from wktriage.importers.prometheus_api import PREFIX, Prometheus


@pytest.mark.parametrize("in_files", [False, True])
@pytest.mark.parametrize(
    ("given", "header"),
    [({"USER": "me", "PASSWORD": "a/b"}, "Basic bWU6YS9i"), ({"TOKEN": "abc"}, "Bearer abc")],
)
def test_credentials_come_from_variables_or_files(
    tmp_path: Path, given: dict[str, str], header: str, in_files: bool
) -> None:
    if in_files:
        for name, value in given.items():
            (tmp_path / name).write_text(f"{value}\n")
        given = {f"{name}_FILE": str(tmp_path / name) for name in given}
    with serving({"/api/v1/query": {"data": {"result": []}}}) as server:
        Prometheus.checked(server.url, "", {PREFIX + k: v for k, v in given.items()}).ask("up", 0)
    assert server.authorization == header

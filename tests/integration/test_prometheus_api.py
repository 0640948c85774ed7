"""Credentials reach Prometheus, and nothing else."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.standin import serving

from wkcollect import http
from wktriage.bundle.prometheus_api import PREFIX, Prometheus
from wktriage.core.errors import UsageError


@pytest.mark.parametrize(
    "url",
    ["me:hunter2@host", "htp://me:hunter2@host", "http://me:hunter2", "http://me:hunter2/x@host"],
)
def test_a_malformed_url_is_not_quoted(url: str) -> None:
    with pytest.raises(UsageError) as refused:
        Prometheus.checked(url, "", {})
    with pytest.raises(http.Unanswered) as unanswered:
        http.get(url, "/", 1)
    assert "hunter2" not in f"{refused.value} {unanswered.value}"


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


@pytest.mark.parametrize(
    ("selector", "given"),
    [("job=prod", {}), ("", {"USER": "me"}), ("", {"TOKEN": "a\r\nb"}), ("", {"TOKEN_FILE": "/"})],
)
def test_bad_input_is_refused_before_any_request(selector: str, given: dict[str, str]) -> None:
    with pytest.raises(UsageError):
        Prometheus.checked("http://host", selector, {PREFIX + k: v for k, v in given.items()})

"""No error shows the credentials of Prometheus."""

from __future__ import annotations

import pytest

from wkcollect import http
from wktriage.core.errors import UsageError
from wktriage.importers.prometheus_api import PREFIX, Prometheus


@pytest.mark.parametrize(
    "url",
    ["me:hunter2@host", "htp://me:hunter2@host", "http://me:hunter2", "http://me:hunter2/x@host"],
)
def test_a_malformed_url_is_not_quoted(url: str) -> None:
    with pytest.raises(UsageError) as refused:
        Prometheus.checked(url, "", {})
    with pytest.raises(http.RequestError) as unanswered:
        http.get(url, "/", 1)
    assert "hunter2" not in f"{refused.value} {unanswered.value}"


@pytest.mark.parametrize(
    ("selector", "given"),
    [("job=prod", {}), ("", {"USER": "me"}), ("", {"TOKEN": "a\r\nb"}), ("", {"TOKEN_FILE": "/"})],
)
def test_bad_input_is_refused_before_any_request(selector: str, given: dict[str, str]) -> None:
    with pytest.raises(UsageError):
        Prometheus.checked("http://host", selector, {PREFIX + k: v for k, v in given.items()})

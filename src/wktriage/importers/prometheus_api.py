"""A client for the Prometheus HTTP API. Error messages never include the URL or credentials."""

from __future__ import annotations

import re
from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

from wkcollect import http
from wktriage.core.errors import InfraError, UsageError

TIMEOUT, ANSWER_CAP = 60.0, 64 * 1024 * 1024
"""Limits for one response, in seconds and bytes. A node's scrape has about 1.5 MB."""

PREFIX = "WKTRIAGE_PROMETHEUS_"
CREDENTIALS = f"{PREFIX}USER and {PREFIX}PASSWORD, or {PREFIX}TOKEN"

_MATCHER = r'\s*[A-Za-z_]\w*\s*(?:=~|!~|!=|=)\s*"(?:[^"\\\n]|\\.)*"\s*'

Series = list[dict[str, Any]]


@dataclass(frozen=True)
class Prometheus:
    """A client for querying a Prometheus server.

    ``selector`` contains the label matchers that identify one WuKongIM cluster, such as
    ``job="prod"``.
    """

    url: str = field(repr=False)
    selector: str = ""
    authorization: str = field(default="", repr=False)

    @classmethod
    def checked(cls, url: str, selector: str, environment: Mapping[str, str]) -> Prometheus:
        """Create a client from the URL and label selector that the user entered.

        Credentials are read from the ``WKTRIAGE_PROMETHEUS_*`` variables in ``environment``. Raises
        UsageError if the URL, the selector or the credentials are malformed.
        """
        if not _is_url(url):
            raise UsageError(
                "--prometheus needs a URL such as http://127.0.0.1:9090. To pass credentials, set "
                f"{CREDENTIALS}."
            )
        selector = selector.strip().removeprefix("{").removesuffix("}")
        if selector and not re.fullmatch(f"{_MATCHER}(?:,{_MATCHER})*", selector):
            raise UsageError("""--selector needs label matchers, such as 'job="prod"'""")
        return cls(url, selector, _authorization(environment))

    def ask(self, expression: str, end: float, **span: float) -> Series:
        """Run a PromQL query and return the resulting series.

        By default, this method runs an instant query at the time ``end``, in epoch seconds. For a
        range query, also pass the keyword arguments ``start`` and ``step``.

        Raises:
            UsageError: Prometheus denied access.
            InfraError: Prometheus returned no usable response.
        """
        times = {**span, "end": end} if span else {"time": end}
        path = f"/api/v1/query{'_range' if span else ''}?"
        path += urlencode({"query": expression, **times})
        try:
            status, body = http.get(
                self.url, path, TIMEOUT, ANSWER_CAP, authorization=self.authorization
            )
            if status in (401, 403):
                raise UsageError(f"Prometheus denied access (HTTP {status}). Check {CREDENTIALS}.")
            if status != 200:
                raise http.RequestError(f"HTTP {status} {body[:200].decode(errors='replace')}")
            return list(http.parse_json(body)["data"]["result"])
        except (http.RequestError, KeyError, TypeError, ValueError) as exc:
            raise InfraError(f"Prometheus returned no usable response: {exc}") from exc


def _is_url(url: str) -> bool:
    try:
        parts = urlsplit(url)
        complete = parts.scheme in ("http", "https") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False
    # A password with / ? or # ends the host early, and would be sent as a part of the path.
    return complete and not ("@" in parts.path or parts.query or parts.fragment)


def _authorization(environment: Mapping[str, str]) -> str:
    """Return the value of the Authorization header, "" without credentials."""
    user, password, token = (_value(environment, PREFIX + n) for n in ("USER", "PASSWORD", "TOKEN"))
    if bool(user) != bool(password) or (user and token):
        raise UsageError(
            f"The Prometheus credentials are incomplete or conflicting: set either {CREDENTIALS}."
        )
    if user:
        return f"Basic {b64encode(f'{user}:{password}'.encode()).decode()}"
    return f"Bearer {token}" if token else ""


def _value(environment: Mapping[str, str], name: str) -> str:
    """Return the environment variable ``name``, or the content of the file in ``<name>_FILE``."""
    value = environment.get(name, "")
    if file := environment.get(f"{name}_FILE"):
        try:
            value = Path(file).read_text("utf-8").rstrip("\r\n")
        except (OSError, ValueError):
            raise UsageError(f"{name}_FILE must name a readable text file") from None
    if not value.isprintable():
        raise UsageError(f"{name} must be a single line of text")
    return value

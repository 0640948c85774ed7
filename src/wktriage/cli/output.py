"""Prints text safely, so that escape sequences in the evidence cannot control the terminal."""

from __future__ import annotations

import click

from wktriage.core.terminal import visible


def say(text: str, *, err: bool = False, nl: bool = True) -> None:
    """Print text, escaping any control characters that the terminal would otherwise interpret."""
    click.echo(visible(text), err=err, nl=nl)

"""Recommends the next experiment after a diagnosis, and warns against premature steps."""

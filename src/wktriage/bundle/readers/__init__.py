"""Parsers for evidence files. The parsers tolerate damaged files without raising exceptions."""

"""Writes the generated pages, examples and screenshots of the documentation."""

"""Turns a diagnosis into readable text, using the templates in this package's YAML files."""

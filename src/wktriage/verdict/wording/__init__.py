"""Puts the facts of a diagnosis into words. The templates are in the YAML files here."""

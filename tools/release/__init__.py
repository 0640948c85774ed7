"""Builds the wheel and the collection."""

"""Shared foundations: model, errors, declarations, times, files."""

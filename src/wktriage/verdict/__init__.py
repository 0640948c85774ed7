"""Classifies a bundle and returns its typed verdict: the content of verdict.json."""

"""Scores: how often verdicts and findings are right on labelled recordings."""

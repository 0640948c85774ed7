"""Analyzes the evidence from a run to find the problem, its cause and the next step."""

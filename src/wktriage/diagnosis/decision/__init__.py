"""Finds one path from the symptom to its cause, and how sure that is. See ``rules.py``."""

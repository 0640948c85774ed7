"""Follows a symptom to its cause and estimates the confidence. Start with ``rules.py``."""

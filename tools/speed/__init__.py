"""Measures the time and memory that wktriage itself uses."""

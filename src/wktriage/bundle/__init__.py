"""Reads and writes the bundle, the directory that holds all evidence of one run."""

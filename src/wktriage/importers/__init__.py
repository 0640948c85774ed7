"""Converts archives, standalone files and the output of other tools into bundles."""

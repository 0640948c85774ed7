"""Statistical tests that decide whether a difference between runs is real or only noise."""

"""The life cycle of a run: preflight checks, baseline, evidence collection and recovery."""

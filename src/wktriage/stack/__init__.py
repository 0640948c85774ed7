"""Drivers that provide a WuKongIM cluster for a run, for example with Docker Compose.

All drivers implement the interface in :mod:`wktriage.stack.driver`.
"""

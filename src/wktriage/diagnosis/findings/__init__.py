"""Defines the input and output types of the detectors, and ranks and compares their results."""

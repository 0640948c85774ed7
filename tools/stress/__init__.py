"""Checks that take too long for the test suite: damaged input and mutants."""

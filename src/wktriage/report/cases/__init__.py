"""Renders a case as terminal output, as reports and as a pull request comment."""

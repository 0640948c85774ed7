"""The HTML report of a run. ``page.py`` assembles it from the other modules."""

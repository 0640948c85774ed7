"""The page of one run, report.html: ``page.py`` puts it together from the other modules."""

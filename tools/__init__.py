"""Tools for maintainers, run from a checkout: fault lab, scores, measurements, generated pages."""

import os

# What a tool runs depends on its arguments alone, and is not remembered for the developer's runs.
os.environ["WKTRIAGE_SETTINGS"] = "off"

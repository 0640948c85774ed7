"""Generate load with wkbench run, and serve its status until the stack is removed."""

from __future__ import annotations

import argparse
import json
import os
import time

from wkload.leader import Load, serve


def main() -> None:
    """Run the load described by the spec file, and exit when that file is deleted."""
    parser = argparse.ArgumentParser(prog="wkload.pyz", description=__doc__)
    parser.add_argument("spec_file", help="JSON: workers, scenarios and times")
    spec_file = parser.parse_args().spec_file
    with open(spec_file, encoding="utf-8") as source:
        spec = json.load(source)
    load = Load(spec)
    serve(load, spec["status_url"])
    load.lead()
    while os.path.exists(spec_file):
        time.sleep(1)

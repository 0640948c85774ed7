---
DOCUMENTATION:
  module: wk_report
  short_description: Judge a bundle and write its reports
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Writes C(verdict.json), C(summary.md) and C(report.html). Reads only the bundle, which can be anywhere.
    - Role C(report) calls it.
  options:
    bundle:
      description: Directory of the bundle, in our layout or in WuKongIM's plain one.
      type: path
      required: true
    out:
      description: Directory for the files. If empty, they go into the bundle, which must be in O(runs_dir).
      type: path
      default: ""
    runs_dir:
      description: The directory of bundles; empty for C(runs).
      type: path
      default: ""
    fail_on:
      description: Whether the task fails for any verdict except C(healthy).
      type: str
      choices: [unhealthy, never]
      default: never
EXAMPLES: |
  - name: Judge a bundle
    wukongim.triage.wk_report:
      bundle: runs/20261224-101500-smoke-default

---
DOCUMENTATION:
  module: wk_report
  short_description: Write the reports of a bundle
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Writes C(verdict.json), C(summary.md) and C(report.html). The verdict depends only on the bundle.
    - Role C(report) calls it.
  options:
    bundle:
      description: A directory, a tar archive, a run's id, an incident's name or C(latest).
      type: path
      required: true
    summary:
      description: The text of C(summary.md), from the filter C(summary).
      type: str
      required: true
    out:
      description: Directory for the files. If empty, they go into the bundle, which must be in O(runs_dir).
      type: path
      default: ""
    runs_dir:
      description: The directory of bundles; empty for C(runs).
      type: path
      default: ""
    checkout:
      description: A WuKongIM checkout, from which the reports show source lines; empty for none.
      type: path
      default: ""
    fail_on:
      description: Whether the task fails for any verdict except C(healthy); with C(findings), for a finding, too.
      type: str
      choices: [unhealthy, findings, never]
      default: never
EXAMPLES: |
  - name: Write the reports
    wukongim.triage.wk_report:
      bundle: runs/20261224-101500-smoke-default
      summary: "{{ 'runs/20261224-101500-smoke-default' | wukongim.triage.classify | wukongim.triage.summary }}"

---
DOCUMENTATION:
  module: wk_report
  short_description: Write the reports of a bundle
  author: WuKongIM triage harness authors (@WuKongIM)
  description:
    - Writes C(verdict.json), C(summary.md) and C(report.html). The verdict depends only on the bundle.
    - Role C(report) calls this plugin.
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
      description: >-
        When the task fails. C(unhealthy) fails for any verdict except healthy. C(findings) also fails for a healthy
        verdict with findings.
      type: str
      choices: [unhealthy, findings, never]
      default: never
EXAMPLES: |
  - name: Write the reports
    wukongim.triage.wk_report:
      bundle: runs/20261224-101500-smoke-default
      summary: "{{ 'runs/20261224-101500-smoke-default' | wukongim.triage.classify | wukongim.triage.summary }}"

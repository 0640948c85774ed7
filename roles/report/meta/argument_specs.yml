---
argument_specs:
  main:
    short_description: Judge a bundle and write its reports
    description:
      - Writes C(verdict.json), C(summary.md) and C(report.html) from the evidence in the bundle
        alone. Any bundle can be judged again, anywhere, with the same result.
      - Sets C(report_verdict), the verdict.
    options:
      report_bundle:
        description: A directory, a tar archive, a run's id, an incident's name or C(latest).
        type: path
        required: true
      report_out:
        description:
          - Where the files go; empty for the bundle itself, which is refused for a bundle that does
            not lie under C(report_runs_dir).
        type: path
        default: ""
      report_runs_dir:
        description: Your directory of runs; empty for C(runs).
        type: path
        default: "{{ runs_dir | default('') }}"
      report_checkout:
        description: A WuKongIM checkout, from which the reports show source lines; empty for none.
        type: path
        default: "{{ wukongim_checkout | default(preflight_checked.checkout) | default('') }}"
      report_fail_on:
        description: Whether the task fails for every verdict but C(healthy); with C(findings), for a finding, too.
        type: str
        choices: [unhealthy, findings, never]
        default: never
      report_publish:
        description: Whether this verdict is the answer of the playbook, which C(set_stats) publishes.
        type: bool
        default: false
      report_summary_template:
        description: Your own template for C(summary.md), as the filter C(summary) takes it; empty for the standard one.
        type: path
        default: ""

---
argument_specs:
  main:
    short_description: Classify a bundle and write its reports
    description:
      - Writes C(verdict.json), C(summary.md) and C(report.html) from the evidence in the bundle
        alone. Any bundle can be classified again, anywhere, with the same result.
      - Sets C(report_verdict), the verdict.
    options:
      report_bundle:
        description: A directory, a tar archive, a run's id, an incident's name or C(latest).
        type: path
        required: true
      report_out:
        description:
          - >-
            The output directory. If empty, the files are written into the bundle, which must then be inside
            C(report_runs_dir).
        type: path
        default: ""
      report_runs_dir:
        description: The directory that contains your runs. If empty, C(runs) is used.
        type: path
        default: "{{ runs_dir | default('') }}"
      report_checkout:
        description: A WuKongIM checkout, from which the reports show source lines; empty for none.
        type: path
        default: "{{ wukongim_checkout | default(preflight_checked.checkout) | default('') }}"
      report_fail_on:
        description: >-
          When the task fails. C(unhealthy) fails for any verdict except healthy. C(findings) also fails for a healthy
          verdict with findings.
        type: str
        choices: [unhealthy, findings, never]
        default: never
      report_publish:
        description: Whether to publish this verdict with C(set_stats) as the result of the playbook.
        type: bool
        default: false
      report_summary_template:
        description: >-
          The path of a custom template for C(summary.md). The filter C(summary) documents its variables. If empty,
          the standard template is used.
        type: path
        default: ""

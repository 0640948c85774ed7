---
argument_specs:
  main:
    short_description: Run a scenario and find out what is wrong
    description:
      - >-
        Use this role in a play for the group C(wk_stack). It checks the request and the hosts, finds or runs a
        healthy baseline, runs the scenario and classifies the resulting bundle.
      - Sets C(wk_request), the validated request. Its bundle is C(runs_dir/bundle_id).
      - >-
        If the baseline is not healthy, the scenario is not run. The role then sets C(baseline_found.refused) and
        records the reason in the bundle.
    options:
      triage_extra_vars:
        type: dict
        default: {}
        description: Extra vars such as C(scenario) and C(duration), to use instead of those from the command line.
      triage_purpose:
        type: str
        default: "{{ 'lab' if lab_fault is defined else 'target' }}"
        description: >-
          The purpose of the run, such as C(target), C(experiment), C(comparison) or C(lab). It is recorded in the
          bundle.
      triage_judge:
        type: bool
        default: true
        description: Whether to classify the bundle and write its reports.
      triage_fail_on:
        type: str
        choices: [unhealthy, findings, never]
        description: >-
          When the play fails. See C(report_fail_on) in role C(report). The default is the value of C(fail_on).

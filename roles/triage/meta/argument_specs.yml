---
argument_specs:
  main:
    short_description: Run a scenario and find out what is wrong
    description:
      - The whole of a triage, for a play over the hosts of group C(wk_stack). Checks what was asked
        and the hosts, finds or runs a healthy baseline, runs the scenario and judges its bundle.
      - Sets C(wk_request), the checked request. Its bundle is C(runs_dir/bundle_id).
      - A run whose baseline is not healthy is not started. Its bundle says so, and so does
        C(baseline_found.refused).
    options:
      triage_extra_vars:
        type: dict
        default: {}
        description: >-
          What to run, by the names that C(-e) takes (C(scenario), C(duration), ...), instead of what
          was typed.
      triage_purpose:
        type: str
        default: "{{ 'lab' if lab_fault is defined else 'target' }}"
        description: What the run is for (target, experiment, comparison, lab). It stands in the bundle.
      triage_judge:
        type: bool
        default: true
        description: Whether the bundle is judged.
      triage_fail_on:
        type: str
        choices: [unhealthy, findings, never]
        description: When the play fails, as C(report_fail_on). If not set, C(fail_on) decides.

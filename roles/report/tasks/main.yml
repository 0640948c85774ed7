---
- name: Judge the bundle and write the reports
  wukongim.triage.wk_report:
    bundle: "{{ report_bundle }}"
    out: "{{ report_out }}"
    runs_dir: "{{ report_runs_dir }}"
    fail_on: "{{ report_fail_on }}"
  register: report_result
  run_once: true

---
- name: Classify the bundle
  ansible.builtin.set_fact:
    report_verdict: "{{ report_bundle | wukongim.triage.classify(report_runs_dir) }}"
  run_once: true
  # A run in check mode leaves no bundle.
  when: &has_bundle not ansible_check_mode or report_bundle is not abs or report_bundle is exists

- name: Write the reports
  wukongim.triage.wk_report:
    bundle: "{{ report_bundle }}"
    verdict: "{{ report_verdict }}"
    summary: >-
      {{ report_verdict | wukongim.triage.summary(
           report_summary_template, run=report_bundle, runs_dir=report_runs_dir, link_cases=not report_out,
           checkout=report_checkout) }}
    out: "{{ report_out }}"
    runs_dir: "{{ report_runs_dir }}"
    checkout: "{{ report_checkout }}"
    fail_on: "{{ report_fail_on }}"
  register: report_result
  run_once: true
  when: *has_bundle

---
- name: Run smoke-default
  ansible.builtin.include_role:
    name: wukongim.triage.run
  vars:
    run_request: "{{ baseline_found.run }}"
    run_purpose: baseline
    run_boot_id: "{{ baseline_boot_id }}"

- name: Classify the baseline
  ansible.builtin.include_role:
    name: wukongim.triage.report
  vars:
    report_bundle: "{{ baseline_found.run.runs_dir }}/{{ baseline_found.run.bundle_id }}"

- name: Check the result of the baseline
  wukongim.triage.wk_baseline:
    request: "{{ baseline_request }}"
    boot_id: "{{ baseline_boot_id }}"
    ran: "{{ baseline_found.ran }}"
  register: baseline_found
  run_once: true

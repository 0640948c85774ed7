---
- name: Check the request and the hosts
  ansible.builtin.import_role:
    name: wukongim.triage.preflight
  vars:
    preflight_extra_vars: "{{ pair_side }}"
    preflight_purpose: "{{ pair_purpose }}"

- name: Require a healthy baseline
  ansible.builtin.include_role:
    name: wukongim.triage.baseline
  vars:
    baseline_request: "{{ wk_request }}"
  when: preflight_checked.needs_baseline

- name: Stop if the baseline is not healthy
  ansible.builtin.include_tasks: refused.yml
  when: preflight_checked.needs_baseline and baseline_found.refused

- name: Save the request
  ansible.builtin.set_fact:
    pair_requests: "{{ (pair_requests if pair_position else []) + [wk_request] }}"
  run_once: true

---
- name: Check the request and the hosts
  ansible.builtin.import_role:
    name: wukongim.triage.preflight
  vars:
    preflight_extra_vars: "{{ triage_options }}"
    preflight_purpose: "{{ triage_purpose }}"

- name: Ask for a healthy baseline
  ansible.builtin.include_role:
    name: wukongim.triage.baseline
  vars:
    baseline_request: "{{ wk_request }}"
  when: preflight_checked.needs_baseline

- name: Keep the request, and why it must not start
  ansible.builtin.set_fact:
    triage_runs: >-
      {{ (triage_runs if triage_position else [])
         + [{'request': wk_request, 'refused': baseline_found.msg if preflight_checked.needs_baseline else ''}] }}
  run_once: true

---
- name: Identify the stack
  ansible.builtin.include_role:
    name: wukongim.triage.stack
  vars:
    stack_state: identified
    stack_request: "{{ baseline_request }}"

- name: Look for a healthy baseline
  wukongim.triage.wk_baseline:
    request: "{{ baseline_request }}"
    boot_id: "{{ baseline_boot_id }}"
  register: baseline_found
  run_once: true

- name: Run a baseline
  ansible.builtin.include_tasks: run.yml
  when: baseline_found.run | length > 0

- name: Repeat a baseline that narrowly missed its criteria
  ansible.builtin.include_tasks: run.yml
  when: baseline_found.run | length > 0

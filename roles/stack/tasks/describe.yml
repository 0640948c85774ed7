---
- name: Inspect the stack
  ansible.builtin.import_tasks: inspect.yml

- name: Show the version of WuKongIM and its features
  wukongim.triage.wk_stack:
    state: described
    request: "{{ stack_request }}"
    hosts: "{{ ansible_play_hosts_all }}"
    reports: "{{ stack_inspections }}"
  register: stack_result
  run_once: true

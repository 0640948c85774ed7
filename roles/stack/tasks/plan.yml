---
- name: Plan directories and ports
  wukongim.triage.wk_stack:
    state: placed
    request: "{{ stack_request }}"
    hosts: "{{ ansible_play_hosts_all }}"
    reports: "{{ stack_reports | default({}) }}"
  register: stack_placed
  run_once: true

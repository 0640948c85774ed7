---
- name: "Replay server: {{ stack_state }}"
  wukongim.triage.wk_stack:
    state: "{{ stack_state }}"
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ [inventory_hostname] }}"
  register: stack_result
  run_once: true

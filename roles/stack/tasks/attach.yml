---
- name: "Running cluster: {{ stack_state }}"
  wukongim.triage.wk_stack:
    state: "{{ stack_state }}"
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ [inventory_hostname] }}"
  register: stack_result
  run_once: true
  # An attached cluster is never started or stopped.
  when: stack_state in ['identified', 'created']

---
- name: Start the simulator
  ansible.builtin.import_role:
    name: wukongim.triage.stack
  vars:
    stack_state: loaded
    stack_request: "{{ workload_request }}"
    stack_beside: "{{ workload_beside }}"
    stack_work_dir: "{{ workload_work_dir }}"

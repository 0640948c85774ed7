---
# Starts nodes and load of a stack that the run `wk_request` has kept, and expects that nothing changes.
- name: Start the nodes again
  ansible.builtin.include_role:
    name: wukongim.triage.stack
  vars:
    stack_state: started
    stack_work_dir: "{{ runs_dir }}/{{ wk_request.bundle_id }}"
    stack_request: "{{ wk_request }}"

- name: Start the load again
  ansible.builtin.include_role:
    name: wukongim.triage.workload
  vars:
    workload_request: "{{ wk_request }}"
    workload_work_dir: "{{ runs_dir }}/{{ wk_request.bundle_id }}"
    workload_ready_seconds: 0

- name: Nothing has changed
  ansible.builtin.assert:
    that: not (stack_result.changed or workload_result.changed)
    fail_msg: "Got {{ stack_result }} and {{ workload_result }}"
    quiet: true

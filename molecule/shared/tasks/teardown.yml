---
- name: Check the request
  ansible.builtin.include_role:
    name: wukongim.triage.preflight
    tasks_from: claim
  vars:
    preflight_needs_stack: false

- name: Remove the stack
  ansible.builtin.include_role:
    name: wukongim.triage.stack
  vars:
    stack_state: absent
    stack_request: "{{ wk_request }}"

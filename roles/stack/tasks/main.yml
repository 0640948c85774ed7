---
# A driver has either one task file or one per state. Use a single include, because each forks a worker per host.
- name: Bring the stack into the requested state
  ansible.builtin.include_tasks: >-
    {{ lookup('ansible.builtin.first_found',
              [role_path ~ '/tasks/' ~ stack_request.driver ~ '/' ~ stack_state ~ '.yml',
               role_path ~ '/tasks/' ~ stack_request.driver ~ '.yml']) }}

---
- name: Start the nodes
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_directory }}"
    names: "{{ stack_names }}"
  vars:
    stack_names: >-
      {{ stack_request.own.places | selectattr('host', 'eq', inventory_hostname)
         | selectattr('name', 'ne', 'wk-sim') | map(attribute='name') }}
  register: stack_result
  when: stack_names | length > 0

---
- name: Start the simulator
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_directory }}"
    names: "{{ stack_names }}"
  vars:
    stack_names: >-
      {{ stack_request.own.places | selectattr('host', 'eq', inventory_hostname)
         | selectattr('name', 'eq', 'wk-sim') | map(attribute='name') }}
  register: stack_result
  when: stack_names | length > 0

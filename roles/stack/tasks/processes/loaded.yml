---
- name: Start the simulator
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_request.host_dir }}/.processes/{{ stack_request.project }}"
    names: "{{ stack_names }}"
  vars:
    stack_names: >-
      {{ stack_request.own.places | selectattr('host', 'eq', inventory_hostname)
         | rejectattr('name', 'ne', 'wk-sim') | map(attribute='name') }}
  register: stack_result
  when: stack_names | length > 0

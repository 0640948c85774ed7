---
- name: Start the simulator
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_directory }}"
    beside: "{{ stack_beside.host_dir ~ '/.processes/' ~ stack_beside.project if stack_beside else omit }}"
    names: "{{ stack_names }}"
  vars:
    stack_names: >-
      {{ stack_request.own.places | selectattr('host', 'eq', inventory_hostname)
         | selectattr('name', 'eq', 'wk-sim') | map(attribute='name') }}
  register: stack_result
  when: stack_names | length > 0

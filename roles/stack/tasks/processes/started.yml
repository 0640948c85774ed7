---
- name: Start the nodes
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_processes_plan.placement.directory }}"
    names: >-
      {{ (stack_processes_plan.placement.hosts[inventory_hostname] | default({'processes': []})).processes
         | map(attribute='name') | difference(['wk-sim']) }}
  register: stack_result

---
- name: Start the simulator
  wukongim.triage.wk_processes:
    state: started
    directory: "{{ stack_processes_plan.placement.directory }}"
    names: [wk-sim]
  register: stack_result
  when: inventory_hostname == stack_processes_plan.placement.sim

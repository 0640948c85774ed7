---
# Closing the users' connections is part of the work that is counted.
- name: Stop the simulator, then drain and stop the nodes
  wukongim.triage.wk_members:
    state: stopped
    members: "{{ ([workload_topology.sim] + workload_topology.nodes) | selectattr('host', 'eq', inventory_hostname) }}"
    drain: 30
  when: workload_to_start

---
- name: Stop the simulator
  wukongim.triage.wk_stop:
    members: ["{{ workload_topology.sim }}"]
  when: workload_to_start and inventory_hostname == workload_topology.sim.host

# Closing the users' connections is part of the work that is counted.
- name: Stop the nodes when their users have left
  wukongim.triage.wk_stop:
    members: "{{ workload_topology.nodes | selectattr('host', 'eq', inventory_hostname) }}"
    drain: 30
  when: workload_to_start

---
# `uri` with `until` would start Python for every node and attempt, taking CPU from the starting nodes.
- name: Wait for the nodes, and start dev-sim if the scenario uses it
  wukongim.triage.wk_ready:
    request: "{{ workload_request }}"
    nodes: >-
      {{ workload_topology.nodes if workload_simulates
         else workload_topology.nodes | selectattr('host', 'eq', inventory_hostname) }}
    simulators: "{{ [workload_topology.sim] if workload_simulates else [] }}"
    timeout: "{{ workload_ready_seconds }}"
  vars:
    workload_simulates: "{{ inventory_hostname == workload_topology.sim.host and not workload_request.load }}"
  register: workload_result

- name: Start the load of wkbench run
  ansible.builtin.include_tasks: wkbench.yml
  when:
    - workload_request.load is truthy
    - not workload_result.gave_up | default(false)

---
# Each task handles both stacks. On a busy host, separate tasks would start them seconds apart.
- name: Start the nodes of both stacks
  wukongim.triage.wk_members:
    state: started
    members: "{{ pair_nodes_here | flatten }}"

- name: Wait for the nodes, and start both simulators
  wukongim.triage.wk_ready:
    request: "{{ pair_requests[0] }}"
    nodes: "{{ pair_awaited[0] }}"
    beside: {request: "{{ pair_requests[1] }}", nodes: "{{ pair_awaited[1] }}"}
    simulators: "{{ pair_simulators_here }}"
    timeout: "{{ workload_ready_seconds | default(omit) }}"
  vars:
    pair_simulators_here: "{{ pair_stacks | map(attribute='sim') | selectattr('host', 'eq', inventory_hostname) }}"
    pair_awaited: "{{ pair_stacks | map(attribute='nodes') if pair_simulators_here else pair_nodes_here }}"

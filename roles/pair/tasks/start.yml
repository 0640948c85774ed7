---
# Each in one task: two would be seconds apart on a busy host, and so would the windows.
- name: Start the nodes of both stacks
  wukongim.triage.wk_members:
    state: started
    members: "{{ pair_nodes_here | flatten }}"

- name: Wait for the nodes
  wukongim.triage.wk_ready:
    request: "{{ pair_requests[0] }}"
    nodes: "{{ pair_nodes_here[0] }}"
    beside: {request: "{{ pair_requests[1] }}", nodes: "{{ pair_nodes_here[1] }}"}
    timeout: "{{ workload_ready_seconds | default(omit) }}"

- name: Start both simulators
  wukongim.triage.wk_members:
    state: started
    members: "{{ pair_stacks | map(attribute='sim') }}"
    delay: "{{ pair_requests[0].idle_seconds and pair_requests[0].idle_seconds + 1 }}"
  when: inventory_hostname == pair_stacks[0].sim.host

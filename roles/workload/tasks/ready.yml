---
# Not `uri` with `until`: that starts Python for each node and try, beside nodes that need the CPU.
- name: Wait for the nodes
  wukongim.triage.wk_ready:
    request: "{{ workload_request }}"
    nodes: "{{ workload_topology.nodes | selectattr('host', 'eq', inventory_hostname) }}"
    timeout: "{{ workload_ready_seconds }}"
  register: workload_ready
  when: workload_to_start

---
# Not `uri` with `until`: that starts Python for each node and try, beside nodes that need the CPU.
- name: Wait for the nodes
  wukongim.triage.wk_ready:
    request: "{{ workload_request }}"
    nodes: "{{ workload_topology.nodes | selectattr('host', 'eq', inventory_hostname) }}"
    timeout: "{{ workload_ready_seconds }}"
  register: workload_ready
  when: workload_to_start

- name: Start the load
  ansible.builtin.include_tasks: start.yml
  when:
    - workload_to_start and inventory_hostname == workload_topology.sim.host
    - not workload_ready.gave_up | default(false)
    - not workload_request.load

- name: Start the load of wkbench run
  ansible.builtin.include_tasks: wkbench.yml
  when:
    - workload_to_start and workload_request.load is truthy
    - not workload_ready.gave_up | default(false)

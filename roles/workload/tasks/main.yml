---
- name: Wait for the nodes
  ansible.builtin.import_tasks: ready.yml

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

---
# Not `uri` with `until`: that starts Python for each node and try, beside nodes that need the CPU.
- name: Wait for the nodes
  wukongim.triage.wk_ready:
    nodes: "{{ workload_topology.nodes | selectattr('host', 'eq', inventory_hostname) }}"
    timeout: "{{ workload_ready_seconds }}"
  vars:
    workload_topology: "{{ lookup('ansible.builtin.file', workload_work_dir ~ '/topology.json') | from_json }}"
  when:
    - not ansible_check_mode
    # Recordings and attached clusters have no data root, and no simulator that is still to be started.
    - workload_topology.data_root is not none

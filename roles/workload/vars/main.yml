---
workload_topology: "{{ lookup('ansible.builtin.file', workload_work_dir ~ '/topology.json') | from_json }}"
# Recordings and attached clusters have no data root, and no simulator that is still to be started.
# Check mode creates no stack.
workload_to_start: "{{ not ansible_check_mode and workload_topology.data_root is not none }}"

# For wkbench run.
workload_here: "{{ workload_topology.workers | selectattr('host', 'eq', inventory_hostname) }}"
# The simulator's preset says how clients reach the nodes.
workload_preset: "{{ lookup('ansible.builtin.file', workload_work_dir ~ '/config/wk-sim') | from_yaml }}"

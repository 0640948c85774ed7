---
workload_topology: "{{ lookup('ansible.builtin.file', workload_work_dir ~ '/topology.json') | from_json }}"
# Recordings and attached clusters have no data root, and no simulator that is still to be started.
# Check mode creates no stack.
workload_to_start: "{{ not ansible_check_mode and workload_topology.data_root is not none }}"

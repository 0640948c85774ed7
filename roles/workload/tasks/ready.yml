---
- name: Set one deadline for all nodes
  ansible.builtin.set_fact:
    workload_deadline: "{{ now().timestamp() + workload_ready_seconds | int }}"
  run_once: true

- name: Wait for the nodes
  ansible.builtin.uri:
    url: "{{ workload_node.api_url }}/readyz"
    timeout: 6 # it tries a write on every slot, which may take 5 s
    use_proxy: false
    use_netrc: false
    follow_redirects: none
  # Recordings and attached clusters have no data root, and no simulator that is still to be started.
  loop: >-
    {{ workload_topology.nodes | selectattr('host', 'eq', inventory_hostname)
       if not ansible_check_mode and workload_topology.data_root else [] }}
  loop_control:
    loop_var: workload_node
    label: "{{ workload_node.name }}"
  vars:
    workload_topology: "{{ lookup('ansible.builtin.file', workload_work_dir ~ '/topology.json') | from_json }}"
  register: workload_ready
  until: workload_ready.status | default(0) == 200 or now().timestamp() > workload_deadline | float
  retries: "{{ workload_ready_seconds | int + 1 }}"
  delay: 1
  # The simulator starts anyway, since its errors are evidence.
  failed_when: false

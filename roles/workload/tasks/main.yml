---
- name: Wait for the nodes
  wukongim.triage.wk_ready:
    nodes: >-
      {{ (lookup('ansible.builtin.file', workload_work_dir ~ '/topology.json') | from_json).nodes
         | selectattr('host', 'equalto', inventory_hostname) }}
    timeout: "{{ workload_ready_seconds }}"
  when: not ansible_check_mode

- name: Start the simulator
  ansible.builtin.import_role:
    name: wukongim.triage.stack
  vars:
    stack_state: loaded
    stack_request: "{{ workload_request }}"
    stack_work_dir: "{{ workload_work_dir }}"

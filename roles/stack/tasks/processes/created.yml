---
- name: Plan the stack
  ansible.builtin.import_tasks: ../plan.yml

- name: Record the configuration
  ansible.builtin.import_tasks: record.yml

- name: Replace an earlier stack with a new supervisor
  wukongim.triage.wk_processes:
    state: created
    directory: "{{ stack_directory }}"
    processes: "{{ stack_plan.processes[inventory_hostname] }}"
    programs: "{{ stack_plan.on_hosts }}"
  register: stack_processes
  when: inventory_hostname in stack_plan.processes

- name: Prepare the data
  ansible.builtin.import_tasks: ../data.yml

- name: Copy the binaries that are not there yet
  ansible.builtin.copy:
    src: "{{ stack_copy.src }}"
    dest: "{{ stack_copy.dest }}"
    mode: "0755"
  loop: "{{ stack_plan.copies[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: stack_copy
    label: "{{ stack_copy.dest }}"
  diff: false

- name: Write the nodes' configuration
  ansible.builtin.template:
    src: "{{ stack_node_source }}"
    dest: "{{ stack_node.directory }}/wukongim.toml"
    mode: "0600"
  loop: "{{ stack_nodes_here }}"
  loop_control:
    loop_var: stack_node
    label: "{{ stack_node.name }}"

- name: Configure the simulator
  ansible.builtin.import_role:
    name: wukongim.triage.workload
    tasks_from: preset
  vars:
    workload_request: "{{ stack_request }}"
    workload_plan: "{{ stack_plan }}"
    workload_work_dir: "{{ stack_work_dir }}"

- name: Export the topology
  wukongim.triage.wk_stack:
    state: created
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    reports: >-
      {{ dict(ansible_play_hosts_all | zip(stack_process_reports | zip(stack_data_reports) | map('combine'))) }}
  vars:
    stack_process_reports: >-
      {{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='stack_processes.report', default={}) }}
    stack_data_reports: >-
      {{ ansible_play_hosts_all | map('extract', hostvars) | map(attribute='stack_data.report', default={}) }}
  register: stack_result
  run_once: true

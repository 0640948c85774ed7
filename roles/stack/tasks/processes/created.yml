---
- name: Assign processes to hosts
  wukongim.triage.wk_stack:
    state: placed
    request: "{{ stack_request }}"
  register: stack_processes_plan
  run_once: true

- name: Make directories, configuration and data
  wukongim.triage.wk_processes:
    state: created
    directory: "{{ stack_processes_plan.placement.directory }}"
    plan: "{{ stack_processes_plan.placement.hosts[inventory_hostname] }}"
    programs: "{{ stack_processes_plan.placement.on_hosts }}"
  register: stack_processes_made
  when: inventory_hostname in stack_processes_plan.placement.hosts

- name: Copy the binaries that are not there yet
  ansible.builtin.copy:
    src: "{{ stack_processes_copy.src }}"
    dest: "{{ stack_processes_copy.dest }}"
    mode: "0755"
  loop: "{{ stack_processes_plan.placement.copies[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: stack_processes_copy
    label: "{{ stack_processes_copy.dest }}"
  when: not ansible_check_mode # nothing made their directory then

- name: Export the topology
  wukongim.triage.wk_stack:
    state: created
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    reports: >-
      {{ dict(stack_processes_plan.placement.hosts
              | zip(stack_processes_plan.placement.hosts | map('extract', hostvars, 'stack_processes_made')
                    | map(attribute='report', default={}))) }}
  register: stack_result
  run_once: true

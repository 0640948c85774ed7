---
- name: Inspect the stack
  ansible.builtin.import_tasks: ../inspect.yml

- name: Plan the stack for this version of WuKongIM
  ansible.builtin.import_tasks: ../plan.yml
  vars:
    stack_reports: "{{ stack_inspections }}"

- name: Render the templates
  ansible.builtin.import_tasks: render.yml

# A `template` task would need two module calls per file, which would double the calls of a run.
- name: Prepare the data directories and replace any earlier stack
  wukongim.triage.wk_processes:
    state: created
    directory: "{{ stack_directory }}"
    processes: "{{ stack_plan.processes[inventory_hostname] }}"
    configs: "{{ stack_rendered.results | items2dict(key_name='process', value_name='config') }}"
    data: "{{ stack_data }}"
  register: stack_processes
  when: inventory_hostname in stack_plan.processes

- name: Copy missing binaries
  ansible.builtin.copy:
    src: "{{ stack_copy.src }}"
    dest: "{{ stack_copy.dest }}"
    mode: "0755"
  loop: "{{ stack_plan.copies[inventory_hostname] | default([]) }}"
  loop_control:
    loop_var: stack_copy
    label: "{{ stack_copy.dest }}"
  diff: false

- name: Export the topology
  wukongim.triage.wk_stack:
    state: created
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    sources: "{{ stack_sources }}"
    reports: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars)
              | map(attribute='stack_processes.report', default={})))
         | combine(stack_inspections, recursive=true) }}
  register: stack_result
  run_once: true

---
- name: Plan the stack
  ansible.builtin.import_tasks: ../plan.yml

- name: Render the templates
  ansible.builtin.import_tasks: render.yml

- name: Check the binaries that are on the hosts already
  wukongim.triage.wk_processes:
    state: identified
    directory: "{{ stack_directory }}"
    programs: "{{ stack_plan.on_hosts }}"
  register: stack_processes
  any_errors_fatal: true
  when: stack_plan.on_hosts | length > 0

- name: Identify the stack
  wukongim.triage.wk_stack:
    state: identified
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    hosts: "{{ ansible_play_hosts_all }}"
    templates: "{{ stack_own_templates }}"
    reports: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars)
              | map(attribute='stack_processes.report', default={}))) }}
  register: stack_result
  run_once: true

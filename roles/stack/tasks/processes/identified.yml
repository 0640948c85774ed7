---
- name: Assign processes to hosts
  wukongim.triage.wk_stack:
    state: placed
    request: "{{ stack_request }}"
  register: stack_processes_plan
  run_once: true

- name: Check the binaries that are on the hosts already
  wukongim.triage.wk_processes:
    state: identified
    directory: "{{ stack_processes_plan.placement.directory }}"
    programs: "{{ stack_processes_plan.placement.on_hosts }}"
  register: stack_processes_found
  any_errors_fatal: true
  when: stack_processes_plan.placement.on_hosts | length > 0

- name: Identify the stack
  wukongim.triage.wk_stack:
    state: identified
    request: "{{ stack_request }}"
    work_dir: "{{ stack_work_dir }}"
    reports: >-
      {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, ['stack_processes_found'])
              | map(attribute='report', default={}))) }}
  register: stack_result
  run_once: true

---
- name: Check the request
  ansible.builtin.import_tasks: request.yml
  vars:
    preflight_only_check: true

- name: Check the hosts
  ansible.builtin.import_tasks: look.yml
  vars:
    preflight_only_check: true

- name: Check the version of WuKongIM
  ansible.builtin.include_role:
    name: wukongim.triage.stack
    tasks_from: describe
  vars:
    stack_request: "{{ wk_request }}"

- name: Report that a run can start
  ansible.builtin.debug:
    msg: "a run can start on {{ ansible_play_hosts_all | join(', ') }}"
  run_once: true

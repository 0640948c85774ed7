---
- name: Refuse a summary template that does not exist
  ansible.builtin.fail:
    msg: "There is no file {{ report_summary_template }}. Set report_summary_template to the path of your template."
  run_once: true
  when:
    - report_summary_template | default('') is truthy
    - report_summary_template | expanduser is not file

- name: Check the request
  ansible.builtin.import_tasks: request.yml

- name: Check that the previous run's lock is still held
  wukongim.triage.wk_lock:
    state: kept
    request: "{{ wk_request }}"
  register: preflight_lock
  ignore_unreachable: true
  when: preflight_once and preflight_stack in preflight_stacks | default([])

- name: Take the lock and check the hosts
  ansible.builtin.include_tasks: hosts.yml
  # Skip this if every host has confirmed that we still hold the lock.
  when: >-
    ansible_play_hosts_all | map('extract', hostvars, 'preflight_lock')
    | map(attribute='lost', default='not asked') | select | list | length > 0

# A failed download or incompatible data must end the request before a run is opened.
- name: Check the release and the existing data
  ansible.builtin.include_role:
    name: wukongim.triage.stack
  vars:
    stack_state: identified
    stack_request: "{{ wk_request }}"
  when: preflight_checked.needs_inspection

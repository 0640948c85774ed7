---
- name: Inspect the binaries and the data
  wukongim.triage.wk_inspect:
    request: "{{ stack_request }}"
  register: stack_inspected
  any_errors_fatal: true

- name: Provide the release
  ansible.builtin.include_tasks: "{{ role_path }}/tasks/download.yml"
  when: stack_downloads | length > 0

---
- name: Ask the hosts for the user's home directory
  ansible.builtin.raw: printf %s ~
  register: preflight_host
  changed_when: false
  check_mode: false
  when: ansible_connection | default('ssh') != 'local'

- name: Check the request
  wukongim.triage.wk_request:
    needs_stack: "{{ preflight_needs_stack }}"
    only_check: "{{ preflight_only_check }}"
    purpose: "{{ preflight_purpose }}"
    extra_vars: "{{ preflight_extra_vars }}"
  register: preflight_checked
  run_once: true

- name: Save the validated request
  ansible.builtin.set_fact:
    wk_request: "{{ preflight_checked.request }}" # noqa: var-naming[no-role-prefix]
  run_once: true

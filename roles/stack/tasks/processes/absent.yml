---
- name: Stop and remove the processes
  wukongim.triage.wk_processes:
    state: absent
    forget_binaries: "{{ stack_forget }}"
    directory: "{{ stack_directory }}"
  register: stack_result
  # One that can't be reached keeps nothing running on the others.
  any_errors_fatal: false

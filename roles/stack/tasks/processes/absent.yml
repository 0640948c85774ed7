---
- name: Stop and remove the processes
  wukongim.triage.wk_processes:
    state: absent
    forget_binaries: "{{ stack_forget }}"
    directory: "{{ stack_directory }}"
    # A teardown must not report success if it has looked in the wrong directory.
    data_root: "{{ stack_request.data_root if stack_forget else '' }}"
  register: stack_result
  # One that can't be reached keeps nothing running on the others.
  any_errors_fatal: false

---
- name: Stop and remove the processes
  wukongim.triage.wk_processes:
    state: absent
    forget_binaries: "{{ stack_forget }}"
    directory: "{{ stack_directory }}"
    # A teardown must not report success if it has looked in the wrong directory.
    data_root: "{{ stack_request.data_root if stack_forget else '' }}"
  register: stack_result
  # An unreachable host must not prevent stopping the processes on the other hosts.
  any_errors_fatal: false

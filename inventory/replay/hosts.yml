---
# Replays a recorded incident on this machine. Only Python is needed.
# Choose the incident with --incident <id>. "wktriage incidents" lists them.
wk_stack:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
      ansible_remote_tmp: /tmp # its user may have no home
  vars:
    stack_driver: replay
    # Nothing is emptied: there is no data, only a recording.
    wk_benchmark_host: true

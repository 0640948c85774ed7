---
# The default: three nodes and the simulator in containers on this machine.
wk_stack:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
      ansible_remote_tmp: /tmp # its user may have no home
  vars:
    stack_driver: compose
    # Allow mode=clean to empty the data directories on this host.
    wk_benchmark_host: true

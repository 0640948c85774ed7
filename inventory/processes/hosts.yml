---
# wukongim and wkbench binaries as processes on this machine, without Docker:
# wktriage triage -i processes --wukongim-binary FILE --wkbench-binary FILE
wk_stack:
  hosts:
    localhost:
      ansible_connection: local
      ansible_python_interpreter: "{{ ansible_playbook_python }}"
      ansible_remote_tmp: /tmp # its user may have no home
  vars:
    stack_driver: processes
    # The number of nodes per host. For a cluster of five nodes, pass -e wk_node_count=5.
    wk_node_count: 3
    # Allow wktriage to run load on this host and to empty its data directories.
    wk_benchmark_host: true

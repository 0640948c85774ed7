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
    # Nodes on each host; -e wk_node_count=5 is a cluster of five.
    wk_node_count: 3
    # Only such hosts are loaded, and their data directories emptied.
    wk_benchmark_host: true

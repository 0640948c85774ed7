---
# Reports everything that would prevent a run: SSH access, Python, ports, host names, directories, disk space, clocks
# and wk_benchmark_host. It changes nothing on the hosts and needs no binaries.
- name: Check
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Check whether a run can start
      ansible.builtin.import_role:
        name: wukongim.triage.preflight
        tasks_from: check

    - name: Publish the result
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

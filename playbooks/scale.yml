---
# Finds code whose cost grows too fast with the size of the workload: -e along=users, channels, members or history.
# It works best if the server was built with Go's coverage counters. See docs/how-to/scale.md.
- name: Scale
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: scale
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

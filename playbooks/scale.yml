---
# What grows with the size of the cluster? -e along=users, channels, members or history.
# It sees most if the server was built with Go's coverage counters: see docs/how-to/scale.md.
- name: Scale
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: scale
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

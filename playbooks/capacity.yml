---
# How many messages a second does the cluster carry, and what is the bottleneck? -e p99=200ms -e max_rate=5000
- name: Find the capacity
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: capacity
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

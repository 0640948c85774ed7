---
# Finds the highest sustainable message rate and the bottleneck.
# Usage: -e p99=200ms -e max_rate=5000
- name: Find the capacity
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: capacity
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

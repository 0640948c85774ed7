---
# Measures the cost per message of many revisions. Running it again reuses earlier measurements.
# Usage: -e refs=A..B -e every=N -e stack_build_command='…' -e wukongim_checkout=<repository>
- name: History
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: history
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

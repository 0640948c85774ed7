---
# Finds the commit that caused a problem. Run it again to continue after an interruption.
# Usage: -e good=<ref> -e bad=<ref> -e expect='achieved_rate_ratio >= 0.95' -e scenario=<name>
# -e stack_build_command='…' -e wukongim_checkout=<repository>
- name: Bisect
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: bisect
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

---
# Checks whether head is slower or more expensive than base. Run it again to continue after an interruption.
# Usage: -e base=<ref> -e head=<ref> -e stack_build_command='…' -e wukongim_checkout=<repository>
- name: Regress
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: regress
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

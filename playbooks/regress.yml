---
# Is head worse than base? -e base=<ref> -e head=<ref> -e stack_build_command='…'
# -e wukongim_checkout=<repository>. Compares what a message costs, in short runs side by side.
# If it is interrupted, the same command continues.
- name: Regress
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: regress
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

---
# Which commit did it? -e good=<ref> -e bad=<ref> -e expect='achieved_rate_ratio >= 0.95'
# -e scenario=<name> -e stack_build_command='…' -e wukongim_checkout=<repository>
# Each step is an experiment against the good commit. If it is interrupted, the same command continues.
- name: Bisect
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: bisect
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

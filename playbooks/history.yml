---
# What does a message cost, revision by revision? -e refs=A..B (or a list) -e every=N
# -e stack_build_command='…' -e wukongim_checkout=<repository>. If it is interrupted, the same
# command continues; what was measured once is not measured again.
- name: History
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: history
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

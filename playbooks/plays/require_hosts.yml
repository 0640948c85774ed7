---
# Ansible skips a play without hosts and exits with code 0. Our callback prevents that, but Ansible may not find the
# callback or the collection from another directory. This play therefore uses only built-in modules.
- name: Check that the stack had hosts
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    wktriage_silent: true
  tasks:
    - name: Report the missing hosts
      ansible.builtin.fail:
        msg: >-
          Nothing was run: the inventory has no host in the group wk_stack. Pass an inventory with -i, or use
          the wktriage command. If you have a checkout of wktriage, run ansible-playbook from that directory,
          or set ANSIBLE_CONFIG to the ansible.cfg in that directory.
      when: groups.wk_stack | default([]) is falsy

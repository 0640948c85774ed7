---
# Ansible skips a play without hosts, and ends with exit code 0. Our callback prevents that, but in another
# directory neither it nor the collection may be found. So this play uses only what Ansible has itself.
- name: Check that the stack had hosts
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    wktriage_silent: true
  tasks:
    - name: Say what is missing
      ansible.builtin.fail:
        msg: >-
          Nothing was run: the inventory has no host in the group wk_stack. Name one with -i, or use
          the command wktriage. In a checkout, run ansible-playbook in its directory, or set ANSIBLE_CONFIG
          to its ansible.cfg.
      when: groups.wk_stack | default([]) is falsy

---
# How much do equal builds differ on this machine? -e stack_build_command='…'
# -e wukongim_checkout=<repository>. Later comparisons end sooner once that is known.
- name: Calibrate
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: calibrate
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

---
# Does the run of a bundle again on this inventory, and says what is the same:
# -e bundle=<directory or archive>. Of somebody else's bundle use "wktriage runs reproduce".
- name: Reproduce
  hosts: wk_stack
  gather_facts: false
  vars:
    experiment_program: reproduce
  tasks:
    - name: Do the runs that are due
      ansible.builtin.include_tasks: tasks/runs.yml

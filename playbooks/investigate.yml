---
# From a failure to its cause by itself, within a budget: -e scenario=<name> -e budget=45m, or
# -e bundle=runs/<id>. It runs, repeats, and carries out the best experiment, then the next; what it
# may change is -e may_change=settings,workload. If it is interrupted, the same command continues.
- name: Investigate
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: investigate
  tasks:
    - name: Do the trials that are due
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

---
# Runs experiments until the cause of a failure is confirmed. Run it again to continue after an interruption.
# Usage: -e scenario=<name> or -e bundle=runs/<id>, optionally -e budget=45m -e may_change=settings,workload
- name: Investigate
  hosts: wk_stack
  gather_facts: false
  vars:
    search_name: investigate
  tasks:
    - name: Run the trials
      ansible.builtin.include_tasks: tasks/trials.yml

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

---
# Checks the hosts, finds or runs a baseline, runs the scenario, and writes the verdict and the report.
- name: Triage
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Triage the stack
      ansible.builtin.import_role:
        name: wukongim.triage.triage

    - name: Publish the result of check mode
      ansible.builtin.import_tasks: tasks/succeeded.yml
      when: ansible_check_mode

- name: Fail if the inventory has no hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml

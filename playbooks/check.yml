---
# Says within seconds, and all at once, what keeps a run from starting: hosts and their keys, Python,
# ports, names, directories, space, clocks, the flag. Nothing is changed, and no binary is needed.
- name: Check
  hosts: wk_stack
  gather_facts: false
  tasks:
    - name: Check whether a run can start
      ansible.builtin.import_role:
        name: wukongim.triage.preflight
        tasks_from: check

    - name: Answer
      ansible.builtin.import_tasks: tasks/succeeded.yml

- name: Fail without hosts
  ansible.builtin.import_playbook: plays/require_hosts.yml
